// How does the page stay as the cluster is, and how does it know when it is not?
//
// One stream, read with fetch: EventSource sends no token. A hidden tab has none, for a browser has six connections
// for a host in all its tabs together.
import { inWords, Refusal, refusalIn, send, turnAway, turnedAway } from "./api";
import { agent, Changes, rows, takeRows } from "./rows";
import { Signal } from "./signal";

const FIRST_BYTES_MS = 3000; // the agent sends some at once
const SILENCE_MS = 9000; // it says something every 2 s, or after 6 s that the coordinator does not
const AGAIN_MS = 1000;
const POLL_MS = 2000;
const POLLS = 15; // before a stream is tried again
const LONG_EVENT = 100_000; // characters; a longer one is parsed in one task and sorted in the next
const ASLEEP_MS = 5000; // between two ticks of a second

interface Message {
  now_ms: number;
  viewer?: { name: string; role: string };
  rows: Changes;
}

// Why what is shown may be old; "": it is followed.
export const broken = new Signal("Connecting to the agent.");
export const polled = new Signal(false);
export const paused = new Signal(false);
export const hasCopies = new Signal(false);
export const viewer = new Signal<Message["viewer"]>(undefined);
export const connections = new Signal(0); // rises whenever it is followed again

let clock = { server: 0, here: 0 };
let heardMs = 0;
let cursor = "";
let withCopies = false;
let keptOver = false; // the rows are of an earlier agent, and changes do not fit them
let running: AbortController | undefined;

// By the agent's clock, whatever the browser's says. It stands still while nothing is heard.
export function now(): number {
  return broken.value ? heardMs : clock.server + performance.now() - clock.here;
}

export function isStale(): boolean {
  return broken.value !== "" || (agent()?.stale ?? true);
}

// Of the forms that server-sent events allow, the agent's: lines end with LF alone, and each field is there once.
async function takeEvent(event: string, stop: AbortSignal): Promise<void> {
  const lines = event.split("\n");
  const field = (name: string): string => lines.find((line) => line.startsWith(`${name}: `))?.slice(name.length + 2) ?? "";
  const [kind, data] = [field("event"), field("data")];
  if (kind === "refused") return turnAway(refusalIn(401, data));
  if (kind === "state" || kind === "change") {
    if (data.length > LONG_EVENT) await pause(0);
    const message = JSON.parse(data) as Message;
    if (data.length > LONG_EVENT) await pause(0);
    if (stop.aborted) return;
    clock = { server: message.now_ms, here: performance.now() };
    viewer.value = message.viewer ?? viewer.value;
    // An agent that has just started knows nothing yet: the last state stays, and its time.
    const [blank] = Object.values(message.rows.agent ?? {}) as { source?: string }[];
    if (blank?.source === "" && agent()?.source) {
      broken.value = "The agent has restarted and has not reached a coordinator yet.";
      keptOver = true;
      return;
    }
    if (keptOver && kind === "change") return follow(true);
    keptOver = false;
    takeRows(message.rows, kind === "state");
    if (kind === "state") hasCopies.value = "copies" in message.rows;
    cursor = field("id");
    if (broken.value) connections.value++;
    broken.value = "";
  }
  heardMs = now();
}

// Until it ends. False: not a byte came.
async function read(once: boolean, stop: AbortSignal): Promise<boolean> {
  const own = new AbortController();
  const abort = (): void => own.abort();
  stop.addEventListener("abort", abort);
  let timer = setTimeout(abort, once ? SILENCE_MS : FIRST_BYTES_MS);
  let any = false;
  try {
    const topics = Object.keys(rows).filter((topic) => withCopies || topic !== "copies");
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
      if (!piece.includes("\n")) continue; // amid a long line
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

async function keepUp(stop: AbortSignal): Promise<void> {
  const wanted = (): boolean => !stop.aborted && turnedAway.value === null;
  while (wanted()) {
    let why = "the agent closed the connection";
    try {
      if (!(await read(false, stop))) {
        // A proxy that collects an answer passes on one that ends.
        for (let i = 0; i < POLLS && wanted(); i++) {
          await read(true, stop);
          polled.value = true;
          await pause(POLL_MS);
        }
        continue;
      }
    } catch (error) {
      why = error instanceof Refusal && error.status === 404 ? "this agent is too old for the web UI" : inWords(error);
    }
    if (!wanted()) return;
    broken.value = `No connection: ${why}. Retrying.`;
    await pause(AGAIN_MS);
  }
}

// Begins anew. `whole`: from nothing.
export function follow(whole = false): void {
  running?.abort();
  if (whole) cursor = "";
  running = document.hidden || paused.value ? undefined : new AbortController();
  if (running) void keepUp(running.signal);
}

// Copies are many, and only a node's view shows them.
export function needCopies(): void {
  if (withCopies) return;
  withCopies = true;
  cursor = "";
  if (running) follow();
}

// For who needs time to read (WCAG 2.2.2).
export function togglePause(): void {
  paused.value = !paused.value;
  broken.value = paused.value ? "Paused." : "Catching up.";
  follow();
}

export function forget(): void {
  running?.abort();
  running = undefined;
  cursor = "";
  viewer.value = undefined;
  paused.value = false;
  broken.value = "Connecting to the agent.";
  if (agent()) takeRows({}, true);
}

// Calls `tick` each second.
export function watchOver(tick: () => void): void {
  const resume = (why: string): void => {
    if (agent() && !paused.value) broken.value = why;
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
