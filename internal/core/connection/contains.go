package connection

import (
	"encoding/base64"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// Contains reports whether a text in decoded JSON has a secret: as it is, percent-encoded as in a URL, or in Base64.
func Contains(data any, secret string) bool {
	switch data := data.(type) {
	case map[string]any:
		return Contains(slices.Collect(maps.Values(data)), secret)
	case []any:
		return slices.ContainsFunc(data, func(item any) bool { return Contains(item, secret) })
	case string:
		decoded, _ := url.PathUnescape(data) // Any other text has no encoded secret.
		forms := []string{secret, url.QueryEscape(secret), base64.StdEncoding.EncodeToString([]byte(secret))}
		return secret != "" &&
			(strings.Contains(decoded, secret) || slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(data, form) }))
	}
	return false
}
