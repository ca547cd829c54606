apiVersion: radapp.io/v1
kind: Recipe                          # requests a Redis; your platform team decides how it is made
metadata: {name: db}
spec: {type: Radius.Data/redisCaches, parameters: {size: S}}
---
apiVersion: apps/v1
kind: Deployment                      # the one that your chart already has
metadata:
  name: demo
  annotations: {radapp.io/connection-redis: db}    # its pods get CONNECTION_REDIS_URL
spec:
  selector: {matchLabels: {app: demo}}
  template:
    metadata: {labels: {app: demo}}
    spec:
      containers:
        - name: counter
          image: docker.io/library/redis:7.4
          command: [sh, -c, 'while sleep 1; do redis-cli --no-auth-warning -u "$CONNECTION_REDIS_URL" incr visits; done']
