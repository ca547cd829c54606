package tfstate

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// stateWithReleases returns a state whose releases are given as RESOURCE:KEY:NAME.
func stateWithReleases(serial int, releases ...string) string {
	var resources []string
	for _, release := range releases {
		part := strings.Split(release, ":")
		resources = append(resources, fmt.Sprintf(`{"mode":"managed","type":"helm_release","name":%q,
			"instances":[{"index_key":%q,"attributes":{"name":%q,"namespace":"n"}}]}`, part[0], part[1], part[2]))
	}
	return fmt.Sprintf(`{"version":4,"serial":%d,"lineage":"first","resources":[%s]}`, serial, strings.Join(resources, ","))
}

func TestReleaseLeavesTheStateOnlyIfNoLookupFailed(t *testing.T) {
	for name, c := range map[string]struct {
		path   string
		status int
		after  []string
		want   string
	}{
		"uninstalled":         {"/secrets?labelSelector=name%3Da%2Cowner%3Dhelm", 200, nil, "[] false"},
		"another failure":     {"/configmaps/a", 404, nil, "[] false"},
		"list refused":        {"/secrets?labelSelector=name%3Da%2Cowner%3Dhelm", 403, nil, `[helm_release.r["1"]] true`},
		"canceled run":        {"/version", 410, nil, `[helm_release.r["1"]] true`},
		"one of two dropped":  {"/version", 502, []string{"r:2:b"}, `[helm_release.r["2"] helm_release.r["1"]] true`},
		"moved to an address": {"/version", 502, []string{"s:1:a"}, `[helm_release.s["1"]] false`},
	} {
		f := newFixture(t)
		s := f.open()
		post(s, stateWithReleases(1, "r:1:a"))
		s.WatchLookups(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(c.status) })).
			ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, c.path, nil))
		post(s, stateWithReleases(2, c.after...))
		_, err := s.Finish(t.Context(), nil)
		var addresses []string
		for _, i := range s.instances() {
			addresses = append(addresses, i.address)
		}
		if got := fmt.Sprint(addresses, err != nil); got != c.want {
			t.Errorf("%s: got %s (%v), want %s", name, got, err, c.want)
		}
	}
}
