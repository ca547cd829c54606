// Package redact removes secrets from the errors, messages and logs of a recipe run.
//
// Code that passes a secret on registers it with the run's context, and all output of the run goes through
// [Values.Text] before it is stored or displayed. A template, API server or tool may quote any input in its own
// encoding, so each value is matched in its common forms: plain, quoted, JSON, base64, percent-encoded and
// truncated. The results of the run are checked with [Values.RevealsField] before they are stored unsealed.
package redact

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
)

// Mark is the replacement for a redacted secret.
const Mark = "[secret]"

const (
	// minUnquotedLength is the length below which a value is redacted only inside quotes, because it would
	// otherwise match parts of ordinary words.
	minUnquotedLength = 4
	// minFragmentLength is the length from which a prefix or suffix of a value is redacted.
	minFragmentLength = 12
	// minIndexedForms is the number of forms from which an index is faster than searching a text for each.
	minIndexedForms = 128
)

// Values is the set of secrets of one run. The zero value is ready to use, and it is safe for concurrent use.
type Values struct {
	mu sync.Mutex
	// forms lists all encodings of the values. If sorted is true, the longest come first.
	forms  []string
	sorted bool
	known  map[string]bool
	// byEnd holds the forms by their first and by their last minFragmentLength bytes, or all their bytes if they have
	// fewer.
	byEnd map[string][]string
	// public holds the texts of [Values.Public], one on each line.
	public strings.Builder
	// names holds the texts of [Names], one on each line.
	names strings.Builder
	// secrets holds the values of [Values.Add], without those of [Values.Mask].
	secrets index
	// independent says for the fields of a known origin, by their [fieldKey], whether no secret went into them.
	independent map[uint64]bool
}

type contextKey struct{}

// With returns a context that carries a new, empty set of values to redact.
func With(ctx context.Context) (context.Context, *Values) {
	v := new(Values)
	return context.WithValue(ctx, contextKey{}, v), v
}

// Into returns a context that carries v.
func Into(ctx context.Context, v *Values) context.Context {
	return context.WithValue(ctx, contextKey{}, v)
}

// Add calls [Values.Add] on the values in ctx. It does nothing if ctx has none.
func Add(ctx context.Context, v any) {
	if values, ok := ctx.Value(contextKey{}).(*Values); ok {
		values.Add(v)
	}
}

// Mask calls [Values.Mask] on the values in ctx. It does nothing if ctx has none.
func Mask(ctx context.Context, v any) {
	if values := From(ctx); values != nil {
		values.Mask(v)
	}
}

// From returns the values in ctx, or nil.
func From(ctx context.Context) *Values {
	values, _ := ctx.Value(contextKey{}).(*Values)
	return values
}

// Text calls [Values.Text] on the values in ctx. It returns text unchanged if ctx has none.
func Text(ctx context.Context, text string) string {
	if values, ok := ctx.Value(contextKey{}).(*Values); ok {
		return values.Text(text)
	}
	return text
}

// Add registers every string and number in a JSON value, and makes its fields [Values.Dependent].
func (s *Values) Add(v any) {
	s.Dependent("", v)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.walk(v, s.secrets.add)
}

// Mask is like Add for a value of which only some parts may be secrets, such as the data of a Kubernetes Secret that also has a
// host name. It is redacted from messages, but [Values.Reveals] ignores it.
func (s *Values) Mask(v any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.walk(v, func(string) {})
}

// Public registers a text that readers of the run can see anyway, such as the id of an object. A part of it is not taken for
// the start or the end of a secret, as the host name in a connection string would be. Whole secrets are still redacted.
func (s *Values) Public(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.public.WriteString(text + "\n")
	clear(s.secrets.isPublic)
}

// Names registers the ids of outputs, which readers of the run see in its inventory. As with [Values.Public], a part of one is
// not taken for the start or the end of a secret, but [Values.Reveals] is not affected. It does nothing if ctx has no values.
func Names(ctx context.Context, outputs []core.Output) {
	s := From(ctx)
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range outputs {
		s.names.WriteString(o.ID.String() + "\n")
	}
}

// Has reports whether text is exactly a registered value or one of its encodings.
func (s *Values) Has(text string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known[text]
}

// walk registers the forms of every string and number in v, and passes each secret to found.
func (s *Values) walk(v any, found func(secret string)) {
	switch v := v.(type) {
	case string:
		s.addString(v, found)
	case json.Number, int, int32, int64, uint64, float64:
		if text := fmt.Sprint(v); len(text) >= minUnquotedLength {
			s.addForm(text)
			found(text)
		}
	case []byte:
		s.addString(string(v), found)
	case json.RawMessage:
		var decoded any
		if document.Unmarshal(v, &decoded) == nil {
			s.walk(decoded, found)
		}
	case map[string]any:
		for _, e := range v {
			s.walk(e, found)
		}
	case map[string]string:
		for _, e := range v {
			s.addString(e, found)
		}
	case []any:
		for _, e := range v {
			s.walk(e, found)
		}
	}
}

// addString registers a string and the parts of it that are secrets on their own: the lines of a key or
// certificate, and the password in a URL.
func (s *Values) addString(text string, found func(secret string)) {
	if strings.TrimSpace(text) == "" {
		return
	}
	s.addEncodings(text)
	found(text)
	if strings.Contains(text, "\n") {
		for line := range strings.Lines(text) {
			if line = strings.TrimSpace(line); len(line) >= minFragmentLength {
				if s.addEncodings(line); !strings.Contains(line, " ") { // Public certificates have the same headers.
					found(line)
				}
			}
		}
	}
	if u, err := url.Parse(text); err == nil && u.User != nil {
		if password, ok := u.User.Password(); ok && len(password) >= minUnquotedLength {
			s.addEncodings(password)
			found(password)
		}
	}
}

func (s *Values) addEncodings(text string) {
	s.addForm(text)
	if len(text) < minUnquotedLength {
		return
	}
	s.addForm(strings.Trim(strconv.Quote(text), `"`))
	if raw, err := json.Marshal(text); err == nil {
		s.addForm(strings.Trim(string(raw), `"`))
	}
	for _, encoding := range []*base64.Encoding{base64.StdEncoding, base64.RawStdEncoding, base64.URLEncoding, base64.RawURLEncoding} {
		s.addForm(encoding.EncodeToString([]byte(text)))
	}
	s.addForm(url.QueryEscape(text))
	s.addForm(url.PathEscape(text))
}

func (s *Values) addForm(text string) {
	if text == "" || s.known[text] {
		return
	}
	if s.known == nil {
		s.known, s.byEnd = map[string]bool{}, map[string][]string{}
	}
	s.known[text] = true
	s.forms, s.sorted = append(s.forms, text), false
	n := min(len(text), minFragmentLength)
	for _, end := range slices.Compact([]string{text[:n], text[len(text)-n:]}) {
		s.byEnd[end] = append(s.byEnd[end], text)
	}
}

// candidates returns at least the forms that occur in text, whole or truncated, with the longest first.
func (s *Values) candidates(text string) []string {
	if len(s.forms) < minIndexedForms {
		if !s.sorted {
			slices.SortFunc(s.forms, longestFirst)
			s.sorted = true
		}
		return s.forms
	}
	var found []string
	seen := map[string]bool{}
	for i := range len(text) {
		for n := 1; n <= minFragmentLength && i+n <= len(text); n++ {
			end := text[i : i+n]
			if forms := s.byEnd[end]; forms != nil && !seen[end] {
				seen[end], found = true, append(found, forms...)
			}
		}
	}
	slices.SortFunc(found, longestFirst)
	return slices.Compact(found)
}

func longestFirst(a, b string) int {
	if len(a) != len(b) {
		return len(b) - len(a)
	}
	return strings.Compare(a, b)
}

// Text returns text with every registered value replaced by [Mark].
func (s *Values) Text(text string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replaceForms(text, s.candidates(text))
}

// replaceForms redacts the occurrences of forms, in their order.
func (s *Values) replaceForms(text string, forms []string) string {
	for _, f := range forms {
		if len(f) < minUnquotedLength {
			for _, quote := range []string{`"`, "'", "`"} {
				text = strings.ReplaceAll(text, quote+f+quote, quote+Mark+quote)
			}
			continue
		}
		text = strings.ReplaceAll(text, f, Mark)
	}
	// All fragments are found before any is replaced. Otherwise a form that matches briefly would hide the start of a longer match.
	var fragments []span
	for _, f := range forms {
		if len(f) > minFragmentLength {
			fragments = appendFragments(fragments, text, f)
		}
	}
	fragments = slices.DeleteFunc(fragments, func(f span) bool {
		part := text[f.start:f.end]
		if strings.ContainsAny(part[len(part)-1:], ":./,") { // A sentence and an address may go on alike after a name.
			part = part[:len(part)-1]
		}
		return strings.Contains(s.public.String(), part) || strings.Contains(s.names.String(), part)
	})
	if len(fragments) == 0 {
		return text
	}
	slices.SortFunc(fragments, func(a, b span) int { return a.start - b.start })
	var out strings.Builder
	done := 0
	for _, f := range fragments {
		if f.start >= done {
			out.WriteString(text[done:f.start] + Mark)
		}
		done = max(done, f.end)
	}
	return out.String() + text[done:]
}

// span is a range of bytes in a text.
type span struct{ start, end int }

// appendFragments finds the occurrences of form that are truncated at either end.
func appendFragments(found []span, text, form string) []span {
	for from := 0; ; {
		i := strings.Index(text[from:], form[:minFragmentLength])
		if i < 0 {
			break
		}
		start, n := from+i, minFragmentLength
		for n < len(form) && start+n < len(text) && text[start+n] == form[n] {
			n++
		}
		from = start + n
		found = append(found, span{start, from})
	}
	for from := 0; ; {
		i := strings.Index(text[from:], form[len(form)-minFragmentLength:])
		if i < 0 {
			return found
		}
		end, n := from+i+minFragmentLength, minFragmentLength
		for n < len(form) && end-n > from && text[end-n-1] == form[len(form)-n-1] {
			n++
		}
		from = end
		found = append(found, span{end - n, end})
	}
}

// Error returns a redacted copy of err, which has the same code but no wrapped cause. It returns err itself if
// there is nothing to redact.
func (s *Values) Error(err error) error {
	if err == nil {
		return nil
	}
	e := core.AsError(err)
	clean := s.redactError(*e)
	if equalErrors(*e, clean) {
		return err
	}
	return &clean
}

func (s *Values) redactError(e core.Error) core.Error {
	out := core.Error{Code: e.Code, Message: s.Text(e.Message), Target: s.Text(e.Target)}
	for _, d := range e.Details {
		out.Details = append(out.Details, s.redactError(d))
	}
	for _, i := range e.Info {
		raw, err := json.Marshal(i.Info)
		if err != nil {
			continue // Drop information that cannot be checked for secrets.
		}
		if text := s.Text(string(raw)); text != string(raw) {
			i.Info = nil
			if document.Unmarshal([]byte(text), &i.Info) != nil {
				i.Info = Mark
			}
		}
		out.Info = append(out.Info, i)
	}
	return out
}

func equalErrors(a, b core.Error) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && string(x) == string(y)
}
