package arm

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// copyKey names an existing Secret of the same namespace, from which the template has copied keys. The recipe runs again when they change.
//
//radial:annotation on Secrets in templates; by users
const copyKey = "radapp.io/copy-of"

// secretLog collects the Secrets that a run sees, to find those from which it takes results that others may change.
type secretLog struct {
	mu   sync.Mutex
	seen map[string]deploy.Secret
}

// note records a Secret. Of one that the template both reads and writes, the written state counts.
func (l *secretLog) note(s deploy.Secret) {
	if s.Scope.Type != "" { // Only a run has the credentials for such a scope.
		return
	}
	key := path.Join(s.Scope.Cluster, core.StringAt(s.Object, "metadata", "namespace"), core.StringAt(s.Object, "metadata", "name"))

	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.seen[key]; !known || !s.Existing {
		l.seen[key] = s
	}
}

// sourcesOf returns the existing Secrets, and the kept keys of the template's own, whose values are part of a result or a copy.
func (l *secretLog) sourcesOf(result recipe.Result, hashKey []byte) (sources []recipe.Source) {
	for _, name := range slices.Sorted(maps.Keys(l.seen)) {
		s := l.seen[name]
		isReturned := func(key string) bool {
			value, _ := base64.StdEncoding.DecodeString(core.StringAt(s.Object, "data", key)) // The API server has encoded it.
			return connection.Contains([]any{result.Values, result.Secrets}, string(value))
		}
		keys := slices.DeleteFunc(foreignKeys(s), func(key string) bool { return !isReturned(key) && !l.isCopied(name, key) })
		if len(keys) == 0 {
			continue
		}

		source := recipe.Source{
			Scope: s.Scope, Kind: "Secret", Keys: keys, UID: core.StringAt(s.Object, "metadata", "uid"),
			Namespace: core.StringAt(s.Object, "metadata", "namespace"), Name: core.StringAt(s.Object, "metadata", "name"),
			OnlyCopied: !slices.ContainsFunc(keys, isReturned),
		}
		source.Version = source.VersionOf(s.Object, hashKey)
		sources = append(sources, source)
	}
	return sources
}

// isCopied reports whether the template has written a declared copy of a key of the Secret with a path.
func (l *secretLog) isCopied(original, key string) bool {
	for name, s := range l.seen {
		of := path.Join(path.Dir(name), core.StringAt(s.Object, "metadata", "annotations", copyKey))
		if !s.Existing && of == original && core.StringAt(s.Object, "data", key) != "" {
			return core.StringAt(l.seen[original].Object, "data", key) != ""
		}
	}
	return false
}

// rotationWarning returns a warning while a rotation has left a server with two passwords, or "". A rotation runs the recipe when it
// changes the password, and again when it has retired the old one.
func (l *secretLog) rotationWarning(owner core.ID) string {
	for _, s := range l.seen {
		var rotation struct{ Overlap bool }
		err := json.Unmarshal([]byte(core.StringAt(s.Object, "metadata", "annotations", "radapp.io/rotation")), &rotation)
		if err == nil && rotation.Overlap && !s.Existing && core.StringAt(s.Object, "data", "previousPassword") != "" {
			return "The old password stays valid until its rotation is finished: if that was interrupted, repeat " +
				"radial resource rotate-password " + owner.String()
		}
	}
	return ""
}

// foreignKeys returns the keys of a Secret whose values the template does not decide.
func foreignKeys(s deploy.Secret) (keys []string) {
	if s.Existing {
		data, _ := s.Object["data"].(map[string]any)
		return slices.Sorted(maps.Keys(data))
	}
	for key := range strings.SplitSeq(core.StringAt(s.Object, "metadata", "annotations", dataloss.KeepKey), ",") {
		keys = append(keys, strings.TrimSpace(key))
	}
	return keys
}
