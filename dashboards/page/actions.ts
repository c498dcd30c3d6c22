// What may be changed from the page? Each action shows the command that does the same, and asks once.
import { ask, inWords, Refusal } from "./api";
import { Child, h, show, text } from "./dom";
import { isStale, viewer } from "./live";
import { agent, Alert } from "./rows";
import { Signal } from "./signal";

const ROLES = ["viewer", "operator", "admin"];
const PATIENCE_MS = 65_000; // longer than the agent waits for the coordinator
const MATCHERS_MAX = 16; // of a silence
const VALUE_MAX = 256; // characters, so that it fits a matcher's 1,024 bytes
const NAMING = ["alertname", "node", "workload"];

interface Quiet {
  duration: string;
  comment: string;
}
interface Action {
  verb: string;
  of: string; // what it is done to
  role: "operator" | "admin";
  effect: string;
  lasts?: string; // it asks for how long and why; this is proposed
  command(quiet: Quiet): string[];
  request(quiet: Quiet): [method: string, path: string, body?: object];
}

const forAndWhy = ({ duration, comment }: Quiet): string[] => ["--for", duration, ...(comment ? ["--comment", comment] : [])];
const quoted = (value: string): string => `"${value.replace(/["\\]/g, "\\$&")}"`;
const forShell = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`);
const called = ({ labels }: Alert): string => NAMING.map((name) => labels[name]).filter(Boolean).join(" ");

export function silence(alert: Alert): Action {
  const all = Object.entries(alert.labels);
  const fitting = all.filter(([, value]) => value.length <= VALUE_MAX && !/[\0-\x1f\x7f]/.test(value));
  const labels = fitting.sort(([a], [b]) => Number(NAMING.includes(b)) - Number(NAMING.includes(a))).slice(0, MATCHERS_MAX)
    .map(([label, value]) => ({ label, op: "==", value: /^[\w.:/-]+$/.test(value) ? value : quoted(value) }));
  const fewer = labels.length < all.length ? ` Only ${labels.length} of the alert's ${all.length} labels fit in a silence, so it may match other alerts too.` : "";
  return {
    verb: "Silence", of: called(alert), role: "operator", lasts: "2h",
    effect: `Alerts with the labels in the command below send no notifications until the silence expires.${fewer}`,
    command: (quiet) => ["silence", "add", ...labels.map(({ label, value }) => `${label}=${value}`), ...forAndWhy(quiet)],
    request: (quiet) => ["POST", "v1/silences", { ...quiet, matchers: labels }],
  };
}

export function acknowledge(alert: Alert): Action {
  return {
    verb: "Acknowledge", of: called(alert), role: "operator", lasts: "1h",
    effect: "Reminders and escalation stop until the alert resolves or the acknowledgement expires.",
    command: (quiet) => ["alerts", "ack", alert.key, ...forAndWhy(quiet)],
    request: (quiet) => ["POST", `v1/alerts/${encodeURIComponent(alert.key)}/acknowledge`, quiet],
  };
}

export function stop(workload: string): Action {
  return {
    verb: "Stop", of: workload, role: "operator",
    effect: "All instances stop, and the workload is deleted. To run it again, apply its file.",
    command: () => ["stop", workload],
    request: () => ["DELETE", `v1/workloads/${encodeURIComponent(workload)}`],
  };
}

export function handOver(master: string): Action {
  return {
    verb: "Hand over", of: `to ${master}`, role: "admin",
    effect: `${master} becomes the coordinator. Workloads keep running.`,
    command: () => ["masters", "transfer", master],
    request: () => ["POST", "v1/masters/transfer", { name: master }],
  };
}

export const outcome = new Signal(""); // of the last one that was done

export function may(role: Action["role"]): boolean {
  return agent()?.page === "full" && ROLES.indexOf(viewer.value?.role ?? "") >= ROLES.indexOf(role);
}

// Nothing for who may not.
export function button(action: Action): Child {
  const label = `${action.verb} ${action.of}`.slice(0, 200);
  return may(action.role) &&
    h("button", { key: action.verb, type: "button", "aria-label": label, disabled: isStale(), onclick: () => confirm(action) }, action.verb);
}

function requestId(): string {
  const random = crypto.getRandomValues(new Uint8Array(16)); // randomUUID() is not there over plain HTTP
  return `page-${Array.from(random, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
}

function confirm(action: Action): void {
  const dialog = document.body.appendChild(document.createElement("dialog"));
  const quiet: Quiet = { duration: action.lasts ?? "", comment: "" };
  let id = requestId(); // the same while it may have been done: a second try then does nothing
  let busy = false;
  let problem = "";
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (busy) return;
    busy = true;
    draw();
    try {
      const [method, path, body] = action.request(quiet);
      const answer = await ask(path, { method, body: body && JSON.stringify(body) }, { "Muster-Request-Id": id }, PATIENCE_MS);
      const { result, results } = JSON.parse(answer) as { result?: string; results?: string[] };
      outcome.value = `Done: ${result ?? results?.join("; ")}.`;
      dialog.close();
    } catch (error) {
      const refused = error instanceof Refusal && error.status < 500;
      if (refused) id = requestId();
      problem = `${refused ? "Failed" : "The result is unknown, and it is safe to retry"}: ${inWords(error)}.`;
      if (!dialog.open) outcome.value = problem;
    }
    busy = false;
    draw();
  };
  const field = (name: keyof Quiet, label: string): Child => h("label", { key: name }, label, h("input", {
    name, value: quiet[name], required: name === "duration", readonly: busy, maxlength: 200, autocomplete: "off",
    oninput: (event) => {
      quiet[name] = (event.target as HTMLInputElement).value;
      id = requestId();
      draw();
    },
  }));
  const draw = (): void => show(dialog, h("form", { onsubmit: (event) => void submit(event) },
    h("h2", { id: "question" }, `${action.verb} ${action.of}?`),
    h("p", {}, action.effect),
    action.lasts && [field("duration", "Duration"), field("comment", "Comment")],
    h("p", { class: "quiet" }, "Equivalent command:"),
    h("code", {}, text(["muster", ...action.command(quiet)].map(forShell).join(" "), 4000)),
    h("p", { role: "alert", class: "problem" }, problem),
    h("div", { class: "buttons" },
      h("button", { type: "button", onclick: () => dialog.close() }, "Cancel"),
      h("button", { type: "submit", class: "main", "aria-disabled": busy && "true" }, busy ? "Waiting…" : action.verb))));
  draw();
  dialog.setAttribute("aria-labelledby", "question");
  const leave = (): void => dialog.close();
  addEventListener("hashchange", leave);
  dialog.addEventListener("close", () => {
    removeEventListener("hashchange", leave);
    dialog.remove();
    if (outcome.value) document.querySelector("main")?.focus({ preventScroll: true }); // its button may go
  });
  dialog.showModal();
}
