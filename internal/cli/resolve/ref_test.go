package resolve

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
)

const cacheID = "/planes/radius/local/resourceGroups/g/providers/Radius.Data/redisCaches/db"

func TestParseReadsEverySpelling(t *testing.T) {
	byID := RefTo(core.MustParseID(cacheID))
	for text, want := range map[string]Ref{
		"db":                                  {Name: "db"},
		"resource":                            {Name: "resource"},
		"resource/db":                         {Kind: Member, Name: "db"},
		"redisCaches db":                      {Kind: Member, Type: "redisCaches", Name: "db"},
		"Radius.Data/redisCaches/db":          {Kind: Member, Type: "Radius.Data/redisCaches", Name: "db"},
		"resource/Radius.Data/redisCaches/db": {Kind: Member, Type: "Radius.Data/redisCaches", Name: "db"},
		"resources/jobs/mail":                 {Kind: Member, Type: "jobs", Name: "mail"},
		"jobs/mail":                           {Kind: Object, Type: "jobs", Name: "mail", Object: schema.GroupKind{Group: "batch", Kind: "Job"}},
		"recipes.radapp.io db":                {Kind: Object, Type: "recipes.radapp.io", Name: "db", Object: RecipeKind},
		"Apps/shop":                           {Kind: Application, Type: "Apps", Name: "shop"},
		"stack shop":                          {Kind: Stack, Type: "stack", Name: "shop"},
		"svc/web":                             {Kind: Service, Type: "svc", Name: "web"},
		cacheID:                               byID,
		cacheID[1:]:                           byID,
		"resource" + cacheID:                  byID,
		"resource/" + cacheID:                 byID,
	} {
		got, err := Parse(strings.Fields(text)...)
		if err != nil || got.Kind != want.Kind || got.Type != want.Type || got.Name != want.Name || got.Object != want.Object ||
			!got.ID.Equal(want.ID) {
			t.Errorf("Parse(%q) = %+v, %v; want %+v", text, got, err, want)
		}
	}
}

func TestParseRefusesWhatNamesNothing(t *testing.T) {
	for _, text := range []string{"", "/", "/db", "app/", "/planes/radius/local/resourceGroups/g", "app/" + cacheID} {
		if got, err := Parse(text); exit.Code(err) != exit.Usage {
			t.Errorf("Parse(%q) = %+v, %v; want a usage error", text, got, err)
		}
	}
}

func TestRefMatchesOnlyItsResource(t *testing.T) {
	for text, want := range map[string]bool{
		"DB": true, "rediscaches/db": true, "Radius.Data/redisCaches/db": true, strings.ToUpper(cacheID): true,
		"cache": false, "app/db": false, "Applications.Datastores/redisCaches/db": false, strings.Replace(cacheID, "/g/", "/h/", 1): false,
	} {
		if ref, err := Parse(text); err != nil || ref.Matches(cacheID) != want {
			t.Errorf("%q matches %s: got %t and %v, want %t", text, cacheID, !want, err, want)
		}
	}
}
