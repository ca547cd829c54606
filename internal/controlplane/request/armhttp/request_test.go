package armhttp_test

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

func TestParseLimitsPathLength(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("/abc", core.MaxIDBytes/4)
	for name, c := range map[string]struct {
		path string
		want core.Code
	}{
		"at the limit":              {longest, ""},
		"the prefix does not count": {armhttp.Prefix + longest, ""},
		"escapes do not count":      {strings.ReplaceAll(longest, "a", "%61"), ""},
		"one byte more":             {longest + "d", core.CodeBadRequest},
		"far more":                  {strings.Repeat(longest, 30), core.CodeBadRequest},
	} {
		_, err := armhttp.Parse(httptest.NewRequest("GET", c.path, nil))
		if core.CodeOf(err) != c.want || (err != nil && len(err.Error()) > 300) {
			t.Errorf("%s: got %v, want code %q and a short message", name, err, c.want)
		}
	}
}

func TestQueryIDRefusesWhatTheRouteCannotUse(t *testing.T) {
	t.Parallel()
	const group = "/planes/radius/local/resourceGroups/shop"
	const cache = group + "/providers/Radius.Data/redisCaches/db"
	for name, c := range map[string]struct {
		text string
		want core.Code
	}{
		"a resource": {cache, ""},
		"a group":    {group, core.CodeBadRequest},
		"a name":     {"db", core.CodeBadRequest},
		"nothing":    {"", core.CodeBadRequest},
		"too long":   {cache + strings.Repeat("/a/b", core.MaxIDBytes), core.CodeBadRequest},
	} {
		r, err := armhttp.Parse(httptest.NewRequest("GET", "/drift?id="+c.text, nil))
		if err != nil {
			t.Fatal(err)
		}
		id, err := r.QueryID("id", "the id of a resource", core.ID.IsResource)
		if core.CodeOf(err) != c.want || (err != nil && len(err.Error()) > 300) {
			t.Errorf("%s: got %v, want code %q and a short message", name, err, c.want)
		}
		if err == nil && id.Name() != "db" {
			t.Errorf("%s: got %s, want the id of db", name, id)
		}
	}
}
