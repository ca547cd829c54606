{{- /*
The signs of Radius are those of internal/platform/radius. lookup finds nothing in `helm template`; the controller then checks
for itself. A release with only the server touches nothing of Radius.
*/ -}}
{{- if or .Values.controller.enabled .Values.crds.install (include "radial.holding" .) }}
{{- $page := "(docs/start/install.md#clusters-with-radius)" }}
{{- range list
    (dict "api" "apps/v1" "kind" "Deployment" "namespace" "radius-system" "name" "controller" "labelled" true)
    (dict "api" "apiregistration.k8s.io/v1" "kind" "APIService" "namespace" "" "name" "v1alpha3.api.ucp.dev" "labelled" true)
    (dict "api" "admissionregistration.k8s.io/v1" "kind" "ValidatingWebhookConfiguration" "namespace" ""
      "name" "recipe-webhook.radapp.io") }}
{{- $found := lookup .api .kind .namespace .name }}
{{- if and $found (or (not .labelled) (eq (dig "metadata" "labels" "app.kubernetes.io/part-of" "" $found) "radius")) }}
{{- fail (print "Radius is installed in this cluster (" .kind " " (trimPrefix "/" (print .namespace "/" .name)) "), and Radial would "
    "provision a second, empty resource for each of its Recipes; use another cluster, or uninstall Radius without --purge, which "
    "would delete its resources " $page) }}
{{- end }}
{{- end }}
{{- /* An installed controller refuses such a Recipe itself, so one must not block an upgrade. */ -}}
{{- if and .Release.IsInstall (.Capabilities.APIVersions.Has "radapp.io/v1alpha3/Recipe") }}
{{- range get (lookup "radapp.io/v1alpha3" "Recipe" "" "") "items" | default list }}
{{- $status := .status | default dict }}
{{- $provisioned := and (not $status.pairing) (or $status.resource $status.scope) }}
{{- range $status.conditions }}
{{- if eq .type "Ready" }}{{ $provisioned = eq .reason "ProvisionedByRadius" }}{{ end }}
{{- end }}
{{- if $provisioned }}
{{- fail (print "cannot take over Recipe " .metadata.namespace "/" .metadata.name ": Radius provisioned it, and Radial would provision "
    "a second, empty resource; remove its finalizer, delete the Recipe with --cascade=orphan, which leaves its resource and its Secret, "
    "and create it again with spec.valuesFrom to go on using that resource " $page) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
