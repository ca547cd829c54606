{{- /* This file renders nothing. It refuses a release that would leave the installed store or key behind. */ -}}
{{- if .Values.server.enabled }}
{{- $namespace := .Release.Namespace }}
{{- $sqlite := eq .Values.store.kind "sqlite" }}
{{- $claim := include "radial.storeClaim" . }}
{{- $pod := lookup "apps/v1" "Deployment" $namespace "radial-server" | dig "spec" "template" dict }}
{{- $stopped := eq (dig "metadata" "labels" "app.kubernetes.io/component" "" $pod) "maintenance" }}

{{- if and $pod (not (and $stopped .Values.maintenance)) }}
{{- $left := list }}
{{- $volumes := dict }}
{{- range $pod.spec.volumes }}{{ $_ := set $volumes .name . }}{{ end }}

{{- with (($volumes.store).persistentVolumeClaim).claimName }}
{{- if and (not (and $sqlite (eq . $claim))) ((lookup "v1" "PersistentVolumeClaim" $namespace .).spec).volumeName }}
{{- $left = append $left (print "the SQLite store on the PVC " .) }}
{{- end }}
{{- end }}

{{- range $pod.spec.containers }}
{{- range .env }}
{{- with and (not $volumes.store) (eq .name "RADIAL_STORE") (.valueFrom).secretKeyRef }}
{{- $installed := include "radial.database" (dict "namespace" $namespace "name" .name "key" .key) }}
{{- $wanted := dict "namespace" $namespace "name" $.Values.store.postgres.existingSecret "key" $.Values.store.postgres.key }}
{{- if or $sqlite (and $installed (ne $installed (include "radial.database" $wanted))) }}
{{- $left = append $left (print "the PostgreSQL store of the Secret " .name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- with (($volumes.key).secret).secretName }}
{{- if and (not $.Values.keys.existingSecret) (lookup "v1" "Secret" $namespace .) }}
{{- $left = append $left (print "the key in the Secret " .) }}
{{- end }}
{{- end }}

{{- with $left }}
{{- fail (print "Radial uses " (join " and " .) ", which these values do not name. Pass your values again, or --reset-then-reuse-values. "
    "To change the store, first upgrade with only maintenance=true, and keep that while you change it (docs/operate/stores.md).") }}
{{- end }}
{{- end }}

{{- if and $sqlite (include "radial.volumesAccount" .) (not .Values.maintenance) }}
{{- if not (lookup "v1" "PersistentVolumeClaim" $namespace $claim) }}
{{- range (lookup "v1" "PersistentVolume" "" "").items }}
{{- $ref := .spec.claimRef | default dict }}
{{- $current := eq (dig "metadata" "labels" "radapp.io/recovery-installation" "" .) "current" }}
{{- if and $current $ref.uid (eq $ref.namespace $namespace) (eq $ref.name $claim) }}
{{- fail (print "The volume " .metadata.name " has the store of an earlier installation. To use it, run: kubectl patch pv " .metadata.name
    ` -p '{"spec":{"claimRef":{"uid":null}}}'. To start with an empty store, run: kubectl label pv ` .metadata.name
    " --overwrite radapp.io/recovery-installation=replaced") }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
