// The list of health checks with their uptime, and the view of one check with each node's result.
import { filter } from "../address";
import { detail } from "../details";
import { Child, h } from "../dom";
import { checkLink, choice, Column, facts, filters, heading, loaded, matching, nodeLink, pairs, quiet, section, table, tags, workloadLink } from "../parts";
import { problemOf } from "../problems";
import { Check, rows } from "../rows";
import { Step, steps } from "../steps";
import { age, checkState, count, prose, quantity, status, time, worstFirst } from "../format";
import { problemOfSubject } from "./problems";
import { latencyPlots, Run, runBars, runsOf } from "./runs";
import { percent, uptimeBars, uptimeDetails } from "./uptime";

const STATES = ["failing", "unknown", "warning", "passing"];

const goodRuns = (share: number | null | undefined): string => (typeof share === "number" ? percent(share) : "-");

export function checkTable(shown: Check[], isBrief = false): Child {
  const columns: Column<Check>[] = [
    ["Name", (one) => checkLink(one.key)],
    ["State", (one) => status(checkState(one))],
    ["For", (one) => age(one.since_ms), "number"],
    ["Uptime", (one) => percent(one.uptime_30d), "number"],
  ];
  const runs = runsOf(isBrief ? [] : shown.map((one) => one.key));
  const details: Column<Check>[] = [
    ["Good runs", (one) => goodRuns(runs.get(one.key)?.good_runs_24h), "number"],
    ["Recent runs", (one) => runBars(runs.get(one.key)?.recent_runs)],
    ["Last 30 days", uptimeBars],
    ["Details", (one) => [`${one.kind} ${one.target}`, one.state !== "passing" && h("div", { class: "quiet" }, prose(one.reason))], "prose"],
  ];
  return table("checks", isBrief ? columns : [...columns, ...details], shown);
}

export function checks(): Child {
  const state = filter("state");
  const chosen = rows.checks.all.filter((one) => !state || checkState(one)[0] === state);
  const shown = worstFirst(matching(chosen, (one) => `${one.key} ${one.kind} ${one.target} ${one.state}`), checkState);
  return [
    h("h1", {}, "Checks"),
    filters(shown.length, rows.checks.all.length, choice("state", "State", STATES)),
    checkTable(shown),
  ];
}

interface NodeResult {
  node: string;
  state: string;
  has_result: boolean;
  message: string;
  action: string;
  latency_seconds: number | null;
  ran_at_ms: number;
  recent_runs?: Run[];
}
interface Why {
  check: {
    nodes: NodeResult[];
    quorum: number | null;
    labels: Record<string, string>;
    pinged_at: string | null;
    uptime_24h: number | null;
    uptime_30d: number | null;
    good_runs_24h?: number | null;
    in_downtime?: boolean;
    spec: { dependsOn?: string[] };
  } | null;
  events: Step[];
}

function seenByNodes(all: NodeResult[]): Child {
  return table("results", [
    ["Node", (one) => nodeLink(one.node)],
    ["State", (one) => status(checkState(one))],
    ["Last run", (one) => (one.ran_at_ms ? [age(one.ran_at_ms), " ago"] : "-"), "number"],
    ["Time taken", (one) => (one.latency_seconds === null ? "-" : quantity(one.latency_seconds * 1000, "ms")), "number"],
    ["Recent runs", (one) => runBars(one.recent_runs)],
    ["Result", (one) => [one.message, one.action && h("div", { class: "quiet" }, one.action)], "prose"],
  ], worstFirst(all.map((one) => ({ ...one, key: one.node })), checkState));
}

export function check(name: string): Child {
  const one = rows.checks.get(name);
  if (!one) return [h("h1", {}, name), quiet("No check with this name exists.")];
  const read = detail<Why>(`v1/why/check/${encodeURIComponent(name)}`, { when: one.since_ms, everyMs: 5000, orStale: true });
  const more = read.value?.check;
  return [
    heading(name, status(checkState(one))),
    problemOfSubject(problemOf("checks", name)),
    facts(["Kind", one.kind], ["Target", one.target], ["Since", time(one.since_ms)], ["Severity", one.severity],
      ["Quorum", more?.quorum && `${more.quorum} of ${count(more.nodes.length, "node")}`],
      ["Last ping", more?.pinged_at && time(Date.parse(more.pinged_at))], ["Labels", tags(pairs(more?.labels))],
      ["Depends on", more?.spec.dependsOn?.map((other) => [(rows.checks.get(other) ? checkLink : workloadLink)(other), " "])], ["Planned downtime", more?.in_downtime && "now"],
      ["Good runs, 24 hours", typeof more?.good_runs_24h === "number" && percent(more.good_runs_24h)]),
    // Both figures come from one answer, because the row may be older.
    section("Uptime", uptimeDetails({ days: one.days, uptime_30d: (more ?? one).uptime_30d }, more?.uptime_24h)),
    one.kind !== "heartbeat" && section("What each node saw", loaded(read, (why) => seenByNodes(why.check?.nodes ?? []))),
    more && more.nodes.length > 0 && section("Latency", latencyPlots(name, more.nodes.filter((seen) => seen.ran_at_ms).map((seen) => seen.node))),
    section("Events and reasons", loaded(read, (why) => steps("steps", why.events))),
  ];
}
