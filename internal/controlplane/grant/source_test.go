package grant

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestContainerOfARecipeWarnsOfRolesThatItDoesNotGet(t *testing.T) {
	stating, plain := core.Resource{Status: []byte(`{"grants":[{"kind":"azure","role":"Reader"}]}`)}, core.Resource{}
	for _, c := range []struct {
		advice    string
		connected core.Resource
		want      string
	}{
		{"use another", stating, `connection files needs the cloud role "Reader"`},
		{"use another", plain, ""},
		{"", stating, ""},
	} {
		got := Ungranted(c.advice, recipe.Request{Connections: map[string]core.Resource{"files": c.connected}})
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%q with the status %s: got %q, want %q", c.advice, c.connected.Status, got, c.want)
		}
	}
}
