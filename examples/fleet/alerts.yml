# Prometheus alerting rules for one fleet. Every instance reports the same facts, so each rule aggregates over them.
groups:
  - name: zab-ensemble
    rules:
      - alert: FleetIsSplit
        expr: max(increase(foreign_refusals_count[3m])) > 0
        annotations:
          summary: Two ensembles have the name of this fleet, and their data differs.
          description: >-
            Decide whose data to keep, and only then stop the instances of the other and empty their directories.
            See docs/operations/recovery.md#a-split.
      - alert: FleetCannotLoseAVoter
        expr: max(failures_tolerated) < 1 or absent(failures_tolerated)
        for: 5m
      - alert: FleetCannotLoseAMachine
        expr: max(majority_in_one_domain) > 0
        for: 30m
      - alert: BackupIsOld
        expr: min(backup_age_seconds) > 4 * 3600 or absent(backup_age_seconds)
        for: 5m
        annotations:
          summary: The fleet has no backup from the last four hours, or reports none.
          description: >-
            Look for "a backup has failed" in the logs, and check that every instance has the option backups
            (BACKUP_DIR in the example). Remove this rule only if the fleet needs no backups.
      # The budget covers memory and disk. The instances' warnings say which of them limits it, and where.
      - alert: TreeIsNearItsBudget
        expr: max(memory_budget_used_bytes / memory_budget_bytes) > 0.8
        for: 5m
      - alert: QueueIsBackedUp
        expr: min by (path) (queue_oldest_age_seconds) > 600
        for: 5m
      - alert: QueueHasDeadLetters
        expr: min by (path) (queue_dead_letters) > 0
      - alert: ScheduledJobFailed
        expr: min by (path) (schedule_last_run_failed) > 0
      - alert: ScheduledJobIsOverdue
        expr: min by (path) (schedule_overdue_seconds) > 600
