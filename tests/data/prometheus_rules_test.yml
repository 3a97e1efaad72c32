# For `promtool test rules`. On node a everything is wrong; b has the same problems under a silence
# that ends after 10 minutes; c is well.
rule_files: [../../examples/prometheus/rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="gossipcheck", node="a"}', values: 1 0x20 }
      - { series: 'up{job="gossipcheck", node="b"}', values: 1 0x20 }
      - { series: 'up{job="gossipcheck", node="c"}', values: 1x21 }
      - { series: 'gcheck_node_silenced_until_timestamp_seconds{job="gossipcheck", node="a"}', values: 0 stale }
      - { series: 'gcheck_node_silenced_until_timestamp_seconds{job="gossipcheck", node="b"}', values: 600 stale }
    promql_expr_test:
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="GossipcheckNodeDown", node="a"}', value: 1 }
      - expr: count by (node) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{node="a"}', value: 1 }
          - { labels: '{node="b"}', value: 1 }

  # After both have failed, a gets a silence, and that of b is removed.
  - interval: 1m
    input_series:
      - { series: 'up{job="gossipcheck", node="a"}', values: 1 0x20 }
      - { series: 'up{job="gossipcheck", node="b"}', values: 1 0x20 }
      - { series: 'gcheck_node_silenced_until_timestamp_seconds{job="gossipcheck", node="b"}', values: 6000 stale }
      - { series: 'gcheck_member_silenced{job="gossipcheck", node="c", member="c"}', values: 0x21 }
      - { series: 'gcheck_member_silenced{job="gossipcheck", node="c", member="a"}', values: _x6 1x15 }
      - { series: 'gcheck_member_silenced{job="gossipcheck", node="c", member="b"}', values: 1x5 stale }
    promql_expr_test:
      - expr: count by (node) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{node="a"}', value: 1 }
      - expr: count by (node) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{node="b"}', value: 1 }

  - interval: 1m
    input_series:
      - { series: 'gcheck_check_failing{node="a", schedule="s", check="x", severity="warning"}', values: 1x20 }
      - { series: 'gcheck_check_failing{node="b", schedule="s", check="x", severity="warning"}', values: 1x20 }
      - { series: 'gcheck_check_flapping{node="a", schedule="s", check="x"}', values: 1x20 }
      - { series: 'gcheck_check_flapping{node="b", schedule="s", check="x"}', values: 1x20 }
      - { series: 'gcheck_check_silenced{node="b", schedule="s", check="x"}', values: 1x9 stale }
      - { series: 'gcheck_schedule_state{node="a", schedule="t", state="overdue"}', values: 1x20 }
      - { series: 'gcheck_schedule_state{node="b", schedule="t", state="overdue"}', values: 1x20 }
      - { series: 'gcheck_schedule_state{node="c", schedule="t", state="overdue"}', values: 0x20 }
      - { series: 'gcheck_node_silenced_until_timestamp_seconds{node="a"}', values: 0x20 }
      - { series: 'gcheck_node_silenced_until_timestamp_seconds{node="b"}', values: 600x20 }
      - { series: 'gcheck_repairs_total{node="a", outcome="failed"}', values: 0 1x20 }
      - { series: 'gcheck_repairs_total{node="c", outcome="failed"}', values: 3x20 }
      - { series: 'gcheck_repairs_total{node="c", outcome="repaired"}', values: 0+1x20 }
      - { series: 'gcheck_schedule_repairs_halted{node="a", schedule="s"}', values: 1x20 }
      - { series: 'gcheck_schedule_repairs_halted{node="c", schedule="s"}', values: 1x20 }
      - { series: 'gcheck_schedule_repairs_blocked{node="a", schedule="s"}', values: 1x20 }
      - { series: 'gcheck_members{node="a", state="alive"}', values: 1x20 }
      - { series: 'gcheck_members{node="c", state="alive"}', values: 2x20 }
      - { series: 'gcheck_receiver_failing{node="a"}', values: 1x20 }
      - { series: 'gcheck_receiver_failing{node="c"}', values: 0x20 }
      - { series: 'gcheck_journal_write_errors_total{node="a"}', values: 0 1x20 }
      - { series: 'gcheck_inputs_dropped_total{node="a", reason="not_decryptable"}', values: 0+5x20 }
      - { series: 'gcheck_inputs_dropped_total{node="c", reason="unexpected"}', values: 0+5x20 }
    promql_expr_test:
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="GossipcheckCheckFailing", node="a"}', value: 1 }
          - { labels: '{alertname="GossipcheckCheckFlapping", node="a"}', value: 1 }
          - { labels: '{alertname="GossipcheckScheduleOverdue", node="a"}', value: 1 }
          - { labels: '{alertname="GossipcheckRepairFailed", node="a"}', value: 1 }
          - { labels: '{alertname="GossipcheckRepairsHalted"}', value: 1 }
          - { labels: '{alertname="GossipcheckRepairsBlocked"}', value: 1 }
          - { labels: '{alertname="GossipcheckNoTargets"}', value: 1 }
          - { labels: '{alertname="GossipcheckMembersDisagree"}', value: 1 }
          - { labels: '{alertname="GossipcheckReceiverFailing", node="a"}', value: 1 }
          - { labels: '{alertname="GossipcheckJournalErrors", node="a"}', value: 1 }
      - expr: count by (alertname, node) (ALERTS{alertstate="firing", node=~"b|c"} or ALERTS{alertstate="firing", reason!=""})
        eval_time: 18m
        exp_samples:
          - { labels: '{alertname="GossipcheckCheckFailing", node="b"}', value: 1 }
          - { labels: '{alertname="GossipcheckCheckFlapping", node="b"}', value: 1 }
          - { labels: '{alertname="GossipcheckScheduleOverdue", node="b"}', value: 1 }
          - { labels: '{alertname="GossipcheckWrongKey", node="a"}', value: 1 }

  # Two clusters of different sizes have a node a each, and only that of eu is silenced.
  - interval: 1m
    input_series:
      - { series: 'up{job="gossipcheck", cluster="eu", node="a"}', values: 1 0x20 }
      - { series: 'up{job="gossipcheck", cluster="us", node="a"}', values: 1 0x20 }
      - { series: 'gcheck_member_silenced{job="gossipcheck", cluster="eu", node="b", member="a"}', values: 1x21 }
      - { series: 'gcheck_members{job="gossipcheck", cluster="eu", node="b", state="alive"}', values: 2x21 }
      - { series: 'gcheck_members{job="gossipcheck", cluster="us", node="b", state="alive"}', values: 5x21 }
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="GossipcheckNodeDown", cluster="us"}', value: 1 }
