# Prometheus's alert rules for 'turncoat proxy --metrics' and 'turncoat watch --metrics'. Name this file in rule_files.
# turncoat itself waits until a stall, slowdown or partition has lasted for some view timers, so `for` is short.
groups:
  # These do not resolve until turncoat is restarted: the damage stays, too.
  - name: turncoat-safety
    rules:
      - alert: TurncoatFork
        expr: turncoat_forks_total > 0
        labels: { severity: critical }
        annotations:
          summary: Correct replicas executed different values at {{ $value }} sequence numbers.
          help: turncoat help fork
      - alert: TurncoatRevertedDecision
        expr: turncoat_reverted_decisions_total > 0
        labels: { severity: critical }
        annotations:
          summary: A replica replaced a value that it had executed.
          help: turncoat help fork
      - alert: TurncoatEquivocation
        expr: turncoat_conflicting_votes_total > 0
        labels: { severity: critical }
        annotations:
          summary: Replica {{ $labels.replica }} signed two values for one slot.
          help: turncoat help suspect
      - alert: TurncoatSafetyFinding
        expr: turncoat_findings_total{property="safety", oracle!="agreement"} > 0
        labels: { severity: critical }
        annotations:
          summary: The oracle {{ $labels.oracle }} has found a breach.
          help: turncoat help {{ $labels.oracle }}

  - name: turncoat-liveness
    rules:
      - alert: TurncoatStall
        expr: turncoat_stall == 1
        for: 2s
        labels: { severity: critical }
        annotations:
          summary: Work is pending, and the cluster does not decide.
          help: turncoat help stall
      - alert: TurncoatPartition
        expr: turncoat_partitions > 1
        for: 2s
        labels: { severity: warning }
        annotations:
          summary: The replicas are in {{ $value }} groups that do not reach each other.
          help: turncoat help stall
      - alert: TurncoatSlowdown
        expr: turncoat_slowdown == 1
        for: 2s
        labels: { severity: warning }
        annotations:
          summary: Decisions take more than three times as long as usual.
          help: turncoat help slowdown
      - alert: TurncoatViewChanges
        # Where leaders rotate, each decision has a view change.
        expr: >-
          increase(turncoat_view_changes_total[5m]) > 5 and
          abs(increase(turncoat_view_changes_total[5m]) - increase(turncoat_decisions_total[5m])) > increase(turncoat_decisions_total[5m]) / 4
        for: 2s
        labels: { severity: warning }
        annotations:
          summary: The cluster keeps changing its leader.
          help: turncoat help stall
      - alert: TurncoatTimeoutsGrow
        expr: turncoat_timer_growth >= 8
        for: 2s
        labels: { severity: warning }
        annotations:
          summary: A view timer is {{ $value }} times as long as configured.
          help: turncoat help stall

  - name: turncoat-replicas
    rules:
      - alert: TurncoatSuspect
        expr: turncoat_suspect == 1
        for: 5s
        labels: { severity: warning }
        annotations:
          summary: The votes of replica {{ $labels.replica }} are late, missing or unequal.
          help: turncoat help suspect
      - alert: TurncoatLowParticipation
        expr: turncoat_participation < 0.5
        for: 5s
        labels: { severity: warning }
        annotations:
          summary: Replica {{ $labels.replica }} votes on less than half of the proposals.
          help: turncoat help suspect
      - alert: TurncoatBadSignatures
        expr: increase(turncoat_bad_signatures_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Replicas receive signatures that do not verify.
          help: turncoat help suspect

  - name: turncoat-itself
    rules:
      - alert: TurncoatNotWatching
        expr: changes(turncoat_run_seconds[3m]) == 0 or (max_over_time(turncoat_run_seconds[1h]) unless turncoat_run_seconds)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: turncoat has ended, hangs or sees no packets, so no other alert of it can fire.
          help: turncoat help alerts
      - alert: TurncoatCommandFails
        expr: increase(turncoat_command_calls_total{outcome=~"failed|timeout"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: The command of --on-finding does not succeed ({{ $labels.outcome }}).
          help: turncoat help alerts
