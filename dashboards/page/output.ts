// The output of an instance: a live view with search.
import { filter, setFilter } from "./address";
import { detail } from "./details";
import { Child, h, text } from "./dom";
import { loaded, quiet } from "./parts";
import { memoized } from "./signal";
import { count } from "./format";

const LINES = 200;
const LINES_SEARCHED = 5000;
const LINE_MAX = 2000; // characters

const pathOf = (node: string, instance: string | number, lines: number): string =>
  `v1/nodes/${encodeURIComponent(node)}/logs?lines=${lines}&instance=${encodeURIComponent(instance)}`;

// Returns a line as a terminal would show it: without escape sequences for colours and the cursor, and with only the
// last state of a progress bar.
function asPrinted(line: string): string {
  return line.replace(/\x1b(\[[\d;?]*[A-Za-z]|\(B)/g, "").split("\r").filter(Boolean).pop() ?? " ";
}

// The log is frozen while the user has scrolled up or has selected text in it.
let frozen: { of: string; log: string } | undefined;
function held(of: string, log: string): string {
  const shown = document.getElementById("log");
  const selection = getSelection();
  const selects = selection?.isCollapsed === false && shown?.contains(selection.anchorNode);
  if (frozen?.of !== of || !(selects || (shown?.scrollTop ?? 0) < -1)) frozen = { of, log };
  return frozen.log;
}

const linesOf = (log: string): string[] => (log ? log.replace(/\r?\n$/, "").split(/\r?\n/).map(asPrinted) : []);

function highlighted(line: string, sought: string): Child {
  const at = sought ? line.toLowerCase().indexOf(sought) : -1;
  if (at < 0 || at > LINE_MAX) return text(line, LINE_MAX);
  const end = at + sought.length;
  return [text(line.slice(0, at), LINE_MAX), h("mark", {}, line.slice(at, end)), text(line.slice(end), LINE_MAX)];
}

const logView = memoized((log: string, sought: string): Child => {
  const all = linesOf(log);
  if (!all.length) return quiet("The instance has no output.");
  const found = sought ? all.filter((line) => line.toLowerCase().includes(sought)) : all;
  return [
    sought && quiet(`${found.length} of the last ${count(all.length, "line")} ${found.length === 1 ? "matches" : "match"}.`),
    // The log is the only child of a reversed flex column, so it stays scrolled to the end until the user scrolls.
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
