package armhttp_test

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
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
		if core.CodeOf(err) != c.want || err != nil && len(err.Error()) > 300 {
			t.Errorf("%s: got %v, want code %q and a short message", name, err, c.want)
		}
	}
}
