// Keeps the web UI up to date through a live stream, and detects when its data is stale.
//
// The stream is read with fetch, because EventSource cannot send a token. A hidden tab closes its stream, because a
// browser allows only six connections per host across all tabs.
import { errorText, parseApiError, send, requireSignIn, signInReason } from "./api";
import { agent, Changes, rows, takeRows } from "./rows";
import { Signal } from "./signal";

const FIRST_BYTES_MS = 3000;  // the agent sends the first bytes immediately
const SILENCE_MS = 9000;  // the agent sends data every 2 s, or reports a silent coordinator after 6 s
const RETRY_MS = 1000;
const POLL_MS = 2000;
const POLLS = 15;  // number of polls before streaming is tried again
const LONG_EVENT = 100_000;  // characters; a longer event is parsed in one task and sorted in the next
const ASLEEP_MS = 5000;  // a longer gap between two one-second ticks means that the computer was asleep

interface Message {
  now_ms: number;
  viewer?: { name: string; role: string };
  rows: Changes;
}

// Why the data may be out of date, or "" while the stream is live.
export const connectionProblem = new Signal("Connecting to the agent.");
export const polled = new Signal(false);
export const paused = new Signal(false);
export const hasInstances = new Signal(false);
export const viewer = new Signal<Message["viewer"]>(undefined);
export const connections = new Signal(0);  // incremented on every reconnection

let clock = { server: 0, here: 0 };
let lastReceivedMs = 0;
let cursor = "";
let wantsInstances = false;
let hasOldRows = false;  // the rows are from before the agent's restart, so changes do not apply to them
let running: AbortController | undefined;

// Returns the time by the agent's clock, not the browser's. The time stands still while the stream is down.
export function now(): number {
  return connectionProblem.value ? lastReceivedMs : clock.server + performance.now() - clock.here;
}

export function isStale(): boolean {
  return connectionProblem.value !== "" || (agent()?.stale ?? true);
}

// Parses only the agent's form of server-sent events: lines end with a bare LF, and each field occurs once.
async function takeEvent(event: string, stop: AbortSignal): Promise<void> {
  const lines = event.split("\n");
  const field = (name: string): string => lines.find((line) => line.startsWith(`${name}: `))?.slice(name.length + 2) ?? "";
  const [kind, data] = [field("event"), field("data")];
  if (kind === "refused") return requireSignIn(parseApiError(401, data));
  if (kind === "state" || kind === "change") {
    if (data.length > LONG_EVENT) await pause(0);
    const message = JSON.parse(data) as Message;
    if (data.length > LONG_EVENT) await pause(0);
    if (stop.aborted) return;
    clock = { server: message.now_ms, here: performance.now() };
    viewer.value = message.viewer ?? viewer.value;
    // An agent that has just started has no data yet, so keep the last state and its time.
    const [blank] = Object.values(message.rows.agent ?? {}) as { source?: string }[];
    if (blank?.source === "" && agent()?.source) {
      connectionProblem.value = "The agent has restarted and has not reached a coordinator yet.";
      hasOldRows = true;
      return;
    }
    if (hasOldRows && kind === "change") return follow(true);
    hasOldRows = false;
    takeRows(message.rows, kind === "state");
    if (kind === "state") hasInstances.value = "copies" in message.rows;
    cursor = field("id");
    if (connectionProblem.value) connections.value++;
    connectionProblem.value = "";
  }
  lastReceivedMs = now();
}

// Reads the stream until it ends. Returns false if no data arrived.
async function read(once: boolean, stop: AbortSignal): Promise<boolean> {
  const own = new AbortController();
  const abort = (): void => own.abort();
  stop.addEventListener("abort", abort);
  let timer = setTimeout(abort, once ? SILENCE_MS : FIRST_BYTES_MS);
  let any = false;
  try {
    const topics = Object.keys(rows).filter((topic) => wantsInstances || topic !== "copies");
    const path = `v1/live?topics=${topics.join(",")}${once ? "&once" : ""}`;
    const answer = await send(path, { signal: own.signal }, cursor ? { "Last-Event-ID": cursor } : {});
    const reader = answer.body?.getReader();
    const decoder = new TextDecoder();
    let rest = "";
    for (let part = await reader?.read(); part && !part.done; part = await reader?.read()) {
      any = true;
      if (!once) polled.value = false;
      clearTimeout(timer);
      timer = setTimeout(abort, SILENCE_MS);
      const piece = decoder.decode(part.value, { stream: true });
      rest += piece;
      if (!piece.includes("\n")) continue;  // in the middle of a long line
      const events = rest.split("\n\n");
      rest = events.pop() ?? "";
      for (const event of events) if (!stop.aborted) await takeEvent(event, stop);
    }
    return any;
  } catch (error) {
    if (own.signal.aborted && !any && !once) return false;
    throw error;
  } finally {
    clearTimeout(timer);
    stop.removeEventListener("abort", abort);
    abort();
  }
}

const pause = (ms: number): Promise<void> => new Promise((go) => setTimeout(go, ms));

async function stayConnected(stop: AbortSignal): Promise<void> {
  const wanted = (): boolean => !stop.aborted && signInReason.value === null;
  while (wanted()) {
    let why = "the agent closed the connection";
    try {
      if (!(await read(false, stop))) {
        // A proxy that buffers responses forwards only those that end, so fall back to polling.
        for (let i = 0; i < POLLS && wanted(); i++) {
          await read(true, stop);
          polled.value = true;
          await pause(POLL_MS);
        }
        continue;
      }
    } catch (error) {
      why = errorText(error);
    }
    if (!wanted()) return;
    connectionProblem.value = `No connection: ${why}. Retrying.`;
    await pause(RETRY_MS);
  }
}

// Restarts the stream. If `whole` is set, requests the full state instead of resuming.
export function follow(whole = false): void {
  running?.abort();
  if (whole) cursor = "";
  running = document.hidden || paused.value ? undefined : new AbortController();
  if (running) void stayConnected(running.signal);
}

// Subscribes to instances on demand: there are many, and only the node view shows them.
export function subscribeToInstances(): void {
  if (wantsInstances) return;
  wantsInstances = true;
  cursor = "";
  if (running) follow();
}

// Pauses or resumes updates, for users who need time to read (WCAG 2.2.2).
export function togglePause(): void {
  paused.value = !paused.value;
  connectionProblem.value = paused.value ? "Paused." : "Catching up.";
  follow();
}

export function forget(): void {
  running?.abort();
  running = undefined;
  cursor = "";
  viewer.value = undefined;
  paused.value = false;
  connectionProblem.value = "Connecting to the agent.";
  if (agent()) takeRows({}, true);
}

// Calls `tick` every second, and restarts the stream after the tab was hidden or the computer was asleep.
export function startTicker(tick: () => void): void {
  const resume = (why: string): void => {
    if (agent() && !paused.value) connectionProblem.value = why;
    follow();
  };
  let last = Date.now();
  document.addEventListener("visibilitychange", () => {
    last = Date.now();
    resume("This tab was hidden. Catching up.");
  });
  setInterval(() => {
    const gap = Math.abs(Date.now() - last);
    last = Date.now();
    if (document.hidden) return;
    if (gap > ASLEEP_MS) resume("This computer was asleep. Catching up.");
    tick();
  }, 1000);
}
