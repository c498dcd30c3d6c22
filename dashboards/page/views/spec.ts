// A workload's spec, and how its revisions differ.
import { filter, linkWith } from "../address";
import { Child, h, text } from "../dom";
import { quiet, table } from "../parts";
import { memoized } from "../signal";
import { mark, person, prose, time, Tone } from "../format";

const LINE_MAX = 1000; // characters
const OUTCOMES: Record<string, Tone> = { failed: "bad", reverted: "warn", paused: "warn", rolling: "warn", "awaits-promotion": "warn" };

export interface Revision {
  revision: number;
  at: string | null;
  by: string;
  comment: string;
  outcome: string;
  why: string;
  spec: object;
  sets: Record<string, number>;
  secrets: Record<string, number>;
}

// One line for each value, with its whole path: "readiness.httpGet.path: /ready".
function flattened(value: unknown, path = ""): string[] {
  if (value === null || typeof value !== "object") return [`${path}: ${String(value)}`];
  const entries = Object.entries(value);
  if (Array.isArray(value) && value.length && value.every((one) => typeof one !== "object")) return [`${path}: ${JSON.stringify(value)}`];
  return entries.flatMap(([name, part]) => flattened(part, path ? `${path}.${name}` : name));
}

const block = (id: string, label: string, lines: Child): Child =>
  h("div", { id, class: "output long", tabindex: 0, role: "region", "aria-label": label }, lines);

export const specLines = (spec: object): Child => block("spec", "Spec", flattened(spec).map((line) => h("div", {}, text(line, LINE_MAX))));

const linesOf = ({ spec, sets, secrets }: Revision): Set<string> =>
  new Set([...flattened(spec), ...flattened(sets, "version of config set"), ...flattened(secrets, "version of secret")]);

// A rollback needs an earlier revision that was healthy and runs something different. `all` is sorted oldest first.
export const canRollBack = memoized((all: Revision[]): boolean => {
  const runs = (one?: Revision): string => (one ? [...linesOf(one)].filter((line) => !line.startsWith("replicas: ")).join("\n") : "");
  const newest = runs(all[all.length - 1]);
  return all.some((one) => one.outcome === "done" && runs(one) !== newest);
});

function difference(from: Revision, to: Revision): Child {
  const [before, after] = [linesOf(from), linesOf(to)];
  const only = (these: Set<string>, those: Set<string>, tag: string): [string, string][] =>
    [...these].filter((line) => !those.has(line)).map((line) => [line, tag]);
  const pathOf = ([line]: [string, string]): string => line.slice(0, line.indexOf(": "));
  const changes = [...only(before, after, "del"), ...only(after, before, "ins")].sort((a, b) => pathOf(a).localeCompare(pathOf(b)));
  return [h("h3", {}, `Changes from revision ${from.revision} to ${to.revision}`), !changes.length ? quiet("The specs are the same.")
    : block("difference", "Changes", changes.map(([line, tag]) => h(tag, {}, tag === "del" ? "- " : "+ ", text(line, LINE_MAX))))];
}

// `all` is sorted oldest first. `stable` is the revision that a rollout in progress replaces.
export function revisions(all: Revision[], stable: number | null): Child {
  const chosen = all.findIndex((one) => String(one.revision) === filter("revision"));
  const at = chosen < 0 ? all.length - 1 : chosen;
  const [from, to] = [(chosen < 0 && all.find((one) => one.revision === stable)) || all[at - 1], all[at]];
  return [from && to && difference(from, to), table("revisions", [
    ["Revision", (one) => (one.revision === all[0]?.revision ? one.revision
      : h("a", { href: linkWith("revision", one.key), "aria-label": `Changes of revision ${one.key}` }, one.revision))],
    ["State", (one) => mark([one.outcome, OUTCOMES[one.outcome] ?? "off"])],
    ["Time", (one) => one.at && time(Date.parse(one.at))],
    ["By", (one) => person(one.by) || "muster"],
    ["Details", (one) => prose([one.comment, one.why].filter(Boolean).join("; ")), "prose"],
  ], all.map((one) => ({ ...one, key: String(one.revision) })).reverse())];
}
