# Prometheus alert rules. They assume one scrape job per cluster; TroupeNodeDown expects it to be named "troupe".
groups:
  - name: troupe
    rules:
      - alert: TroupeNodeDown
        expr: up{job="troupe"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped'
          description: 'Check the process and the scrape token, then run "why NODE" on another node.'
      - alert: TroupeNoQuorum
        expr: troupe_cluster_quorum == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no lease and runs no actors'
          description: 'Restore a majority of the voters or the network between them. "cluster" lists the voters.'
      - alert: TroupeNodeImpaired
        expr: troupe_impaired == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot serve because of its disk or network'
          description: 'Run "troupe doctor" for the cause. The node recovers by itself once that is repaired.'
      - alert: TroupeNodeSlow
        expr: troupe_cluster_slow == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is slow because of its {{ $labels.cause }}'
          description: 'Run "troupe doctor" for the measured times. A single slow node hands its work to the others.'
      - alert: TroupeOperationFailing
        expr: >
          sum by (job, subject, operation) (rate(troupe_operations_total{outcome="error"}[5m]))
          / sum by (job, subject, operation) (rate(troupe_operations_total[5m])) > 0.2
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of {{ $labels.subject }} {{ $labels.operation }} end in errors'
          description: 'The Logs page of the inspector shows the line that throws.'
      - alert: TroupeRuleDeniesAll
        expr: >
          sum by (job, subject, operation) (rate(troupe_operations_total{operation="(rule)",outcome="refused"}[5m])) > 0.1
          unless sum by (job, subject, operation) (rate(troupe_operations_total{operation="(rule)",outcome="ok"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.subject }} refuses every request'
          description: 'Check the latest change to the access rule, and the data that it reads.'
      - alert: TroupeWorkStuck
        expr: troupe_stuck_items > 0
        labels: { severity: critical }
        annotations:
          summary: 'Stored work on {{ $labels.instance }} waits for a fix of the app'
          description: '"troupe stuck ls" shows the line that throws. The work continues after a fix or a rollback.'
      - alert: TroupeWorkHung
        expr: troupe_hung_items > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'A handler or a workflow step on {{ $labels.instance }} does not end'
          description: '"troupe stuck ls" lists it, with any queue that it blocks, and "troupe stuck retry --id" ends it.'
      - alert: TroupeEntitiesUnreadable
        expr: troupe_unreadable_entities > 0
        labels: { severity: critical }
        annotations:
          summary: 'The release on {{ $labels.instance }} cannot read its stored entities'
          description: 'The log names the types. Deploy the release that wrote them, or one that passes "troupe check".'
      - alert: TroupeEntitiesUnindexed
        expr: troupe_index_failed_entities > 0
        labels: { severity: warning }
        annotations:
          summary: 'Queries on {{ $labels.definition }} lack entities that cannot be indexed'
          description: '"troupe check" names the entities and the line that throws.'
      - alert: TroupeDiskLow
        expr: min by (job, instance) (troupe_disk_free_bytes / troupe_disk_size_bytes) < 0.1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk left'
          description: 'Free some space, run "journal compact" or enlarge the volume. A node with a full disk gives up its actors.'
      - alert: TroupeRootsNotRecovered
        expr: max by (job) (troupe_cluster_roots_recovering) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} root actors have not recovered'
          description: 'Run "homes" to see which node they are waiting for.'
      - alert: TroupeReplicaBehind
        expr: troupe_replica_out_of_sync > 0 or troupe_replica_lag_seconds > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A journal replica of {{ $labels.instance }} is behind'
          description: 'Run "mirrors", and check the disk and network of the replica.'
      - alert: TroupeCrashLoop
        expr: sum by (job, instance) (rate(troupe_actor_restarts_total[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Actors on {{ $labels.instance }} keep restarting'
          description: 'Sort the actors by restarts in the inspector and read the last fault.'
      - alert: TroupeMailboxBacklog
        expr: troupe_mailbox_depth_max > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A {{ $labels.definition }} actor has {{ $value }} queued messages'
          description: 'Find it with "top", and see what it is doing with "why".'
      - alert: TroupeDeadLetterBurst
        expr: sum by (job, reason) (rate(troupe_dead_letters_total[5m])) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Messages are not being handled ({{ $labels.reason }})'
          description: 'List them with "dead", fix the cause and replay them.'
      - alert: TroupeThreadReplaced
        expr: increase(troupe_thread_replacements_total[10m]) > 0
        for: 0m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} lost a worker thread'
          description: 'The timeline in the inspector says whether it stalled, crashed or ran out of memory.'
      - alert: TroupeVersionSkew
        expr: count by (job) (count by (job, version) (troupe_build_info)) > 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'The nodes run {{ $value }} versions of Troupe'
          description: 'Finish or roll back the upgrade.'
      - alert: TroupeBackupStale
        expr: troupe_backup_age_seconds > 120
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The continuous backup has stopped'
          description: '"troupe doctor" gives the reason. Writes continue.'
      - alert: TroupeBackupRefused
        expr: troupe_backup_problem{kind="refused"} > 0
        for: 0m
        labels: { severity: critical }
        annotations:
          summary: 'The data of {{ $labels.instance }} does not continue its backup, so it uploads nothing'
          description: 'Give a copy its own --backup, and restore an empty disk. If this is the right data, run "service take-backup".'
      - alert: TroupeBackupDamaged
        expr: troupe_backup_problem{kind="damaged"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The backup has lost objects that cannot be uploaded again'
          description: '"troupe doctor" names the times that are affected. Check the location for lifecycle rules.'
      - alert: TroupeCredentialExpires
        expr: min by (job, kind) (troupe_next_expiry_seconds) < 21 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'A credential ({{ $labels.kind }}) expires in {{ $value | humanizeDuration }}'
          description: '"troupe doctor" names it, and says how to replace it.'
      - alert: TroupeDataUnavailable
        expr: max by (job) (troupe_shards_by_copies{copies="0"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} shards have no whole live copy'
          description: '"troupe doctor" names the nodes to start.'
      - alert: TroupeDataOnOneDisk
        expr: max by (job) (troupe_shards_by_copies{copies="1"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} shards have stayed on one disk'
          description: 'Start or add a node, and run "mirrors". A cluster without mirrors can drop this rule.'
      - alert: TroupeCopiesDiverged
        expr: troupe_diverged_copies_total > 0 unless troupe_diverged_copies_total == troupe_diverged_copies_total offset 1h
        for: 0m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has saved differing copies in diverged/'
          description: 'After a crash they hold unacknowledged writes. After a disk was rolled back, look there for lost ones.'
      - alert: TroupeJournalDamaged
        expr: troupe_journal_damaged_segments > 0 or increase(troupe_journal_repairs_total[1h]) > 0
        for: 0m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found damage in its journal'
          description: 'Run "journal verify" to see whether it is repaired, and check the disk.'
