package adoption

import "fmt"

// manifest returns the YAML of a Deployment with one container. extra is inserted into its spec.
func manifest(name, container, image, extra string) string {
	return fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata:
  name: %s
  annotations:
    radapp.io/connection-redis: db
spec:
%s  replicas: 1
  selector:
    matchLabels: {app: %[1]s}
  template:
    metadata:
      labels: {app: %[1]s}
    spec:
      containers:
        - name: %[3]s
          image: %[4]s
          ports: [{containerPort: 3000}]
          env:
            - name: OWN
              value: custom
`, name, extra, container, image)
}
