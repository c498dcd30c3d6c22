// The uptime of a check or a workload.
import { Child, h, VNode } from "../dom";
import { now } from "../live";
import { facts } from "../parts";
import { count, Tone } from "../format";

export interface Uptime {
  uptime_30d: number | null;
  days: (number | null)[];
}

const DAY_MS = 86_400_000;
const MOSTLY_UP = 0.99;

// Rounded down, so that an outage never shows as 100 %.
export const percent = (share: number | null): string => (share === null ? "no data" : `${Math.floor(share * 10_000 + 1e-9) / 100} %`);
const toneOf = (share: number | null): Tone => (share === null ? "off" : share === 1 ? "good" : share >= MOSTLY_UP ? "warn" : "bad");

// One bar for each day (UTC), today last. The states also differ in height, for users who cannot distinguish the
// colours.
export function uptimeBars({ days, uptime_30d: month }: Uptime): VNode {
  const down = days.filter((share) => share !== null && share < 1).length;
  const date = (i: number): string => new Date(now() - (days.length - 1 - i) * DAY_MS).toISOString().slice(0, 10);
  return h("span", { class: "uptime", role: "img", "aria-label": `Uptime ${percent(month)}, ${count(down, "day")} with downtime` },
    days.map((share, i) => h("span", { class: toneOf(share), title: `${date(i)}: ${percent(share)}` })));
}

// `day` is the uptime of the last 24 hours, or undefined while it is loading.
export function uptimeDetails(uptime: Uptime, day: number | null | undefined): Child {
  return [
    facts(["Last 24 hours", day !== undefined && percent(day)], ["Last 30 days", percent(uptime.uptime_30d)]),
    uptimeBars(uptime), h("div", { class: "axis" }, h("span", {}, "30 days ago"), h("span", {}, "today")),
  ];
}
