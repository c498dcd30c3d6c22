// The list of nodes with their used and reserved resources, and the masters.
import { filter } from "../address";
import { Child, h } from "../dom";
import { choice, filters, matching, nodeLink, pairs, section, table } from "../parts";
import { byName, Node, rows } from "../rows";
import { memoized } from "../signal";
import { usageMeter } from "../usage";
import { age, nodeState, quantity, status, worstFirst } from "../format";
import { masters } from "./masters";

const STATES = ["failed", "blocked", "unregistered", "unhealthy", "restarting", "leaving", "alive", "left"];

export const role = (node: Node): string => (node.master ? "master" : "worker");
export const standing = (node: Node): Child => h("span", {}, status(nodeState(node)), node.maintenance !== "none" && `, ${node.maintenance}`);
const zoneNames = memoized((all: readonly Node[]) => byName(new Set(all.map((node) => node.zone || "-"))));

const reservedShare = (node: Node, what: keyof Node["reserved"]): Child =>
  h("span", { class: "quiet" }, ` / ${quantity(node.reserved[what] / Math.max(1, node.capacity[what]), "ratio")}`);

function note(node: Node): Child {
  const troubles = [node.blocked, ...(node.conditions ?? []).map((one) => one.text)].filter(Boolean).join("; ");
  return troubles ? h("span", { class: "problem" }, troubles) : h("span", { class: "quiet" }, pairs(node.labels).join(" "));
}

export function nodes(): Child {
  const [state, inZone] = [filter("state"), filter("zone")];
  const chosen = rows.nodes.all.filter((one) =>
    (!state || nodeState(one)[0] === state) && (!inZone || (one.zone || "-") === inZone));
  const shown = worstFirst(matching(chosen, (one) =>
    `${one.key} ${one.zone} ${one.version} ${role(one)} ${nodeState(one)[0]} ${one.maintenance} ${one.address ?? ""} ${pairs(one.labels).join(" ")}`),
  nodeState);
  return [
    h("h1", {}, "Nodes"),
    filters(shown.length, rows.nodes.all.length, choice("state", "State", STATES), choice("zone", "Zone", zoneNames(rows.nodes.all))),
    table("nodes", [
      ["Name", (one) => nodeLink(one.key), "", 9],
      ["State", standing, "", 11],
      ["For", (one) => age(one.since_ms), "number", 5],
      ["Role", role, "", 6],
      ["Zone", (one) => one.zone || "-", "", 6],
      ["Address", (one) => one.address ?? "-", "", 10],
      ["Instances", (one) => one.instances, "number", 7],
      ["CPU used / reserved", (one) => [usageMeter(one, "cpu"), reservedShare(one, "cpu_millis")], "", 13],
      ["Memory used / reserved", (one) => [usageMeter(one, "memory"), reservedShare(one, "memory_bytes")], "", 16],
      ["Disk used", (one) => usageMeter(one, "disk"), "", 9],
      ["Note", note, "prose"],
    ], shown, true),
    section("Masters", masters()),
  ];
}
