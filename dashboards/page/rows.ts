// The web UI's model of the cluster: the rows of GET /v1/live, as docs/openapi.yaml describes them. Optional fields are
// missing while the coordinator runs an older release.
import { redraw } from "./signal";

export interface Resources {
  cpu_millis: number;
  memory_bytes: number;
}
export interface Row {
  key: string;
}
export interface Agent extends Row {
  cluster: string;
  version: string;
  page: string;
  page_digest: string;
  source: string;
  stale: boolean;
  as_of_ms: number | null;
  problem: string;
  masters: Record<string, string> | null;  // the masters' states in this agent's gossip, while the rows are stale
  own_problems?: ProblemList | null; // while this agent has no coordinator
}
export interface Cluster extends Row {
  coordinator: string;
  term: number;
  quorum: boolean;
  alerts: number;
  brake_engaged: boolean;
}
export interface Master extends Row {
  role: string;
  member: string | null;
  lag: number | null;
  disk_failing: boolean | null;
}
export interface Node extends Row {
  state: string;
  since_ms: number;
  zone: string;
  version: string;
  master: boolean;
  registered: boolean;
  parting: string | null;
  maintenance: string;
  capacity: Resources;
  reserved: Resources;
  instances: number;
  address?: string;
  labels?: Record<string, string>;
  taints?: string[];
  conditions?: { kind: string; text: string }[];
  blocked?: string | null;
}
export interface Failure {
  instance: number;  // 0 if there is none
  node: string; // empty for a job
  phase: string;
  restarts: number;
  why: string;
  probe: string;
  at_ms: number;
}
export interface Workload extends Row {
  wanted: number;
  ready: number;
  revision: number;
  done: number;
  job: boolean;
  last_run: string | null;
  unplaceable: string[];
  waiting: string | null;
  unmanaged: boolean;
  has_active: boolean;
  active_node: string | null;
  rollout_state: string | null;
  rollout_failure?: string | null;
  failure?: Failure | null;
}
export interface InstanceRow extends Row {
  workload: string;
  node: string;
  phase: string;
  lost: boolean;
  failed: boolean;
  restarts: number;
  at_ms: number;
}
export interface Alert extends Row {
  labels: Record<string, string>;
  summary: string;
  description?: string;
  runbook_url?: string;
  state: string;
  starts_ms: number;
  silenced_by: string | null;
  acknowledged: { until: string; by: string; comment: string } | null;
}
export interface Silence extends Row {
  state: string;
  matchers: { label: string; op: string; value: string }[];
  starts_ms: number;
  ends_ms: number;
  created_by: string;
  comment: string;
}
export interface ClusterEvent extends Row {
  at_ms: number;
  kind: string;
  subject: string;
  text: string;
  workload?: string | null;
}
export interface Check extends Row {
  kind: string;
  target: string;
  state: string;
  has_result: boolean;
  since_ms: number;
  reason: string;
  severity: string;
  uptime_30d: number | null;
  days: (number | null)[];
}
export interface Subject {
  kind: string;
  name: string;
  note?: string;
}
export interface Problem {
  id: string;
  kind: string;
  subject: Subject;
  severity: string;
  outage: boolean;
  disables_muster: boolean;
  title: string;
  impact: string;
  since_ms: number;
  cause: string;
  output: string;
  instance: number | null;
  node: string | null;
  remedy: string;
  affected: Subject[];
  affected_total: number;
  alerts: string[];
  alerts_total: number;
}
export interface ProblemList {
  problems: Problem[];
  notes: Problem[];
  total: number;
}
export interface User extends Row {
  name: string;
}

// Returns a sort key that puts n2 before n10, by prefixing each number with its length.
function sortable(name: string): string {
  const parts = name.split(/(\d+)/);
  for (let i = 1; i < parts.length; i += 2) parts[i - 1] += `0${String.fromCharCode((parts[i] as string).length)}`;
  return parts.join("");
}

export function byName(names: Iterable<string>): string[] {
  const by = new Map<string, string>();
  for (const name of names) by.set(sortable(name), name);
  return [...by.keys()].sort().map((key) => by.get(key) as string);
}

const INSERTS_MAX = 200;  // with more changes at once, sorting again is faster than inserting

class Table<T extends Row> {
  private rows = new Map<string, T>();
  // Sorted by name, in natural order. The array keeps its identity while nothing changes. It is sorted when rows
  // arrive, so that no frame has to sort.
  all: readonly T[] = [];

  get(key: string): T | undefined {
    return this.rows.get(key);
  }

  clear(): void {
    this.rows.clear();
    this.all = [];
  }

  take(changes: Record<string, Row | null>): void {
    const keys = Object.keys(changes);
    const listed = keys.length <= INSERTS_MAX && this.all.slice();
    for (const key of keys) {
      const row = changes[key] as T | null;
      if (listed) listed.splice(placeOf(key, listed), Number(this.rows.has(key)), ...(row ? [row] : []));
      if (row) this.rows.set((row.key = key), row);
      else this.rows.delete(key);
    }
    this.all = listed || byName(this.rows.keys()).map((key) => this.rows.get(key) as T);
  }
}

// Returns the index that the row with this key has, or would be inserted at.
function placeOf(key: string, listed: readonly Row[]): number {
  const wanted = sortable(key);
  let [from, to] = [0, listed.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (sortable((listed[middle] as Row).key) < wanted) from = middle + 1;
    else to = middle;
  }
  return from;
}

export const rows = {
  agent: new Table<Agent>(),
  cluster: new Table<Cluster>(),
  masters: new Table<Master>(),
  nodes: new Table<Node>(),
  workloads: new Table<Workload>(),
  copies: new Table<InstanceRow>(),
  alerts: new Table<Alert>(),
  silences: new Table<Silence>(),
  events: new Table<ClusterEvent>(),
  checks: new Table<Check>(),
  problems: new Table<Row & ProblemList>(),
  users: new Table<User>(),
};
export type Changes = Record<string, Record<string, Row | null>>;

export function takeRows(changes: Changes, whole: boolean): void {
  for (const [topic, table] of Object.entries(rows)) {
    const its = changes[topic];
    if (whole) table.clear();
    if (its) table.take(its);
  }
  redraw();
}

export const agent = (): Agent | undefined => rows.agent.all[0];
export const votingMasters = (): Master[] => rows.masters.all.filter((master) => master.role !== "joining");
export const quorumOf = (voters: readonly unknown[]): number => Math.floor(voters.length / 2) + 1;
// Returns the sequence number of the last streamed event for which `matters` is true, or 0 if there is none.
export const lastEvent = (matters = (_: ClusterEvent): boolean => true): number => Number(rows.events.all.filter(matters).pop()?.key ?? 0);
