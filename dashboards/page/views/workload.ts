// The view of one workload: its problem, spec, rollout, instances, their resource usage and output, and events.
import { deleteWorkload, promote, restart, resume, rollBack, runJob, scale, switchGroup } from "../actions";
import { filter, linkTo, linkWith } from "../address";
import { Detail, detail } from "../details";
import { button } from "../dialog";
import { Child, h } from "../dom";
import { isStale } from "../live";
import { liveOutput } from "../output";
import { choice, facts, heading, loaded, nodeLink, outputLink, quiet, section, table, tags } from "../parts";
import { History, plots, SPANS, timeRange } from "../plot";
import { problemOf } from "../problems";
import { InstanceRow, lastEvent, rows, Workload } from "../rows";
import { memoized } from "../signal";
import { Step, steps } from "../steps";
import { age, instanceAge, instanceState, mark, prose, quantity, status, time, Tone, workloadState, worstFirst } from "../format";
import { problemOfSubject } from "./problems";
import { routesOf, serviceLink } from "./services";
import { canRollBack, Revision, revisions, specLines } from "./spec";
import { requests, Traffic } from "./traffic";
import { uptimeDetails } from "./uptime";

const REASONS_MAX = 100;
const OUTAGES_SHOWN = 20;
const PLOTTED_MAX = 4; // instances
const RUNS: Record<string, Tone> = { succeeded: "good", failed: "bad", replaced: "off" };

interface Instance extends Omit<InstanceRow, "key" | "workload"> {
  instance: number;
  revision: number;
  address: string;
  port: number;
  standing: string;
  floating_address: string | null;
  reason: string;
  why: string;
  probe: string;
}
interface Rollout {
  state: string;
  under_way: boolean;
  new: number;
  healthy: number;
  old: number;
  stable: number | null;
  like: number | null; // the revision that a rollback returns to
}
interface Why {
  workload: { instances: Instance[]; unplaceable: string[]; rollout: Rollout | null; traffic?: Traffic | null } & Availability;
  events: Step[];
}
interface Spec {
  driver?: string;
  command?: string[];
  image?: string;
  unit?: string;
  on?: string;
  exclusive?: boolean;
  group?: object;
  scale?: object;
  port?: number | string | Record<string, number | string>[];
  external?: string[];
  resources?: { cpu?: string; memory?: string };
  floatingAddress?: { ip: string } | { ip: string }[];
  service?: { name?: string; routes?: { host?: string; path: string }[] };
  job?: { schedule?: string; timeZone?: string };
}
interface Run {
  run: number;
  state: string;
  scheduled: string;
  seconds: number | null;
  instance: number | null;
  why: string;
}

// Lost instances come last, because their replacements are the ones that run.
const listed = memoized((all: Instance[]) =>
  worstFirst(all.map((one) => ({ ...one, key: String(one.instance) })), (one) => (one.lost ? ["lost", "off"] : instanceState(one))));

// Offers only the actions that the agent accepts for this kind of workload.
function actions(one: Workload, spec: Spec, history: Revision[], { instances, rollout }: Partial<Why["workload"]>): Child {
  const name = one.key;
  const hasProgram = !!(spec.command?.length || spec.unit || spec.image);
  const standbys = (instances ?? []).filter((its) => !its.lost && its.phase === "ready" && its.node !== one.active_node).map((its) => its.node);
  return [
    rollout?.state === "awaits-promotion" && promote(name),
    (rollout?.state === "paused" || rollout?.state === "failed") && resume(name),
    !one.job && ((!!rollout?.stable && !rollout.like) || canRollBack(history)) && rollBack(name),
    one.job ? runJob(name) : hasProgram && one.wanted > 0 && restart(name),
    (hasProgram || spec.driver === "none") && !one.job && !spec.on && !spec.group && !spec.exclusive && scale(name, one.wanted, !!spec.scale),
    one.has_active && standbys.length > 0 && switchGroup(name, standbys),
    deleteWorkload(name),
  ].map((action) => action && button(action));
}

function summary(one: Workload, spec: Spec = {}, instances?: Instance[]): Child {
  const ports = Array.isArray(spec.port) ? spec.port.flatMap(Object.entries).map(([name, port]) => `${name}: ${String(port)}`)
    : spec.port ? [String(spec.port)] : [];
  const floating = [spec.floatingAddress ?? []].flat().map(({ ip }) => ip);
  const holder = instances?.find((its) => its.floating_address)?.node;
  const held = holder ? [isStale() ? "was on " : "on ", nodeLink(holder)] : instances && mark(["no node holds it", one.wanted ? "bad" : "off"]);
  const reserves = [[spec.resources?.cpu, "CPU"], [spec.resources?.memory, "memory"]];
  return facts(
    ["Ready", !one.job && one.wanted + one.ready > 0 && `${one.ready} of ${one.wanted}`], ["Revision", one.revision],
    ["Active on", one.active_node && nodeLink(one.active_node)], ["Exclusive", spec.exclusive && "yes"], ["Managed", one.unmanaged && "no"],
    ["Schedule", spec.job?.schedule && [tags([spec.job.schedule]), ` ${spec.job.timeZone ?? "UTC"}`]],
    ["Ports", tags(ports)], ["Service", (ports.length > 0 || spec.external) && serviceLink(spec.service?.name ?? one.key)],
    ["External endpoints", tags(spec.external)], ["Routes", tags(routesOf(spec.service?.routes))],
    ["Floating IP", floating.length > 0 && [tags(floating), " ", held]],
    ["Reserves", reserves.filter(([amount]) => parseFloat(amount ?? "")).map((one) => one.join(" ")).join(", ")],
    ["Program", tags([spec.image, spec.unit, spec.command?.join(" ")].filter((part): part is string => !!part))],
    ["Waiting", one.waiting && !one.rollout_failure && prose(one.waiting)]);
}

function progress(rollout: Rollout, wanted: number): Child {
  const share = Math.min(1, rollout.healthy / Math.max(1, wanted));
  return h("p", { id: "progress", class: "usage" }, h("span", { class: "meter" }, h("span", { style: `width:${share * 100}%` })),
    `${rollout.healthy} of ${wanted} updated and healthy, ${rollout.new - rollout.healthy} new but not healthy, ${rollout.old} old`);
}

function instanceTable(all: Instance[]): Child {
  const trouble = (its: Instance): string => (its.phase === "ready" || its.lost ? "" : its.probe || its.why);
  return table("copies", [
    ["Instance", (its) => its.instance, "number"],
    ["Node", (its) => nodeLink(its.node)],
    ["Phase", (its) => [status(instanceState(its)), its.standing !== "standby" && !its.lost && `, ${its.standing}`]],
    ["For", instanceAge, "number"],
    ["Restarts", (its) => its.restarts, "number"],
    ["Revision", (its) => its.revision, "number"],
    ["Port", (its) => its.port || "-", "number"],
    ["Output", (its) => outputLink(linkWith("log", its.key), its.key)],
    ["Details", (its) => [trouble(its) && h("div", { class: "problem" }, prose(trouble(its))),
      h("div", { class: "quiet" }, "Placed here: ", prose(its.reason))], "prose"],
  ], listed(all));
}

function usagePlots({ instance, node }: Instance): Child {
  const path = `v1/nodes/${encodeURIComponent(node)}`;
  const usage = detail<{ instances: { instance: number; series: string | null; memory_bytes: number | null }[] }>(
    `${path}/usage`, { everyMs: 5000 });
  return h("div", { key: instance }, loaded(usage, ({ instances }) => {
    const its = instances.find((one) => one.instance === instance);
    const title = h("h3", {}, `Instance ${instance} on ${node}`);
    if (!its?.series) return [title, quiet("No measurements yet.")];
    const series = ["workload_cpu", "workload_memory"].map((kind) => encodeURIComponent(`${kind}:${its.series}`));
    const read = detail<History>(`${path}/history?since=${timeRange()}&series=${series.join(",")}`, { everyMs: 10_000 });
    if (!read.value && read.problem) return [title, quiet(`Memory: ${quantity(its.memory_bytes ?? 0, "bytes")}. No history yet: ${read.problem}.`)];
    return [title, loaded(read, (history) =>
      plots(history, (name) => (name.startsWith("workload_cpu") ? "CPU, of one core" : "Memory"), `${instance} `))];
  }));
}

function resourceUse(all: Instance[]): Child {
  const running = listed(all).filter((its) => !its.lost && its.phase !== "done" && its.phase !== "refused");
  const chosen = running.filter((its) => its.key === filter("log"));
  const shown = [...new Set([...chosen, ...running])].slice(0, PLOTTED_MAX);
  return shown.length > 0 && section("CPU and memory", h("div", { class: "filters" }, choice("since", "Time range", SPANS, "1h")),
    h("div", { class: "pair" }, shown.map(usagePlots)),
    running.length > shown.length && quiet(`${shown.length} of ${running.length} instances. Choose another with its Show link.`));
}

function output(all: Instance[]): Child {
  const reachable = listed(all).filter((its) => !its.lost);
  const shown = listed(all).find((its) => its.key === filter("log")) ?? reachable[0];
  return shown && section("Output", quiet(`Instance ${shown.key} on ${shown.node}`), liveOutput(shown.node, shown.key));
}

function runs(name: string, when: string, events: Step[]): Child {
  const read = detail<{ next: string | null; runs: Run[] }>(`v1/jobs/${encodeURIComponent(name)}`, { when, orStale: true });
  const link = ({ instance }: Run): Child => {
    const node = events.find((step) => step.instance === instance && step.node)?.node;
    return node && outputLink(linkTo("nodes", node, { log: String(instance) }), String(instance));
  };
  return loaded(read, (job) => [job.next && quiet("Next run: ", time(Date.parse(job.next))), table("runs", [
    ["Run", (run) => run.run, "number"],
    ["State", (run) => mark([run.state, RUNS[run.state] ?? "warn"])],
    ["Time", (run) => time(Date.parse(run.scheduled))],
    ["Duration", (run) => (run.seconds === null ? "-" : `${run.seconds} s`), "number"],
    ["Output", link],
    ["Details", (run) => prose(run.why), "prose"],
  ], job.runs.map((run) => ({ ...run, key: String(run.run) })).reverse())]);
}

interface Availability {
  uptime_24h?: number | null;
  uptime_30d?: number | null;
  days?: { uptime: number | null }[];
  outages?: { start_ms: number; end: string | null; seconds: number; cause: string }[];
}

function availability({ uptime_24h: day, uptime_30d: month, days = [], outages = [] }: Availability): Child {
  const latest = outages.slice(-OUTAGES_SHOWN).reverse().map((one) => ({ ...one, key: String(one.start_ms) }));
  return typeof month === "number" && section("Uptime", uptimeDetails({ uptime_30d: month, days: days.map((one) => one.uptime) }, day),
    latest.length > 0 && table("outages", [
      ["Outage began", (one) => time(one.start_ms)],
      ["Length", (one) => (one.end ? quantity(one.seconds, "s") : [age(one.start_ms), " so far"]), "number"],
      ["Cause", (one) => prose(one.cause), "prose"],
    ], latest));
}

function existing(one: Workload, read: Detail<Why>, when: string): Child {
  const name = one.key;
  const history = detail<{ revisions: Revision[] }>(`v1/workloads/${encodeURIComponent(name)}/revisions`,
    { when: `${one.revision} ${one.rollout_state}`, orStale: true });
  const all = history.value?.revisions ?? [];
  const spec = all[all.length - 1]?.spec as Spec | undefined;
  const { instances = [], rollout, unplaceable = [] } = read.value?.workload ?? {};
  const changes = all.length > 1 && section(rollout?.under_way ? "Rollout" : "Revisions",
    rollout?.under_way && progress(rollout, one.wanted), revisions(all, rollout?.stable ?? null));
  const printed = output(instances);
  const first = filter("log") !== "";  // the user followed a link to the output, so show the output first
  return [
    heading(name, status(workloadState(one)), actions(one, spec ?? {}, all, read.value?.workload ?? {})),
    problemOfSubject(problemOf("workloads", name)),
    summary(one, spec, read.value?.workload.instances),
    first && printed,
    one.unplaceable.length > 0 &&
      section("Cannot be placed", h("ul", {}, unplaceable.slice(0, REASONS_MAX).map((reason) => h("li", {}, prose(reason))))),
    rollout?.under_way && changes,
    one.job && section("Runs", runs(name, when, read.value?.events ?? [])),
    (!one.job || instances.length > 0) && section("Instances", loaded(read, () => instanceTable(instances))),
    !first && printed,
    requests(read.value?.workload.traffic),
    availability(read.value?.workload ?? {}),
    resourceUse(instances),
    !rollout?.under_way && changes,
    spec && section("Spec", specLines(spec)),
  ];
}

export function workload(name: string): Child {
  const one = rows.workloads.get(name);
  const when = `${lastEvent((event) => event.workload === name)} ${JSON.stringify(one)}`;
  const read = detail<Why>(`v1/why/workload/${encodeURIComponent(name)}`, { when, everyMs: 30_000, orStale: true });
  return [
    one ? existing(one, read, when) : [h("h1", {}, name), quiet("No workload with this name exists.")],
    (one || read.value) && section("Events and reasons", loaded(read, (why) => steps("steps", why.events))),
  ];
}
