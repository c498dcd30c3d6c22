// The Events view, newest first. The stream carries the last hundred events, and older events are fetched.
import { filter } from "../address";
import { detail } from "../details";
import { Child, h } from "../dom";
import { checkLink, choice, filters, matching, nodeLink, quiet, table, workloadLink } from "../parts";
import { ClusterEvent, lastEvent, rows } from "../rows";
import { memoized } from "../signal";
import { details, Folded, folded } from "../steps";
import { time } from "../format";

function about(event: ClusterEvent): Child {
  const [kind, name] = event.subject.split("/");
  if (name && kind === "node") return nodeLink(name);
  if (name && kind === "check") return checkLink(event.subject.slice("check/".length));
  const workload = kind === "workload" ? name : event.workload;
  return workload ? workloadLink(workload) : event.subject;
}

export function eventTable(all: readonly ClusterEvent[], most = Infinity): Child {
  return table<Folded<ClusterEvent>>("events", [
    ["Time", (event) => time(event.at_ms, true)],
    ["Kind", (event) => event.kind],
    ["Subject", about],
    ["Details", details, "prose"],
  ], folded(all).slice(0, most));
}

type Older = (ClusterEvent & { sequence: number })[];

const joined = memoized((older: Older | undefined, newest: readonly ClusterEvent[]) => {
  const first = Number(newest[0]?.key ?? Infinity);
  const before = (older ?? []).filter((one) => one.sequence < first);
  return [...before.map((one) => ({ ...one, key: String(one.sequence) })), ...newest].reverse();
});

export function events(): Child {
  // Fetch again every 50 events, so that no gap opens between the fetched and the streamed events.
  const older = detail<{ events: Older }>("v1/events", { when: Math.floor(lastEvent() / 50), orStale: true });
  const all = joined(older.value?.events, rows.events.all);
  const kind = filter("kind");
  const shown = matching(all.filter((one) => !kind || one.kind === kind), (one) => `${one.kind} ${one.subject} ${one.text}`);
  return [
    h("h1", {}, "Events"),
    filters(shown.length, all.length, choice("kind", "Kind", [...new Set(all.map((one) => one.kind))].sort())),
    older.problem && !older.value && quiet(`Older events are not available: ${older.problem}.`),
    eventTable(shown),
  ];
}
