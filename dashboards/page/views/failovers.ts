// The Failovers view: a timeline for each node failure until the replacement instances were ready, with the evidence.
import { filter, linkTo, linkWith } from "../address";
import { Detail, detail } from "../details";
import { Child, h } from "../dom";
import { filters, loaded, matching, nodeLink, quiet, table, workloadLink } from "../parts";
import { lastEvent } from "../rows";
import { count, mark, State, time } from "../format";

const STEPS = ["last_heard", "suspected", "failed", "elected", "placed", "started", "ready"] as const;
const LIMIT = 100;
const MOVES_NAMED = 5;
const FAILOVER_EVENTS = /^(node-(failed|up)|placed|activated|instance-(starting|ready)|member-(promoting|active)|workload-stopped)$/;

interface Moment {
  at_ms: number;
  evidence: string[];
}
interface Moved {
  workload: string;
  instance: number;
  node: string;
  placed_ms: number;
  started_ms: number | null;
  ready_ms: number | null;
}
interface Failover extends Record<typeof STEPS[number], Moment | null> {
  node: string;
  sequence: number;
  moved: number;
  waiting: number;
  copies: Moved[];
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(2)} s`;

const outcomeOf = (one: Failover, began: number): State =>
  one.waiting ? [`${count(one.waiting, "instance")} not moved`, "bad"] : !one.moved ? ["nothing moved", "off"]
    : one.ready ? [`${count(one.moved, "instance")} ready after ${seconds(one.ready.at_ms - began)}`, "good"]
      : [`${count(one.moved, "instance")} moved, not all ready`, "warn"];

function read(query: string): Detail<{ failovers: Failover[] }> {
  return detail(`v1/failovers?${query}`, { when: lastEvent((event) => FAILOVER_EVENTS.test(event.kind)), everyMs: 30_000, orStale: true });
}
const newestOf = (node: string): Detail<{ failovers: Failover[] }> => read(`limit=1&node=${encodeURIComponent(node)}`);

// A one-line summary for the problem of a failed node. Set `named` if other nodes share the problem.
export function movedFrom(node: string, named: boolean): Child {
  const [one] = newestOf(node).value?.failovers ?? [];
  const from = named ? ` from ${node}` : "";
  if (!one?.moved) return one && !one.waiting && h("p", {}, `No instance had to move${from}.`);
  const targets = [...new Set(one.copies.map((entry) => `${entry.workload} to ${entry.node}`))];
  const shown = targets.slice(0, MOVES_NAMED).join(", ");
  const more = targets.length > MOVES_NAMED || one.moved > one.copies.length;
  return h("p", {}, `Moved ${count(one.moved, "instance")}${from}: ${shown}${more ? ", …" : "."} ${one.ready ? "All are ready." : "Not all are ready."}`);
}

export function lastFailover(node: string): Child {
  return loaded(newestOf(node), ({ failovers: [one] }) => (!one ? quiet("The failure is more than a week old.") : [
    h("p", {}, mark(outcomeOf(one, one.failed?.at_ms ?? 0)), " ",
      h("a", { href: linkTo("failovers", "", { open: String(one.sequence) }) }, "Timeline")),
    one.moved > 0 && table("moved copies", [
      ["Workload", (entry) => workloadLink(entry.workload)],
      ["Instance", (entry) => entry.instance, "number"],
      ["To", (entry) => nodeLink(entry.node)],
      ["Result", (entry) => (entry.ready_ms ? ["Ready at ", time(entry.ready_ms)] : "Not ready yet"), "prose"],
    ], one.copies.map((entry) => ({ ...entry, key: `${entry.instance} ${entry.placed_ms}` }))),
  ]));
}

function line(one: Failover): Child {
  const known = STEPS.flatMap((step) => {
    const moment = one[step];
    return moment ? [{ key: step.replace("_", " "), ...moment }] : [];
  }).sort((a, b) => a.at_ms - b.at_ms);
  const began = known[0]?.at_ms ?? 0;
  const into = (ms: number | null): string => (ms === null ? "not yet" : `+${seconds(ms - began)}`);
  const moved = count(one.moved, "instance");
  const open = filter("open") === String(one.sequence);
  return h("section", { key: one.sequence, class: "failover" },
    h("div", { class: "counts" }, h("h2", {}, nodeLink(one.node)), time(one.failed?.at_ms ?? began), mark(outcomeOf(one, began)),
      h("a", { href: linkWith("open", open ? "" : String(one.sequence)), "aria-expanded": String(open) }, "Evidence")),
    h("ol", {}, known.map((step) => h("li", {}, step.key, h("b", {}, into(step.at_ms))))),
    open && [
      table("steps", [
        ["Step", (step) => step.key],
        ["Time", (step) => time(step.at_ms, true)],
        ["Evidence", (step) => step.evidence.map((words, i) => h("div", { class: i > 0 && "quiet" }, words)), "prose"],
      ], known),
      !one.last_heard && quiet("The master that answered has no record of when it last heard from the node."),
      one.moved > one.copies.length && quiet(`The first ${one.copies.length} of ${moved}:`),
      one.moved > 0 && table("moved copies", [
        ["Workload", (entry) => workloadLink(entry.workload)],
        ["Instance", (entry) => entry.instance, "number"],
        ["To", (entry) => nodeLink(entry.node)],
        ["Placed", (entry) => into(entry.placed_ms), "number"],
        ["Started", (entry) => (entry.started_ms === null && entry.ready_ms ? "-" : into(entry.started_ms)), "number"],
        ["Ready", (entry) => into(entry.ready_ms), "number"],
      ], one.copies.map((entry) => ({ ...entry, key: `${entry.instance} ${entry.placed_ms}` }))),
    ]);
}

export function failovers(): Child {
  return [h("h1", {}, "Failovers"), loaded(read(`limit=${LIMIT}`), ({ failovers: all }) => {
    const shown = matching(all, (one) => `${one.node} ${one.copies.map((entry) => entry.workload).join(" ")}`);
    return [filters(shown.length, all.length), shown.map(line),
      !all.length && quiet("No node has failed in the last week."),
      all.length === LIMIT && quiet(`Showing the last ${LIMIT}. Run muster failovers --limit N to see more.`)];
  })];
}
