package boundary

import (
	"net/http"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestHeaderMustNameOneEnvironment(t *testing.T) {
	staging := core.GroupID("default").Resource("Applications.Core/environments", "staging")
	for _, values := range [][]string{{""}, {"staging"}, {staging.Scope().String()}, {staging.String(), staging.String()}} {
		if _, err := Parse(http.Header{arm.HeaderEnvironment: values}); !core.IsCode(err, core.CodeBadRequest) {
			t.Errorf("the header %q gives %v, want BadRequest", values, err)
		}
	}

	b, err := Parse(http.Header{arm.HeaderEnvironment: {strings.ToLower(staging.String())}})
	if err != nil || !b.Chosen.Equal(staging) {
		t.Errorf("Parse = %v, %v, want staging", b, err)
	}
}

func TestOnlyResourcesOfOtherEnvironmentsAreRefused(t *testing.T) {
	environment := func(group, name string) core.ID {
		return core.GroupID(group).Resource("Radius.Core/environments", name)
	}
	db := core.GroupID("a").Resource("Radius.Data/redisCaches", "db")
	b := Boundary{Chosen: environment("a", "staging"), Also: []core.ID{environment("a", "declared")}}

	for name, c := range map[string]struct {
		resource core.Resource
		refused  bool
	}{
		"in the chosen one":          {core.Resource{ID: db, Environment: b.Chosen}, false},
		"in a declared one":          {core.Resource{ID: db, Environment: b.Also[0]}, false},
		"in none":                    {core.Resource{ID: db}, false},
		"in a namesake":              {core.Resource{ID: db, Environment: environment("b", "staging")}, true},
		"another environment itself": {core.Resource{ID: environment("a", "production")}, true},
	} {
		if err := b.Check(t.Context(), nil, c.resource); core.IsCode(err, core.CodeOutsideEnvironment) != c.refused {
			t.Errorf("%s: got %v, want refused = %t", name, err, c.refused)
		}
		if err := (Boundary{}).Check(t.Context(), nil, c.resource); err != nil {
			t.Errorf("%s: without a boundary, got %v", name, err)
		}
	}
}
