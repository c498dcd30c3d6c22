// Tables of events, in which repeated events are folded into one row.
import { Child, h } from "./dom";
import { table } from "./parts";
import { prose, time, timeText, withPeople } from "./format";

// An event is folded into an equal one up to this many rows away, because a crash loop repeats a cycle of several
// events.
const FOLDED_WITHIN = 8;

export interface Step {
  sequence: number;
  at_ms: number;
  kind: string;
  subject?: string;
  text: string | string[];
  grounds?: string[];
  instance?: number;
  node?: string;
}
type Foldable = Pick<Step, "at_ms" | "kind" | "subject" | "text">;
export type Folded<T> = T & { times: number; first_ms: number };

// `all` is sorted newest first. Events of an instance count as the same if they differ only in numbers, such as a
// process ID.
export function folded<T extends Foldable>(all: readonly T[]): Folded<T>[] {
  const kept: Folded<T>[] = [];
  const places = new Map<string, number>();
  for (const one of all) {
    const words = String(one.text);
    const key = `${one.kind} ${one.subject} ${one.kind.startsWith("instance-") ? words.replace(/[\d.]+\w*/g, "") : words}`;
    const place = places.get(key) ?? -Infinity;
    const same = kept.length - place <= FOLDED_WITHIN ? kept[place] : undefined;
    if (same) Object.assign(same, { times: same.times + 1, first_ms: one.at_ms });
    else places.set(key, kept.push({ ...one, times: 1, first_ms: one.at_ms }) - 1);
  }
  return kept;
}

export function details(one: Folded<Foldable> & Pick<Step, "grounds">): Child {
  return [
    [one.text, one.grounds ?? []].flat().map((line, i) => h("div", { class: i > 0 && "quiet" }, prose(withPeople(line)))),
    one.times > 1 && h("div", { class: "repeats" }, `${one.times} times since ${timeText(one.first_ms, 5)}`),
  ];
}

// A table of the events that `muster why` prints, newest first.
export function steps(name: string, all: readonly Step[]): Child {
  return table(name, [
    ["Time", (step) => time(step.at_ms, true)],
    ["Kind", (step) => step.kind],
    ["Details", details, "prose"],
  ], folded(all.map((step) => ({ ...step, key: `${step.sequence} ${step.kind}` })).reverse()));
}
