apiVersion: radapp.io/v1
kind: Recipe
metadata:
  name: {{ .Values.recipe }}
spec:
  type: Radius.Storage/objectStorage
  environment: {{ .Values.environment }}
  secretName: photos
  {{- if ne .Values.recipe "photos" }}
  continues: photos
  {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations:
    radapp.io/enabled: "true"
    radapp.io/environment: {{ .Values.environment }}
    radapp.io/connection-store: {{ .Values.recipe }}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: {{ .Values.container }}
          image: registry.invalid/curl:1
          # The test adds further arguments for curl.
          command:
            - sh
            - -c
            - >-
              curl --silent --show-error --fail --aws-sigv4 "aws:amz:$CONNECTION_STORE_REGION:s3"
              --user "$CONNECTION_STORE_ACCOUNTNAME:$CONNECTION_STORE_ACCOUNTKEY" --header "x-amz-content-sha256: UNSIGNED-PAYLOAD"
              "$CONNECTION_STORE_ENDPOINT/$CONNECTION_STORE_CONTAINERNAME/cat" "$@"
            - sh
