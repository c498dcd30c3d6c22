// Fetches and caches the data that the live stream does not carry, such as history, logs and the answers of /v1/why.
// A view requests its data each time it is drawn. Data that no view requested in the last drawing is dropped.
import { ask, errorText, ApiError } from "./api";
import { connectionProblem, connections } from "./live";
import { redraw } from "./signal";

const BETWEEN_MS = 500;  // minimum time between two reads of the same path

export interface Detail<T> {
  value?: T;  // the last successful response
  problem?: string;  // the error of the last attempt
}
interface Entry extends Detail<unknown> {
  version?: string;
  busy?: boolean;
}

let named = new Map<string, Entry>();
let before = named;

export function beginDrawing(): void {
  before = named;
  named = new Map();
}

async function load(path: string, entry: Entry, options: ReadOptions): Promise<void> {
  entry.busy = true;
  try {
    const body = await ask(path).catch((error: unknown) => {
      // Without a quorum, a master can still return its stale data.
      if (!options.orStale || !(error instanceof ApiError) || error.status < 503) throw error;
      return ask(`${path}${path.includes("?") ? "&" : "?"}stale`);
    });
    entry.value = options.text ? body : JSON.parse(body);
    entry.problem = undefined;
  } catch (error) {
    entry.problem = errorText(error);
    if (error instanceof ApiError && error.status === 404) entry.value = undefined;
  }
  redraw();
  setTimeout(() => {
    entry.busy = false;
    redraw();
  }, BETWEEN_MS);
}

interface ReadOptions {
  when?: string | number;  // the data is read again when this value changes
  everyMs?: number;
  text?: boolean;  // the response is plain text, not JSON
  orStale?: boolean;
}

export function detail<T>(path: string, options: ReadOptions): Detail<T> {
  const entry = named.get(path) ?? before.get(path) ?? {};
  named.set(path, entry);
  const everyMs = entry.problem ? Math.min(options.everyMs ?? 3000, 3000) : options.everyMs;
  const version = `${connections.value} ${options.when} ${everyMs && Math.floor(performance.now() / everyMs)}`;
  if (entry.version !== version && !entry.busy && !connectionProblem.value) {
    entry.version = version;
    void load(path, entry, options);
  }
  return entry as Detail<T>;
}
