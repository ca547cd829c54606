apiVersion: v2
name: volumes
version: 1.0.0
