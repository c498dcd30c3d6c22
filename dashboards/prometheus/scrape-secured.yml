# A complete prometheus.yml for a secured cluster. Agents require a viewer token and present certificates signed by
# the cluster's CA. docs/MONITORING.md shows how to create the token and where to find the CA certificate.
global: {scrape_interval: 15s, evaluation_interval: 15s}
rule_files: [node_rules.yml, node_alerts.yml, muster_rules.yml, muster_alerts.yml]
scrape_configs:
  - job_name: node # dashboards and rules for node_exporter select this job name
    scheme: https
    authorization: &token {credentials_file: /etc/prometheus/muster/viewer.token}
    tls_config: &authority {ca_file: /etc/prometheus/muster/ca.pem, min_version: TLS13}
    http_sd_configs: # list two or three agents in case one is down; all return the same targets
      - url: https://10.0.0.1:7948/v1/sd/prometheus
        refresh_interval: 15s
        authorization: *token
        tls_config: *authority
    relabel_configs:
      - {source_labels: [__meta_muster_cluster], target_label: cluster}
      - {source_labels: [__meta_muster_node], target_label: node}
      - {source_labels: [__meta_muster_zone], target_label: zone}
      - {source_labels: [__meta_muster_role], target_label: role}
      # __meta_muster_state (alive, suspect, failed) is not a label, because each change would start new series.
