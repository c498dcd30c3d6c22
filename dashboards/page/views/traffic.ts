// The requests of a workload, as the load balancers count them.
import { Child } from "../dom";
import { quiet, section, table } from "../parts";
import { plots, Series } from "../plot";
import { prose, quantity } from "../format";

type Values = (number | null)[];
interface Rates {
  requests_per_second: number;
  failed_ratio: number | null;
  response_seconds: number | null;
}
export interface Traffic extends Rates {
  instances: (Rates & { instance: number })[];
  taken_out: { endpoint: string; load_balancer: string; why: string; on_trial: boolean }[];
  slow?: { endpoint: string; load_balancer: string; why: string }[];
  history: { from_ms: number; step_ms: number; requests_per_second: Values; failed_ratio: Values; response_seconds: Values };
}

const TITLES: Record<string, string> = {
  workload_requests: "Requests",
  workload_failed: "Failed requests",
  workload_response_time: "Response time",
};

const series = (name: string, unit: string, mean: Values): Series => ({ name, unit, mean, low: mean, high: mean });
const shown = (value: number | null, unit: string): string => (value === null ? "-" : quantity(value, unit));

export function requests(traffic: Traffic | null | undefined): Child {
  if (!traffic) return false;
  const { history } = traffic;
  const rows = [{ ...traffic, key: "all" }, ...traffic.instances.map((one) => ({ ...one, key: String(one.instance) }))];
  return section("Requests",
    traffic.taken_out.map((one) => quiet(prose(
      `${one.endpoint} is ${one.on_trial ? "on probation at" : "taken out by"} the load balancer on ${one.load_balancer}: ${one.why}`))),
    (traffic.slow ?? []).map((one) => quiet(prose(
      `${one.endpoint} is slow for the load balancer on ${one.load_balancer}: ${one.why}`))),
    plots({ ...history, series: [
      series("workload_requests", "1/s", history.requests_per_second),
      series("workload_failed", "ratio", history.failed_ratio),
      series("workload_response_time", "s", history.response_seconds),
    ] }, (name) => TITLES[name] ?? name),
    table("requests", [
      ["Instance", (one) => one.key],
      ["Requests", (one) => shown(one.requests_per_second, "1/s"), "number"],
      ["Failed", (one) => shown(one.failed_ratio, "ratio"), "number"],
      ["Response time", (one) => shown(one.response_seconds, "s"), "number"],
    ], rows));
}
