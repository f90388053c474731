# An example for one site of four servers and its gateway; see docs/operations.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: steward
    # These settings keep a Byzantine server from speaking for another one or sending Prometheus
    # elsewhere, and bound the size of each answer.
    honor_labels: false
    honor_timestamps: false
    follow_redirects: false
    body_size_limit: 4MB
    sample_limit: 10000
    label_limit: 30
    label_name_length_limit: 100
    label_value_length_limit: 300
    # This keeps it from forging `up`, ALERTS or the results of recording rules.
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: steward_[a-z0-9_]+
        action: keep
    # The role is server, trusted, executor or gateway.
    static_configs:
      - targets: ["a1:9640"]
        labels: {cluster: steward, site: amsterdam, role: server, server: "0.0"}
      - targets: ["a2:9640"]
        labels: {cluster: steward, site: amsterdam, role: server, server: "0.1"}
      - targets: ["a3:9640"]
        labels: {cluster: steward, site: amsterdam, role: server, server: "0.2"}
      - targets: ["a4:9640"]
        labels: {cluster: steward, site: amsterdam, role: server, server: "0.3"}
      - targets: ["app1:9641"]
        labels: {cluster: steward, site: amsterdam, role: gateway}
