# These are the tests for "promtool test rules". The series have one sample for every five minutes, and the time begins at zero.
rule_files: [rules.yaml]
evaluation_interval: 5m
tests:
  - name: the backups of databases
    interval: 5m
    input_series:
      - {series: 'radial_backup_problem{resource="good"}', values: 0+0x9}
      - {series: 'radial_backup_problem{resource="failed", reason="BackupFailed", instance="a"}', values: 1+0x9}
      - {series: 'radial_backup_problem{resource="failed", reason="BackupFailed", instance="b"}', values: 1+0x9}
      - {series: 'radial_backup_problem{resource="changing", reason="BackupFailed"}', values: 1+0x5 stale}
      - {series: 'radial_backup_problem{resource="changing", reason="BackupOverdue"}', values: _x6 1+0x3}
      - {series: 'radial_backup_problem{resource="new", reason="NoBaseBackup"}', values: _x6 1+0x3}
      - {series: 'radial_backup_problem{resource="unproved", reason="ProofFailed"}', values: 1+0x9}
    promql_expr_test:
      - expr: count by (alertname, resource) (ALERTS{alertstate="firing", alertname=~"RadialBackup.*"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="RadialBackupFailing", resource="failed"}', value: 1}
          - {labels: '{alertname="RadialBackupFailing", resource="changing"}', value: 1}
          - {labels: '{alertname="RadialBackupNotProved", resource="unproved"}', value: 1}

  - name: a role that is not withdrawn
    interval: 5m
    input_series:
      - {series: radial_roles_awaiting_withdrawal, values: 1 0 1 1 1}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing", alertname="RadialRoleNotWithdrawn"}[1h])
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="RadialRoleNotWithdrawn", alertstate="firing", severity="critical"}', value: 1}

  - name: data that expires, of which only the servers with workers know
    interval: 5m
    input_series:
      - {series: 'radial_recovery_expiring_entries{instance="api"}', values: 0+0x4}
      - {series: 'radial_recovery_expiring_entries{instance="worker"}', values: 0 1 1 0 0}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing", alertname="RadialDataExpiring"}[1h])
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="RadialDataExpiring", alertstate="firing", severity="warning"}', value: 2}

  - name: a database on a deleted PVC, first for the moment of a rebuild and then for longer
    interval: 5m
    input_series:
      - {series: 'radial_terminating_pvc_databases{instance="api"}', values: 0+0x5}
      - {series: 'radial_terminating_pvc_databases{instance="worker"}', values: 1 0 1 1 1 0}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing", alertname="RadialPVCTerminating"}[1h])
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="RadialPVCTerminating", alertstate="firing", severity="critical"}', value: 2}

  - name: the backups of the store
    interval: 5m
    input_series:
      - {series: 'kube_configmap_info{namespace="good", configmap="radial-backup"}', values: 1+0x24}
      - {series: 'kube_cronjob_spec_suspend{namespace="good", cronjob="radial-backup"}', values: 0+0x24}
      - {series: 'kube_cronjob_next_schedule_time{namespace="good", cronjob="radial-backup"}', values: 86400+0x24}
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="good", cronjob="radial-backup"}', values: 10+0x24}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="good", cronjob="radial-backup"}', values: 20+0x24}
      # Each sample of this one is taken while a backup runs.
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="frequent", cronjob="radial-backup"}', values: 0+300x24}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="frequent", cronjob="radial-backup"}', values: _ 20+300x23}
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="failed", cronjob="radial-backup"}', values: 10+300x24}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="failed", cronjob="radial-backup"}', values: 5+0x24}
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="never", cronjob="radial-backup"}', values: 10+0x24}
      - {series: 'kube_cronjob_next_schedule_time{namespace="missed", cronjob="radial-backup"}', values: 10+0x24}
      - {series: 'kube_cronjob_spec_suspend{namespace="suspended", cronjob="radial-backup"}', values: 1+0x24}
      - {series: 'kube_configmap_info{namespace="deleted", configmap="radial-backup"}', values: 1+0x24}
      - {series: 'kube_cronjob_spec_suspend{namespace="other", cronjob="report"}', values: 1+0x24}
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertstate="firing", alertname="RadialStoreBackupFailing"})
        eval_time: 55m
      - expr: count by (namespace) (ALERTS{alertstate="firing", alertname="RadialStoreBackupFailing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{namespace="failed"}', value: 1}
          - {labels: '{namespace="never"}', value: 1}
          - {labels: '{namespace="missed"}', value: 1}
          - {labels: '{namespace="suspended"}', value: 1}
          - {labels: '{namespace="deleted"}', value: 1}

  - name: disks
    interval: 5m
    input_series:
      - {series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-postgresql-abcdefghij234-0"}', values: 1000+0x24}
      - {series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-postgresql-abcdefghij234-0"}', values: 10+0x24}
      - {series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="mysql-0123456789abc-backup"}', values: 1000+0x24}
      - {series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="mysql-0123456789abc-backup"}', values: 0+0x24}
      - {series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="pg-abcdefghij234-1"}', values: 1000+0x24}
      - {series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="pg-abcdefghij234-1"}', values: 290-2x24}
      - {series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="own-store"}', values: 1000+0x24}
      - {series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="own-store"}', values: 90+0x24}
      - {series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="radial-backups"}', values: 1000+0x24}
      - {series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="radial-backups"}', values: 200+0x24}
      - {series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-postgresql-0"}', values: 1000+0x24}
      - {series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-postgresql-0"}', values: 0+0x24}
    promql_expr_test:
      - expr: count by (alertname, persistentvolumeclaim) (ALERTS{alertstate="firing", alertname=~"RadialDisk.*"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="RadialDiskAlmostFull", persistentvolumeclaim="data-postgresql-abcdefghij234-0"}', value: 1}
          - {labels: '{alertname="RadialDiskAlmostFull", persistentvolumeclaim="mysql-0123456789abc-backup"}', value: 1}
          - {labels: '{alertname="RadialDiskAlmostFull", persistentvolumeclaim="own-store"}', value: 1}
          - {labels: '{alertname="RadialDiskFillingUp", persistentvolumeclaim="pg-abcdefghij234-1"}', value: 1}
