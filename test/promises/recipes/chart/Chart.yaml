apiVersion: v2
name: thing
version: 1.0.0
annotations:
  radapp.io/context: "true"
  radapp.io/outputs: |
    applied: ConfigMap:data.version
    host: Service:spec.clusterIP
    secrets:
      password: Secret/*-login:data.generated
