package recipe

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Source is a Secret or a ConfigMap from which a run has read results, or copied keys.
type Source struct {
	Scope     extension.Scope `json:"scope"`
	Kind      string          `json:"kind"`
	Namespace string          `json:"namespace"`
	Name      string          `json:"name"`
	UID       string          `json:"uid,omitempty"`
	// Keys, if set, are the only keys that matter.
	Keys []string `json:"keys,omitempty"`
	// OnlyCopied reports that they went into another Secret, and into no result.
	OnlyCopied bool `json:"onlyCopied,omitempty"`
	// Version is the result of [Source.VersionOf] for what the run has read.
	Version string `json:"version"`
}

// VersionOf returns a keyed hash of the source's keys in an object, or the resource version if it names none. An object that lacks
// a value has nothing new to deliver, and so has the recorded version.
func (s Source) VersionOf(object map[string]any, hashKey []byte) string {
	if len(s.Keys) == 0 {
		return core.StringAt(object, "metadata", "resourceVersion")
	}

	h := hmac.New(sha256.New, hashKey)
	for _, key := range s.Keys {
		value := core.StringAt(object, "data", key)
		if value == "" {
			return s.Version
		}
		fmt.Fprintln(h, key, value)
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// Origin names a recipe and its source at the end of a message. It leaves out a digest.
func (d Definition) Origin() string {
	source, _, _ := strings.Cut(d.Path, "@sha256:")
	return fmt.Sprintf("recipe %q from %s", d.Name, source)
}
