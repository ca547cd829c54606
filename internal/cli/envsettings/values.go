package envsettings

import (
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/core/secrecy"
)

// WithoutSealedFields returns a setting without the fields that the server hides, and their paths.
func WithoutSealedFields(path []string, v any) (public any, sealed [][]string) {
	object, ok := v.(map[string]any)
	if !ok {
		return v, nil
	}
	rest := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		at := append(slices.Clip(path), name)
		isSealedOutput := object[name] == nil && MatchesAny([]string{"recipes.*.*.outputs.secrets.*"}, at, false)
		if object[name] == secrecy.Placeholder || isSealedOutput {
			sealed = append(sealed, at)
			continue
		}
		var inner [][]string
		rest[name], inner = WithoutSealedFields(at, object[name])
		sealed = append(sealed, inner...)
	}
	return rest, sealed
}

// MatchesAny reports whether a path matches one of the dotted patterns, or with asParent whether it leads to one.
func MatchesAny(patterns, path []string, asParent bool) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		names := strings.Split(pattern, ".")
		if asParent && len(names) <= len(path) {
			return false
		} else if asParent {
			names = names[:len(path)]
		}
		return slices.EqualFunc(names, path, func(want, name string) bool { return want == "*" || want == name })
	})
}

// IsSecretAt is like [IsSecret] for the value of a property.
func IsSecretAt(path []string, v any) bool {
	switch {
	case MatchesAny([]string{"rules", "recipes.*.*.rules"}, path, false):
		return false
	case MatchesAny([]string{"recipes.*.*.outputs"}, path, false):
		return OutputsHaveLogin(v)
	}
	return IsSecret(v)
}

// OutputsHaveLogin reports whether a mapping of outputs has a URL whose login is written out, and not read from a chart's objects.
func OutputsHaveLogin(outputs any) bool {
	return anyText(outputs, func(text string) bool {
		written, _, _ := strings.Cut(text, "{{")
		return HasUser(written)
	})
}

// HasSealedOutput reports whether a mapping of outputs has a secret that is written out, which the server shows as null.
func HasSealedOutput(outputs any) bool {
	mapping, _ := outputs.(map[string]any)
	secrets, _ := mapping["secrets"].(map[string]any)
	return slices.ContainsFunc(slices.Collect(maps.Values(secrets)), func(entry any) bool { return entry == nil })
}

// IsSecret reports whether a value is sealed, which the server shows as null, or leads to secrets. The id of a resource
// does, because recipes may read what their environment refers to.
func IsSecret(v any) bool {
	return v == nil || HasUser(v) || anyText(v, func(text string) bool { return strings.HasPrefix(strings.ToLower(text), "/planes/radius/") })
}

// HasUser reports whether a value has a URL with a user, which may be a token or come with a password.
func HasUser(v any) bool {
	return anyText(v, func(text string) bool {
		_, rest, _ := strings.Cut(text, "://")
		host, _, _ := strings.Cut(rest, "/")
		return strings.Contains(host, "@")
	})
}

// anyText reports whether a JSON value has a string that matches.
func anyText(v any, matches func(string) bool) bool {
	inside := func(v any) bool { return anyText(v, matches) }
	switch v := v.(type) {
	case string:
		return matches(v)
	case []any:
		return slices.ContainsFunc(v, inside)
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(v)), inside)
	}
	return false
}

// HasLogin reports whether the address of a template has a user, or a query that may be a token.
func HasLogin(address string) bool {
	_, query, _ := strings.Cut(address, "?")
	return HasUser(address) || slices.ContainsFunc(strings.Split(query, "&"), func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		return !slices.Contains([]string{"", "ref", "depth", "archive", "checksum", "tag", "digest", "version"}, name)
	})
}

// SameValue reports whether two settings have the same JSON.
func SameValue(a, b any) bool { return preview.JSONText(a) == preview.JSONText(b) }
