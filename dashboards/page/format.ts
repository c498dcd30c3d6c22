// Formats states, times and quantities for display.
import { Child, h, VNode, text } from "./dom";
import { StoredValue } from "./stored_value";
import { isStale, now } from "./live";
import { Alert, Check, InstanceRow, Node, rows, Workload } from "./rows";
import { memoized } from "./signal";

const PROSE_MAX = 500; // characters

// A tone is the severity of a state. Each tone has its own colour and shape. The worst comes first.
export const TONES = ["bad", "warn", "good", "off"] as const;
export type Tone = typeof TONES[number];
export type State = readonly [word: string, tone: Tone];

export function mark([word, tone]: State): VNode {
  return h("span", { class: `state ${tone}` }, word);
}

// Turns a healthy state into "was ..." while the data is stale, so that stale data is never shown as healthy.
export function ifKnown(state: State): State {
  return state[1] === "good" && isStale() ? [`was ${state[0]}`, "off"] : state;
}
export const status = (state: State): VNode => mark(ifKnown(state));

export function nodeState(node: Node): State {
  if (node.state !== "alive") return [node.state, node.state === "failed" ? "bad" : "off"];
  if (node.parting) return [node.parting, "warn"];
  if (node.blocked) return ["blocked", "bad"];
  if (!node.registered) return ["unregistered", "warn"];
  return node.conditions?.length ? ["unhealthy", "warn"] : ["alive", "good"];
}

// The workloads with a WorkloadFailing alert. A crashing instance is ready between two crashes, but the alert keeps
// firing until the instance stays ready.
const failing = memoized((all: readonly Alert[]) =>
  new Set(all.filter(({ labels }) => labels.alertname === "WorkloadFailing").map(({ labels }) => labels.workload)));

export function workloadState(workload: Workload): State {
  const { failure, ready, wanted, done } = workload;
  if (workload.rollout_failure || workload.rollout_state === "failed") return ["rollout failed", "bad"];
  if (workload.unplaceable.length) return ["unplaceable", "bad"];
  if (workload.job) return workload.last_run === "failed" ? ["failed", "bad"] : ["job", "off"];
  if (done && done >= wanted) return ["done", "off"];
  if (failure?.phase === "refused") return ["cannot start", "bad"];
  if (wanted && workload.has_active && !workload.active_node) return ["none active", "bad"];
  if (failure?.phase === "done") return ["failed", "bad"];
  if (failure?.restarts && (failure.phase === "backoff" || failing(rows.alerts.all).has(workload.key))) return ["crashing", "bad"];
  if (ready + done < wanted) return ["not ready", ready ? "warn" : "bad"];
  if (!wanted) return ["no instances", "off"]; // stopped, or a service with only external endpoints
  if (workload.rollout_state === "awaits-promotion") return ["awaits promotion", "warn"];
  return workload.rollout_state === "paused" ? ["paused", "warn"] : ["ready", "good"];
}

export function checkState({ state, has_result: known }: Pick<Check, "state" | "has_result">): State {
  if (!known) return ["no result yet", "off"];
  return [state, state === "passing" ? "good" : state === "failing" ? "bad" : "warn"];
}

export function instanceState(instance: Pick<InstanceRow, "phase" | "lost" | "failed">): State {
  if (instance.lost && instance.phase !== "done") return ["lost", "bad"];
  if (instance.failed) return ["failed", "bad"];
  if (instance.phase === "refused" || instance.phase === "backoff") return [instance.phase, "bad"];
  if (instance.phase === "ready") return ["ready", "good"];
  return [instance.phase, instance.phase === "done" || instance.phase === "stopped" ? "off" : "warn"];
}

export function alertState(alert: Alert): State {
  if (alert.state !== "active") return [alert.state, "off"];
  return ["active", alert.labels.severity === "critical" ? "bad" : "warn"];
}

// Sorts the worst states first, and otherwise keeps the order.
export function worstFirst<T>(all: readonly T[], stateOf: (one: T) => State): T[] {
  const by: Record<Tone, T[]> = { bad: [], warn: [], good: [], off: [] };
  for (const one of all) by[stateOf(one)[1]].push(one);
  return by.bad.concat(by.warn, by.good, by.off);
}

export function count(number: number, what: string, several = `${what}s`): string {
  return `${number} ${number === 1 ? what : several}`;
}

// The agent identifies a user by the token's ID. The token's description gives the user's name.
export const person = (id: string): string => rows.users.get(id)?.name ?? id;
export const withPeople = (words: string): string => (rows.users.all.length ? words.replace(/\b[a-z\d]{8}\b/g, person) : words);

// Formats a message from the agent. Text between backticks is shown as code.
export function prose(words: string): Child {
  const parts = words.slice(0, PROSE_MAX).split("`");
  if (parts.length % 2 === 0) return text(words, PROSE_MAX);
  return [parts.map((part, i) => (i % 2 ? h("code", {}, part) : text(part, PROSE_MAX))), words.length > PROSE_MAX && "…"];
}

export const capitalized = (words: string): string => words.charAt(0).toUpperCase() + words.slice(1);

export const zone = new StoredValue("localStorage", "muster-zone");  // "utc", or "" for the browser's time zone

// Returns text such as "2026-01-31 13:00:00 UTC+01:00". `from` and `to` select a slice of "2026-01-31 13:00:00.000".
export function timeText(ms: number, from = 0, to = 19): string {
  const ahead = zone.value === "utc" ? 0 : -new Date(ms).getTimezoneOffset();
  const iso = (at: number): string => new Date(at).toISOString().replace("T", " ");
  const name = ahead ? `UTC${ahead < 0 ? "-" : "+"}${iso(Math.abs(ahead) * 60_000).slice(11, 16)}` : "UTC";
  return `${iso(ms + ahead * 60_000).slice(from, to)} ${name}`;
}

export function time(ms: number, exact = false): VNode {
  return h("time", { datetime: new Date(ms).toISOString() }, timeText(ms, 0, exact ? 23 : 19));
}

export function age(ms: number): VNode {
  const seconds = Math.max(0, Math.floor((now() - ms) / 1000));
  const [size, unit] = ([[86_400, "d"], [3600, "h"], [60, "m"]] as const).find(([it]) => seconds >= 2 * it) ?? [1, "s"];
  return h("time", { datetime: new Date(ms).toISOString(), title: timeText(ms) }, Math.floor(seconds / size) + unit);
}

// Returns how long an instance has been in its phase. The time at which an instance was lost is unknown.
export function instanceAge(instance: Pick<InstanceRow, "lost" | "at_ms">): VNode | string {
  return instance.lost ? "-" : age(instance.at_ms);
}

export function quantity(value: number, unit: string): string {
  const short = (number: number): string => String(Number(number.toPrecision(number < 1000 ? 3 : 15)));
  if (unit === "ratio") return value > 0 && value < 0.001 ? "< 0.1 %" : `${Number((value * 100).toFixed(value < 0.1 ? 1 : 0))} %`;
  if (unit === "s" && value > 0 && value < 0.1) return `${short(value * 1000)} ms`;
  if (!unit.startsWith("bytes")) return `${short(value)} ${unit}`.trim();
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  const scaled = value / 1024 ** power;
  return `${short(scaled < 1000 ? scaled : Math.round(scaled))} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}${unit.slice(5)}`;
}
