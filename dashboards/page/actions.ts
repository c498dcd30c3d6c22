// The changes that the web UI offers. dialog.ts asks for confirmation and sends them.
import { ask } from "./api";
import { Action, Field, Values } from "./dialog";
import { Child, h } from "./dom";
import { Alert, Silence } from "./rows";
import { count, prose } from "./format";

const MATCHERS_MAX = 16;  // per silence
const VALUE_MAX = 256;  // characters, so that a value fits into a matcher's 1,024 bytes
const NAME_LABELS = ["alertname", "node", "workload"];
const FORECAST_LINES = 12;
const FORECAST_VERBS: Record<string, string> = { place: "starts", stop: "stops", activate: "is promoted", demote: "is demoted" };

const COMMENT: Field = { name: "comment", label: "Comment", optional: true };
const durationFields = (value: string): Field[] => [{ name: "duration", label: "Duration", value }, COMMENT];
const commented = ({ comment }: Values): string[] => (comment ? ["--comment", comment] : []);
const forAndWhy = (values: Values): string[] => ["--for", values.duration ?? "", ...commented(values)];
const quoted = (value: string): string => `"${value.replace(/["\\]/g, "\\$&")}"`;
const alertTitle = ({ labels }: Alert): string => NAME_LABELS.map((name) => labels[name]).filter(Boolean).join(" ");
const path = (kind: string, name: string, rest = ""): string => `v1/${kind}/${encodeURIComponent(name)}${rest && `/${rest}`}`;

export const matchersOf = (one: Silence): string =>
  one.matchers.map(({ label, op, value }) => `${label}${op === "==" ? "=" : op}${value}`).join(" ");

export function silence(alert: Alert): Action {
  const all = Object.entries(alert.labels);
  const fitting = all.filter(([, value]) => value.length <= VALUE_MAX && !/[\0-\x1f\x7f]/.test(value));
  const labels = fitting.sort(([a], [b]) => Number(NAME_LABELS.includes(b)) - Number(NAME_LABELS.includes(a))).slice(0, MATCHERS_MAX)
    .map(([label, value]) => ({ label, op: "==", value: /^[\w.:/-]+$/.test(value) ? value : quoted(value) }));
  const fewer = labels.length < all.length ? ` Only ${labels.length} of the alert's ${all.length} labels fit in a silence, so it may match other alerts too.` : "";
  return {
    verb: "Silence", of: alertTitle(alert), role: "operator", fields: durationFields("2h"),
    effect: `Alerts with the labels in the command below send no notifications until the silence expires.${fewer}`,
    command: (values) => ["silence", "add", ...labels.map(({ label, value }) => `${label}=${value}`), ...forAndWhy(values)],
    request: (values) => ["POST", "v1/silences", { ...values, matchers: labels }],
  };
}

export function acknowledge(alert: Alert): Action {
  return {
    verb: "Acknowledge", of: alertTitle(alert), role: "operator", fields: durationFields("1h"),
    effect: "Reminders and escalation stop until the alert resolves or the acknowledgement expires.",
    command: (values) => ["alerts", "ack", alert.key, ...forAndWhy(values)],
    request: (values) => ["POST", path("alerts", alert.key, "acknowledge"), values],
  };
}

export function endSilence(one: Silence): Action {
  return {
    verb: "End", of: `silence ${matchersOf(one)}`, role: "operator",
    effect: "Matching alerts send notifications again.",
    command: () => ["silence", "end", one.key],
    request: () => ["DELETE", path("silences", one.key)],
  };
}

export function deleteWorkload(workload: string): Action {
  return {
    verb: "Delete", of: workload, role: "operator", mustType: workload,
    effect: "All instances stop, and the workload is deleted. To run it again, apply its file.",
    command: () => ["delete", workload],
    request: () => ["DELETE", path("workloads", workload)],
  };
}

export function restart(workload: string): Action {
  return {
    verb: "Restart", of: workload, role: "operator",
    effect: "All instances are replaced by new ones, as in a rollout.",
    command: () => ["restart", workload],
    request: () => ["POST", path("workloads", workload, "restart")],
  };
}

export function scale(workload: string, wanted: number, autoscaled: boolean): Action {
  return {
    verb: "Scale", of: workload, role: "operator",
    fields: [{ name: "count", label: "Instances", value: String(wanted) }],
    effect: autoscaled ? "The number overrides the autoscaler. Enter auto to end the override."
      : "The number overrides the workload's file until the file is applied again.",
    command: (values) => ["scale", workload, values.count ?? ""],
    request: ({ count: typed = "" }) => ["POST", path("workloads", workload, "scale"), { copies: /^\d+$/.test(typed) ? Number(typed) : typed }],
  };
}

function steer(verb: string, action: string, workload: string, effect: string): Action {
  return {
    verb, of: workload, role: "operator", effect,
    command: () => ["rollout", action, workload],
    request: () => ["POST", path("workloads", workload, "rollout"), { action }],
  };
}
export const promote = (workload: string): Action =>
  steer("Promote", "promote", workload, "The rollout goes on from the canaries to all instances.");
export const resume = (workload: string): Action => steer("Resume", "resume", workload, "The rollout of the newest revision goes on.");
export const rollBack = (workload: string): Action =>
  steer("Roll back", "revert", workload, "The workload returns to its last revision that was fully healthy.");

export function runJob(job: string): Action {
  return {
    verb: "Run", of: job, role: "operator",
    effect: "A run starts now. The schedule does not change.",
    command: () => ["job", "start", job],
    request: () => ["POST", path("jobs", job, "start")],
  };
}

export function switchGroup(group: string, standbys: string[]): Action {
  return {
    verb: "Switch", of: group, role: "operator",
    fields: [{ name: "node", label: "To the standby on", value: standbys[0], options: standbys }],
    effect: "The active member is demoted, and then the standby is promoted. Clients see a short interruption.",
    command: (values) => ["group", "switch", group, values.node ?? ""],
    request: (values) => ["POST", path("workloads", group, "switch"), values],
  };
}

interface Forecast {
  steps: { action: string; workload: string; node: string }[];
  unplaceable: { workload: string; reasons: string[]; already: boolean }[];
  waiting: { workload: string; why: string }[];
  seconds: number;
  complete: boolean;
}

async function drainForecast(node: string): Promise<Child> {
  const plan = JSON.parse(await ask(`v1/plan?drain=${encodeURIComponent(node)}`)) as Forecast;
  const moves = plan.steps.filter((step) => step.action === "place");
  const lines = [
    ...plan.unplaceable.filter((one) => !one.already)
      .map((one) => h("li", { class: "problem" }, `No other node can run ${one.workload}: `, prose(one.reasons.slice(0, 2).join("; ")))),
    ...plan.waiting.map((one) => h("li", { class: "problem" }, `${one.workload} waits: `, prose(one.why))),
    ...plan.steps.map((step) => h("li", {}, `${step.workload}: ${FORECAST_VERBS[step.action] ?? step.action} on ${step.node}`)),
  ];
  return [
    h("p", {}, h("b", {}, `Forecast: ${count(moves.length, "instance moves", "instances move")}`),
      moves.length > 0 && `, in about ${Math.ceil(plan.seconds)} s`, !plan.complete && " (incomplete)"),
    h("ul", {}, lines.slice(0, FORECAST_LINES), lines.length > FORECAST_LINES &&
      h("li", {}, prose(`${lines.length - FORECAST_LINES} more: \`muster plan --drain ${node}\``))),
  ];
}

export function drain(node: string): Action {
  return {
    verb: "Drain", of: node, role: "operator",
    fields: [{ name: "deadline", label: "Deadline", value: "1h" }],
    effect: "The node takes no new instances, and its instances move. Those that remain at the deadline are stopped.",
    preview: () => drainForecast(node),
    command: (values) => ["node", "drain", node, "--deadline", values.deadline ?? ""],
    request: (values) => ["POST", path("nodes", node, "drain"), values],
  };
}

export function uncordon(node: string): Action {
  return {
    verb: "Uncordon", of: node, role: "operator",
    effect: "The node takes instances again, and its alerts are no longer muted.",
    command: () => ["node", "uncordon", node],
    request: () => ["POST", path("nodes", node, "uncordon")],
  };
}

export function releaseBrake(): Action {
  return {
    verb: "Release", of: "the brake", role: "operator", fields: [COMMENT],
    effect: "The instances of the failed nodes start elsewhere. If those nodes are only cut off, instances that are not exclusive then run twice.",
    command: (values) => ["brake", "release", ...commented(values)],
    request: (values) => ["POST", "v1/brake/release", values],
  };
}

export function handOver(master: string): Action {
  return {
    verb: "Hand over", of: `to ${master}`, role: "admin",
    effect: `${master} becomes the coordinator. Workloads keep running.`,
    command: () => ["masters", "transfer", master],
    request: () => ["POST", "v1/masters/transfer", { name: master }],
  };
}
