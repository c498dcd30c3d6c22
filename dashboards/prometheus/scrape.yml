# A complete prometheus.yml for a plain cluster. For a secured cluster, use scrape-secured.yml.
# Any agent can list all agents (HTTP service discovery). Without a quorum, agents return 503 and Prometheus keeps its
# current targets. Failed nodes remain targets, so `up` reports them as down. Nodes that left are removed.
global: {scrape_interval: 15s, evaluation_interval: 15s}
rule_files: [node_rules.yml, node_alerts.yml, muster_rules.yml, muster_alerts.yml]
scrape_configs:
  - job_name: node # dashboards and rules for node_exporter select this job name
    http_sd_configs: # list two or three agents in case one is down; all return the same targets
      - {url: "http://127.0.0.1:7948/v1/sd/prometheus", refresh_interval: 15s}
    relabel_configs:
      - {source_labels: [__meta_muster_cluster], target_label: cluster}
      - {source_labels: [__meta_muster_node], target_label: node}
      - {source_labels: [__meta_muster_zone], target_label: zone}
      - {source_labels: [__meta_muster_role], target_label: role}
      # __meta_muster_state (alive, suspect, failed) is not a label, because each change would start new series.
