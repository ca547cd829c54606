---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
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
  replicas: 0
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
              name: checkout
        - name: OTHER
          valueFrom:
            secretKeyRef:
              key: KEY
              name: custom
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
