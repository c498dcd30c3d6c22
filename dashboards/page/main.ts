// The entry point of the web UI. Draws the view that the URL selects, and around it the source and age of the data.
import { place } from "./address";
import { redeemCode, viaPageCommand, token, signInReason } from "./api";
import { beginDrawing } from "./details";
import { outcome } from "./dialog";
import { Child, h, sanitized, inOneFrame, show } from "./dom";
import { StoredValue } from "./stored_value";
import { connectionProblem, follow, forget, isStale, now, paused, polled, togglePause, viewer, startTicker } from "./live";
import { quiet } from "./parts";
import { currentProblems } from "./problems";
import { agent } from "./rows";
import { drawWith, redraw } from "./signal";
import { alerts } from "./views/alerts";
import { check, checks } from "./views/checks";
import { events } from "./views/events";
import { failovers } from "./views/failovers";
import { node } from "./views/node";
import { nodes } from "./views/nodes";
import { overview } from "./views/overview";
import { loudBanners, problemList } from "./views/problems";
import { search, searchBox } from "./views/search";
import { service, services } from "./views/services";
import { signInView } from "./views/sign_in";
import { workload } from "./views/workload";
import { workloads } from "./views/workloads";
import { count, person, prose, time, zone } from "./format";

const CLOCK_OFF_MS = 60_000;

// Alertmanager's templates link to #/silences.
const LISTS = new Map(Object.entries({ "": overview, nodes, workloads, services, checks, events, alerts, silences: alerts, failovers, search }));
const SINGLES = new Map(Object.entries({ nodes: node, workloads: workload, services: service, checks: check }));

const theme = new StoredValue("localStorage", "muster-theme");  // "light", "dark", or "" for the system's theme
const part = (selector: string): HTMLElement => document.querySelector(selector) as HTMLElement;
const main = part("main");
let firstBuild = "";  // the agent's build when this page was loaded
let drawnPlace = "";
let drawnVisit = "";
let scrollDue: number | undefined;
const scrolled = new Map<string, number>();  // scroll positions, by visit()

function content(): Child {
  if (signInReason.value !== null) return signInView(signInReason.value);
  const self = agent();
  if (!self) return h("h1", { class: "unseen" }, "Connecting");
  const { view, name } = place.value;
  if (!self.source && !(view === "nodes" && name === self.key)) {
    return [!view && problemList(), h(view ? "h1" : "h2", {}, "No cluster data available"),
      quiet(h("a", { href: `#/nodes/${self.key}` }, `Show the local data of ${self.key}`))];
  }
  const single = name ? SINGLES.get(view) : undefined;
  return single?.(name) ?? LISTS.get(view)?.() ?? [h("h1", {}, "No such view"), quiet("Choose a view from the menu above.")];
}

function notices(): Child {
  const self = agent();
  if (signInReason.value !== null) return [];
  const notice = (key: string, ...words: Child[]): Child => h("p", { key, id: key, class: "notice" }, words);
  const asOf = self?.stale ? self.as_of_ms : now();
  const old = self?.source && [" Showing the last known state", asOf ? [", from ", time(asOf), "."] : "."];
  const build = self && `${self.version} ${self.page_digest}`;
  firstBuild ||= build ?? "";
  const off = Math.abs(Date.now() - now());
  return [
    // Notices with a button come first. The others come and go automatically, and would move the button away from the
    // pointer.
    outcome.value && notice("outcome", prose(outcome.value), " ", h("button", { type: "button", onclick: () => (outcome.value = "") }, "Dismiss")),
    build && build !== firstBuild && notice("upgraded", `The agent was updated and now runs version ${self?.version}. `,
      h("button", { type: "button", onclick: () => location.reload() }, "Reload the page")),
    place.value.view !== "" && loudBanners(),
    connectionProblem.value ? notice("broken", connectionProblem.value, old)
      : self?.stale && notice("stale", `${self.key} receives no cluster updates (${self.problem}).`, old),
    polled.value && !connectionProblem.value &&
      notice("polled", "A proxy buffers the live stream, so the web UI polls every 2 seconds."),
    !connectionProblem.value && off > CLOCK_OFF_MS && notice("clock",
      `Your clock and the agent's clock are ${off > 7_200_000 ? count(Math.round(off / 3_600_000), "hour")
        : count(Math.round(off / 60_000), "minute")} apart. Times and ages use the agent's clock.`),
  ];
}

function sessionInfo(): Child {
  const self = agent();
  if (!self) return [];
  const signOut = (): void => {
    token.store("");
    signInReason.value = "";
  };
  return [
    `Served by ${self.key} (version ${self.version})${self.source && self.source !== self.key ? ` with data from ${self.source}` : ""}`,
    isStale() ? ", not live. " : ", live. ",
    viewer.value && `Signed in as ${person(viewer.value.name)}, role ${viewer.value.role}${self.page === "full" ? "" : "; the web UI is read-only"}. `,
    token.value && !viaPageCommand.value && h("button", { type: "button", onclick: signOut }, "Sign out"),
  ];
}

function setting(label: string, kept: StoredValue, options: Record<string, string>): Child {
  const onchange = (event: Event): void => kept.store((event.target as HTMLSelectElement).value);
  return h("select", { key: label, "aria-label": label, value: kept.value, onchange },
    Object.entries(options).map(([value, words]) => h("option", { value }, words)));
}

// Returns an ID for the current history entry, so that Back can restore the scroll position.
function visit(): string {
  if (!history.state) history.replaceState(String(Math.random()), "");
  return history.state as string;
}

function draw(): void {
  if (signInReason.value !== null) forget();
  beginDrawing();
  const { view, name } = place.value;
  const here = `${view}/${name}`;
  const moved = drawnPlace !== "" && drawnPlace !== here;
  drawnPlace = here;
  if (moved) {
    if (view !== "search") main.focus({ preventScroll: true });
    outcome.value = "";
  }
  const step = visit();
  if (step !== drawnVisit) scrollDue = scrolled.get(step) ?? (moved ? 0 : undefined);
  drawnVisit = step;
  const whole = inOneFrame(() => show(main, h("div", { key: here }, content())));
  if (!whole || scrollDue !== undefined) redraw();  // draws deferred elements, or the rows that scroll into view
  if (scrollDue !== undefined) scrollTo(0, scrollDue);
  if (whole) scrollDue = undefined;
  main.classList.toggle("stale", isStale() && agent() !== undefined);
  show(part("#notices"), notices());
  show(part("#whose"), sessionInfo());
  show(part("#cluster"), agent()?.cluster);
  show(part("#choices"), agent() && searchBox(),
    h("button", { id: "pause", type: "button", disabled: !agent(), onclick: togglePause }, paused.value ? "Resume" : "Pause"));
  show(part("#settings"), setting("Theme", theme, { "": "Auto theme", light: "Light", dark: "Dark" }),
    setting("Time zone", zone, { "": "Local time", utc: "UTC" }));
  for (const link of document.querySelectorAll<HTMLAnchorElement>("nav a")) {
    const current = String(link.hash === `#/${view}` && "page");
    if (link.getAttribute("aria-current") !== current) link.setAttribute("aria-current", current);
  }
  if (document.documentElement.className !== theme.value) document.documentElement.className = theme.value;
  const troubled = currentProblems()?.total;
  const wrong = !agent() ? "" : isStale() ? "(not live) " : troubled ? `(${count(troubled, "problem")}) ` : "";
  const title = sanitized(`${wrong}${name || view || "overview"} · ${agent()?.cluster ?? "muster"}`, 100);
  if (document.title !== title) document.title = title;
}

function begin(): void {
  void redeemCode().then(() => follow());
}

document.documentElement.className = theme.value;
history.scrollRestoration = "manual";
addEventListener("scroll", () => {
  if (history.state === drawnVisit && scrollDue === undefined) scrolled.set(drawnVisit, scrollY);
  if (document.querySelector(".windowed")) redraw();
}, { passive: true });
addEventListener("resize", redraw);
addEventListener("hashchange", () => location.hash.startsWith("#code=") && begin());
startTicker(redraw);  // keeps the displayed ages current
drawWith(draw);
begin();
