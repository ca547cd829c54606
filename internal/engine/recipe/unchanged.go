package recipe

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"

	"github.com/radial-project/radial/internal/engine/extension"
)

// ErrUnchanged is returned instead of running a recipe whose inputs and template
// are those of its last successful run.
var ErrUnchanged = errors.New("nothing has changed since the recipe last ran")

// fingerprint hashes the inputs of a run, or returns "" if they cannot be compared.
// The hash is keyed because the inputs hold secrets.
func (r *Request) fingerprint(inputs any, env Environment, scope extension.Scope) string {
	if inputs == nil || len(r.HashKey) == 0 || BuildsImage(r.Resource.ID.Type()) {
		return ""
	}
	values := []any{inputs, env, scope.Cluster, scope.Namespace}
	if azure, aws := cloudContext(r.Environment, r.Resource.ID); azure != nil || aws != nil {
		values = append(values, azure, aws)
	}
	h := hmac.New(sha256.New, r.HashKey)
	if json.NewEncoder(h).Encode(values) != nil {
		return ""
	}
	return hex.EncodeToString(h.Sum(nil))
}

// unchanged reports whether a run whose recipe has been fetched would repeat the last one.
func (r *Request) unchanged(env Environment, run Run) bool {
	digest, fingerprint := run.Definition.Digest, r.fingerprint(r.Compared, env, run.Scope)
	return fingerprint != "" && fingerprint == r.LastFingerprint && digest != "" && r.Recorded != nil && digest == r.Recorded.Digest
}
