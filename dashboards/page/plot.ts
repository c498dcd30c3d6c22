// Plots the series of GET /v1/history: the mean as a line, the range from minimum to maximum as a band, and a gap where
// there is no data.
import { filter, linkWith } from "./address";
import { Child, h, VNode } from "./dom";
import { quiet, table } from "./parts";
import { Signal } from "./signal";
import { quantity, time, timeText } from "./format";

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
const GRID = `M0 0H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}M0 ${HEIGHT}H${WIDTH}M0 0V${HEIGHT}M${WIDTH / 2} 0V${HEIGHT}M${WIDTH} 0V${HEIGHT}`;

export const SPANS = ["15m", "6h", "24h"];  // in addition to the default
export const timeRange = (): string => (SPANS.includes(filter("since")) ? filter("since") : "1h");

const pointer = new Signal<{ plot: string; share: number } | undefined>(undefined);  // `share`: 0 to 1 across the plot

// Returns the indexes of each run of values without a gap.
function stretches(values: Values): number[][] {
  const all: number[][] = [];
  values.forEach((value, i) => {
    if (value === null) return;
    if ((values[i - 1] ?? null) === null) all.push([]);
    all[all.length - 1]?.push(i);
  });
  return all;
}

// Rounds `highest` up to a round number whose half is also round.
function axisTop(highest: number, unit: string): number {
  if (highest <= 0) return unit === "ratio" ? 0.01 : unit.startsWith("bytes") ? 1024 : 1;
  const base = unit.startsWith("bytes") ? 1024 ** Math.floor(Math.log2(Math.max(1, highest)) / 10) : 1;
  const wanted = Math.max(highest / base, unit === "ratio" ? 0.01 : 0);
  const power = 10 ** Math.floor(Math.log10(wanted));
  return base * power * ([1, 2, 4, 6, 8].find((step) => step * power >= wanted) ?? 10);
}

interface Drawing {
  line: string;
  band: string;
  top: number;
  highest: number;
  last?: number;  // index of the last value
}
const drawings = new WeakMap<Series, Drawing>();

function drawingOf(series: Series): Drawing {
  const known = stretches(series.mean);
  const highest = Math.max(...series.high.map((value) => value ?? 0));
  // A machine's usage is plotted on a scale of 100 %. An instance's scale adapts, because it may use several cores or a
  // tiny part of one.
  const top = series.unit === "ratio" && !series.name.startsWith("workload_") ? Math.max(1, highest) : axisTop(highest, series.unit);
  const point = (values: Values) => (i: number): string =>
    `${((i * WIDTH) / Math.max(1, values.length - 1)).toFixed(1)} ${(HEIGHT * (1 - (values[i] ?? 0) / top)).toFixed(1)}`;
  const line = known.map((run) => `M${run.map(point(series.mean)).join("L")}h0`);  // h0 draws a single point as a dot
  const band = known.map((run) => `M${[...run.map(point(series.high)), ...run.map(point(series.low)).reverse()].join("L")}z`);
  const drawing = { line: line.join(""), band: band.join(""), top, highest, last: known[known.length - 1]?.slice(-1)[0] };
  drawings.set(series, drawing);
  return drawing;
}

function plot(key: string, title: string, history: History, series: Series): VNode {
  const { line, band, top, highest, last } = drawings.get(series) ?? drawingOf(series);
  if (last === undefined) return h("figure", { key }, h("figcaption", {}, title), quiet("No data."));
  const end = Math.max(1, series.mean.length - 1);
  const at = (i: number): number => history.from_ms + i * history.step_ms;
  const valueAt = (i: number): string => ((series.mean[i] ?? null) === null ? "no data" : quantity(series.mean[i] ?? 0, series.unit));
  const pointed = pointer.value?.plot === key ? Math.round(pointer.value.share * end) : undefined;
  const onpointermove = (event: Event): void => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    pointer.value = { plot: key, share: Math.min(1, Math.max(0, ((event as PointerEvent).clientX - box.left) / box.width)) };
  };
  const onpointerleave = (event: Event): void => {
    // A finger hides the point that it touches, so the value stays after a touch ends.
    if ((event as PointerEvent).pointerType === "mouse") pointer.value = undefined;
  };
  const open = filter("values") === key;
  const ticks = (kind: string, labels: string[]): VNode => h("div", { class: `axis ${kind}` }, labels.map((label) => h("span", {}, label)));
  return h("figure", { key },
    h("figcaption", {},
      h("a", { href: linkWith("values", open ? "" : key), "aria-label": `${open ? "Hide table" : "Table"} of ${title}` }, title),
      h("b", {}, pointed !== undefined && h("span", { class: "quiet" }, `${timeText(at(pointed), 11).slice(0, 8)} `), valueAt(pointed ?? last))),
    ticks("y", [top, top / 2, 0].map((value) => quantity(value, series.unit))),
    h("svg", { class: "plot", viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img",
      "aria-label": `${title}: last ${valueAt(last)}, maximum ${quantity(highest, series.unit)}`,
      onpointermove, onpointerdown: onpointermove, onpointerleave },
    h("path", { class: "grid", d: GRID }), h("path", { class: "band", d: band }), h("path", { class: "line", d: line }),
    pointed !== undefined && h("path", { class: "cursor", d: `M${(pointed * WIDTH) / end} 0V${HEIGHT}` })),
    ticks("x", [0, end / 2, end].map((i) => timeText(at(Math.round(i)), 11).slice(0, 5))));
}

// `prefix` distinguishes series that have the same name on several nodes.
export function plots(history: History, titleOf: (series: string) => string, prefix = ""): Child {
  const open = history.series.find((one) => prefix + one.name === filter("values"));
  return [h("div", { class: "plots" }, history.series.map((one) => plot(prefix + one.name, titleOf(one.name), history, one))),
    open && values(titleOf(open.name), history, open)];
}

// A table of the plotted values, newest first.
function values(title: string, history: History, series: Series): Child {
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
