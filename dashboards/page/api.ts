// Sends authenticated requests to the agent. URLs are relative, because a proxy may serve the web UI under a path.
import { StoredValue } from "./stored_value";
import { Signal } from "./signal";

// Stored for this tab only. A cookie would be sent to all ports of the host, including the ports of workloads.
export const token = new StoredValue("sessionStorage", "muster-token");
export const viaPageCommand = new StoredValue("sessionStorage", "muster-page");  // the token is a session key of `muster page`
// Why the user must sign in, or null if no sign-in is needed. No requests are sent until the user has signed in,
// because the agent throttles a client address after ten failures.
export const signInReason = new Signal<string | null>(null);

export class ApiError extends Error {
  constructor(readonly status: number, readonly title: string, detail: string) {
    super(detail);
  }
}

export function parseApiError(status: number, body: string): ApiError {
  try {
    const { title, detail, next } = JSON.parse(body) as Record<string, string | undefined>;
    if (detail) return new ApiError(status, title ?? "", next && !next.includes("Bearer") ? `${detail}; ${next}` : detail);
  } catch {
    // the body is not JSON, so it comes from a proxy
  }
  return new ApiError(status, "", `a proxy in front of the agent returned HTTP ${status}`);
}

export function requireSignIn(apiError: ApiError): void {
  if (apiError.title === "no code") viaPageCommand.store("yes");
  signInReason.value ??= token.value || viaPageCommand.value ? apiError.message : "";
  token.store("");
}

// Throws an ApiError for every status except 2xx.
export async function send(path: string, options: RequestInit, headers: Record<string, string> = {}): Promise<Response> {
  if (signInReason.value !== null) throw new ApiError(401, "", "sign in first");
  const shown = token.value;
  // The base URL omits a proxy's user name and password.
  const answer = await fetch(new URL(path, location.origin + location.pathname), {
    ...options,
    cache: "no-store",  // otherwise Chromium blocks a second tab until the first tab's stream ends
    headers: shown ? { ...headers, Authorization: `Bearer ${shown}` } : headers,
  });
  if (answer.ok) return answer;
  const apiError = parseApiError(answer.status, await answer.text());
  const unknown = answer.status === 401 || apiError.title === "too many failures";
  if (unknown && shown === token.value) requireSignIn(apiError);
  throw apiError;
}

// Returns the complete response body.
export async function ask(path: string, options: RequestInit = {}, headers = {}, timeoutMs = 10_000): Promise<string> {
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(), timeoutMs);
  try {
    return await (await send(path, { ...options, signal: controller.signal }, headers)).text();
  } finally {
    clearTimeout(timer);
  }
}

export function errorText(error: unknown): string {
  return error instanceof ApiError ? error.message : "the agent does not respond";
}

// `muster page` prints a URL with #code=.... The code can be exchanged once for a session key.
export async function redeemCode(): Promise<void> {
  const code = /^#code=(\w+)/.exec(location.hash)?.[1];
  if (!code) return;
  history.replaceState(null, "", "#/");
  const key = token.value;
  signInReason.value = null;
  try {
    token.store(await ask("session", { method: "POST", body: code }));
    viaPageCommand.store("yes");
  } catch (error) {
    token.store(key);  // this tab may have redeemed the same code before
    signInReason.value = !key && viaPageCommand.value ? errorText(error) : null;
  }
}
