// The output of an instance: a live view with search.
import { filter, setFilter } from "./address";
import { detail } from "./details";
import { Child, h, text } from "./dom";
import { loaded, quiet } from "./parts";
import { remembered } from "./signal";
import { count } from "./words";

const LINES = 200;
const LINES_SEARCHED = 5000;
const LINE_MAX = 2000; // characters

const pathOf = (node: string, instance: string | number, lines: number): string =>
  `v1/nodes/${encodeURIComponent(node)}/logs?lines=${lines}&instance=${encodeURIComponent(instance)}`;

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

const linesOf = (log: string): string[] => (log ? log.replace(/\r?\n$/, "").split(/\r?\n/).map(asPrinted) : []);

function highlighted(line: string, sought: string): Child {
  const at = sought ? line.toLowerCase().indexOf(sought) : -1;
  if (at < 0 || at > LINE_MAX) return text(line, LINE_MAX);
  const end = at + sought.length;
  return [text(line.slice(0, at), LINE_MAX), h("mark", {}, line.slice(at, end)), text(line.slice(end), LINE_MAX)];
}

const logView = remembered((log: string, sought: string): Child => {
  const all = linesOf(log);
  if (!all.length) return quiet("The instance has no output.");
  const found = sought ? all.filter((line) => line.toLowerCase().includes(sought)) : all;
  return [
    sought && quiet(`${found.length} of the last ${count(all.length, "line")} ${found.length === 1 ? "matches" : "match"}.`),
    // Its one child in a reversed column: so it stays at its end until somebody scrolls.
    found.length > 0 && h("div", { id: "log", tabindex: 0, role: "region", "aria-label": "Lines of output" },
      h("div", {}, found.slice(-LINES).map((line) => h("div", {}, highlighted(line, sought))))),
  ];
});

export function liveOutput(node: string, instance: string): Child {
  const sought = filter("find").toLowerCase();
  const path = pathOf(node, instance, sought ? LINES_SEARCHED : LINES);
  const oninput = (event: Event): void => setFilter("find", (event.target as HTMLInputElement).value);
  return [
    h("div", { key: "find", class: "filters" },
      h("label", {}, "Find", h("input", { type: "search", name: "find", value: filter("find"), oninput, autocomplete: "off" }))),
    loaded(detail<string>(path, { everyMs: 2000, text: true }), (log) => {
      const shown = held(path, log);
      return [logView(shown, sought), shown !== log && quiet("New output is available. To see it, clear the selection and scroll to the end.")];
    }),
  ];
}
