# Run with: promtool test rules alerts.test.yml
rule_files: [alerts.yml]
tests:
  - name: a healthy cluster raises no alert
    interval: 1m
    input_series:
      - { series: 'up{job="troupe"}', values: '1x90' }
      - { series: 'troupe_cluster_quorum{job="troupe"}', values: '1x90' }
      - { series: 'troupe_impaired{job="troupe"}', values: '0x90' }
      - { series: 'troupe_index_failed_entities{job="troupe"}', values: '0x90' }
      - { series: 'troupe_stuck_items{job="troupe"}', values: '0x90' }
      - { series: 'troupe_unreadable_entities{job="troupe"}', values: '0x90' }
      - { series: 'troupe_hung_items{job="troupe"}', values: '0x90' }
      - { series: 'troupe_operations_total{operation="(rule)",outcome="ok"}', values: '0+60x90' }
      - { series: 'troupe_operations_total{operation="(rule)",outcome="refused"}', values: '0+60x90' }
      - { series: 'troupe_operations_total{operation="(rule)",outcome="error"}', values: '0+1x90' }
      - { series: 'troupe_disk_free_bytes{job="troupe",folder="journal"}', values: '50x90' }
      - { series: 'troupe_disk_size_bytes{job="troupe",folder="journal"}', values: '100x90' }
      - { series: 'troupe_cluster_roots_recovering{job="troupe"}', values: '0x88 3 0' }
      - { series: 'troupe_replica_out_of_sync{job="troupe"}', values: '0x90' }
      - { series: 'troupe_actor_restarts_total{job="troupe"}', values: '0+1x90' }
      - { series: 'troupe_mailbox_depth_max{job="troupe"}', values: '10x90' }
      - { series: 'troupe_dead_letters_total{job="troupe"}', values: '0+1x90' }
      - { series: 'troupe_thread_replacements_total{job="troupe"}', values: '1x90' }
      - { series: 'troupe_build_info{instance="a",version="1"}', values: '1x90' }
      - { series: 'troupe_build_info{instance="b",version="1"}', values: '1x90' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 89m
        exp_samples: []
  - name: each problem raises its alert
    interval: 1m
    input_series:
      - { series: 'up{job="troupe"}', values: '0x90' }
      - { series: 'troupe_cluster_quorum{job="troupe"}', values: '0x90' }
      - { series: 'troupe_impaired{job="troupe"}', values: '1x90' }
      - { series: 'troupe_index_failed_entities{job="troupe"}', values: '1x90' }
      - { series: 'troupe_stuck_items{job="troupe"}', values: '1x90' }
      - { series: 'troupe_unreadable_entities{job="troupe"}', values: '1x90' }
      - { series: 'troupe_hung_items{job="troupe"}', values: '1x90' }
      - { series: 'troupe_operations_total{operation="(rule)",outcome="refused"}', values: '0+60x90' }
      - { series: 'troupe_operations_total{operation="(route)",outcome="error"}', values: '0+60x90' }
      - { series: 'troupe_disk_free_bytes{job="troupe",folder="journal"}', values: '5x90' }
      - { series: 'troupe_disk_size_bytes{job="troupe",folder="journal"}', values: '100x90' }
      - { series: 'troupe_cluster_roots_recovering{job="troupe"}', values: '3x90' }
      - { series: 'troupe_replica_out_of_sync{job="troupe"}', values: '2x90' }
      - { series: 'troupe_actor_restarts_total{job="troupe"}', values: '0+30x90' }
      - { series: 'troupe_mailbox_depth_max{job="troupe"}', values: '5000x90' }
      - { series: 'troupe_dead_letters_total{job="troupe"}', values: '0+600x90' }
      - { series: 'troupe_thread_replacements_total{job="troupe"}', values: '0x85 1x4' }
      - { series: 'troupe_backup_age_seconds{job="troupe"}', values: '0+60x90' }
      - { series: 'troupe_backup_problem{job="troupe",kind="refused"}', values: '1x90' }
      - { series: 'troupe_backup_problem{job="troupe",kind="damaged"}', values: '1x90' }
      - { series: 'troupe_shards_by_copies{job="troupe",copies="0"}', values: '5x90' }
      - { series: 'troupe_shards_by_copies{job="troupe",copies="1"}', values: '5x90' }
      - { series: 'troupe_next_expiry_seconds{job="troupe",kind="authority"}', values: '86400x90' }
      - { series: 'troupe_diverged_copies_total{job="troupe"}', values: '0x60 2x30' }
      - { series: 'troupe_journal_damaged_segments{job="troupe"}', values: '1x90' }
      - { series: 'troupe_build_info{instance="a",version="1"}', values: '1x90' }
      - { series: 'troupe_build_info{instance="b",version="2"}', values: '1x90' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 89m
        exp_samples:
          - { labels: '{alertname="TroupeNodeDown"}', value: 1 }
          - { labels: '{alertname="TroupeCredentialExpires"}', value: 1 }
          - { labels: '{alertname="TroupeDataUnavailable"}', value: 1 }
          - { labels: '{alertname="TroupeDataOnOneDisk"}', value: 1 }
          - { labels: '{alertname="TroupeCopiesDiverged"}', value: 1 }
          - { labels: '{alertname="TroupeNoQuorum"}', value: 1 }
          - { labels: '{alertname="TroupeNodeImpaired"}', value: 1 }
          - { labels: '{alertname="TroupeEntitiesUnindexed"}', value: 1 }
          - { labels: '{alertname="TroupeEntitiesUnreadable"}', value: 1 }
          - { labels: '{alertname="TroupeWorkStuck"}', value: 1 }
          - { labels: '{alertname="TroupeWorkHung"}', value: 1 }
          - { labels: '{alertname="TroupeOperationFailing"}', value: 1 }
          - { labels: '{alertname="TroupeRuleDeniesAll"}', value: 1 }
          - { labels: '{alertname="TroupeDiskLow"}', value: 1 }
          - { labels: '{alertname="TroupeRootsNotRecovered"}', value: 1 }
          - { labels: '{alertname="TroupeReplicaBehind"}', value: 1 }
          - { labels: '{alertname="TroupeCrashLoop"}', value: 1 }
          - { labels: '{alertname="TroupeMailboxBacklog"}', value: 1 }
          - { labels: '{alertname="TroupeDeadLetterBurst"}', value: 1 }
          - { labels: '{alertname="TroupeThreadReplaced"}', value: 1 }
          - { labels: '{alertname="TroupeVersionSkew"}', value: 1 }
          - { labels: '{alertname="TroupeBackupStale"}', value: 1 }
          - { labels: '{alertname="TroupeBackupRefused"}', value: 1 }
          - { labels: '{alertname="TroupeBackupDamaged"}', value: 1 }
          - { labels: '{alertname="TroupeJournalDamaged"}', value: 1 }
  - name: a slow node is reported with its cause
    interval: 1m
    input_series:
      - { series: 'troupe_cluster_slow{instance="a",cause="disk"}', values: '1x5' }
      - { series: 'troupe_cluster_slow{instance="a",cause="pauses"}', values: '0x5' }
    promql_expr_test:
      - expr: count by (cause) (ALERTS{alertname="TroupeNodeSlow",alertstate="firing"})
        eval_time: 4m
        exp_samples: [{ labels: '{cause="disk"}', value: 1 }]
