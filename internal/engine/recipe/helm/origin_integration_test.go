//go:build integration

package helm

import (
	"maps"
	"slices"
	"testing"
)

func TestOnlyOutputsComputedFromASecretAreSealed(t *testing.T) {
	f := newFixture(t, map[string]string{"Chart.yaml": `
apiVersion: v2
name: app
version: 1.0.0
annotations:
  radapp.io/outputs: |
    host: "{{Service:metadata.name}}.{{context.runtime.kubernetes.namespace}}.svc"
    port: Service:spec.ports.0.port
    url: "postgres://{{Service:metadata.name}}"
    database: ConfigMap:data.database
    Copy: ConfigMap:data.copy
    Joined: "{{Service:metadata.name}} {{ConfigMap:data.copy}}"
    Found: ConfigMap:data.found
    Builtin: ConfigMap:data.builtin
`, "templates/all.yaml": `
apiVersion: v1
kind: Secret
metadata: {name: r}
stringData: {password: {{ quote .Values.auth.password }}, token: written-in-the-chart-1}
---
apiVersion: v1
kind: Service
metadata: {name: r-postgres}
spec: {ports: [{port: 5432}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: r}
data:
  database: {{ quote .Values.auth.database }}
  copy: {{ quote .Values.auth.password }}
  found: {{ (lookup "v1" "Secret" .Release.Namespace "r").data | default dict | dig "password" (b64enc .Values.auth.password) }}
  builtin: written-in-the-chart-1
`})
	for _, secret := range []string{"postgres", "5432", "orders_db"} {
		f.set("auth", map[string]any{"password": secret, "database": secret})
		f.want("the public values with the password "+secret, slices.Sorted(maps.Keys(f.deploy().Values)), "database", "host", "port", "url")
	}
}
