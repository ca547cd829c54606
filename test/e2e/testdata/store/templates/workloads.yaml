apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-web
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: main
          image: {{ .Values.webImage }}
          env:
            - {name: CACHE_HOST, value: 'cache'}
            - {name: DATABASE_URL, valueFrom: {secretKeyRef: {name: credentials, key: url}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}-cache
spec:
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      containers:
        - name: main
          image: example.com/redis:7
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}-agent
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      containers:
        - name: main
          image: example.com/agent:1
          env:
            - {name: TARGET, value: 'http://web'}
            - {name: QUEUE, value: 'amqp://agent:s3cret@queue.example'}
            - {name: EVENTS, value: 'events.example:9092'}
            - {name: BUS, value: 'nats://bus.example'}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-import
spec:
  template:
    metadata: {labels: {app: import}}
    spec:
      restartPolicy: Never
      containers:
        - name: main
          image: example.com/import:1
          env:
            - {name: MYSQL_HOST, value: 'legacy.example'}
            - {name: MYSQL_USER, value: 'store'}
            - {name: MYSQL_PASSWORD, valueFrom: {secretKeyRef: {name: credentials, key: password}}}
            - {name: ARCHIVE, value: 'mongodb://archive.example/store'}
            - {name: LEDGER, value: 'Server=ledger.example,1433;Database=store'}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-report
spec:
  schedule: '0 0 29 2 *'
  jobTemplate:
    spec:
      template:
        metadata: {labels: {app: report}}
        spec:
          restartPolicy: Never
          containers:
            - name: main
              image: example.com/report:1
              env:
                - {name: DATABASE_URL, valueFrom: {secretKeyRef: {name: credentials, key: url}}}
                - {name: PGHOST, value: 'reports.example'}
