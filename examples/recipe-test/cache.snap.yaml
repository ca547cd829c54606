# Written by radial recipe test --update.
defaults:
  objects:
    Deployment/sessions:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: sessions
        namespace: recipe-test
      spec:
        replicas: 1
        selector:
          matchLabels:
            cache: sessions
        strategy:
          type: Recreate
        template:
          metadata:
            labels:
              cache: sessions
          spec:
            containers:
            - args:
              - --requirepass
              - $(PASSWORD)
              - --appendonly
              - "yes"
              env:
              - name: PASSWORD
                valueFrom:
                  secretKeyRef:
                    key: password
                    name: sessions
              image: docker.io/library/redis:7.4
              name: redis
              readinessProbe:
                periodSeconds: 2
                tcpSocket:
                  port: 6379
              volumeMounts:
              - mountPath: /data
                name: data
            volumes:
            - name: data
              persistentVolumeClaim:
                claimName: sessions-data
    PersistentVolumeClaim/sessions-data:
      apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: sessions-data
        namespace: recipe-test
      spec:
        accessModes:
        - ReadWriteOnce
        resources:
          requests:
            storage: 1Gi
    Secret/sessions:
      apiVersion: v1
      data:
        password: '[secret]'
      kind: Secret
      metadata:
        annotations:
          radapp.io/keep: password
        name: sessions
        namespace: recipe-test
    Service/sessions:
      apiVersion: v1
      kind: Service
      metadata:
        name: sessions
        namespace: recipe-test
      spec:
        ports:
        - port: 6379
        selector:
          cache: sessions
  secrets:
    password: '[secret]'
  values:
    host: sessions.recipe-test.svc
    port: 6379
