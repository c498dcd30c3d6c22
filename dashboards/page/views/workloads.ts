// All workloads, and one with its copies: where each is, why there, and what cannot be placed.
import { button, stop } from "../actions";
import { filter, linkTo } from "../address";
import { detail } from "../details";
import { Child, h } from "../dom";
import { choice, Column, facts, filters, loaded, matching, nodeLink, outputLink, quiet, section, Step, steps, table,
  workloadLink } from "../parts";
import { Copy, lastEvent, rows, Workload } from "../rows";
import { remembered } from "../signal";
import { copyAge, copyState, mark, time, Tone, workloadState, worstFirst } from "../words";

const STATES = ["unplaceable", "failed", "not ready", "none active", "paused", "ready", "job", "done", "stopped"];
const REASONS_MAX = 100;
const RUNS: Record<string, Tone> = { succeeded: "good", failed: "bad", replaced: "off" };

const ready = (one: Workload): string => (one.job ? "job" : `${one.ready}/${one.wanted}`);
const revision = ({ revision: number, rollout_state: state }: Workload): string =>
  `${number}${state && state !== "done" ? ` (${state})` : ""}`;
const remark = (one: Workload): string =>
  one.unplaceable[0] ?? one.waiting ?? (one.unmanaged ? "not managed" : one.active_node ? `active on ${one.active_node}` : "");

export function workloadTable(all: readonly Workload[], short = false): Child {
  const columns: Column<Workload>[] = [
    ["Name", (one) => workloadLink(one.key), "", 22],
    ["State", (one) => mark(workloadState(one)), "", 13],
    ["Ready", ready, "number", 9],
  ];
  return table("workloads", short ? columns : [...columns, ["Revision", revision, "", 12], ["Note", remark, "prose"]], all, true);
}

export function workloads(): Child {
  const state = filter("state");
  const chosen = rows.workloads.all.filter((one) => !state || workloadState(one)[0] === state);
  const shown = worstFirst(matching(chosen, (one) => `${one.key} ${workloadState(one)[0]} ${remark(one)}`), workloadState);
  return [h("h1", {}, "Workloads"), filters(shown.length, rows.workloads.all.length, choice("state", "State", STATES)),
    workloadTable(shown)];
}

interface Instance extends Omit<Copy, "key" | "workload"> {
  instance: number;
  revision: number;
  standing: string;
  reason: string;
  why: string;
  probe: string;
}
interface Why {
  workload: { instances: Instance[]; unplaceable: string[] };
  events: Step[];
}

const outputOn = (node: string, log: string): Child => outputLink(linkTo("nodes", node, { log }), log);
const listed = remembered((all: Instance[]) => worstFirst(all.map((one) => ({ ...one, key: String(one.instance) })), copyState));

function copies(all: Instance[]): Child {
  return table("copies", [
    ["Instance", (copy) => copy.instance, "number"],
    ["Node", (copy) => nodeLink(copy.node)],
    ["Phase", (copy) => [mark(copyState(copy)), copy.standing !== "standby" && !copy.lost && `, ${copy.standing}`]],
    ["For", copyAge, "number"],
    ["Restarts", (copy) => copy.restarts, "number"],
    ["Revision", (copy) => copy.revision, "number"],
    ["Output", (copy) => outputOn(copy.node, copy.key)],
    ["Placement reason", (copy) => [copy.reason, copy.phase !== "ready" && h("div", { class: "quiet" }, copy.probe || copy.why)], "prose"],
  ], listed(all));
}

interface Run {
  run: number;
  state: string;
  scheduled: string;
  seconds: number | null;
  instance: number | null;
  why: string;
}

function runs(name: string, when: string, steps: Step[]): Child {
  const read = detail<{ next: string | null; runs: Run[] }>(`v1/jobs/${encodeURIComponent(name)}`, { when, orStale: true });
  const output = ({ instance }: Run): Child => {
    const node = steps.find((step) => step.instance === instance && step.node)?.node;
    return node && outputOn(node, String(instance));
  };
  return loaded(read, (job) => [job.next && quiet("Next run: ", time(Date.parse(job.next))), table("runs", [
    ["Run", (run) => run.run, "number"],
    ["State", (run) => mark([run.state, RUNS[run.state] ?? "warn"])],
    ["Time", (run) => time(Date.parse(run.scheduled))],
    ["Duration", (run) => (run.seconds === null ? "-" : `${run.seconds} s`), "number"],
    ["Output", output],
    ["Details", (run) => run.why, "prose"],
  ], job.runs.map((run) => ({ ...run, key: String(run.run) })).reverse())]);
}

export function workload(name: string): Child {
  const one = rows.workloads.get(name);
  const when = `${lastEvent((event) => event.workload === name)} ${JSON.stringify(one)}`;
  const read = detail<Why>(`v1/why/workload/${encodeURIComponent(name)}`, { when, everyMs: 30_000, orStale: true });
  const reasons = one?.unplaceable.length ? read.value?.workload.unplaceable ?? one.unplaceable : [];
  return [
    h("div", { class: "title" }, h("h1", {}, name), one && button(stop(name))),
    one ? facts(["State", mark(workloadState(one))], ["Ready", ready(one)], ["Revision", revision(one)],
      ["Active on", one.active_node && nodeLink(one.active_node)], ["Waiting", one.waiting], ["Managed", one.unmanaged && "no"])
      : quiet("No workload with this name exists."),
    reasons.length > 0 && section("Cannot be placed",
      h("ul", {}, reasons.slice(0, REASONS_MAX).map((reason) => h("li", {}, reason)))),
    one?.job && section("Runs", runs(name, when, read.value?.events ?? [])),
    one && section("Instances", loaded(read, (why) => copies(why.workload.instances))),
    (one || read.value) && section("Events and reasons", loaded(read, (why) => steps("steps", why.events))),
  ];
}
