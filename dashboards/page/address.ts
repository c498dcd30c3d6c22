// Routing: the URL fragment, such as #/nodes?state=failed, selects the view and its filters.
import { Signal } from "./signal";

export interface Place {
  view: string; // "" is the overview
  name: string;  // the item to show, such as a node or a workload; "" for the list
  filter: URLSearchParams;
}

function read(hash = location.hash): Place {
  const [path = "", ...query] = hash.slice(1).split("?");
  const [, view = "", name = ""] = path.split("/");
  const filter = new URLSearchParams(query.join("?"));
  try {
    return { view, name: decodeURIComponent(name), filter };
  } catch {
    return { view, name, filter };  // the view reports that nothing has this name
  }
}

export const place = new Signal(read());
addEventListener("hashchange", () => (place.value = read()));

export function filter(name: string): string {
  return place.value.filter.get(name) ?? "";
}

export function linkTo(view: string, name = "", query: Record<string, string> = {}): string {
  const asked = new URLSearchParams(Object.entries(query).filter(([, value]) => value)).toString();
  return `#/${view}${name && `/${encodeURIComponent(name)}`}${asked && `?${asked}`}`;
}

// Returns a link to the current view with one filter changed.
export function linkWith(name: string, value: string): string {
  const { view, name: of, filter: now } = place.value;
  return linkTo(view, of, { ...Object.fromEntries(now), [name]: value });
}

// Replaces the current history entry. Otherwise each typed letter would add an entry.
export function setFilter(name: string, value: string): void {
  const link = linkWith(name, value);
  place.value = read(link);  // first, because a browser refuses replaceState() after too many calls
  history.replaceState(history.state, "", link);
}
