// Package baseline stores what the last successful run of a resource or a stack has applied, and what checks have found since.
// Package drift compares with it.
package baseline

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	utiljson "k8s.io/apimachinery/pkg/util/json"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// attachment is the name of the sealed attachment that holds a [Record].
const attachment = "applied"

// Record is what a run has applied.
type Record struct {
	// Operation stored the record at Time.
	Operation string    `json:"operation"`
	Time      time.Time `json:"time"`
	// Authority is that of a recipe's run, and Caller the identity that updated a stack.
	Authority authority.Record `json:"authority,omitzero"`
	Caller    json.RawMessage  `json:"caller,omitempty"`
	// Objects is indexed by the keys of their IDs in the inventory.
	Objects map[string]Object `json:"objects"`
	// Salt is the key of the hashes that take the place of a stack's secrets.
	Salt string `json:"salt,omitempty"`

	// warnings become [State].Warning.
	warnings []string
}

// Object is one applied resource. Its first fields are those of [applier.Applied].
type Object struct {
	Properties       map[string]any `json:"properties,omitzero"`
	Assigned         map[string]any `json:"assigned,omitempty"`
	NeedsCredentials bool           `json:"needsCredentials,omitempty"`
	// Secrets are the texts in Properties that no report may show.
	Secrets []string `json:"secrets,omitempty"`
	// Hashed reports that Properties has hashes in place of secrets.
	Hashed bool `json:"hashed,omitempty"`
}

// Access is how a check reaches the objects of a resource or a stack, with the rights of its last run.
type Access struct {
	Resolver extension.Resolver
	// Resources is nil if the run could not use the control plane. HashKey is as in [extension.Resource].
	Resources extension.ResourceAPI
	HashKey   []byte
}

// Collector gathers what one attempt of a run applies. The zero value is empty, and is safe for concurrent use.
type Collector struct {
	mu      sync.Mutex
	applied []applier.Applied
}

// Add implements [deploy.Request].Applied.
func (c *Collector) Add(a applier.Applied) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.applied = append(c.applied, a)
}

// Record returns what has been applied. The redaction set of ctx says which values are secret. With hashSecrets, the record has
// only their hashes, because the secure parameters of a stack are not stored.
func (c *Collector) Record(ctx context.Context, hashSecrets bool) *Record {
	r := &Record{Objects: map[string]Object{}}
	if hashSecrets {
		r.Salt = rand.Text()
	}
	for _, a := range c.applied {
		o := Object{Properties: a.Properties, Assigned: a.Assigned, NeedsCredentials: a.NeedsCredentials}
		if a.Warning != "" {
			r.warnings = append(r.warnings, redact.Text(ctx, a.Warning))
		}
		var data map[string]any
		if a.Live != nil && o.Properties != nil {
			if settled, err := kubernetes.Settled(o.Properties, a.Live); err == nil { // Otherwise the apply has failed.
				o.Properties = settled
				data, _ = settled["data"].(map[string]any)
			}
		}
		if o.Properties != nil {
			o.Properties = mapTexts(o.Properties, func(text string, isKey bool) string {
				switch {
				case text == "":
				case hashSecrets && !isKey && (redact.From(ctx).Reveals(text) || slices.Contains(slices.Collect(maps.Values(data)), any(text))):
					o.Hashed = true
					return r.hash(text)
				case IsSecret(ctx, text):
					o.Secrets = append(o.Secrets, text)
				}
				return text
			}).(map[string]any)
		}
		r.Objects[a.ID.Key()] = o
	}
	return r
}

// IsSecret reports whether a value has a text that the redaction set of ctx would hide.
func IsSecret(ctx context.Context, v any) (found bool) {
	mapTexts(v, func(text string, _ bool) string {
		found = found || redact.From(ctx).Has(text) || redact.Text(ctx, text) != text
		return text
	})
	return found || redact.From(ctx).Reveals(v)
}

// mapTexts returns a copy of a JSON value in which change has replaced every string and every key.
func mapTexts(v any, change func(text string, isKey bool) string) any {
	switch v := v.(type) {
	case string:
		return change(v, false)
	case map[string]any:
		out := make(map[string]any, len(v))
		for name, field := range v {
			out[change(name, true)] = mapTexts(field, change)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = mapTexts(item, change)
		}
		return out
	}
	return v
}

// hashPrefix is valid base64 together with a hash, so that a cluster accepts the preview of a Secret whose value is unknown.
const hashPrefix = "radialsecret"

func (r *Record) hash(text string) string {
	h := hmac.New(sha256.New, []byte(r.Salt))
	h.Write([]byte(text))
	return hashPrefix + hex.EncodeToString(h.Sum(nil)[:16])
}

// IsHash reports whether a value takes the place of a secret that [Record.Restore] has not found.
func IsHash(v any) bool {
	text, _ := v.(string)
	return strings.HasPrefix(text, hashPrefix)
}

// Restore returns the properties of an object, and adds their secrets to the redaction set of ctx. It replaces each hash with the value in
// the live object that has this hash, and reports whether all were found.
func (r *Record) Restore(ctx context.Context, o Object, live map[string]any) (properties map[string]any, complete bool) {
	for _, secret := range o.Secrets {
		redact.Mask(ctx, secret)
	}
	if !o.Hashed {
		return o.Properties, true
	}
	known, complete := map[string]string{}, true
	mapTexts(live, func(text string, _ bool) string {
		known[r.hash(text)] = text
		return text
	})
	properties = mapTexts(o.Properties, func(text string, _ bool) string {
		if !IsHash(text) {
			return text
		}
		if plain, ok := known[text]; ok {
			text = plain
		} else {
			complete = false
		}
		redact.Mask(ctx, text)
		return text
	}).(map[string]any)
	return properties, complete
}

// maxWarning limits [State].Warning, in bytes.
const maxWarning = 1000

// Save stores the record of an operation, and returns the state that the operation must store when it ends. That is nil if there is
// nothing to remember. Until then, the stored state names another operation, so an interruption leaves no record that seems valid.
func (r *Record) Save(ctx context.Context, to recipe.StateStore, operation string, now time.Time, before State) (s *State, err error) {
	if len(r.Objects) == 0 {
		if before.Recorded != "" {
			err = to.Write(ctx, map[string][]byte{attachment: nil})
		}
		if len(before.Scaled) > 0 { // A Terraform module has objects without a record.
			s = &State{Scaled: before.Scaled}
		}
		return s, err
	}
	r.Operation, r.Time = operation, now
	raw, err := json.Marshal(r)
	if err != nil {
		return nil, core.Errorf(core.CodeInternal, "cannot encode what was applied")
	}
	slices.Sort(r.warnings)
	s = &State{Recorded: operation, Warning: core.Truncate(strings.Join(r.warnings, "; "), maxWarning)}
	for key, o := range r.Objects {
		if s.Unreachable = s.Unreachable || o.NeedsCredentials; slices.Contains(before.Scaled, key) {
			s.Scaled = append(s.Scaled, key)
		}
	}
	slices.Sort(s.Scaled)
	return s, to.Write(ctx, map[string][]byte{attachment: raw})
}

// Load returns the record that a state names, or nil if there is none.
func Load(ctx context.Context, from recipe.StateStore, s State) (*Record, error) {
	if s.Recorded == "" {
		return nil, nil
	}
	raw, err := from.Read(ctx, attachment)
	if err != nil || raw == nil {
		return nil, err
	}
	r := &Record{}
	if utiljson.Unmarshal(raw, r) != nil { // This decoder keeps integers apart from other numbers, as targets expect.
		return nil, core.Errorf(core.CodeInternal, "cannot read the record of what was applied")
	}
	if r.Operation != s.Recorded {
		return nil, nil
	}
	return r, nil
}
