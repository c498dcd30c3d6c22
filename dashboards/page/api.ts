// How is the agent asked, and as whom? Addresses are relative: a proxy may serve the page below a path.
import { Kept } from "./kept";
import { Signal } from "./signal";

// Of this tab alone. No cookie: a host's go to all its ports, those of workloads too.
export const token = new Kept("sessionStorage", "muster-token");
export const throughCommand = new Kept("sessionStorage", "muster-page"); // the token is a key of `muster page`
// Why the agent wants a token, or another one; null: it does not. Nothing is asked meanwhile: ten failures make an
// address wait.
export const turnedAway = new Signal<string | null>(null);

export class Refusal extends Error {
  constructor(readonly status: number, readonly title: string, detail: string) {
    super(detail);
  }
}

export function refusalIn(status: number, body: string): Refusal {
  try {
    const { title, detail, next } = JSON.parse(body) as Record<string, string | undefined>;
    if (detail) return new Refusal(status, title ?? "", next && !next.includes("Bearer") ? `${detail}; ${next}` : detail);
  } catch {
    // a proxy's own words
  }
  return new Refusal(status, "", `a proxy in front of the agent returned HTTP ${status}`);
}

export function turnAway(refusal: Refusal): void {
  if (refusal.title === "no code") throughCommand.keep("yes");
  turnedAway.value ??= token.value || throughCommand.value ? refusal.message : "";
  token.keep("");
}

// Throws a Refusal for every answer but 2xx.
export async function send(path: string, how: RequestInit, headers: Record<string, string> = {}): Promise<Response> {
  if (turnedAway.value !== null) throw new Refusal(401, "", "sign in first");
  const shown = token.value;
  const answer = await fetch(new URL(path, location.origin + location.pathname), { // without a proxy's user and password
    ...how,
    cache: "no-store", // else Chromium lets a second tab wait for the end of the first one's stream
    headers: shown ? { ...headers, Authorization: `Bearer ${shown}` } : headers,
  });
  if (answer.ok) return answer;
  const refusal = refusalIn(answer.status, await answer.text());
  const unknown = answer.status === 401 || refusal.title === "too many failures";
  if (unknown && shown === token.value) turnAway(refusal);
  throw refusal;
}

// The whole answer.
export async function ask(path: string, how: RequestInit = {}, headers = {}, patienceMs = 10_000): Promise<string> {
  const patience = new AbortController();
  const timer = setTimeout(() => patience.abort(), patienceMs);
  try {
    return await (await send(path, { ...how, signal: patience.signal }, headers)).text();
  } finally {
    clearTimeout(timer);
  }
}

export function inWords(error: unknown): string {
  return error instanceof Refusal ? error.message : "the agent does not respond";
}

// `muster page` prints an address with #code=..., which buys a key once.
export async function redeemCode(): Promise<void> {
  const code = /^#code=(\w+)/.exec(location.hash)?.[1];
  if (!code) return;
  history.replaceState(null, "", "#/");
  const key = token.value;
  turnedAway.value = null;
  try {
    token.keep(await ask("session", { method: "POST", body: code }));
    throughCommand.keep("yes");
  } catch (error) {
    token.keep(key); // an address that this tab has used before
    turnedAway.value = !key && throughCommand.value ? inWords(error) : null;
  }
}
