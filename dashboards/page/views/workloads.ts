// The list of workloads.
import { filter } from "../address";
import { Child, h } from "../dom";
import { choice, Column, filters, matching, table, workloadLink } from "../parts";
import { rows, Workload } from "../rows";
import { prose, status, workloadState, worstFirst } from "../format";

const STATES = ["rollout failed", "unplaceable", "cannot start", "none active", "failed", "crashing", "not ready", "awaits promotion",
  "paused", "ready", "job", "done", "no instances"];

const revision = ({ revision: number, rollout_state: state }: Workload): string =>
  `${number}${state && state !== "done" ? ` (${state})` : ""}`;
const remark = (one: Workload): string => one.rollout_failure || one.unplaceable[0] || one.failure?.why || one.failure?.probe ||
  one.waiting || (one.unmanaged ? "not managed" : one.active_node ? `active on ${one.active_node}` : "");

export function workloadTable(all: readonly Workload[], short = false): Child {
  const columns: Column<Workload>[] = [
    ["Name", (one) => workloadLink(one.key), "", 22],
    ["State", (one) => status(workloadState(one)), "", 13],
    ["Ready", (one) => (one.job ? "-" : `${one.ready}/${one.wanted}`), "number", 9],
  ];
  return table("workloads", short ? columns : [...columns, ["Revision", revision, "", 12], ["Note", (one) => prose(remark(one)), "prose"]],
    all, true);
}

export function workloads(): Child {
  const state = filter("state");
  const chosen = rows.workloads.all.filter((one) => !state || workloadState(one)[0] === state);
  const shown = worstFirst(matching(chosen, (one) => `${one.key} ${workloadState(one)[0]} ${remark(one)}`), workloadState);
  return [h("h1", {}, "Workloads"), filters(shown.length, rows.workloads.all.length, choice("state", "State", STATES)),
    workloadTable(shown)];
}
