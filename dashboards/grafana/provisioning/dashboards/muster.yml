# Install this file in /etc/grafana/provisioning/dashboards/. Install the JSON files in the path below.
apiVersion: 1
providers:
  - name: muster
    folder: muster
    type: file
    updateIntervalSeconds: 30
    allowUiUpdates: false
    options:
      path: /var/lib/grafana/dashboards/muster
