package tfstate

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// The Helm provider takes any failure to look a release up for its absence, and drops it from the state. A deletion would then
// succeed while the release stays installed, and every later update would fail on its name.

const lookupFailure = "cannot tell whether a Helm release of the recipe is installed, because the cluster did not answer or refused " +
	"the lookup. The state still has the release: restore the access, and retry"

// lookupError returns the error of a run whose program ended with runErr, which may be nil although it dropped a release.
func (s *Session) lookupError(runErr error) error {
	switch {
	case !s.keptRelease.Load():
		return runErr
	case runErr != nil:
		return core.Errorf(core.CodeOf(runErr), "%w. In addition, Radial %s", runErr, lookupFailure)
	case s.cause == byModule:
		return core.Errorf(core.CodeRecipeDeployment, lookupFailure)
	}
	return core.Errorf(core.CodeRecipeDeletion, lookupFailure)
}

// WatchLookups returns a handler that notices when next fails a request with which Helm looks a release up.
func (s *Session) WatchLookups(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/version") || strings.Contains(r.URL.Query().Get("labelSelector"), "owner=helm") {
			w = lookupWriter{w, s}
		}
		next.ServeHTTP(w, r)
	})
}

type lookupWriter struct {
	http.ResponseWriter
	session *Session
}

func (w lookupWriter) WriteHeader(status int) {
	if status >= http.StatusBadRequest {
		w.session.lookupFailed.Store(true)
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets [http.ResponseController] flush a watch.
func (w lookupWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// keepReleases returns a new state with the releases that it lacks since a failed lookup. The next run drops those that are gone.
func (s *Session) keepReleases(state []byte) []byte {
	if !s.lookupFailed.Load() {
		return state
	}
	restored := withReleasesOf(s.State(), state)
	if !bytes.Equal(restored, state) {
		s.keptRelease.Store(true)
	}
	return restored
}

// withReleasesOf adds the Helm releases of an earlier state to one that has neither their addresses nor their names.
func withReleasesOf(earlier, state []byte) []byte {
	type resource = map[string]any
	var before struct{ Resources []resource }
	var after map[string]any
	if document.Unmarshal(earlier, &before) != nil || document.Unmarshal(state, &after) != nil || after == nil {
		return state
	}
	present, changed := instancesOf(state, ""), false
	resources, _ := after["resources"].([]any)
	for _, r := range before.Resources {
		stored, _ := r["instances"].([]any)
		if r["type"] != HelmReleaseType || r["mode"] != "managed" {
			continue
		}
		lost := slices.DeleteFunc(stored, func(one any) bool {
			r["instances"] = []any{one}
			alone, _ := json.Marshal(map[string]any{"resources": []any{r}})
			was := instancesOf(alone, "")
			return slices.ContainsFunc(present, func(i instance) bool {
				return len(was) == 0 || i.address == was[0].address || i.release == was[0].release
			})
		})
		if len(lost) == 0 {
			continue
		}
		changed, r["instances"] = true, lost
		at := slices.IndexFunc(resources, func(v any) bool {
			other, _ := v.(resource)
			return !slices.ContainsFunc([]string{"module", "mode", "type", "name"}, func(key string) bool {
				a, _ := other[key].(string)
				b, _ := r[key].(string)
				return a != b
			})
		})
		if at < 0 {
			resources = append(resources, r)
		} else {
			others, _ := resources[at].(resource)["instances"].([]any)
			resources[at].(resource)["instances"] = append(others, lost...)
		}
	}
	if !changed {
		return state
	}
	after["resources"] = resources
	restored, _ := json.Marshal(after) // It was decoded from JSON.
	return restored
}
