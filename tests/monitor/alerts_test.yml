# For 'promtool test rules'.
rule_files: [../../proxy/run/monitor/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster with short disturbances
    interval: 1m
    input_series:
      - { series: 'turncoat_forks_total', values: 0x9 }
      - { series: 'turncoat_reverted_decisions_total', values: 0x9 }
      - { series: 'turncoat_conflicting_votes_total{replica="0"}', values: 0x9 }
      - { series: 'turncoat_findings_total{oracle="equivocation", property="detector"}', values: 1x9 }
      - { series: 'turncoat_stall', values: 0 0 1 0x6 }
      - { series: 'turncoat_partitions', values: 1x9 }
      - { series: 'turncoat_slowdown', values: 0x9 }
      - { series: 'turncoat_view_changes_total', values: 0 0 1 2x6 }
      - { series: 'turncoat_decisions_total', values: 0+500x9 }
      - { series: 'turncoat_timer_growth', values: 1 2 4 1x6 }
      - { series: 'turncoat_suspect{replica="0"}', values: 0 0 0 1 0x5 }
      - { series: 'turncoat_participation{replica="0"}', values: 0.9x9 }
      - { series: 'turncoat_bad_signatures_total', values: 7x9 }
      - { series: 'turncoat_run_seconds', values: 0+60x9 }
      - { series: 'turncoat_command_calls_total{outcome="skipped"}', values: 0+5x9 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 9m, exp_samples: [] }

  - name: leaders that rotate
    interval: 1m
    input_series:
      - { series: 'turncoat_view_changes_total', values: 0+510x9 }
      - { series: 'turncoat_decisions_total', values: 0+500x9 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 9m, exp_samples: [] }

  - name: a fork, from before the first scrape
    interval: 1m
    input_series:
      - { series: 'turncoat_forks_total', values: 3x9 }
      - { series: 'turncoat_reverted_decisions_total', values: 1x9 }
      - { series: 'turncoat_conflicting_votes_total{replica="2"}', values: 1x9 }
      - { series: 'turncoat_findings_total{oracle="agreement", property="safety"}', values: 3x9 }
      - { series: 'turncoat_findings_total{oracle="lock", property="safety"}', values: 1x9 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples:
          - { labels: '{alertname="TurncoatFork"}', value: 1 }
          - { labels: '{alertname="TurncoatRevertedDecision"}', value: 1 }
          - { labels: '{alertname="TurncoatEquivocation"}', value: 1 }
          - { labels: '{alertname="TurncoatSafetyFinding"}', value: 1 }

  - name: a partition that heals
    interval: 1m
    input_series:
      - { series: 'turncoat_stall', values: 0 1x5 0x9 }
      - { series: 'turncoat_partitions', values: 1 2x5 1x9 }
      - { series: 'turncoat_view_changes_total', values: 0+3x6 18x9 }
      - { series: 'turncoat_decisions_total', values: 9x6 100+100x9 }
      - { series: 'turncoat_timer_growth', values: 1 2 4 8 16 32 64 1x9 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="TurncoatStall"}', value: 1 }
          - { labels: '{alertname="TurncoatPartition"}', value: 1 }
          - { labels: '{alertname="TurncoatViewChanges"}', value: 1 }
          - { labels: '{alertname="TurncoatTimeoutsGrow"}', value: 1 }
      - { expr: ALERTS, eval_time: 14m, exp_samples: [] }

  - name: a faulty replica
    interval: 1m
    input_series:
      - { series: 'turncoat_slowdown', values: 1x9 }
      - { series: 'turncoat_suspect{replica="3"}', values: 1x9 }
      - { series: 'turncoat_participation{replica="3"}', values: 0.1x9 }
      - { series: 'turncoat_bad_signatures_total', values: 0+1x9 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="TurncoatSlowdown"}', value: 1 }
          - { labels: '{alertname="TurncoatSuspect"}', value: 1 }
          - { labels: '{alertname="TurncoatLowParticipation"}', value: 1 }
          - { labels: '{alertname="TurncoatBadSignatures"}', value: 1 }

  - name: turncoat hangs, and its command fails
    interval: 1m
    input_series:
      - { series: 'turncoat_run_seconds', values: 60x9 }
      - { series: 'turncoat_command_calls_total{outcome="timeout"}', values: 0+1x9 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="TurncoatNotWatching"}', value: 1 }
          - { labels: '{alertname="TurncoatCommandFails"}', value: 1 }

  - name: turncoat has ended
    interval: 1m
    input_series:
      - { series: 'turncoat_run_seconds', values: 0 60 120 stale }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="TurncoatNotWatching"}', value: 1 }
