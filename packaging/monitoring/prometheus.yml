# A Prometheus that watches Steward; see docs/operations.md.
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
    label_value_length_limit: 300  # An address has up to 259 characters.
    # This keeps it from forging `up`, ALERTS or the results of recording rules.
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: steward_[a-z0-9_]+
        action: keep
    # `steward init --metrics` writes this file, and Prometheus notices when it changes. The role is
    # server, trusted, executor or gateway. An entry looks like this:
    #   {"targets": ["a1:9640"], "labels": {"cluster": "steward", "site": "amsterdam",
    #    "role": "server", "server": "0.0", "name": "amsterdam-3fa9c1d2"}}
    file_sd_configs:
      - files: [/etc/prometheus/steward-targets.json]
