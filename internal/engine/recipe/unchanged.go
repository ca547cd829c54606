package recipe

import (
	"context"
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

// Digester is a [Driver] that can identify a template without running it. The
// recipes of other drivers run on every write.
type Digester interface {
	// Digest returns the digest that a run would record now.
	Digest(ctx context.Context, d Definition) (string, error)
}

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

// unchanged reports whether a run would repeat the last one. A template that cannot
// be fetched counts as changed, so that the run reports the error.
func (r *Request) unchanged(ctx context.Context, fingerprint string, driver Driver, def Definition) bool {
	digester, ok := driver.(Digester)
	if !ok || fingerprint == "" || fingerprint != r.LastFingerprint || r.Recorded == nil {
		return false
	}
	digest, err := digester.Digest(ctx, def)
	return err == nil && digest != "" && digest == r.Recorded.Digest
}
