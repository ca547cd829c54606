---
body:
  metadata:
    annotations:
      example.com/a: b
      example.com/stage: test
      radapp.io/ready-timeout: 2m
    labels:
      app.kubernetes.io/managed-by: radial
      app.kubernetes.io/name: web
      app.kubernetes.io/part-of: shop
      radapp.io/application: shop
      radapp.io/resource: web
      team: shop
      tier: container
    name: web
    namespace: shop
  spec:
    ports:
    - name: metrics
      port: 9090
      protocol: TCP
      targetPort: 9090
    - name: dns
      port: 9090
      protocol: UDP
      targetPort: 9090
    - appProtocol: http
      name: http
      port: 80
      protocol: TCP
      targetPort: 8080
    selector:
      radapp.io/resource: web
needs: null
symbol: Service
type: core/Service@v1
---
body:
  metadata:
    annotations:
      example.com/a: b
      example.com/stage: test
      radapp.io/ready-timeout: 2m
    labels:
      app.kubernetes.io/managed-by: radial
      app.kubernetes.io/name: web
      app.kubernetes.io/part-of: shop
      radapp.io/application: shop
      radapp.io/resource: web
      team: shop
      tier: container
    name: web
    namespace: shop
  spec:
    replicas: 3
    selector:
      matchLabels:
        radapp.io/resource: web
    strategy: {}
    template:
      metadata:
        annotations:
          dapr.io/app-id: web
          dapr.io/app-port: "8080"
          dapr.io/app-protocol: grpc
          dapr.io/config: tracing
          dapr.io/enabled: "true"
          example.com/a: b
          example.com/stage: test
        labels:
          app.kubernetes.io/managed-by: radial
          app.kubernetes.io/name: web
          app.kubernetes.io/part-of: shop
          radapp.io/application: shop
          radapp.io/resource: web
          team: shop
          tier: container
      spec:
        containers:
        - args:
          - --listen
          - :8080
          command:
          - /bin/web
          env:
          - name: FROM_SECRET
            valueFrom:
              secretKeyRef:
                key: token
                name: credentials
          - name: PLAIN
            value: '[not an expression]'
          image: registry.example.com/web:1
          imagePullPolicy: IfNotPresent
          livenessProbe:
            tcpSocket:
              port: 8080
            timeoutSeconds: 5
          name: web
          ports:
          - containerPort: 9090
            protocol: TCP
          - containerPort: 9090
            protocol: UDP
          - containerPort: 8080
            protocol: TCP
          readinessProbe:
            failureThreshold: 2
            httpGet:
              httpHeaders:
              - name: X-A
                value: one
              - name: X-B
                value: two
              path: /ready
              port: 8080
            initialDelaySeconds: 3
            periodSeconds: 7
            timeoutSeconds: 1
          resources: {}
          volumeMounts:
          - mountPath: /tmp/fast
            name: fast
          - mountPath: /tmp/scratch
            name: scratch
          workingDir: /srv
        enableServiceLinks: false
        restartPolicy: Always
        serviceAccountName: default
        volumes:
        - emptyDir:
            medium: Memory
          name: fast
        - emptyDir: {}
          name: scratch
needs: null
symbol: Deployment
type: apps/Deployment@v1
