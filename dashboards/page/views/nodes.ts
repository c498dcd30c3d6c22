// All nodes, and one with its history, its copies, their output and what has happened to it.
import { filter, linkWith } from "../address";
import { detail } from "../details";
import { Child, h, text } from "../dom";
import { hasCopies, needCopies } from "../live";
import { choice, facts, filters, loaded, matching, nodeLink, notYet, outputLink, quiet, section, Step, steps, table,
  workloadLink } from "../parts";
import { History, plot, values } from "../plot";
import { agent, byName, Copy, Node, rows } from "../rows";
import { remembered } from "../signal";
import { age, copyAge, copyState, mark, nodeState, quantity, time, worstFirst, zone } from "../words";

const STATES = ["failed", "unregistered", "restarting", "leaving", "alive", "left"];
const PLOTS: Record<string, string> = {
  cpu_busy: "CPU usage",
  memory_used: "Memory used",
  load1: "Load",
  network_receive_total: "Network in",
  network_transmit_total: "Network out",
  disk_read_total: "Disk reads",
  disk_write_total: "Disk writes",
};
const SPANS = ["15m", "6h", "24h"];
const FILESYSTEM = "filesystem_used:";
const FILESYSTEMS_MAX = 5;
const LOG_LINES = 200;
const LOG_LINE_MAX = 2000; // characters

const cores = (node: Node): string => `${node.reserved.cpu_millis / 1000} of ${node.capacity.cpu_millis / 1000}`;
const memory = (node: Node): string =>
  `${quantity(node.reserved.memory_bytes, "bytes")} of ${quantity(node.capacity.memory_bytes, "bytes")}`;
const role = (node: Node): string => (node.master ? "master" : "worker");
const standing = (node: Node): Child => [mark(nodeState(node)), node.maintenance !== "none" && `, ${node.maintenance}`];
const zoneNames = remembered((all: readonly Node[]) => byName(new Set(all.map((node) => node.zone || "-"))));

export function nodes(): Child {
  const [state, inZone] = [filter("state"), filter("zone")];
  const chosen = rows.nodes.all.filter((one) =>
    (!state || nodeState(one)[0] === state) && (!inZone || (one.zone || "-") === inZone));
  const shown = worstFirst(matching(chosen, (one) =>
    `${one.key} ${one.zone} ${one.version} ${role(one)} ${nodeState(one)[0]} ${one.maintenance}`), nodeState);
  return [
    h("h1", {}, "Nodes"),
    filters(shown.length, rows.nodes.all.length, choice("state", "State", STATES), choice("zone", "Zone", zoneNames(rows.nodes.all))),
    table("nodes", [
      ["Name", (one) => nodeLink(one.key)],
      ["State", standing, "", 16],
      ["For", (one) => age(one.since_ms), "number", 6],
      ["Role", role, "", 7],
      ["Zone", (one) => one.zone || "-", "", 10],
      ["Instances", (one) => one.instances, "number", 6],
      ["CPU reserved", cores, "number", 11],
      ["Memory reserved", memory, "number", 16],
      ["Version", (one) => one.version, "", 7],
    ], shown, true),
  ];
}

// The last two only say when to draw anew.
const plots = remembered((history: History, open: string, _zone: string, _address: string): Child => {
  const title = (name: string): string => PLOTS[name] ?? `${name.replace(FILESYSTEM, "Filesystem ")} used`;
  const series = history.series.find((one) => one.name === open);
  return [h("div", { class: "plots" }, history.series.map((one) => plot(title(one.name), history, one))),
    series && values(title(open), history, series)];
});

function historyOf(path: string): Child {
  const since = SPANS.includes(filter("since")) ? filter("since") : "1h";
  // One that the node does not keep would be refused, and the others with it.
  const kept = detail<{ series: { name: string }[] }>(`${path}/history`, { everyMs: 10_000 });
  return [h("div", { class: "filters" }, choice("since", "Time range", SPANS, "1h")), loaded(kept, ({ series }) => {
    const there = series.map((one) => one.name);
    const names = [...Object.keys(PLOTS).filter((name) => there.includes(name)),
      ...there.filter((name) => name.startsWith(FILESYSTEM) && !name.includes(",")).slice(0, FILESYSTEMS_MAX)];
    if (!names.length) return quiet("No data yet.");
    const read = detail<History>(`${path}/history?since=${since}&series=${names.map(encodeURIComponent).join(",")}`, { everyMs: 10_000 });
    return loaded(read, (history) => plots(history, filter("values"), zone.value, location.hash));
  })];
}

// As a terminal leaves it: without its orders for colours and the cursor, and of a progress bar the last.
function asPrinted(line: string): string {
  return line.replace(/\x1b(\[[\d;?]*[A-Za-z]|\(B)/g, "").split("\r").filter(Boolean).pop() ?? " ";
}

// It stands still for who has scrolled up in it, or selects from it.
let resting: { of: string; log: string } | undefined;
function held(of: string, log: string): string {
  const shown = document.getElementById("log");
  const selection = getSelection();
  const selects = selection?.isCollapsed === false && shown?.contains(selection.anchorNode);
  if (resting?.of !== of || !(selects || (shown?.scrollTop ?? 0) < -1)) resting = { of, log };
  return resting.log;
}

const logLines = remembered((log: string): Child => {
  const lines = log.replace(/\r?\n$/, "").split(/\r?\n/).slice(-LOG_LINES);
  if (!log) return quiet("The instance has no output.");
  // Its one child in a reversed column: so it stays at its end until somebody scrolls.
  return h("div", { id: "log", tabindex: 0, role: "region", "aria-label": "Lines of output" },
    h("div", {}, lines.map((line) => h("div", {}, text(asPrinted(line), LOG_LINE_MAX)))));
});

interface KeptLog {
  instance: number;
  workload: string;
  ended: boolean;
}

function output(path: string, copies: number): Child {
  const chosen = filter("log");
  const kept = detail<{ logs: KeptLog[] }>(`${path}/logs`, { when: copies, everyMs: 10_000 });
  const link = (log: KeptLog): Child =>
    h("a", { key: log.instance, href: linkWith("log", String(log.instance)), "aria-current": chosen === String(log.instance) && "true" },
      `${log.workload || "instance"} ${log.instance}${log.ended ? " (ended)" : ""}`);
  const asked = `${path}/logs?lines=${LOG_LINES}&instance=${encodeURIComponent(chosen)}`;
  return [
    loaded(kept, ({ logs }) => (logs.length ? h("p", { class: "links" }, logs.slice(-50).reverse().map(link)) : quiet("This node has no logs."))),
    chosen && kept.value && loaded(detail<string>(asked, { everyMs: 2000, text: true }), (log) => {
      const shown = held(asked, log);
      return [logLines(shown), shown !== log && quiet("New output is available. To see it, clear the selection and scroll to the end.")];
    }),
  ];
}

const copiesOn = remembered((all: readonly Copy[], name: string) => worstFirst(all.filter((one) => one.node === name), copyState));

function why(name: string, when: string): Child {
  const read = detail<{ agent: string; events: Step[]; cluster_events: Step[] | null }>(
    `v1/why/node/${encodeURIComponent(name)}`, { when, everyMs: 10_000 });
  return loaded(read, (said) => [
    h("h3", {}, `Seen by ${said.agent}`), steps("sightings", said.events),
    said.cluster_events && [h("h3", {}, "Decided by the masters"), steps("decisions", said.cluster_events)],
  ]);
}

export function node(name: string): Child {
  needCopies();
  const one = rows.nodes.get(name);
  if (!one && name !== agent()?.key) return [h("h1", {}, name), quiet("No node with this name exists.")];
  const path = `v1/nodes/${encodeURIComponent(name)}`;
  const copies = copiesOn(rows.copies.all, name);
  const printed = section("Output", output(path, copies.length));
  const first = filter("log") !== ""; // a link to it is followed for it
  return [
    h("h1", {}, name),
    one && facts(["State", standing(one)], ["Since", time(one.since_ms)], ["Role", role(one)], ["Zone", one.zone],
      ["CPU reserved", cores(one)], ["Memory reserved", memory(one)], ["Version", one.version]),
    first && printed,
    section("History", historyOf(path)),
    section("Instances", !hasCopies.value ? notYet() : table("copies", [
      ["Workload", (copy) => workloadLink(copy.workload)],
      ["Instance", (copy) => copy.key, "number"],
      ["Phase", (copy) => mark(copyState(copy))],
      ["For", copyAge, "number"],
      ["Restarts", (copy) => copy.restarts, "number"],
      ["Output", (copy) => outputLink(linkWith("log", copy.key), copy.key)],
    ], copies)),
    !first && printed,
    section("Events and reasons", why(name, `${one?.state} ${one?.registered} ${one?.maintenance}`)),
  ];
}
