# Prometheus alerting rules for fleets that each have a scrape job of their own. Every instance reports the same facts,
# so each rule aggregates over the instances of a job.
#
# A fleet that is down reports nothing, and `absent` cannot tell jobs apart. So a job counts as a fleet if it has
# reported failures_tolerated in the last 7 days, and two rules fire while such a job lacks their metric.
groups:
  - name: zab-ensemble
    rules:
      - alert: FleetIsSplit
        expr: max by (job) (increase(foreign_refusals_count[3m])) > 0
        annotations:
          summary: Two ensembles have the name of this fleet, and their data differs.
          description: >-
            Decide whose data to keep, and only then stop the instances of the other and empty their directories.
            See docs/operations/recovery.md#a-split.
      - alert: FleetCannotLoseAVoter
        expr: >-
          max by (job) (failures_tolerated) < 1
          or (count by (job) (count_over_time(failures_tolerated[7d])) unless on (job) failures_tolerated)
        for: 5m
      - alert: FleetCannotLoseAMachine
        expr: max by (job) (majority_in_one_domain) > 0
        for: 30m
      - alert: BackupIsOld
        expr: >-
          min by (job) (backup_age_seconds) > 4 * 3600
          or (count by (job) (count_over_time(failures_tolerated[7d])) unless on (job) backup_age_seconds)
        for: 5m
        annotations:
          summary: The fleet has no backup from the last four hours, or reports none.
          description: >-
            Look for "a backup has failed" in the logs, and check that every instance has the option backups
            (BACKUP_DIR in the example). Silence this alert only for a fleet that needs no backups.
      # The budget covers memory and disk. The instances' warnings say which of them limits it, and where.
      - alert: TreeIsNearItsBudget
        expr: max by (job) (memory_budget_used_bytes / memory_budget_bytes) > 0.8
        for: 5m
      - alert: QueueIsBackedUp
        expr: min by (job, path) (queue_oldest_age_seconds) > 600
        for: 5m
      - alert: QueueHasDeadLetters
        expr: min by (job, path) (queue_dead_letters) > 0
      - alert: ScheduledJobFailed
        expr: min by (job, path) (schedule_last_run_failed) > 0
      - alert: ScheduledJobIsOverdue
        expr: min by (job, path) (schedule_overdue_seconds) > 600
