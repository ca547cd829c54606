package realbicep

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Difference describes the first difference between two JSON documents, or returns "" if they are equal.
// The order of members and the metadata about the generator do not count.
func Difference(got, want []byte) string { return new(comparison).documents(got, want) }

// DifferenceFromOlder is Difference for a document that an older release of Bicep wrote. It passes over what Bicep has
// changed since, and returns the descriptions of those changes.
func DifferenceFromOlder(got, want []byte) (difference string, changes []string) {
	c := comparison{changes: releaseChanges, seen: map[string]bool{}}
	return c.documents(got, want), slices.Sorted(maps.Keys(c.seen))
}

type object = map[string]any

// comparison walks two documents side by side.
type comparison struct {
	changes []releaseChange
	seen    map[string]bool
}

func (c *comparison) documents(got, want []byte) string {
	var values [2]any
	for i, data := range [][]byte{got, want} {
		decoder := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(data, []byte("\uFEFF"))))
		decoder.UseNumber()
		if err := decoder.Decode(&values[i]); err != nil {
			return "invalid JSON: " + err.Error()
		}
	}
	return c.values(values[0], values[1])
}

func (c *comparison) values(got, want any) string {
	switch got := got.(type) {
	case object:
		if want, ok := want.(object); ok {
			return c.objects(got, want)
		}
	case []any:
		if want, ok := want.([]any); ok && len(got) == len(want) {
			for i := range got {
				if difference := c.values(got[i], want[i]); difference != "" {
					return fmt.Sprintf("[%d]%s", i, difference)
				}
			}
			return ""
		}
	default:
		if got == want {
			return ""
		}
	}
	a, b := text(got), text(want)
	common := 0
	for common < min(len(a), len(b)) && a[common] == b[common] {
		common++
	}
	return fmt.Sprintf(": got %s, want %s", excerpt(a, common), excerpt(b, common))
}

func (c *comparison) objects(got, want object) string {
	for _, o := range []object{got, want} {
		if metadata, ok := o["metadata"].(object); ok && o["$schema"] != nil {
			delete(metadata, "_generator")
			delete(metadata, "_EXPERIMENTAL_WARNING")
		}
	}
	for _, change := range c.changes {
		if change.apply(got, want) {
			c.seen[change.description] = true
		}
	}
	for _, key := range slices.Sorted(maps.Keys(want)) {
		value, ok := got[key]
		if !ok {
			return fmt.Sprintf(".%s: missing, want %s", key, excerpt(text(want[key]), 0))
		}
		if difference := c.values(value, want[key]); difference != "" {
			return "." + key + difference
		}
	}
	if len(got) > len(want) {
		for _, key := range slices.Sorted(maps.Keys(got)) {
			if _, ok := want[key]; !ok {
				return fmt.Sprintf(".%s: unexpected %s", key, excerpt(text(got[key]), 0))
			}
		}
	}
	return ""
}

func text(decoded any) string {
	data, _ := json.Marshal(decoded) // What was decoded from JSON can be encoded.
	return string(data)
}

// excerpt returns the part of s around an offset.
func excerpt(s string, offset int) string {
	if len(s) > offset+110 {
		s = s[:offset+110] + "…"
	}
	if offset > 40 {
		s = "…" + s[offset-40:]
	}
	return strings.ToValidUTF8(s, "")
}
