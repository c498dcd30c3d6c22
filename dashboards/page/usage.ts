// The measured CPU, memory and disk usage of nodes. Each node is queried separately, and only while it is shown.
import { ask } from "./api";
import { Child, h } from "./dom";
import { connectionProblem } from "./live";
import { Node } from "./rows";
import { redraw } from "./signal";
import { quantity } from "./format";

const EVERY_MS = 10_000;
const VALID_MS = 30_000;
const SHOWN_WITHIN_MS = 2500; // a row that was not drawn within this time has left the screen
const AT_ONCE = 2;  // concurrent requests, out of the browser's six connections
const BETWEEN_MS = 40;
const HIGH = 0.9;

export interface Machine {
  cpu: number | null;
  memory: number | null;
  disk: number | null;
  mountpoint: string | null;
}
interface Entry {
  machine?: Machine;
  shownMs: number;
  askedMs: number;
  answered?: boolean;
}

const entries = new Map<string, Entry>();
let readers = 0;

function nextDue(): [string, Entry] | undefined {
  const now = performance.now();
  let oldest: [string, Entry] | undefined;
  for (const [name, entry] of entries) {
    if (now - entry.shownMs > VALID_MS) entries.delete(name);
    const due = now - entry.shownMs < SHOWN_WITHIN_MS && now - entry.askedMs > EVERY_MS;
    if (due && (!oldest || entry.askedMs < oldest[1].askedMs)) oldest = [name, entry];
  }
  return oldest;
}

async function readWhileDue(): Promise<void> {
  await new Promise((go) => setTimeout(go));  // wait for the end of the frame that requests the nodes
  for (let due = nextDue(); due && !connectionProblem.value; due = nextDue()) {
    const [name, entry] = due;
    entry.askedMs = performance.now();
    // A node that does not answer is shown as unknown.
    entry.machine = await ask(`v1/nodes/${encodeURIComponent(name)}/usage`)
      .then((body) => (JSON.parse(body) as { machine?: Machine }).machine).catch(() => undefined);
    entry.answered = true;
    redraw();
    await new Promise((go) => setTimeout(go, BETWEEN_MS));
  }
  readers--;
}

function entryOf(name: string): Entry {
  const now = performance.now();
  const entry = entries.get(name) ?? { shownMs: now, askedMs: -Infinity };
  entry.shownMs = now;
  entries.set(name, entry);
  if (now - entry.askedMs > EVERY_MS && readers < AT_ONCE) {
    readers++;
    void readWhileDue();
  }
  return entry;
}

export function usageMeter(node: Node, what: "cpu" | "memory" | "disk", withMountpoint = false): Child {
  if (node.state !== "alive") return "-";
  const { machine, askedMs, answered } = entryOf(node.key);
  const share = performance.now() - askedMs < VALID_MS ? machine?.[what] ?? null : null;
  if (share === null) return h("span", { class: "quiet" }, answered ? "unknown" : "…");
  return h("span", { class: share >= HIGH ? "usage high" : "usage", title: what === "disk" && (machine?.mountpoint ?? false) },
    h("span", { class: "meter" }, h("span", { style: `width:${Math.min(100, share * 100).toFixed(0)}%` })),
    quantity(share, "ratio"), withMountpoint && ` of ${machine?.mountpoint}`);
}
