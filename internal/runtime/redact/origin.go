package redact

import (
	"encoding/json"
	"fmt"
	"hash/maphash"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// A search by content cannot tell a copy of the password "postgres" from the name of a database. Code that knows where a field
// comes from therefore says so, and the search decides only about the other fields. A field is identified by its name and its
// value, which it retains on its way through a cluster or a provider. The items of an array have the array's name.

const (
	// maxFields limits the fields whose origin a run remembers, and maxFieldBytes the size of each. Others are searched.
	maxFields     = 1 << 16
	maxFieldBytes = 2048
)

var (
	fieldSeed = maphash.MakeSeed()
	// passwordName matches the names of fields that disclose a secret by being equal to it, whatever their origin.
	passwordName = lazyregexp.New(`(?i)(password|passwd|pwd|token)$`)
	// passwordPart matches the password of a URL or a connection string, of which the same is true.
	passwordPart = lazyregexp.New(`(?i):([^:@/\s]+)@|(?:password|passwd|pwd|token)["']?\s*[=:]\s*["']?([^\s;&,"']+)`)
)

// fieldKey identifies a field that is a text or a number.
func fieldKey(name string, v any) (key uint64, ok bool) {
	text, ok := scalarText(v)
	if !ok || len(name)+len(text) > maxFieldBytes {
		return 0, false
	}
	return maphash.Comparable(fieldSeed, [2]string{strings.ToLower(name), text}), true
}

func scalarText(v any) (text string, ok bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number, int, int32, int64, uint64, float64:
		return fmt.Sprint(v), true
	}
	return "", false
}

// Independent records that a field, and every field inside it, was not computed from a secret. It has no effect on a field that is
// ever passed to [Values.Dependent], or to [Values.Add] within an object. A nil Values records nothing.
func (s *Values) Independent(name string, v any) { s.noteOrigin(name, v, true) }

// Dependent records that a field, and every field inside it, may have been computed from a secret.
func (s *Values) Dependent(name string, v any) { s.noteOrigin(name, v, false) }

func (s *Values) noteOrigin(name string, v any, independent bool) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	MapFields(name, v, func(name string, v any) any {
		key, ok := fieldKey(name, v)
		if was, known := s.independent[key]; ok && (known || len(s.independent) < maxFields) {
			if s.independent == nil {
				s.independent = map[uint64]bool{}
			}
			s.independent[key] = independent && (was || !known)
		}
		return v
	})
}

// IsIndependent reports whether a text or a number is known not to be computed from a secret.
func (s *Values) IsIndependent(name string, v any) bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.isIndependent(name, v)
}

func (s *Values) isIndependent(name string, v any) bool {
	key, ok := fieldKey(name, v)
	return ok && s.independent[key] && !passwordName().MatchString(name)
}

// RevealsField is like [Values.Reveals], but does not search the fields that are [Values.Independent]. A secret that a field
// presents as a password counts in every case.
func (s *Values) RevealsField(name string, v any) bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refusal != nil || len(s.secrets.has) > 0 && s.revealsField(name, v)
}

func (s *Values) revealsField(name string, v any) bool {
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return s.revealsField(name, item) })
	case map[string]any:
		for key, field := range v {
			if s.revealsField(key, field) || s.hides(key, maxDecodings, false) {
				return true
			}
		}
		return false
	}
	text, _ := scalarText(v)
	return s.presentsPassword(name, text) || !s.isIndependent(name, v) && s.reveals(v, true)
}

func (s *Values) presentsPassword(name, text string) bool {
	if s.secrets.has[strings.ToLower(text)] && passwordName().MatchString(name) {
		return true
	}
	if len(text) > maxFieldBytes || !strings.ContainsAny(text, ":=") {
		return false
	}
	return slices.ContainsFunc(passwordPart().FindAllStringSubmatch(text, -1), func(match []string) bool {
		password := match[1] + match[2]
		unescaped, _ := url.PathUnescape(password)
		return s.secrets.has[strings.ToLower(password)] || s.secrets.has[strings.ToLower(unescaped)]
	})
}

// WithReturned returns [Values.RevealsField] for the secrets of a run together with those that it returns. The origin of a field
// says nothing about a secret that the run has made itself, so a strong one counts in every field. The password of a returned URL
// is a secret of its own.
func (s *Values) WithReturned(secrets []string) (reveals func(name string, v any) bool) {
	var all, strong Values
	if s != nil {
		s.mu.Lock()
		all.independent = maps.Clone(s.independent)
		all.public.WriteString(s.public.String())
		s.mu.Unlock()
	}
	isNew := func(secret string) bool { return !IsWord(secret) && !s.IsSecret(secret) }
	for _, text := range secrets {
		if !isNew(text) { // A secret user name often is the name of the database too.
			continue
		}
		parts := []string{text, passwordOfURL(text)}
		for line := range strings.Lines(text) {
			if line = strings.TrimSpace(line); len(line) >= minFragmentLength && isSecretLine(line) {
				parts = append(parts, line)
			}
		}
		for _, part := range parts {
			if all.secrets.add(part); isNew(part) {
				strong.secrets.add(part)
			}
		}
	}
	return func(name string, v any) bool {
		return s.RevealsField(name, v) || all.RevealsField(name, v) || strong.Reveals(v)
	}
}

// Recorded masks a field that was stored as a secret, and remembers it for [Values.AddRecorded]. An environment has the secrets
// of all its recipes, and the password "postgres" of one must not make secrets of the results of another. A nil Values records nothing.
func (s *Values) Recorded(name string, v any) {
	if s == nil {
		return
	}
	s.Mask(v)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.recorded == nil {
		s.recorded = map[uint64]bool{}
	}
	MapFields(name, v, func(name string, v any) any {
		s.recorded[recordKey(name, v)] = true
		return nil
	})
}

// AddRecorded passes those fields of a run's inputs to [Values.Add] that are [Values.Recorded].
func (s *Values) AddRecorded(inputs map[string]any) {
	if s == nil {
		return
	}
	var secrets []any
	s.mu.Lock()
	MapFields("", inputs, func(name string, v any) any {
		if s.recorded[recordKey(name, v)] {
			secrets = append(secrets, map[string]any{name: v})
		}
		return nil
	})
	s.mu.Unlock()
	s.Add(secrets)
}

// recordKey is like [fieldKey] for a field of any size.
func recordKey(name string, v any) uint64 {
	text, _ := scalarText(v)
	return maphash.Comparable(fieldSeed, [2]string{strings.ToLower(name), text})
}

// IsSecret reports whether a text is one of the secrets of [Values.Add], in any case. A nil Values has none.
func (s *Values) IsSecret(text string) bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.secrets.has[strings.ToLower(strings.TrimSpace(text))]
}

// MapFields returns a copy of a JSON value in which each field that is no object or array is replaced with the result of f.
func MapFields(name string, v any, f func(name string, v any) any) any {
	switch v := v.(type) {
	case []any:
		items := make([]any, len(v))
		for i, item := range v {
			items[i] = MapFields(name, item, f)
		}
		return items
	case map[string]any:
		fields := make(map[string]any, len(v))
		for key, field := range v {
			fields[key] = MapFields(key, field, f)
		}
		return fields
	}
	return f(name, v)
}
