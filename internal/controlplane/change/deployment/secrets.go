package deployment

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/text/document"
)

// sealSecret seals a value and adds it to the secrets of a row.
func (s *Service) sealSecret(r *core.Resource, name string, v any) error {
	sealed, err := s.o.Sealer.Seal(r.ID, seal.SecretPath(name), v)
	if err != nil {
		return err
	}
	if r.Secrets == nil {
		r.Secrets = map[string]json.RawMessage{}
	}
	r.Secrets[name] = sealed
	return nil
}

// openSecret decodes a secret written by sealSecret into v. It reports false if the secret does not exist.
func (s *Service) openSecret(r core.Resource, name string, v any) (bool, error) {
	raw, ok := r.Secrets[name]
	if !ok {
		return false, nil
	}
	plain, err := s.o.Sealer.Open(r.ID, seal.SecretPath(name), raw)
	if err != nil {
		return true, err
	}
	text, err := json.Marshal(plain)
	if err == nil {
		err = document.Unmarshal(text, v)
	}
	if err != nil {
		return true, core.Errorf(core.CodeInternal, "cannot decode the encrypted data of deployment %s", r.ID)
	}
	return true, nil
}

// sealTemplate compresses and seals a template. Templates are repetitive and compress well.
func (s *Service) sealTemplate(r *core.Resource, text []byte) error {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write(text); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	return s.sealSecret(r, secretTemplate, base64.StdEncoding.EncodeToString(b.Bytes()))
}

func (s *Service) openTemplate(r core.Resource) ([]byte, error) {
	var packed string
	found, err := s.openSecret(r, secretTemplate, &packed)
	if err != nil {
		return nil, err
	}
	lost := core.Errorf(core.CodeInternal, "the template of deployment %s is no longer available", r.ID)
	if !found {
		return nil, lost
	}
	z, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(packed)))
	if err != nil {
		return nil, lost
	}
	text, err := io.ReadAll(io.LimitReader(z, template.MaxFileBytes+1))
	if err != nil {
		return nil, lost
	}
	return text, nil
}

// templateHash returns a hash of a template that ignores property order and whitespace.
func templateHash(text []byte) string {
	var v any
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if d.Decode(&v) == nil {
		if canonical, err := json.Marshal(v); err == nil {
			text = canonical
		}
	}
	sum := sha256.Sum256(text)
	return strconv.FormatUint(binary.BigEndian.Uint64(sum[:8]), 10)
}

// isKubeConfig reports whether a string looks like a plain or base64-encoded kubeconfig. It is a heuristic that
// prefers false positives.
func isKubeConfig(text string) bool {
	if len(text) < 40 {
		return false
	}
	if strings.Contains(text, "clusters") && strings.Contains(text, "users") && strings.Contains(text, "contexts") {
		return true
	}
	plain, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	return err == nil && bytes.Contains(plain, []byte("clusters")) && bytes.Contains(plain, []byte("users")) &&
		bytes.Contains(plain, []byte("contexts"))
}

// isKubeConfigObject reports whether an object looks like a parsed kubeconfig.
func isKubeConfigObject(m map[string]any) bool {
	found := 0
	for name := range m {
		switch strings.ToLower(name) {
		case "clusters", "users", "contexts":
			found++
		}
	}
	return found == 3
}

// findKubeConfig returns the path of a kubeconfig in v, or "" if there is none.
func findKubeConfig(path string, v any) string {
	switch v := v.(type) {
	case string:
		if isKubeConfig(v) {
			return path
		}
	case map[string]any:
		if isKubeConfigObject(v) {
			return path
		}
		for k, e := range v {
			if at := findKubeConfig(path+"."+k, e); at != "" {
				return at
			}
		}
	case []any:
		for i, e := range v {
			if at := findKubeConfig(path+"["+strconv.Itoa(i)+"]", e); at != "" {
				return at
			}
		}
	}
	return ""
}

// usesKubeConfig reports whether a template or one of its nested templates has a non-empty kubeConfig property
// or a UserOwned scope. It ignores case.
func usesKubeConfig(v any) bool {
	switch v := v.(type) {
	case map[string]any:
		for k, e := range v {
			if strings.EqualFold(k, "kubeConfig") {
				if text, ok := e.(string); !ok && e != nil || text != "" {
					return true
				}
			}
			if usesKubeConfig(e) {
				return true
			}
		}
	case []any:
		return slices.ContainsFunc(v, usesKubeConfig)
	case string:
		return strings.EqualFold(v, template.ScopeUserOwned)
	}
	return false
}

// requestFingerprint returns a value that is equal for requests that differ only in their kubeConfigs. Without
// the seed, it reveals nothing about the inputs.
func requestFingerprint(seed []byte, hash string, in inputs) string {
	mac := hmac.New(sha256.New, seed)
	write := func(v any) {
		raw, err := json.Marshal(maskKubeConfigs(v))
		if err != nil {
			raw = []byte("?")
		}
		mac.Write(raw)
		mac.Write([]byte{0})
	}
	mac.Write([]byte(hash))
	write(in.Parameters)
	configs := map[string]any{}
	for alias, c := range in.ExtensionConfigs {
		configs[alias] = c
	}
	write(configs)
	write(in.ExternalInputs)
	return hex.EncodeToString(mac.Sum(nil))
}

// maskKubeConfigs returns a copy of v with each kubeConfig replaced by a placeholder.
func maskKubeConfigs(v any) any {
	switch v := v.(type) {
	case string:
		if isKubeConfig(v) {
			return "kubeConfig"
		}
	case map[string]any:
		if isKubeConfigObject(v) {
			return "kubeConfig"
		}
		out := make(map[string]any, len(v))
		for k, e := range v {
			out[k] = maskKubeConfigs(e)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = maskKubeConfigs(e)
		}
		return out
	}
	return v
}

// secureKey is the context key of the secure inputs.
type secureKey struct{}

// redactInputs registers the secure inputs for redaction in ctx. The returned context also carries them
// separately, for [containsSecureInput].
func redactInputs(ctx context.Context, t *template.Template, in inputs) context.Context {
	secure := new(redact.Values)
	for _, p := range t.Parameters() {
		if !p.Secure {
			continue
		}
		for name, v := range in.Parameters {
			if strings.EqualFold(name, p.Name) {
				redact.Add(ctx, v)
				secure.Add(v)
			}
		}
	}
	for _, entries := range in.ExtensionConfigs {
		for name, v := range entries {
			if strings.EqualFold(name, "kubeConfig") {
				redact.Add(ctx, v)
				secure.Add(v)
			}
		}
	}
	return context.WithValue(ctx, secureKey{}, secure)
}

// containsSecureInput reports whether an output contains a secure input of the run, which may have returned from a resource. One that
// could be a word, such as the password postgres, counts only if the output is not known to come from elsewhere.
func containsSecureInput(ctx context.Context, name string, v any) bool {
	secure, ok := ctx.Value(secureKey{}).(*redact.Values)
	return ok && (secure.RevealsStrong(v) || secure.Reveals(v) && redact.From(ctx).RevealsField(name, v))
}
