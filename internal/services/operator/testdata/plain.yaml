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
  replicas: 1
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
      labels:
        ankka.thinkmorestupidless.com/project: shop
        ankka.thinkmorestupidless.com/service: reports
        app.kubernetes.io/managed-by: ankka
        app.kubernetes.io/name: reports
    spec:
      automountServiceAccountToken: false
      containers:
      - image: registry.example.com/reports:1
        name: service
        securityContext:
          allowPrivilegeEscalation: false
      enableServiceLinks: false
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: reports
