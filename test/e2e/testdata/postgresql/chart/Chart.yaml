apiVersion: v2
name: postgresql
version: 1.0.0
annotations:
  radapp.io/outputs: "secrets: {url: Secret:data.url}"
