// The Alerts view: firing alerts, silences and acknowledgements.
import { acknowledge, endSilence, matchersOf, silence } from "../actions";
import { filter } from "../address";
import { button, may } from "../dialog";
import { Child, h } from "../dom";
import { checkLink, choice, Column, filters, matching, nodeLink, quiet, section, table, workloadLink } from "../parts";
import { Alert, rows, Silence } from "../rows";
import { age, alertState, mark, person, prose, time, worstFirst } from "../format";

const STATES = ["active", "acknowledged", "inhibited", "silenced"];
const SHOWN_ELSEWHERE = ["alertname", "severity", "node", "workload", "check", "cluster", "runbook_url"];

const labelsOf = (alert: Alert, without: string[] = []): string =>
  Object.entries(alert.labels).filter(([name]) => !without.includes(name)).map(([name, value]) => `${name}=${value}`).join(" ");
const authorAndComment = (who: string, comment: string): string => `${person(who)}${comment && `: ${comment}`}`;

// A check has no annotations, so its runbook link is a label.
export function runbookLink({ runbook_url: annotated, labels }: Alert): Child {
  const href = annotated || labels.runbook_url || "";
  return /^https?:\/\//i.test(href) && h("a", { href, target: "_blank", rel: "noopener noreferrer" }, "Runbook");
}

export function whyQuiet(alert: Alert): string {
  if (alert.silenced_by) {
    const made = rows.silences.get(alert.silenced_by);
    return `silenced by ${made ? authorAndComment(made.created_by, made.comment) : alert.silenced_by}`;
  }
  return alert.acknowledged ? `acknowledged by ${authorAndComment(alert.acknowledged.by, alert.acknowledged.comment)}` : "";
}

function alertTable(all: readonly Alert[]): Child {
  const aside = (words: string): Child => words && h("div", { class: "quiet" }, words);
  const columns: Column<Alert>[] = [
    ["Alert", ({ labels }) => [h("b", {}, labels.alertname ?? "unnamed"), aside(labels.severity ?? "")]],
    ["State", (alert) => mark(alertState(alert))],
    ["For", (alert) => age(alert.starts_ms), "number"],
    ["Subject", ({ labels }) => h("span", { class: "links" }, labels.node && nodeLink(labels.node),
      labels.workload && workloadLink(labels.workload), labels.check && checkLink(labels.check))],
    ["Details", (alert) => [prose(alert.summary), alert.description && h("div", {}, prose(alert.description)),
      aside(labelsOf(alert, SHOWN_ELSEWHERE)), aside(whyQuiet(alert)), runbookLink(alert)], "prose"],
  ];
  if (may("operator")) {
    columns.push(["Actions", (alert) => h("div", { class: "buttons" },
      alert.state === "active" && button(acknowledge(alert)), !alert.silenced_by && button(silence(alert)))]);
  }
  return table("alerts", columns, all);
}

function silenceTable(all: readonly Silence[]): Child {
  const columns: Column<Silence>[] = [
    ["Matchers", matchersOf, "prose"],
    ["State", (one) => mark([one.state, one.state === "active" ? "warn" : "off"])],
    ["From", (one) => time(one.starts_ms)],
    ["Until", (one) => time(one.ends_ms)],
    ["Created by", (one) => person(one.created_by)],
    ["Comment", (one) => one.comment, "prose"],
  ];
  if (may("operator")) columns.push(["Actions", (one) => one.state !== "expired" && button(endSilence(one))]);
  return table("silences", columns, all);
}

export function alerts(): Child {
  const state = filter("state");
  const firing = rows.cluster.all[0]?.alerts ?? 0;
  const chosen = rows.alerts.all.filter((alert) => !state || alert.state === state);
  const newestFirst = [...matching(chosen, (alert) => `${labelsOf(alert)} ${alert.summary} ${alert.description ?? ""}`)]
    .sort((a, b) => b.starts_ms - a.starts_ms);
  const silences = [...matching(rows.silences.all, (one) => `${matchersOf(one)} ${person(one.created_by)} ${one.comment}`)]
    .sort((a, b) => b.ends_ms - a.ends_ms);
  return [
    h("h1", {}, "Alerts"),
    filters(newestFirst.length, rows.alerts.all.length, choice("state", "State", STATES)),
    firing > rows.alerts.all.length && quiet(`${firing} alerts are firing. These are the most urgent. Run muster alerts to list all.`),
    alertTable(worstFirst(newestFirst, alertState)),
    section("Silences", silenceTable(silences)),
  ];
}
