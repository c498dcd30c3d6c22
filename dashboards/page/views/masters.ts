// The masters, their quorum and their coordinator.
import { handOver } from "../actions";
import { button, may } from "../dialog";
import { Child } from "../dom";
import { isStale } from "../live";
import { Column, facts, nodeLink, table } from "../parts";
import { agent, Master, quorumOf, rows, votingMasters } from "../rows";
import { ifKnown, mark, State } from "../format";

// Without a coordinator the rows are stale, and this agent's own gossip is more current.
function masterState({ key, member }: Master): State {
  const own = agent()?.masters;
  const word = (own ? own[key] : member) ?? "not seen";
  const state: State = [word, word === "alive" ? "good" : word === "suspect" ? "warn" : "bad"];
  return own ? state : ifKnown(state);
}

export function masters(): Child {
  const [cluster] = rows.cluster.all;
  const voters = votingMasters();
  const alive = voters.filter((master) => masterState(master)[0].endsWith("alive")).length;
  const needed = quorumOf(voters);
  const columns: Column<Master>[] = [
    ["Master", (master) => nodeLink(master.key)],
    ["Role", (master) => master.role],
    ["State", (master) => mark(masterState(master))],
    ["Lag", (master) => master.lag ?? "-", "number"],
  ];
  if (may("admin")) {
    columns.push(["Action", (master) => master.role === "follower" && master.member === "alive" && button(handOver(master.key))]);
  }
  const quorum: State = !cluster?.quorum || (isStale() && alive < needed) ? ["no", "bad"] : isStale() ? ["unknown", "off"] : ["yes", "good"];
  return [
    facts(["Coordinator", cluster?.coordinator && quorum[0] !== "no" ? nodeLink(cluster.coordinator) : "none"], ["Term", cluster?.term],
      ["Quorum", [mark(quorum), `: ${alive} of ${voters.length} alive, ${needed} needed`]]),
    table("masters", columns, rows.masters.all),
  ];
}

export const areMastersWell = (): boolean => !isStale() && rows.masters.all.every((one) => one.member === "alive" && !one.disk_failing);
