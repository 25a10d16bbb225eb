# A Prometheus for one installation: prometheus --config.file=prometheus.yaml, in this folder. For a cluster list every host's address.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
  external_labels:
    cavra_url: http://127.0.0.1:8080   # the console's URL, where alerts link to the manual
rule_files: [recording.rules.yaml, alerts.rules.yaml]
scrape_configs:
  - job_name: cavra
    static_configs:
      - targets: ["127.0.0.1:8080"]   # or CAVRA_METRICS_ADDRESS
