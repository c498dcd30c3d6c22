// Draws a problem: what is affected, since when, the cause, the program's last output, and the actions that fit.
import { acknowledge, silence } from "../actions";
import { filter, linkTo, linkWith } from "../address";
import { button } from "../dialog";
import { Child, h, VNode, text } from "../dom";
import { isStale } from "../live";
import { quiet } from "../parts";
import { actionsOf, currentProblems, isShared, linkOf, subjectsOf, toneOf } from "../problems";
import { agent, Alert, Problem, rows } from "../rows";
import { age, capitalized, count, mark, prose } from "../format";
import { runbookLink, whyQuiet } from "./alerts";
import { movedFrom } from "./failovers";

const LISTED = 12;
const WITH_DETAILS = 6;  // only the first problems show details, because each costs requests
const AFFECTED_SHOWN = 6;
const MOVES_SHOWN = 3;  // failed nodes whose moves are shown; each costs a request
const OUTPUT_LINE_MAX = 160;

// Capitalizes the text, unless it starts with a name.
function asSentence(words: string, problem: Problem): string {
  const first = /^([a-z]+) /.exec(words)?.[1];
  const names = [agent()?.key, problem.node, ...subjectsOf(problem).map((one) => one.name)];
  return first && !names.includes(first) ? capitalized(words) : words;
}

function affectedList({ affected, affected_total: total }: Problem): Child {
  const shown = affected.filter((one) => one.name).slice(0, AFFECTED_SHOWN);
  return shown.length > 0 && h("ul", { class: "affected" },
    shown.map((one) => h("li", {}, h("a", { href: linkOf(one) ?? linkTo("") }, one.name), one.note && [": ", prose(one.note)])),
    total > AFFECTED_SHOWN && h("li", {}, `and ${total - shown.length} more`));
}

function moves(problem: Problem): Child {
  const failed = (isShared(problem) ? problem.affected : [problem.subject]).filter((one) => one.kind === "node");
  return problem.kind === "node-failed" && failed.length <= MOVES_SHOWN && failed.map(({ name }) => movedFrom(name, failed.length > 1));
}

function titleLink(problem: Problem): string | undefined {
  if (!isShared(problem)) return linkOf(problem.subject);
  return problem.kind === "node-failed" ? linkTo("nodes", "", { state: "failed" })
    : linkTo(problem.kind === "alert-firing" ? "alerts" : `${problem.subject.kind}s`);
}

// Returns the buttons that acknowledge and silence the most severe alert. If several alerts have its name, returns a
// link to the Alerts view instead, which has buttons for each.
function alertControls(active: Alert[]): Child {
  const paging = active.find((one) => one.labels.severity === "critical") ?? active[0];
  if (!paging) return false;
  const { alertname = "", check = "" } = paging.labels;
  const alike = active.filter((one) => one.labels.alertname === paging.labels.alertname);
  if (alike.length === 1) return [button(acknowledge(paging)), button(silence(paging))];
  const q = alike.every((one) => one.labels.check === check) ? `${alertname} ${check}` : alertname;
  return h("a", { href: linkTo("alerts", "", { q }) }, `Show ${alike.length} alerts`);
}

// `elsewhere` is set in the view of the problem's subject, which already shows the actions.
function problemEntry(problem: Problem, detailed: boolean, elsewhere: boolean): VNode {
  const { node, instance, output, since_ms: since } = problem;
  const sentence = (words: string): string => asSentence(words, problem);
  const title = mark([sentence(problem.title), toneOf(problem)]);
  const link = titleLink(problem);
  const alerts = problem.alerts.flatMap((key) => rows.alerts.get(key) ?? []);
  const active = alerts.filter((one) => one.state === "active");
  const muted = !active.length && alerts.map(whyQuiet).find(Boolean);
  const actions = actionsOf(problem).map(button);
  const remedy = actions.some(Boolean) ? "" : problem.remedy; // the buttons are the remedy
  const controls = [
    !elsewhere && actions,
    alertControls(active),
    alerts.map(runbookLink).find(Boolean),
    !elsewhere && node && !!instance && output && h("a", { href: linkTo("nodes", node, { log: String(instance) }) }, "Full output"),
  ];
  return h("li", { key: problem.id, class: `${toneOf(problem)}${problem.disables_muster ? " loud" : ""}`, later: !detailed },
    h("div", { class: "head" }, h("h2", {}, link && link !== location.hash ? h("a", { href: link }, title) : title),
      since > 0 && h("span", { class: "quiet" }, "for ", age(since))),
    problem.impact && h("p", { class: "impact" }, prose(sentence(problem.impact))),
    problem.cause && h("p", { class: "cause" }, prose(sentence(problem.cause))),
    output && h("div", { class: "output", role: "group", "aria-label": "Last lines of output" },
      output.split("\n").map((line) => h("div", {}, text(line, OUTPUT_LINE_MAX)))),
    affectedList(problem),
    detailed && !elsewhere && moves(problem),
    (remedy || muted) && quiet(prose(sentence(remedy)), muted && `${remedy && ". "}The alert is ${muted}`),
    h("div", { class: "buttons" }, controls));
}

export function problemOfSubject(problem: Problem | undefined): Child {
  return problem && h("ul", { key: "problem", class: "problems" }, problemEntry(problem, true, true));
}

// The overview's list of problems, headed by their number. Advice is omitted; `muster doctor` prints it.
export function problemList(): Child {
  const list = currentProblems();
  const { problems = [], notes = [], total = 0 } = list ?? {};
  const all = [...problems, ...notes.filter((one) => one.severity === "note")];
  const whole = filter("all") === "problems";
  const isKnown = list !== undefined && !isStale();
  const none = total === 0 && h("li", { key: "none", class: isKnown ? "good" : "off" },
    h("h2", {}, mark(isKnown ? ["No problems", "good"] : ["The current state is unknown", "off"])));
  return [
    h("h1", { class: total ? "" : "unseen" }, total ? count(total, "problem") : "Overview"),
    h("ul", { id: "wrong", class: "problems" }, none, (whole ? all : all.slice(0, LISTED)).map((one, i) => problemEntry(one, i < WITH_DETAILS, false))),
    all.length > LISTED && quiet(h("a", { href: linkWith("all", whole ? "" : "problems") },
      whole ? "Show fewer" : `Show ${count(all.length - LISTED, "more problem")}`)),
  ];
}

// Banners for the problems that disable muster, shown at the top of all views except the overview.
export function loudBanners(): Child {
  return (currentProblems()?.problems ?? []).filter((one) => one.disables_muster).slice(0, 3).map((one) =>
    h("a", { key: one.id, class: "notice loud", href: linkTo("") }, h("b", {}, asSentence(one.title, one)), ". ", prose(asSentence(one.cause, one))));
}
