package descriptor

import (
	"strings"
	"testing"
)

func TestFieldsWithoutEffectGetAWarning(t *testing.T) {
	for fields, want := range map[string]string{
		`database: none, http: true, port: 80, annotations: {a.example/b: c}`: "",
		`resources: {cpu: 1m, autoscaling: {maxInstances: 3}}`:                "",
		`resources: {autoscaling: {minInstances: 3, maxInstances: 3}}`:        "",
		`resources: {autoscaling: {maxInstances: 3}}`:                         "resources.autoscaling.maxInstances",
		`database: postgres`: "database",
		`runtime: 0.4.0`:     "runtime",
		`port: 80`:           "port",
		`annotations: {radapp.io/connection-db: db}`: "annotations.radapp.io/connection-db",
		`labels: {radapp.io/application: shop}`:      "labels.radapp.io/application",
		`exposeObjectStorage: true`:                  "exposeObjectStorage",
		`objectStorageOrigins: ["*"]`:                "objectStorageOrigins",
		`objectStorageVersionAgeDays: 3`:             "objectStorageVersionAgeDays",
	} {
		d, err := Parse([]byte("name: a\nservice: {image: a, provisionObjectStorage: true, " + fields + "}"))
		if err != nil {
			t.Fatal(err)
		}
		warnings := Warnings(d.Service)
		if got, _, _ := strings.Cut(strings.Join(warnings, ""), " has no effect"); got != want || len(warnings) > 1 {
			t.Errorf("%s: got %q, want only a warning about %q", fields, warnings, want)
		}
	}
}
