// How is a series of GET /v1/history drawn? Its mean as a line, from its lowest to its highest as a band, and nothing
// where nothing was measured.
import { filter, linkWith } from "./address";
import { Child, h, Shape } from "./dom";
import { quiet, table } from "./parts";
import { quantity, time, timeText } from "./words";

type Values = (number | null)[];
export interface Series {
  name: string;
  unit: string;
  mean: Values;
  low: Values;
  high: Values;
}
export interface History {
  from_ms: number;
  step_ms: number;
  series: Series[];
}

const WIDTH = 1000;
const HEIGHT = 100;

// The indexes of each stretch without a gap.
function stretches(values: Values): number[][] {
  const all: number[][] = [];
  values.forEach((value, i) => {
    if (value === null) return;
    if ((values[i - 1] ?? null) === null) all.push([]);
    all[all.length - 1]?.push(i);
  });
  return all;
}

export function plot(title: string, history: History, series: Series): Shape {
  const known = stretches(series.mean);
  const last = known[known.length - 1]?.slice(-1)[0];
  if (last === undefined) return h("figure", { key: series.name }, h("figcaption", {}, title), quiet("No data."));
  const highest = Math.max(...series.high.map((value) => value ?? 0));
  const top = series.unit === "ratio" ? Math.max(1, highest) : highest || 1;
  const point = (values: Values) => (i: number): string =>
    `${((i * WIDTH) / Math.max(1, values.length - 1)).toFixed(1)} ${(HEIGHT * (1 - (values[i] ?? 0) / top)).toFixed(1)}`;
  const line = known.map((run) => `M${run.map(point(series.mean)).join("L")}h0`); // h0: a point alone is a dot
  const band = known.map((run) => `M${[...run.map(point(series.high)), ...run.map(point(series.low)).reverse()].join("L")}z`);
  const latest = quantity(series.mean[last] ?? 0, series.unit);
  const open = filter("values") === series.name;
  const moment = (i: number): string => timeText(history.from_ms + i * history.step_ms, 5, 16);
  return h("figure", { key: series.name },
    h("figcaption", {}, title, h("b", {}, latest)),
    h("div", { class: "axis" }, `0 to ${quantity(top, series.unit)}`,
      h("a", { href: linkWith("values", open ? "" : series.name), "aria-label": `${open ? "Hide table" : "Table"} of ${title}` },
        open ? "Hide table" : "Table")),
    h("svg", { class: "plot", viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img",
      "aria-label": `${title}: last ${latest}, maximum ${quantity(highest, series.unit)}` },
    h("path", { class: "band", d: band.join("") }), h("path", { class: "line", d: line.join("") })),
    h("div", { class: "axis" }, h("span", {}, moment(0)), h("span", {}, moment(series.mean.length - 1))));
}

// The numbers behind it, newest first.
export function values(title: string, history: History, series: Series): Child {
  const cell = (of: Values) => ({ i }: { i: number }): string => {
    const value = of[i] ?? null;
    return value === null ? "no data" : quantity(value, series.unit);
  };
  const at = (i: number): number => history.from_ms + i * history.step_ms;
  return [h("h3", {}, title), table("values", [
    ["Time", ({ i }) => time(at(i))],
    ["Mean", cell(series.mean), "number"],
    ["Minimum", cell(series.low), "number"],
    ["Maximum", cell(series.high), "number"],
  ], series.mean.map((_, i) => ({ key: String(at(i)), i })).reverse())];
}
