//go:build integration && slow

package promises

import (
	"net/http"
	"strings"
	"testing"
)

func TestOnlyItsTenantAndTheOperatorReachDeletedData(t *testing.T) {
	r := Start(t, Options{}).newRun()
	result := r.guard(func() {
		for _, step := range parse(t, "tenants\nadd a/api/owl helm") {
			r.step(step)
		}
		s := r.sites["a"]
		volume := s.seen.Objects["PersistentVolumeClaim/owl-data"].Volume
		r.step(Step{Verb: "delete", Site: "a", Owner: "api"})
		entry := r.entryWith(s, volume)
		// want checks whether a user sees the entry, and that she gets a refusal, if there is one, when she uses it.
		want := func(when, user string, sees bool, refusal int) {
			if _, list := r.request(user, http.MethodGet, deletedPath, nil); strings.Contains(list, entry) != sees {
				t.Errorf("%s, %s gets the list %s", when, user, list)
			}
			for _, method := range []string{"undelete", "expunge"} {
				if refusal == 0 {
					continue
				}
				if status, text := r.request(user, http.MethodPost, deletedPath+"/"+entry+"/"+method, object{}); status != refusal {
					t.Errorf("%s, the %s of %s gets %d, want %d: %s", when, method, user, status, refusal, text)
				}
			}
		}
		assign := func(user, role string) {
			r.must(r.radial(Root, "role", "assign", "serviceAccount:default/"+user, role, "-g", s.name))
		}
		want("at first", Red, true, 0)
		want("at first", Blue, false, http.StatusNotFound)
		assign(Blue, "Reader")
		want("as a Reader", Blue, true, http.StatusForbidden)

		r.must(r.radial(Root, "group", "delete", s.name, "--cascade", "--yes"))
		r.must(r.radial(Root, "group", "create", s.name))
		assign(Blue, "Owner")
		r.must(r.radial(Blue, "env", "create", "prod", "-g", s.name))
		want("in a new group of the same name", Blue, false, http.StatusNotFound)
		want("in a new group of the same name", Root, true, 0)
	})
	if result.Failed() {
		t.Error(result)
	}
}
