package offer

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core/schema/outline"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestParametersShowNoSecretAndNoLockedParameter(t *testing.T) {
	d := recipe.Description{
		Required: map[string]json.RawMessage{"size": []byte(`{"type":"string","description":"How large."}`)},
		Optional: map[string]json.RawMessage{
			"replicas": []byte(`{"type":"int","defaultValue":1,"metadata":{"description":"How many."}}`),
			"storage":  []byte(`{"type":"string","defaultValue":"1Gi"}`),
			"image":    []byte(`{"type":"string","defaultValue":"redis"}`),
			"password": []byte(`{"type":"string","defaultValue":"hunter2"}`),
			"dsn":      []byte(`{"type":"string","defaultValue":"redis://ann:hunter2@db"}`),
			"marked":   []byte(`{"type":"string","defaultValue":"hunter2"}`),
			"seed":     []byte(`{"type":"string","defaultValue":"hunter2","secure":true}`),
		},
		Registered: []string{"storage"}, Marks: secrecy.Marks{Secret: []string{"marked"}},
	}
	want := []arm.CatalogParameter{
		{Name: "dsn", Type: "string"}, {Name: "marked", Type: "string"}, {Name: "password", Type: "string"},
		{Name: "replicas", Type: "int", Description: "How many.", Default: "1"}, {Name: "seed", Type: "string"},
		{Name: "size", Type: "string", Description: "How large.", Required: true}, {Name: "storage", Type: "string", Registered: true},
	}
	for i := range want {
		want[i].Common = true
	}
	if diff := cmp.Diff(want, catalogParameters(parametersOf(outline.Outline{}, d, []string{"image"}))); diff != "" {
		t.Error(diff)
	}
}

func TestOnlyTheUsualAndTheRequiredOfManyParametersAreCommon(t *testing.T) {
	all := []parameter{{CatalogParameter: arm.CatalogParameter{Name: "zone", Required: true}}}
	for _, name := range []string{"backupBucket", "backupKeep", "backupSchedule", "generated", "image", "settings", "storage"} {
		all = append(all, parameter{CatalogParameter: arm.CatalogParameter{Name: name}})
	}

	var common []string
	for _, p := range catalogParameters(all) {
		if p.Common {
			common = append(common, p.Name)
		}
	}
	if diff := cmp.Diff([]string{"zone", "backupSchedule", "storage"}, common); diff != "" {
		t.Error(diff)
	}
}
