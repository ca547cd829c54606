package extension

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Plane is the plane type in the IDs of resources of extensions other than Kubernetes.
const Plane = "extensions"

// ResourceID returns the ID of a resource of an extension other than Kubernetes:
//
//	/planes/extensions/<Extension>/places/<target>/providers/<namespace>/<type>/<name>-<hash>
//
// The target is 16 hex digits of the config ID's hash, or "default" without a config ID.
// A type without a namespace, such as "File", uses the extension's name as its namespace.
// Further slashes in a type are percent-encoded. The name is only for readability; the
// first 20 digits of [ResourceHash] make the ID unique. Extension and API versions are
// not included, so an upgrade preserves the ID.
func ResourceID(extension, configID, typ string, identifiers json.RawMessage) core.ID {
	target := "default"
	if configID != "" {
		target = digest(configID)[:16]
	}
	namespace, rest, ok := strings.Cut(typ, "/")
	if !ok {
		namespace, rest = extension, typ
	}
	id := core.ID{
		Plane:    core.Segment{Type: Plane, Name: escapeSegment(extension)},
		Scopes:   []core.Segment{{Type: "places", Name: target}},
		Provider: escapeSegment(namespace),
	}
	hash := ResourceHash(extension, configID, typ, identifiers)[:20]
	id.Types = []core.Segment{{Type: escapeSegment(rest), Name: displayName(identifiers) + "-" + hash}}
	return id
}

// ResourceHash returns 64 hex digits that identify a resource across all extensions. Only the extension and
// type names are case-insensitive.
func ResourceHash(extension, configID, typ string, identifiers json.RawMessage) string {
	return digest(strings.ToLower(extension), configID, strings.ToLower(typ), string(Canonical(identifiers)))
}

// Canonical encodes a JSON value with sorted keys and no whitespace, so that equal values have equal encodings.
// Invalid JSON is returned unchanged.
func Canonical(raw json.RawMessage) json.RawMessage {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	var v any
	if d.Decode(&v) != nil {
		return raw
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if e.Encode(v) != nil {
		return raw
	}
	return bytes.TrimSpace(b.Bytes())
}

// digest returns the SHA-256 hash of an unambiguous encoding of parts.
func digest(parts ...string) string {
	raw, err := json.Marshal(parts)
	if err != nil {
		panic(err) // Strings always marshal.
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:])
}

// escapeSegment percent-encodes a string for use as one segment of an ID.
func escapeSegment(text string) string {
	var b strings.Builder
	for i := range len(text) {
		switch c := text[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '.', c == '-', c == '_':
			b.WriteByte(c)
		default:
			b.WriteString("%" + strings.ToUpper(hex.EncodeToString([]byte{c})))
		}
	}
	if b.Len() == 0 {
		return "_"
	}
	return b.String()
}

// displayName derives a readable name from the last string among the identifiers, in key order.
func displayName(identifiers json.RawMessage) string {
	var v any
	if json.Unmarshal(identifiers, &v) != nil {
		return "resource"
	}
	found := ""
	var walk func(any)
	walk = func(v any) {
		switch v := v.(type) {
		case string:
			found = v
		case map[string]any:
			for _, k := range slices.Sorted(maps.Keys(v)) {
				walk(v[k])
			}
		}
	}
	walk(v)
	var b strings.Builder
	for _, c := range found {
		if b.Len() == 40 {
			break
		}
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '.', c == '_':
			b.WriteRune(c)
		case b.Len() > 0 && !strings.HasSuffix(b.String(), "-"):
			b.WriteByte('-')
		}
	}
	if text := strings.Trim(b.String(), "-"); text != "" {
		return text
	}
	return "resource"
}
