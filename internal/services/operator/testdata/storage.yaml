---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  annotations:
    bind.example/to: reports@cloud=1
  labels:
    ankka.thinkmorestupidless.com/project: shop
    ankka.thinkmorestupidless.com/service: reports
    app.kubernetes.io/managed-by: ankka
    app.kubernetes.io/name: reports
  name: reports
  namespace: ankka-shop
  ownerReferences:
  - apiVersion: ankka.thinkmorestupidless.com/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: AnkkaService
    name: reports
    uid: 0a1b2c3d
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    ankka.thinkmorestupidless.com/project: shop
    ankka.thinkmorestupidless.com/service: reports
    app.kubernetes.io/managed-by: ankka
    app.kubernetes.io/name: reports
  name: reports
  namespace: ankka-shop
  ownerReferences:
  - apiVersion: ankka.thinkmorestupidless.com/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: AnkkaService
    name: reports
    uid: 0a1b2c3d
spec:
  replicas: 5
  revisionHistoryLimit: 5
  selector:
    matchLabels:
      ankka.thinkmorestupidless.com/project: shop
      ankka.thinkmorestupidless.com/service: reports
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        ankka.thinkmorestupidless.com/restarts: "3"
        ankka.thinkmorestupidless.com/storage-credential-generation: "1"
        note: keep
      labels:
        ankka.thinkmorestupidless.com/project: shop
        ankka.thinkmorestupidless.com/service: reports
        app.kubernetes.io/managed-by: ankka
        app.kubernetes.io/name: reports
        team: payments
    spec:
      automountServiceAccountToken: false
      containers:
      - env:
        - name: PLAIN
          value: value
        - name: EMPTY
          value: ""
        - name: STRIPE
          valueFrom:
            secretKeyRef:
              key: STRIPE_KEY
              name: checkout-cloud-secret
        - name: OTHER
          valueFrom:
            secretKeyRef:
              key: KEY
              name: custom
        - name: ANKKA_S3_ENDPOINT
          value: https://s3.example
        - name: ANKKA_S3_REGION
          value: r1
        - name: ANKKA_S3_BUCKET
          value: acme-shop-reports-ae7cc739
        - name: ANKKA_S3_ACCESS_KEY
          valueFrom:
            secretKeyRef:
              key: ANKKA_S3_ACCESS_KEY
              name: reports-cloud-storage
        - name: ANKKA_S3_SECRET_KEY
          valueFrom:
            secretKeyRef:
              key: ANKKA_S3_SECRET_KEY
              name: reports-cloud-storage
        image: registry.example.com/reports:1
        name: service
        ports:
        - containerPort: 9000
          name: http
          protocol: TCP
        readinessProbe:
          periodSeconds: 5
          tcpSocket:
            port: http
        resources:
          requests:
            cpu: 250m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
      enableServiceLinks: false
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: reports
---
apiVersion: v1
kind: Service
metadata:
  labels:
    ankka.thinkmorestupidless.com/project: shop
    ankka.thinkmorestupidless.com/service: reports
    app.kubernetes.io/managed-by: ankka
    app.kubernetes.io/name: reports
  name: reports
  namespace: ankka-shop
  ownerReferences:
  - apiVersion: ankka.thinkmorestupidless.com/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: AnkkaService
    name: reports
    uid: 0a1b2c3d
spec:
  ports:
  - name: http
    port: 80
    protocol: TCP
    targetPort: http
  selector:
    ankka.thinkmorestupidless.com/project: shop
    ankka.thinkmorestupidless.com/service: reports
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  labels:
    ankka.thinkmorestupidless.com/project: shop
    ankka.thinkmorestupidless.com/service: reports
    app.kubernetes.io/managed-by: ankka
    app.kubernetes.io/name: reports
  name: reports
  namespace: ankka-shop
  ownerReferences:
  - apiVersion: ankka.thinkmorestupidless.com/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: AnkkaService
    name: reports
    uid: 0a1b2c3d
spec:
  maxReplicas: 5
  metrics:
  - resource:
      name: cpu
      target:
        averageUtilization: 80
        type: Utilization
    type: Resource
  minReplicas: 2
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: reports
