{{- /* radial.cloudKeys maps the cloud settings in ConfigMap ankka-platform to environment variables. Providers get these too. */ -}}
{{- define "radial.cloudKeys" -}}
cloudProvider: ANKKA_CLOUD_PROVIDER
cloudAccount: ANKKA_CLOUD_ACCOUNT
cloudLocation: ANKKA_CLOUD_LOCATION
cloudKmsKey: ANKKA_CLOUD_KMS_KEY
cloudAcknowledgementBound: ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND
cloudRotationGrace: ANKKA_CLOUD_ROTATION_GRACE
{{- end -}}

{{- define "radial.choiceKeys" -}}
objectStorage: ANKKA_OBJECT_STORAGE
projectSecrets: ANKKA_PROJECT_SECRETS
backups: ANKKA_BACKUPS
keyring: ANKKA_KEYRING
objectStorageNamePrefix: ANKKA_OBJECT_STORAGE_NAME_PREFIX
{{- end -}}

{{- /* radial.platformEnv renders every platform setting as an environment variable of a container. */ -}}
{{- define "radial.platformEnv" -}}
{{- $platform := .Values.services.platform -}}
{{- range $part := list "radial.cloudKeys" "radial.choiceKeys" -}}
{{- range $key, $variable := include $part $ | fromYaml }}
- {name: {{ $variable }}, value: {{ get $platform $key | quote }}}
{{- end -}}
{{- end -}}
{{- end -}}
