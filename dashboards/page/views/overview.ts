// The overview: the problems with their causes, and then the workloads, checks, nodes and recent events.
import { linkTo } from "../address";
import { Child, h } from "../dom";
import { isStale } from "../live";
import { quiet, section } from "../parts";
import { Node, rows } from "../rows";
import { memoized } from "../signal";
import { checkState, workloadState, worstFirst } from "../format";
import { checkTable } from "./checks";
import { eventTable } from "./events";
import { areMastersWell, masters } from "./masters";
import { problemList } from "./problems";
import { workloadTable } from "./workloads";
import { zones } from "./zones";

const LISTED = 8;

const marks = memoized((all: readonly Node[], width: number, _stale: boolean) => zones(all, width));

function more(view: string, all: number): Child {
  return all > LISTED && quiet(h("a", { href: linkTo(view) }, `All ${all} ${view}`));
}

export function overview(): Child {
  const workloads = worstFirst(rows.workloads.all, workloadState);
  const checks = worstFirst(rows.checks.all, checkState);
  return [
    problemList(),
    !areMastersWell() && section("Masters", masters()),
    h("div", { key: "services", class: "pair" },
      section("Workloads", workloadTable(workloads.slice(0, LISTED), true), more("workloads", workloads.length)),
      checks.length > 0 && section("Checks", checkTable(checks.slice(0, LISTED), true), more("checks", checks.length))),
    section("Nodes", marks(rows.nodes.all, Math.min(innerWidth, 1280) - 64, isStale())),
    section("Recent events", eventTable([...rows.events.all].reverse(), LISTED),
      quiet(h("a", { href: linkTo("events") }, "All events"))),
  ];
}
