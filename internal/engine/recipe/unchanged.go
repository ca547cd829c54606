package recipe

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"maps"
	"slices"
)

// ErrUnchanged is returned instead of running a recipe whose inputs and template
// are those of its last successful run.
var ErrUnchanged = errors.New("nothing has changed since the recipe last ran")

// fingerprint hashes the inputs of a run, or returns "" if they cannot be compared.
// The hash is keyed because the inputs hold secrets.
func (r *Request) fingerprint(inputs any, env Environment, run Run) string {
	if inputs == nil || len(r.HashKey) == 0 || BuildsImage(r.Resource.ID.Type()) {
		return ""
	}
	values := []any{inputs, env, run.Scope.Cluster, run.Scope.Namespace}
	if azure, aws := cloudContext(r.Environment, r.Resource.ID); azure != nil || aws != nil {
		values = append(values, azure, aws)
	}
	values = append(values, r.laterInputs(run.Definition, run.Inherited)...)
	h := hmac.New(sha256.New, r.HashKey)
	if json.NewEncoder(h).Encode(values) != nil {
		return ""
	}
	return hex.EncodeToString(h.Sum(nil))
}

// unchanged reports whether a run whose recipe has been fetched would repeat the last one. The fingerprint does not cover grants.
func (r *Request) unchanged(env Environment, run Run) bool {
	digest, fingerprint := run.Definition.Digest, r.fingerprint(r.Compared, env, run)
	return fingerprint != "" && fingerprint == r.LastFingerprint && digest != "" && r.Recorded != nil && digest == r.Recorded.Digest &&
		!r.hasGrants()
}

// laterInputs returns the inputs that 0.3.0 did not have. It is empty if they change nothing, so that its hashes stay valid.
func (r *Request) laterInputs(def Definition, inherited []map[string]any) (inputs []any) {
	if len(inherited) > 0 {
		inputs = append(inputs, inherited)
	}
	if len(r.withheld(def)) > 0 {
		inputs = append(inputs, "without secret values")
	}
	if len(def.Constraints.UnlockedParameters) > 0 && len(TemplateLocks(slices.Collect(maps.Keys(r.selection().Parameters)))) > 0 {
		inputs = append(inputs, "unlocked") // Only this has let the run succeed.
	}
	return inputs
}
