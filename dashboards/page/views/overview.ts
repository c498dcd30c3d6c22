// The overview: what is wrong first, then who decides, the nodes, the workloads, alerts and the last events.
import { button, handOver, may } from "../actions";
import { linkTo } from "../address";
import { Child, h } from "../dom";
import { isStale } from "../live";
import { Column, facts, nodeLink, quiet, section, table, workloadLink } from "../parts";
import { Master, Row, rows } from "../rows";
import { remembered } from "../signal";
import { alertState, count, mark, nodeState, State, Tone, workloadState, worstFirst } from "../words";
import { alertTable } from "./alerts";
import { eventTable } from "./events";
import { workloadTable } from "./workloads";
import { zones } from "./zones";

const NAMED = 5;
const LISTED = 8;

type Trouble = [words: string, tone: Tone, more?: Child];

// One for each state that is not well, with the first few that are in it.
function troublesOf<T extends Row>(all: readonly T[], stateOf: (one: T) => State, view: "nodes" | "workloads"): Trouble[] {
  const by = new Map<string, [Tone, string[]]>();
  for (const one of all) {
    const [word, tone] = stateOf(one);
    if ((tone === "bad" || tone === "warn") && !by.get(word)?.[1].push(one.key)) by.set(word, [tone, [one.key]]);
  }
  const link = view === "nodes" ? nodeLink : workloadLink;
  return Array.from(by, ([word, [tone, names]]) => [`${count(names.length, view.slice(0, -1))} ${word}`, tone, [
    names.slice(0, NAMED).map(link),
    names.length > NAMED && h("a", { href: linkTo(view, "", { state: word }) }, `all ${names.length}`),
  ]]);
}
const nodeTroubles = remembered((all: typeof rows.nodes.all) => troublesOf(all, nodeState, "nodes"));
const workloadTroubles = remembered((all: typeof rows.workloads.all) => troublesOf(all, workloadState, "workloads"));

const maintained = remembered((all: typeof rows.nodes.all): Trouble[] => ["draining", "cordoned"].flatMap((q) => {
  const some = all.filter((node) => node.maintenance === q);
  const links = some.length > NAMED ? h("a", { href: linkTo("nodes", "", { q }) }, "all") : some.map((node) => nodeLink(node.key));
  return some.length ? [[`${count(some.length, "node")} ${q}`, "off", links] as Trouble] : [];
}));

export function troubles(): Trouble[] {
  const [cluster] = rows.cluster.all;
  const all: Trouble[] = [];
  if (cluster && !cluster.quorum) all.push(["No quorum", "bad", "Failover and changes are blocked until a majority of the masters is up."]);
  if (cluster?.brake_engaged) all.push(["The mass-failure brake is engaged", "bad", "Instances on failed nodes are not replaced. See muster brake."]);
  for (const master of rows.masters.all) {
    if (master.disk_failing) all.push(["A master cannot write its log", "bad", nodeLink(master.key)]);
  }
  all.push(...nodeTroubles(rows.nodes.all), ...workloadTroubles(rows.workloads.all));
  const active = rows.alerts.all.filter((alert) => alert.state === "active");
  if (active.length) {
    const tone = active.some((alert) => alertState(alert)[1] === "bad") ? "bad" : "warn";
    const names = [...new Set(active.map((alert) => alert.labels.alertname ?? ""))].slice(0, NAMED);
    const cut = active.length === rows.alerts.all.length && active.length < (cluster?.alerts ?? 0);
    all.push([`${cut ? "At least " : ""}${count(active.length, "alert")} active`, tone,
      names.map((q) => h("a", { href: linkTo("alerts", "", { q }) }, q))]);
  }
  return worstFirst(all, ([words, tone]) => [words, tone]);
}

function wrong(): Child {
  const all = troubles();
  if (!all.length) all.push(isStale() ? ["No problems in the last known state", "off"] : ["No problems", "good"]);
  all.push(...maintained(rows.nodes.all));
  return h("ul", { id: "wrong" }, all.map(([words, tone, more]) => h("li", { class: tone }, mark([words, tone]), more)));
}

function masters(): Child {
  const [cluster] = rows.cluster.all;
  const seen = ({ member }: Master): State =>
    [member ?? "not seen", member === "alive" ? "good" : member === "suspect" ? "warn" : "bad"];
  const voters = rows.masters.all.filter((master) => master.role !== "joining");
  const alive = voters.filter((master) => master.member === "alive").length;
  const columns: Column<Master>[] = [
    ["Master", (master) => nodeLink(master.key)],
    ["Role", (master) => master.role],
    ["State", (master) => mark(seen(master))],
    ["Lag", (master) => master.lag ?? "unknown", "number"],
  ];
  if (may("admin")) {
    columns.push(["Action", (master) => master.role === "follower" && master.member === "alive" && button(handOver(master.key))]);
  }
  const quorum: State = isStale() && cluster?.quorum ? ["unknown", "off"] : cluster?.quorum ? ["yes", "good"] : ["no", "bad"];
  return [
    facts(["Coordinator", cluster?.coordinator ? nodeLink(cluster.coordinator) : "none"], ["Term", cluster?.term],
      ["Quorum", [mark(quorum), `: ${alive} of ${voters.length} alive, ${Math.floor(voters.length / 2) + 1} needed`]]),
    table("masters", columns, rows.masters.all),
  ];
}

const marks = remembered(zones);

function more(view: string, all: number): Child {
  return all > LISTED && quiet(h("a", { href: linkTo(view) }, `All ${all} ${view}`));
}

export function overview(): Child {
  const workloads = worstFirst(rows.workloads.all, workloadState);
  const alerts = worstFirst(rows.alerts.all, alertState);
  return [
    h("h1", { class: "unseen" }, "Overview"),
    wrong(),
    section("Nodes", marks(rows.nodes.all, Math.min(innerWidth, 1280) - 64)),
    h("div", { class: "pair" }, section("Masters", masters()),
      section("Workloads", workloadTable(workloads.slice(0, LISTED), true), more("workloads", workloads.length))),
    section("Alerts", alertTable(alerts.slice(0, LISTED)), more("alerts", rows.cluster.all[0]?.alerts ?? 0)),
    section("Recent events", eventTable(rows.events.all.slice(-LISTED).reverse()),
      quiet(h("a", { href: linkTo("events") }, "All events"))),
  ];
}
