// Components that the views share: sections, filters, and tables of any length.
import { filter, linkTo, linkWith, setFilter } from "./address";
import { Detail } from "./details";
import { Child, h, VNode } from "./dom";
import { connectionProblem, isStale, now } from "./live";
import { Row } from "./rows";
import { memoized } from "./signal";
import { zone } from "./format";

export function section(title: string, ...children: Child[]): VNode {
  return h("section", { key: title, later: true }, h("h2", {}, title), children);
}

export const quiet = (...words: Child[]): VNode => h("p", { class: "quiet" }, words);
export const nodeLink = (name: string): VNode => h("a", { href: linkTo("nodes", name) }, name);
export const workloadLink = (name: string): VNode => h("a", { href: linkTo("workloads", name) }, name);
export const checkLink = (name: string): VNode => h("a", { href: linkTo("checks", name) }, name);
export const outputLink = (href: string, instance: string): VNode => h("a", { href, "aria-label": `Show output of ${instance}` }, "Show");

export const pairs = (all: Record<string, string> = {}): string[] => Object.entries(all).map(([name, value]) => `${name}=${value}`);
export const tags = (all: readonly string[] = []): Child =>
  all.length > 0 && h("span", { class: "tags" }, all.map((one) => h("code", {}, one)));

// The heading of one node, workload or check, with its actions.
export function heading(name: string, state: Child, ...buttons: Child[]): VNode {
  return h("div", { class: "title" }, h("div", { class: "links" }, h("h1", {}, name), state), h("div", { class: "buttons" }, buttons));
}

export function facts(...all: [name: string, value: Child][]): VNode {
  const present = all.filter(([, value]) => value || value === 0);
  return h("dl", {}, present.map(([name, value]) => h("div", { key: name }, h("dt", {}, name), h("dd", {}, value))));
}

export const notYet = (): VNode => quiet(connectionProblem.value ? "Not available until the web UI is live again." : "Loading…");

// Shows the loaded data, or why it is missing or out of date.
export function loaded<T>({ value, problem }: Detail<T>, shown: (value: T) => Child): Child {
  if (value === undefined) return problem ? quiet(`Not available: ${problem}.`) : notYet();
  return [problem && quiet(`Showing older data: ${problem}.`), shown(value)];
}

const typed = (name: string) => (event: Event): void => setFilter(name, (event.target as HTMLInputElement).value);

export function choice(name: string, label: string, options: readonly string[], none = "all"): VNode {
  const chosen = filter(name);
  const all = !chosen || options.includes(chosen) ? options : [...options, chosen];
  const option = (value: string): VNode => h("option", { key: value, value }, value || none);
  return h("label", { key: name }, label, h("select", { name, value: chosen, onchange: typed(name) }, ["", ...all].map(option)));
}

export function filters(shown: number, of: number, ...choices: Child[]): VNode {
  const words = h("input", { type: "search", name: "q", value: filter("q"), oninput: typed("q"), autocomplete: "off" });
  return h("div", { class: "filters", role: "search" }, h("label", {}, "Filter", words), choices,
    h("span", { class: "quiet" }, shown === of ? `${of} total` : `${shown} of ${of}`));
}

// Returns the items whose text contains every word of the filter.
export function matching<T>(all: readonly T[], textOf: (one: T) => string): readonly T[] {
  const words = filter("q").toLowerCase().split(/\s+/).filter(Boolean);
  if (!words.length) return all;
  return all.filter((one) => {
    const its = textOf(one).toLowerCase();
    return words.every((word) => its.includes(word));
  });
}

// `share` is the column's width in percent in a windowed table, which renders only its visible rows. A column without
// `share` gets the remaining width.
export type Column<T> = readonly [title: string, cell: (row: T) => Child, kind?: "number" | "prose" | "", share?: number];

const WHOLE_MAX = 100;  // up to this many rows are rendered even if they are not visible
const ROW_PIXELS = 36;  // must match .windowed in style.css
const OVERSCAN_ROWS = 4;  // rendered beyond the viewport, so that the keyboard can reach the next row
// On a phone, a cell may be shown without its column heading. Cells of these columns need no label.
const PLAIN = /^(Name|Alert|State|Phase|Time|Kind|Subject|Details|Step|Evidence|Actions|Note|Result|Last 30 days)$/;

// The displayed name of a table, where it differs from the table's ID.
const NOUNS: Record<string, string> = { copies: "instances", "moved copies": "moved instances", sightings: "observations" };
const noun = (name: string): string => NOUNS[name] ?? name;

const cellsAt = memoized((_table: string, _second: number, _zone: string, _stale: boolean) => new WeakMap<Row, VNode[]>());

function tableOf<T extends Row>(name: string, columns: Column<T>[], all: readonly T[], from: number, to: number,
  windowed: boolean): VNode {
  const gap = (key: string, rows: number): Child =>
    windowed && rows > 0 && h("tr", { key, "aria-hidden": "true", style: `height:${rows * ROW_PIXELS}px` });
  const head = h("tr", { "aria-rowindex": 1 }, columns.map(([title, , kind, share]) =>
    h("th", { scope: "col", class: kind, style: windowed && share && `width:${share}%` }, title)));
  const cellsOf = (row: T): VNode[] =>
    columns.map(([title, cell, kind]) => h("td", { class: kind, "data-title": !PLAIN.test(title) && title }, cell(row)));
  // A row object from the stream never changes. Only the ages in it do, so its cells are cached for a second.
  const made = windowed ? cellsAt(name, Math.floor(now() / 1000), zone.value, isStale()) : undefined;
  const body = all.slice(from, to).map((row, i) => {
    const cells = made?.get(row) ?? cellsOf(row);
    made?.set(row, cells);
    return h("tr", { key: row.key, "aria-rowindex": from + i + 2, later: windowed }, cells);
  });
  return h("div", { key: name, class: "scrolls", tabindex: 0, role: "region", "aria-label": `Table of ${noun(name)}` },
    h("table", { id: name.replace(/ /g, "-"), class: windowed && "windowed", "aria-rowcount": all.length + 1 },
      h("thead", {}, head), h("tbody", {}, gap(" above", from), body, gap(" below", all.length - to))));
}

// Renders only part of a long table: the visible rows, one line each, if `windowed` is set, and otherwise the first
// rows. A link shows all rows, which the browser's search and screen readers need.
export function table<T extends Row>(name: string, columns: Column<T>[], all: readonly T[], windowed = false): Child {
  if (!all.length) return quiet(`No ${noun(name)}.`);
  if (all.length <= WHOLE_MAX) return tableOf(name, columns, all, 0, all.length, false);
  const whole = filter("all") === name;
  const offer = quiet(whole ? "Rendering all rows, which is slower. " : `Rendering only the ${windowed ? "visible rows" : `first ${WHOLE_MAX} rows`}. `,
    h("a", { href: linkWith("all", whole ? "" : name) }, whole ? "Show fewer" : `Show all ${all.length}`));
  if (whole || !windowed) return [offer, tableOf(name, columns, all, 0, whole ? all.length : WHOLE_MAX, false)];
  const top = document.getElementById(name)?.getBoundingClientRect().top ?? 0;
  const seen = Math.ceil(innerHeight / ROW_PIXELS) + 2 * OVERSCAN_ROWS;
  const from = Math.max(0, Math.min(all.length - seen, Math.floor(-top / ROW_PIXELS) - OVERSCAN_ROWS));
  return [offer, tableOf(name, columns, all, from, Math.min(all.length, from + seen), true)];
}
