# Scrapes every member that runs with -http; docs/reference/metrics.md explains the metrics.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: gossipcheck
    # Each member lists all members, so one URL is enough. A second URL keeps discovery working
    # while the first member is down. Prometheus merges the duplicate targets.
    http_sd_configs:
      - url: http://web-1:3507/sd
        refresh_interval: 30s
        # Not needed for daemons on loopback or with -http-open-metrics.
        authorization: &token
          type: Bearer # Prometheus 2.42 has no default for it here.
          credentials_file: gossipcheck.token
      - url: http://web-2:3507/sd
        refresh_interval: 30s
        authorization: *token
    authorization: *token
