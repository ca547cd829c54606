apiVersion: apps/v1
kind: Deployment
metadata:
  name: radial-provider-gcp
  namespace: ankka-cloud-provider
  labels: {app.kubernetes.io/part-of: radial, app.kubernetes.io/name: radial-provider-gcp}
spec:
  # One at a time: the grant knows no leases.
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: radial-provider-gcp}}
  template:
    metadata:
      labels: {app.kubernetes.io/part-of: radial, app.kubernetes.io/name: radial-provider-gcp}
    spec:
      serviceAccountName: ankka-cloud-provider
      automountServiceAccountToken: true
      enableServiceLinks: false
      # A credential that was issued is brought into its Secret before the process ends.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: provider
          image: ghcr.io/radial-project/radial-provider-gcp
          envFrom:
            - configMapRef: {name: ankka-cloud}
          env:
            # The id of this installation. Everything in the account is marked with it: never change it.
            - {name: RADIAL_PROVIDER_INSTALLATION, value: my-installation}
          ports:
            - {name: metrics, containerPort: 8080}
            - {name: health, containerPort: 8081}
          startupProbe: {httpGet: {path: /healthz, port: health}, periodSeconds: 2, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /healthz, port: health}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: health}, periodSeconds: 5, timeoutSeconds: 5}
          resources:
            requests: {cpu: 20m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
