# Alert rules for the scrape job in prometheus.yml. They respect the silences that `gcheck silence`
# creates.
groups:
  - name: gossipcheck
    rules:
      - alert: GossipcheckCheckFailing
        # The label "severity" contains the severity of the check.
        expr: gcheck_check_failing unless ignoring (severity) gcheck_check_silenced
        for: 1m
        annotations:
          summary: "{{ $labels.schedule }}/{{ $labels.check }} fails on {{ $labels.node }}"
          description: "`gcheck status -nodes {{ $labels.node }}` shows the reason."

      - alert: GossipcheckCheckFlapping
        expr: gcheck_check_flapping unless gcheck_check_silenced
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.schedule }}/{{ $labels.check }} flaps on {{ $labels.node }}"

      - alert: GossipcheckScheduleOverdue
        expr: |
          gcheck_schedule_state{state="overdue"} == 1
            unless ignoring (schedule, state) gcheck_node_silenced_until_timestamp_seconds > time()
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} has not run {{ $labels.schedule }} in time"

      - alert: GossipcheckRepairFailed
        expr: increase(gcheck_repairs_total{outcome="failed"}[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "A repair of {{ $labels.schedule }}/{{ $labels.check }} failed on {{ $labels.node }}"
          description: "`gcheck history -nodes {{ $labels.node }}` shows how it ended."

      - alert: GossipcheckRepairsHalted
        expr: max by (job, cluster, schedule) (gcheck_schedule_repairs_halted) == 1
        labels:
          severity: critical
        annotations:
          summary: "The repairs of {{ $labels.schedule }} are halted"
          description: "`gcheck schedule resume {{ $labels.schedule }}` starts them again."

      - alert: GossipcheckRepairsBlocked
        expr: min by (job, cluster, schedule) (gcheck_schedule_repairs_blocked) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.schedule }} lacks a majority of its arbiters, so nothing is repaired"
          description: "`gcheck schedule show {{ $labels.schedule }}` says what to do."

      - alert: GossipcheckNodeDown
        # A node that is down cannot report that it is silenced, so the rule uses the metrics of the
        # other nodes. If no other node is scraped, it uses the last value that the node itself
        # exported.
        expr: |
          up{job="gossipcheck"} == 0
            unless on (job, cluster, node) label_replace(
              max by (job, cluster, member) (gcheck_member_silenced) == 1, "node", "$1", "member", "(.+)"
            )
            unless (
              last_over_time(gcheck_node_silenced_until_timestamp_seconds[1d]) > time()
                unless on (job, cluster) gcheck_member_silenced
            )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.node }}"

      - alert: GossipcheckNoTargets
        expr: absent(up{job="gossipcheck"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Prometheus has discovered no member

      - alert: GossipcheckMembersDisagree
        expr: |
          max by (job, cluster) (gcheck_members{state="alive"})
            != min by (job, cluster) (gcheck_members{state="alive"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The nodes see different numbers of live members; the cluster may be partitioned

      - alert: GossipcheckReceiverFailing
        expr: gcheck_receiver_failing == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} cannot notify {{ $labels.receiver }}"

      - alert: GossipcheckJournalErrors
        expr: increase(gcheck_journal_write_errors_total[15m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} cannot write its journal, and starts no action without it"

      - alert: GossipcheckWrongKey
        expr: |
          rate(gcheck_inputs_dropped_total{reason=~"not_decryptable|not_encrypted|bad_label"}[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} gets traffic with another key or label; its log names the sender"
