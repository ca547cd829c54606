# kubectl apply -f reads this folder in the order of the names, and the namespace must exist before the objects in it.
# This is a copy of the Namespace in namespace.yaml.
apiVersion: v1
kind: Namespace
metadata:
  name: radial-system
  labels:
    app.kubernetes.io/part-of: radial
