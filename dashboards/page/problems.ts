// The current problems, as the agents list them (GET /v1/problems). views/problems.ts draws them.
import { drain, promote, releaseBrake, restart, resume, rollBack, runJob, uncordon } from "./actions";
import { linkTo } from "./address";
import { detail } from "./details";
import { Action } from "./dialog";
import { agent, Problem, ProblemList, rows, Subject } from "./rows";
import { Tone } from "./format";

const VIEWS: Record<string, string> = { node: "nodes", workload: "workloads", check: "checks" };
const TONES: Record<string, Tone> = { critical: "bad", warning: "warn", info: "warn" };

const ACTIONS: Record<string, (name: string) => Action[]> = {
  "brake-engaged": () => [releaseBrake()],
  "node-in-maintenance": (name) => [uncordon(name)],
  "node-unhealthy": (name) => (rows.nodes.get(name)?.maintenance === "none" ? [drain(name)] : []),
  "workload-awaits-promotion": (name) => [promote(name), rollBack(name)],
  "workload-cannot-start": (name) => [restart(name)],
  "workload-crashing": (name) => [restart(name)],
  "workload-given-up": (name) => [restart(name)],
  "workload-job-failed": (name) => [runJob(name)],
  "workload-not-ready": (name) => [restart(name)],
  "workload-rollout-failed": (name) => [rollBack(name), resume(name)],
  "workload-rollout-paused": (name) => [resume(name), rollBack(name)],
};

// Without a coordinator, the agent that serves the web UI lists the problems that it knows locally. A coordinator of an
// earlier release does not stream the list, so the list is then fetched.
export function currentProblems(): ProblemList | undefined {
  const self = agent();
  return self && (self.own_problems ?? rows.problems.all[0] ?? detail<ProblemList>("v1/problems", { everyMs: 5000, orStale: true }).value);
}

export const toneOf = ({ severity }: Problem): Tone => TONES[severity] ?? "off";
export const subjectsOf = (problem: Problem): Subject[] => [problem.subject, ...problem.affected];

// True if the problem combines several subjects with the same cause. Such a problem lists them all as affected,
// including its own subject.
export const isShared = ({ subject, affected }: Problem): boolean => affected.some((one) => one.kind === subject.kind && one.name === subject.name);

export function linkOf({ kind, name }: Subject): string | undefined {
  const view = VIEWS[kind];
  return view ? linkTo(view, name) : kind === "cluster" ? undefined : linkTo("alerts");
}

export const actionsOf = (problem: Problem): Action[] => (isShared(problem) ? [] : ACTIONS[problem.kind]?.(problem.subject.name) ?? []);

export function problemOf(view: string, name: string): Problem | undefined {
  const { problems = [], notes = [] } = currentProblems() ?? {};
  return [...problems, ...notes].find((problem) => subjectsOf(problem).some((one) => VIEWS[one.kind] === view && one.name === name));
}
