package recipe

import (
	"context"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

func TestEffectiveRecipesFollowThePrecedenceOfRuns(t *testing.T) {
	group := core.GroupID("g")
	canonical := func(name string) (string, bool) { return "A.B/c", name == "Alias/c" }
	load := func(_ context.Context, id core.ID) (core.Resource, error) {
		if id.Name() == "absent" {
			return core.Resource{}, core.Errorf(core.CodeNotFound, "no pack")
		}
		const properties = `{"recipes":{"A.B/c":{"kind":"helm","source":"newest","parameters":{"image":{"tag":1},"pin":null}}}}`
		return core.Resource{ID: id, Properties: []byte(properties)}, nil
	}
	holding := `{"heldPacks":[{"id":"` + group.Resource("Radius.Core/recipePacks", "p").String() +
		`","etag":"v1","properties":{"recipes":{"A.B/c":{"source":"held","parameters":{"Pin":1234,"size":1}}}}}]}`

	for name, c := range map[string]struct{ properties, status, want string }{
		"the environment's parameters are merged": {
			properties: `{"recipePacks":["p"],"recipeParameters":{"Alias/c":{"image":{"name":"db"}}}}`,
			want:       `"parameters":{"image":{"name":"db","tag":1},"pin":null},"environmentParameters":["image"]`,
		},
		"its own recipe replaces a pack's under an alias": {
			properties: `{"recipePacks":["p"],"recipes":{"Alias/c":{"default":{"templatePath":"own"}}}}`,
			want:       `"templatePath":"own"`,
		},
		"a held version hides what has become a secret": {
			properties: `{"recipePacks":["p"]}`, status: holding,
			want: `"heldVersion":"v1","templateKind":"","templatePath":"held","parameters":{"Pin":null,"size":1}`,
		},
		"a missing pack is named": {properties: `{"recipePacks":["absent","p"]}`, want: `"message":"no pack"`},
		"two packs conflict":      {properties: `{"recipePacks":["p","q"]}`, want: "has two recipes for A.B/c"},
	} {
		environment := core.Resource{
			ID: group.Resource("Applications.Core/environments", "e"), Properties: []byte(c.properties), Status: []byte(c.status),
		}
		report, err := Effective(t.Context(), environment, canonical, load)
		if got := string(jsonvalue.MustEncode(report)); err != nil || len(report.Recipes) != 1 || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s and the error %v, want one recipe and %s", name, got, err, c.want)
		}
	}
}
