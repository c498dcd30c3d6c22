"""Cluster dashboard: members, masters, the coordinator, elections, failure detection and replacements."""
from panels import BLUE, GREEN, GREY, RED, YELLOW, Board, mapped, steps

C = 'cluster=~"$cluster"'
LEADS = "and on (instance) muster_is_coordinator == 1"  # cluster-wide values come from the coordinator
UP = f'up{{job="node", node!="", {C}}}'


def quantiles(metric):
    return [(f"histogram_quantile({q}, sum by (le) (increase({metric}_bucket{{{C}}}[$__range])))",
             name) for q, name in ((0.5, "median"), (0.95, "95th percentile"), (1, "slowest"))]


def board():
    b = Board("muster-cluster", "muster / cluster",
              "Members, masters and the coordinator; failure detection and recovery times.")
    b.cluster_variable()
    now(b)
    nodes(b)
    masters(b)
    recovery(b)
    gossip(b)
    agents(b)
    return b


def now(b):
    b.row("Now")
    b.stat("Coordinator", f"max by (node) (muster_is_coordinator{{{C}}} == 1)", legend="{{node}}",
           name=True, about="The master that makes decisions. Empty without a quorum.")
    b.stat("Term", f"max(muster_raft_term{{{C}}})", color={"mode": "fixed", "fixedColor": BLUE},
           about="Increases with each coordinator election.")
    b.stat("Reachable masters",
           f"count((muster_master_vote{{{C}}} == 1 {LEADS}) and on (instance, master) muster_master_lag_entries "
           f"unless on (instance, master) muster_master_last_contact_seconds > 10)",
           thresholds=steps(RED, (2, YELLOW), (3, GREEN)),
           about="The coordinator, plus the voting masters it had contact with in the last 10 seconds.")
    b.stat("Nodes alive", f'max(muster_nodes{{{C}, state="alive"}} {LEADS})')
    b.stat("Nodes failed", f'max(muster_nodes{{{C}, state="failed"}} {LEADS})',
           thresholds=steps(GREEN, (1, RED)))
    b.stat("Agents down", f"count({UP} == 0) or vector(0)",
           thresholds=steps(GREEN, (1, RED)), about="Targets that Prometheus cannot scrape.")
    b.stat("Missing instances",
           f"sum(muster_workload_wanted{{{C}}} {LEADS}) - (sum(muster_workload_instances{{{C}, "
           f'phase=~"ready|done"}} {LEADS}) or vector(0))',
           thresholds=steps(GREEN, (1, RED)), about="Wanted, but neither ready nor done.")
    b.stat("Firing alerts", f"max(muster_alerts_firing{{{C}}} {LEADS})",
           thresholds=steps(GREEN, (1, RED)), about="Alerts in muster's own alerting, not in Prometheus.")


def nodes(b):
    b.row("Nodes")
    link = [{"title": "${__value.text}", "targetBlank": False,
             "url": "/d/muster-node?${datasource:queryparam}&${cluster:queryparam}"
                    "&var-instance=${__data.fields.instance}"}]
    b.table("Nodes", "instance", [
        (None, f"max by (instance, node, zone, role, version) (muster_build_info{{{C}}})", "short"),
        ("CPU", f'1 - avg by (instance) (rate(node_cpu_seconds_total{{{C}, node!="", '
                'mode="idle"}[$__rate_interval]))', "percentunit"),
        ("Memory", f'max by (instance) (1 - node_memory_MemAvailable_bytes{{{C}, node!=""}} / '
                   'node_memory_MemTotal_bytes)', "percentunit"),
        ("Load", f'max by (instance) (node_load1{{{C}, node!=""}})', "short"),
        ("Members alive", f'max by (instance) (muster_members{{{C}, state="alive"}})', "short"),
        ("Gossip health score", f"max by (instance) (muster_gossip_health_score{{{C}}})", "short"),
        ("Lease", f"max by (instance) (muster_lease_remaining_seconds{{{C}}})", "s")], links=link)
    b.timeline("Agent availability", (UP, "{{node}}"),
               mappings=mapped(_0=("down", RED), _1=("up", GREEN)))
    b.graph("Nodes by state", (f"max by (state) (muster_nodes{{{C}}} {LEADS})", "{{state}}"),
            size=(12, 7), about="Reported by the coordinator.")


def masters(b):
    b.row("Masters")
    b.timeline("Master roles", (f"max by (node) (muster_is_coordinator{{{C}, role=\"master\"}})", "{{node}}"),
               mappings=mapped(_0=("follower", GREY), _1=("coordinator", GREEN)))
    b.graph("Term and elections", (f"max(muster_raft_term{{{C}}})", "term"), size=(6, 7), min=None,
            color={"mode": "fixed", "fixedColor": BLUE})
    b.graph("Masters with a leader", (f"sum(muster_raft_has_leader{{{C}}})", "with a leader"),
            (f"count(muster_raft_has_leader{{{C}}})", "up"), size=(6, 7))
    b.graph("Replication lag", (f"max by (master) (muster_master_lag_entries{{{C}}} {LEADS})",
                                "{{master}}"),
            about="Log entries that a master has not stored yet.")
    b.graph("Last contact", (f"max by (master) (muster_master_last_contact_seconds{{{C}}} {LEADS})",
                             "{{master}}"), unit="s", about="Time since the coordinator last heard from the master.")
    b.graph("Committed entries", (f"max(deriv(muster_raft_commit_index{{{C}}}[$__rate_interval]))",
                                  "per second"), unit="wps")


def recovery(b):
    b.row("Failures and recovery")
    for title, metric, about in (
            ("Detection", "muster_detection_seconds", "Time from the last contact until the node is declared failed, "
             "as seen by each agent."),
            ("Election", "muster_election_seconds", "Time from the loss of the leader until the new coordinator "
             "is ready."),
            ("Replacement", "muster_replacement_seconds", "Time from declaring a node failed until its instances "
             "are ready on other nodes.")):
        b.stat(title + "s", f"sum(increase({metric}_count{{{C}}}[$__range]))", size=(3, 6),
               decimals=0, color={"mode": "fixed", "fixedColor": BLUE},
               about="Count in the selected time range. " + about)
        b.bars(title, *quantiles(metric), unit="s", size=(5, 6), min=0,
               thresholds=steps(GREEN, (2, YELLOW), (10, RED)), about=about)


def gossip(b):
    b.row("Gossip")
    b.graph("Members alive, per agent",
            (f'muster_members{{{C}, state="alive"}}', "{{node}}"))
    b.graph("Members suspected or failed",
            (f'max by (state) (muster_members{{{C}, state=~"suspect|failed"}})', "{{state}}"))
    b.graph("Gossip health score", (f"muster_gossip_health_score{{{C}}}", "{{node}}"),
            max=7, about="0 is healthy. At 7, the agent misses responses that other agents receive.")
    b.graph("Failed gossip probes",
            (f"rate(muster_gossip_probes_failed_total{{{C}}}[$__rate_interval]) / "
             "rate(muster_gossip_probes_total[$__rate_interval])", "{{node}}"), unit="percentunit")
    b.graph("Probes answered over TCP only",
            (f"rate(muster_gossip_stream_acks_total{{{C}}}[$__rate_interval]) / "
             "rate(muster_gossip_probes_total[$__rate_interval])", "{{node}}"), unit="percentunit",
            about="UDP is lost or blocked.")
    b.graph("Messages", (f"sum by (direction, kind) (rate(muster_gossip_packets_total{{{C}}}"
                         "[$__rate_interval]))", "{{direction}} {{kind}}"), unit="pps")
    b.graph("Refuted suspicions and flapping",
            (f"sum(increase(muster_gossip_refutations_total{{{C}}}[$__rate_interval]))",
             "refuted suspicions"),
            (f"sum(increase(muster_member_flaps_total{{{C}}}[$__rate_interval]))",
             "members that started flapping"))
    b.graph("Messages rejected", (f"sum by (reason) (rate(muster_gossip_dropped_total{{{C}}}"
                                  "[$__rate_interval]))", "{{reason}}"), unit="pps")
    b.graph("Control loop stalls", (f"increase(muster_gossip_stalls_total{{{C}}}"
                                    "[$__rate_interval])", "{{node}}"))


def agents(b):
    b.row("Agents")
    b.graph("Control loop lag, 99th percentile",
            (f"histogram_quantile(0.99, rate(muster_loop_lag_seconds_bucket{{{C}}}"
             "[$__rate_interval]))", "{{node}}"), unit="s")
    b.graph("RPC traffic", (f"sum by (direction) (rate(muster_rpc_bytes_total{{{C}}}"
                            "[$__rate_interval]))", "{{direction}}"), unit="Bps")
    b.graph("Clock offset (coordinator minus node)",
            (f"muster_clock_offset_seconds{{{C}}}", "{{node}}"), unit="s", min=None)
    b.graph("Authentication failures",
            (f"sum by (node) (rate(muster_http_auth_failures_total{{{C}}}[$__rate_interval]))",
             "{{node}}"), unit="reqps")
    b.graph("Hung collectors", (f"muster_collectors_parked{{{C}}}", "{{node}}"),
            about="The usual cause is a mount whose server is unreachable.")
    b.graph("Slowest collector per scrape",
            (f"max by (node) (node_scrape_collector_duration_seconds{{{C}, node!=\"\"}})",
             "{{node}}"), unit="s")
