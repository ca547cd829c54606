package freetext

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/text/document"
)

// In each object, SECRET and 31337 must disappear, and every SHOWN must remain.
func TestYAMLHasNoValueThatMayBeASecret(t *testing.T) {
	for _, text := range []string{
		`{apiVersion: apps/v1, kind: Deployment, metadata: {name: SHOWN, labels: {value: SHOWN}, managedFields: [{manager: SECRET}],
  annotations: {kubectl.kubernetes.io/last-applied-configuration: SECRET, kapp.k14s.io/original: SECRET, radapp.io/status: SECRET,
    radapp.io/connection-db: "redis://:SECRET@db", radapp.io/application: SHOWN}},
  spec: {template: {metadata: {annotations: {token: SECRET}}, spec: {
    initContainers: [{name: SHOWN, command: [sh, -c, SECRET], env: [{name: PIN, value: "31337"}]}],
    containers: [{image: SHOWN, args: [--key=SECRET], env: [{name: SHOWN, value: SECRET}, {valueFrom: {secretKeyRef: {name: SHOWN}}}],
      lifecycle: {preStop: {exec: {command: [SECRET]}}},
      livenessProbe: {httpGet: {path: "/SHOWN?key=SECRET", httpHeaders: [{name: SHOWN, value: SECRET}]}}}],
    volumes: [{flexVolume: {options: {password: SECRET}}}, {csi: {volumeAttributes: {key: SECRET}}}]}}},
  status: {conditions: [{reason: SHOWN, message: SECRET}]}}`,
		`{apiVersion: v1, kind: Pod, status: {containerStatuses: [{lastState: {terminated: {reason: SHOWN, message: SECRET}}}]}}`,
		`{apiVersion: v1, kind: ConfigMap, metadata: {name: SHOWN}, data: {SHOWN: SECRET, kind: SECRET}, binaryData: {a: SECRET}}`,
		`{apiVersion: radapp.io/v1alpha3, kind: Recipe, spec: {type: SHOWN, parameters: {pin: 31337, list: [{type: SECRET}]}},
  status: {conditions: [{type: SHOWN, message: SECRET}]}}`,
		`{apiVersion: example.com/v1, kind: Deployment, spec: {password: SECRET}}`,
	} {
		var o unstructured.Unstructured
		if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
			t.Fatal(err)
		}
		raw, err := document.MarshalYAML(Hide(&o))
		if got := string(raw); err != nil || strings.Contains(got, "SECRET") || strings.Contains(got, "31337") ||
			strings.Contains(got, "last-applied") || strings.Count(got, "SHOWN") != strings.Count(text, "SHOWN") {
			t.Errorf("got %v and:\n%s\nwant every SHOWN and no secret", err, got)
		}
	}
}
