package adoption

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
)

// specDigest is a [recipespec.Meaning] with hashes in the place of its fields.
type specDigest struct {
	Inputs string `json:"inputs"`
	Target string `json:"target"`
	Recipe string `json:"recipe,omitempty"`
}

func hashOfFields(f recipespec.Flat) string {
	sum := sha256.Sum256(marshal(f))
	return hex.EncodeToString(sum[:12])
}

func digestOfRecipe(r *radapp.Recipe) specDigest {
	return digestOf(recipespec.Flatten(r.Spec), r.Namespace)
}

// digestOf returns the digest of the spec of a Recipe in a namespace.
func digestOf(spec recipespec.Flat, namespace string) specDigest {
	m := recipespec.MeaningOf(spec, namespace)
	return specDigest{Inputs: hashOfFields(m.Inputs), Target: hashOfFields(m.Target), Recipe: m.Recipe}
}

// sameDatabase reports whether both specs lead to the same database once they are applied.
func (d specDigest) sameDatabase(other specDigest) bool {
	return d.Target == other.Target && d.Recipe == other.Recipe
}
