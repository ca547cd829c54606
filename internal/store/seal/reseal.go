package seal

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/store"
)

// SecretPath returns the path to which a recipe's secret output is bound. It cannot collide with a property
// path.
func SecretPath(name string) string { return "\x00secrets." + name }

// Stamp sets r.Keyset to the oldest version that seals a value in r. Every written row carries this field, so
// the store knows which versions are still needed.
func (s *Sealer) Stamp(r *core.Resource) {
	known := s.ring.Load()
	r.Keyset = 0
	scan := func(raw []byte) {
		const mark = `"` + Envelope + `":"`
		for {
			_, rest, ok := bytes.Cut(raw, []byte(mark))
			if !ok {
				return
			}
			raw = rest
			if len(rest) < 8 { // Eight base64 characters cover the prefix byte and the key ID.
				continue
			}
			var head [6]byte
			if _, err := base64.StdEncoding.Decode(head[:], rest[:8]); err != nil {
				continue
			}
			kid, ok := keyID(head[:])
			if v := known.byID[kid]; ok && v != nil && (r.Keyset == 0 || v.Version < r.Keyset) {
				r.Keyset = v.Version
			}
		}
	}
	scan(r.Properties)
	for _, raw := range r.Secrets {
		scan(raw)
	}
}

// Renew handles a write that the store rejected. If the row is sealed with a version that has since been
// disabled, Renew reseals it and returns true. It returns false if the write was rejected for another reason or
// the row cannot be resealed.
func (s *Sealer) Renew(ctx context.Context, r *core.Resource) bool {
	if r.Keyset == 0 {
		return false
	}
	if _, err := s.Load(ctx); err != nil {
		return false
	}
	if v := s.ring.Load().versions[r.Keyset]; v != nil && v.State != store.KeysetDisabled {
		return false
	}
	next, _, err := s.reseal(*r)
	if err != nil {
		return false
	}
	*r = next
	return true
}

// Accept stores a write. If the keyset version of its values has been disabled, it seals them again and retries once.
func (s *Sealer) Accept(ctx context.Context, to store.Writer, w store.Write) (core.Resource, error) {
	r, err := to.Accept(ctx, w)
	if core.IsCode(err, store.CodeChanged) && s.Renew(ctx, &w.Resource) {
		return to.Accept(ctx, w)
	}
	return r, err
}

// reseal returns r with all values sealed by the primary version, and the number of values that look sealed but
// cannot be opened. Those are already unreadable, so destroying a key does not lose them.
//
// It needs no schema, so it also covers values that a changed or deleted schema once marked as sensitive.
// Instead it tries every path that a schema could give a value. Their number depends only on how deeply the
// value is nested.
func (s *Sealer) reseal(r core.Resource) (core.Resource, int, error) {
	w := resealer{ring: s.ring.Load(), id: r.ID}
	if len(r.Properties) > 0 {
		var props map[string]any
		dec := json.NewDecoder(bytes.NewReader(r.Properties))
		dec.UseNumber()
		if err := dec.Decode(&props); err != nil {
			return r, 0, core.Errorf(core.CodeInternal, "cannot decode the stored properties of %s: %w", r.ID, err)
		}
		if _, err := w.walk([]string{""}, props, true); err != nil {
			return r, 0, err
		}
		if w.changed {
			raw, err := json.Marshal(props)
			if err != nil {
				return r, 0, err
			}
			r.Properties = raw
		}
	}
	secrets := make(map[string]json.RawMessage, len(r.Secrets))
	for name, raw := range r.Secrets {
		v, err := w.resealValue([]string{SecretPath(name)}, raw)
		if err != nil {
			return r, 0, err
		}
		secrets[name] = raw
		if sealed, ok := v.(json.RawMessage); ok {
			secrets[name] = sealed
		}
	}
	if len(secrets) > 0 {
		r.Secrets = secrets
	}
	r.Keyset = 0
	if w.sealed > 0 {
		r.Keyset = w.ring.primary.Version
	}
	return r, w.unreadable, nil
}

// maxPaths limits the candidate paths of one value. It covers twelve levels of nesting.
const maxPaths = 1 << 12

type resealer struct {
	ring       *keyring
	id         core.ID
	sealed     int
	unreadable int
	changed    bool
}

// walk reseals the values at and below v. paths lists every schema path that v could have.
func (w *resealer) walk(paths []string, v any, root bool) (any, error) {
	if !root && IsSealed(v) {
		return w.resealValue(paths, v)
	}
	switch v := v.(type) {
	case map[string]any:
		for name, e := range v {
			if !isContainer(e) {
				continue
			}
			childPaths := make([]string, 0, 2*len(paths))
			for _, p := range paths {
				childPaths = append(childPaths, schema.JoinPath(p, name))
			}
			if len(childPaths) <= maxPaths/2 {
				for _, p := range paths {
					childPaths = append(childPaths, p+schema.Items)
				}
			}
			next, err := w.walk(childPaths, e, false)
			if err != nil {
				return nil, err
			}
			v[name] = next
		}
	case []any:
		childPaths := make([]string, len(paths))
		for i, p := range paths {
			childPaths[i] = p + schema.Items
		}
		for i, e := range v {
			next, err := w.walk(childPaths, e, false)
			if err != nil {
				return nil, err
			}
			v[i] = next
		}
	}
	return v, nil
}

func isContainer(v any) bool {
	switch v.(type) {
	case map[string]any, []any:
		return true
	}
	return false
}

// resealValue seals one value with the primary version.
func (w *resealer) resealValue(paths []string, v any) (any, error) {
	text, _ := envelopeContent(v)
	cipher, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		w.unreadable++
		return v, nil
	}
	kid, _ := keyID(cipher)
	key := w.ring.byID[kid]
	if key == nil {
		w.unreadable++
		return v, nil
	}
	for _, path := range paths {
		plain, err := key.aead.Decrypt(cipher, associatedData(w.id, path))
		if err != nil {
			continue
		}
		w.sealed++
		if key.Version == w.ring.primary.Version {
			return v, nil
		}
		w.changed = true
		return encrypt(w.ring.primary.aead, w.id, path, plain)
	}
	w.unreadable++
	return v, nil
}
