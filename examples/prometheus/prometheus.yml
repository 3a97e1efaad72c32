# Scrapes every member that runs with -http; docs/metrics.md explains the metrics.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: gossipcheck
    # Any member lists all of them. If it is down, Prometheus keeps the last list until its own
    # restart: name a second member here, and Prometheus merges their equal targets.
    http_sd_configs:
      - url: http://web-1:3507/sd
        refresh_interval: 30s
        authorization:
          type: Bearer # Prometheus 2.42 has no default for it here.
          credentials_file: gossipcheck.token
    # Leave out both authorizations for daemons on loopback or with -http-open-metrics.
    authorization:
      credentials_file: gossipcheck.token
