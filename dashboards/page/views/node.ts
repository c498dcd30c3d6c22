// The view of one node: its problem, resource usage, history, instances and their output, and events.
import { drain, uncordon } from "../actions";
import { filter, linkWith } from "../address";
import { detail } from "../details";
import { button } from "../dialog";
import { Child, h } from "../dom";
import { hasInstances, subscribeToInstances } from "../live";
import { liveOutput } from "../output";
import { choice, facts, heading, loaded, notYet, outputLink, pairs, quiet, section, table, tags, workloadLink } from "../parts";
import { History, plots, SPANS, timeRange } from "../plot";
import { problemOf } from "../problems";
import { agent, InstanceRow, Node, rows } from "../rows";
import { memoized } from "../signal";
import { Step, steps } from "../steps";
import { usageMeter } from "../usage";
import { instanceAge, instanceState, quantity, status, time, worstFirst } from "../format";
import { lastFailover } from "./failovers";
import { role, standing } from "./nodes";
import { problemOfSubject } from "./problems";

const PLOTS: Record<string, string> = {
  cpu_busy: "CPU usage",
  memory_used: "Memory used",
  load1: "Load",
  network_receive_total: "Network in",
  network_transmit_total: "Network out",
  disk_read_total: "Disk reads",
  disk_write_total: "Disk writes",
};
const FILESYSTEM = "filesystem_used:";
const FILESYSTEMS_MAX = 5;

function summary(node: Node): Child {
  const { reserved, capacity } = node;
  const beside = (words: string): Child => h("div", { class: "quiet" }, `${words} reserved`);
  const alive = node.state === "alive";
  return [
    facts(["State", standing(node)], ["Since", time(node.since_ms)], ["Address", node.address], ["Role", role(node)], ["Zone", node.zone],
      ["Version", node.version], ["Labels", tags(pairs(node.labels))], ["Taints", tags(node.taints)],
      ["Conditions", tags(node.conditions?.map((one) => one.kind))]),
    alive && facts(["CPU used", [usageMeter(node, "cpu"), beside(`${reserved.cpu_millis / 1000} of ${capacity.cpu_millis / 1000} CPUs`)]],
      ["Memory used", [usageMeter(node, "memory"),
        beside(`${quantity(reserved.memory_bytes, "bytes")} of ${quantity(capacity.memory_bytes, "bytes")}`)]],
      ["Fullest disk", usageMeter(node, "disk", true)]),
  ];
}

function historyOf(path: string): Child {
  // List the series first: a request that names a series which the node does not store is refused entirely.
  const kept = detail<{ series: { name: string }[] }>(`${path}/history`, { everyMs: 10_000 });
  return [h("div", { class: "filters" }, choice("since", "Time range", SPANS, "1h")), loaded(kept, ({ series }) => {
    const there = series.map((one) => one.name);
    const names = [...Object.keys(PLOTS).filter((name) => there.includes(name)),
      ...there.filter((name) => name.startsWith(FILESYSTEM) && !name.includes(",")).slice(0, FILESYSTEMS_MAX)];
    if (!names.length) return quiet("No data yet.");
    const read = detail<History>(`${path}/history?since=${timeRange()}&series=${names.map(encodeURIComponent).join(",")}`, { everyMs: 10_000 });
    return loaded(read, (history) => plots(history, (name) => PLOTS[name] ?? `${name.replace(FILESYSTEM, "Filesystem ")} used`));
  })];
}

interface KeptLog {
  instance: number;
  workload: string;
  ended: boolean;
}

function output(name: string, path: string, instanceCount: number): Child {
  const chosen = filter("log");
  const kept = detail<{ logs: KeptLog[] }>(`${path}/logs`, { when: instanceCount, everyMs: 10_000 });
  const link = (log: KeptLog): Child =>
    h("a", { key: log.instance, href: linkWith("log", String(log.instance)), "aria-current": chosen === String(log.instance) && "true" },
      `${log.workload || "instance"} ${log.instance}${log.ended ? " (ended)" : ""}`);
  return [
    loaded(kept, ({ logs }) => (logs.length ? h("p", { class: "links" }, logs.slice(-50).reverse().map(link)) : quiet("This node has no logs."))),
    chosen && kept.value && liveOutput(name, chosen),
  ];
}

const instancesOn = memoized((all: readonly InstanceRow[], name: string) => worstFirst(all.filter((one) => one.node === name), instanceState));

function instances(all: InstanceRow[]): Child {
  return !hasInstances.value ? notYet() : table("copies", [
    ["Workload", (instance) => workloadLink(instance.workload)],
    ["Instance", (instance) => instance.key, "number"],
    ["Phase", (instance) => status(instanceState(instance))],
    ["For", instanceAge, "number"],
    ["Restarts", (instance) => instance.restarts, "number"],
    ["Output", (instance) => outputLink(linkWith("log", instance.key), instance.key), "prose"],
  ], all);
}

function why(name: string, when: string): Child {
  const read = detail<{ agent: string; events: Step[]; cluster_events: Step[] | null }>(
    `v1/why/node/${encodeURIComponent(name)}`, { when, everyMs: 10_000 });
  return loaded(read, (answer) => [
    h("h3", {}, `Seen by ${answer.agent}`), steps("sightings", answer.events),
    answer.cluster_events && [h("h3", {}, "Decided by the masters"), steps("decisions", answer.cluster_events)],
  ]);
}

export function node(name: string): Child {
  subscribeToInstances();
  const one = rows.nodes.get(name);
  if (!one && name !== agent()?.key) return [h("h1", {}, name), quiet("No node with this name exists.")];
  const path = `v1/nodes/${encodeURIComponent(name)}`;
  const placed = instancesOn(rows.copies.all, name);
  const printed = section("Output", output(name, path, placed.length));
  const first = filter("log") !== "";  // the user followed a link to the output, so show the output first
  const failed = one?.state === "failed";
  return [
    heading(name, false, one && [one.maintenance !== "draining" && !failed && button(drain(name)), one.maintenance !== "none" && button(uncordon(name))]),
    problemOfSubject(problemOf("nodes", name)),
    one && summary(one),
    first && printed,
    failed && section("Where its work went", lastFailover(name)),
    section("History", historyOf(path)),
    !failed && section("Instances", instances(placed)),
    !first && !failed && printed,
    section("Events and reasons", why(name, `${one?.state} ${one?.registered} ${one?.maintenance}`)),
  ];
}
