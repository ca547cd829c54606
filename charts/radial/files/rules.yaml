groups:
  - name: radial
    rules:
      - alert: RadialServerAbsent
        expr: absent(radial_build_info)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No radial-server is seen
          description: Nothing answers the API and no operation is worked on. Look at the pods of radial-server and at their logs.
      - alert: RadialAPIAbsent
        expr: absent(radial_api_serving) and count(radial_build_info) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No radial-server serves the API
          description: Only workers or servers that are still starting are left. Look at the pods of radial-server and at their logs.
      - alert: RadialStoreUnavailable
        expr: min(radial_store_up) == 0 or count(radial_build_info unless on (instance) radial_store_up) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: A server cannot open, read or write its store
          description: Requests fail with ServiceUnavailable until the store answers. Look at the database or the volume; /readyz says what is wrong.
      - alert: RadialRequestsFailing
        expr: sum(rate(radial_http_requests_total{code=~"5.."}[10m])) / sum(rate(radial_http_requests_total[10m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: More than 5 % of requests fail on the server's side
          description: The log has each of them under its request id; radial_store_call_duration_seconds says whether the store is the cause.
      - alert: RadialOperationsWaiting
        expr: max(radial_operations_oldest_waiting_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An operation has waited for a worker for more than 5 minutes
          description: The workers are away, all of them are busy, or one namespace or caller has used up its share. Compare radial_operations_running with radial_operations_running_limit; raise workerServer.maxOperationConcurrency or workers.replicas.
      - alert: RadialWorkersSaturated
        expr: sum(radial_operations_running) / sum(radial_operations_running_limit) > 0.9 and max(radial_operations_live{waiting_for="worker"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Nearly all workers are busy while operations wait
          description: Raise workers.replicas, or workerServer.maxOperationConcurrency where memory allows.
      - alert: RadialOperationsFailing
        expr: sum by (class) (increase(radial_operations_ended_total{outcome="Failed"}[30m])) > 5 and sum by (class) (increase(radial_operations_ended_total{outcome="Failed"}[30m])) / sum by (class) (increase(radial_operations_ended_total[30m])) > 0.5
        labels: {severity: warning}
        annotations:
          summary: More than half of the operations on {{ $labels.class }} fail
          description: radial operation list shows them with their reasons; radial_recipe_duration_seconds has the outcomes of recipes by kind.
      - alert: RadialLeasesLost
        expr: sum(increase(radial_lease_losses_total[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: Workers lose the leases of their operations
          description: The store answers too slowly for renewals, or processes are starved or killed. Operations go on elsewhere, later.
      - alert: RadialStoreSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(radial_store_call_duration_seconds_bucket{call="Accept"}[10m]))) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Accepting a write takes more than half a second
          description: The disk or the database is slow. radial_store_commit_duration_seconds has the commits of SQLite alone.
      - alert: RadialResealingFails
        expr: sum(increase(radial_resealed_rows_total{outcome!~"Succeeded|Changed|NotFound"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: Rows cannot be sealed again after a rotation
          description: With the outcome Unreadable, no key opens a value and its resource must be written again. Otherwise an old version of the data keyset stays in use. The server's log says more.
      - alert: RadialAuditLost
        expr: sum(increase(radial_audit_records_lost_total[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: Decisions are missing in the audit log
          description: They could not be written in time because the store did not take them. The server's log says when.
      - alert: RadialControllerAbsent
        expr: absent(controller_runtime_reconcile_total{controller="deployment"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: No radial-controller is seen
          description: Running workloads are not touched; held rollouts are not released until one is back.
      - alert: RadialReconcilesFailing
        expr: sum by (controller) (rate(controller_runtime_reconcile_errors_total{controller=~"deployment|recipe|tombstone"}[10m])) / sum by (controller) (rate(controller_runtime_reconcile_total{controller=~"deployment|recipe|tombstone"}[10m])) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: More than half of the passes of {{ $labels.controller }} fail
          description: The objects' conditions and events say why; the controller's log has the errors.
