apiVersion: v2
name: thing
version: 1.0.0
annotations:
  radapp.io/context: "true"
  radapp.io/outputs: |
    applied: ConfigMap/*-0:data.serial
    secrets:
      password: Secret:data.password
