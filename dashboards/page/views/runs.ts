// The recent runs of a check, and its latency.
import { detail } from "../details";
import { Child, h } from "../dom";
import { choice, loaded, quiet } from "../parts";
import { History, plots, SPANS, timeRange } from "../plot";
import { count, quantity, Tone } from "../format";

export interface Run {
  state: string;
  latency_seconds: number;
}
export interface Runs {
  name: string;
  recent_runs?: Run[];
  good_runs_24h?: number | null;
}

const TONES: Record<string, Tone> = { passing: "good", warning: "warn", failing: "bad" };
const PLOTTED_NODES_MAX = 4;
const NAMES_MAX = 100;
const QUERY_BYTES_MAX = 7000;

// One bar for each run, the latest last. The height shows the latency. A run without an answer is a hollow bar.
export function runBars(runs: Run[] | undefined): Child {
  if (!runs?.length) return "-";
  const answered = (run: Run): boolean => run.state === "passing" || run.state === "warning";
  const slowest = Math.max(...runs.filter(answered).map((run) => run.latency_seconds), 1e-6);
  const failed = runs.filter((run) => run.state === "failing").length;
  const label = `${failed} of the last ${count(runs.length, "run")} failed; the slowest answer took ${quantity(slowest * 1000, "ms")}`;
  return h("span", { class: "runs", role: "img", "aria-label": label }, runs.map((run) => h("span", {
    class: `${TONES[run.state] ?? "off"} ${answered(run) ? `level${Math.ceil((run.latency_seconds / slowest) * 8)}` : "hollow"}`,
    title: `${run.state}, ${quantity(run.latency_seconds * 1000, "ms")}`,
  })));
}

// Returns the recent runs by check name, for as many of the first checks as fit into one request.
export function runsOf(names: string[]): Map<string, Runs> {
  const query = names.slice(0, NAMES_MAX).sort().map(encodeURIComponent).join(",");
  const whole = query.length <= QUERY_BYTES_MAX ? query : query.slice(0, query.lastIndexOf(",", QUERY_BYTES_MAX));
  const read = whole ? detail<{ checks: Runs[] }>(`v1/checks?names=${whole}`, { everyMs: 10_000 }) : {};
  return new Map(read.value?.checks.map((one) => [one.name, one]));
}

function latencyOn(node: string, series: string): Child {
  const path = `v1/nodes/${encodeURIComponent(node)}/history`;
  // List the series first: a request for a series that the node does not store is refused.
  return loaded(detail<{ series: { name: string }[] }>(path, { everyMs: 10_000 }), (kept) => {
    if (!kept.series.some((one) => one.name === series)) return quiet(`No data from ${node} yet.`);
    const read = detail<History>(`${path}?since=${timeRange()}&series=${encodeURIComponent(series)}`, { everyMs: 10_000 });
    return loaded(read, (history) => plots(history, () => `From ${node}`, `${node}/`));
  });
}

export function latencyPlots(check: string, nodes: string[]): Child {
  return [h("div", { class: "filters" }, choice("since", "Time range", SPANS, "1h")),
    h("div", { class: "latencies" }, nodes.slice(0, PLOTTED_NODES_MAX).map((node) => h("div", { key: node }, latencyOn(node, `check_time:${check}`))))];
}
