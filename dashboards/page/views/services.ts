// The list of services, and the view of one service with its endpoints and routes. The data comes from the agent that
// serves the web UI.
import { linkTo } from "../address";
import { Detail, detail } from "../details";
import { Child, h } from "../dom";
import { facts, filters, heading, loaded, matching, nodeLink, quiet, section, table, tags, workloadLink } from "../parts";
import { lastEvent, rows } from "../rows";
import { memoized } from "../signal";
import { prose, State, status, worstFirst } from "../format";

interface Endpoint {
  workload: string;
  node: string | null;
  address: string;
  port: number;
  tags?: string[];
  ready: boolean;
  state: string;
  why: string;
}
export interface Service {
  name: string;
  host: string;
  address: string | null;
  address_port: number | null;
  listen: number | null;
  balance: string;
  routes: { host: string; path: string }[];
  ready: number;
  endpoints: Endpoint[];
}

const hostAndPort = (host: string, port: number | null): string => `${host.includes(":") ? `[${host}]` : host}:${port}`;
const serviceIp = (one: Service): string => (one.address ? hostAndPort(one.address, one.address_port) : "");
export const routesOf = (routes: { host?: string; path: string }[] = []): string[] => routes.map(({ host = "*", path }) => host + path);
export const serviceLink = (name: string): Child => h("a", { href: linkTo("services", name) }, name);

const isIdle = (one: Endpoint): boolean => one.state === "standby" || one.state === "stopping";
const endpointState = (one: Endpoint): State => [one.state, one.ready ? "good" : isIdle(one) ? "off" : "bad"];

export function serviceState({ ready, endpoints }: Service): State {
  if (!ready) return ["no ready endpoint", "bad"];
  // Ignore the endpoints of a failed node, because they stay listed after they were replaced.
  return endpoints.some((one) => !one.ready && !isIdle(one) && rows.nodes.get(one.node ?? "")?.state !== "failed")
    ? ["degraded", "warn"] : ["ready", "good"];
}

export const allServices = (everyMs: number): Detail<{ services: Service[] }> => detail("v1/services", { everyMs });
const keyed = memoized((all: Service[]) => all.map((one) => ({ ...one, key: one.name })));

export function services(): Child {
  // Poll less often in a large cluster, because the response is larger.
  const read = allServices(3000 + 10 * rows.workloads.all.length);
  return [h("h1", {}, "Services"), loaded(read, ({ services: all }) => {
    const shown = worstFirst(matching(keyed(all), (one) => `${one.name} ${serviceIp(one)} ${routesOf(one.routes).join(" ")}`), serviceState);
    return [filters(shown.length, all.length), table("services", [
      ["Name", (one) => serviceLink(one.name)],
      ["State", (one) => status(serviceState(one))],
      ["Endpoints", (one) => `${one.ready}/${one.endpoints.length}`, "number"],
      ["Reached at", (one) => tags([one.host, serviceIp(one), ...routesOf(one.routes)].filter(Boolean)), "prose"],
    ], shown)];
  })];
}

export function service(name: string): Child {
  const read = detail<Service>(`v1/services/${encodeURIComponent(name)}`, { when: lastEvent(), everyMs: 3000 });
  return [heading(name, read.value && status(serviceState(read.value))), loaded(read, (one) => [
    facts(["DNS name", one.host], ["Service IP", serviceIp(one)], ["Port on every node", one.listen], ["Balancing", one.balance]),
    section("Routes", tags(routesOf(one.routes)) || quiet("No HTTP route leads to this service.")),
    section("Endpoints", table("endpoints", [
      ["Address", (to) => hostAndPort(to.address, to.port)],
      ["State", (to) => status(endpointState(to))],
      ["Node", (to) => (to.node ? nodeLink(to.node) : "external")],
      ["Workload", (to) => (rows.workloads.get(to.workload) ? workloadLink(to.workload) : "-")],
      ["Details", (to) => [!to.ready && h("div", {}, prose(to.why)), tags(to.tags?.filter((tag) => tag !== to.workload))], "prose"],
    ], worstFirst(one.endpoints.map((to, i) => ({ ...to, key: String(i) })), endpointState))),
  ])];
}
