package document

import (
	"encoding/json"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Ambiguous is an unquoted YAML value that some versions of YAML read as text and others as a boolean or a number, such as yes,
// 0644 and 1_000. Only [Options.KeepAmbiguous] returns one.
type Ambiguous struct {
	Text string
	// Typed is a bool or a [json.Number].
	Typed any
}

// IsOctal reports whether a leading zero makes the number differ from what its digits suggest.
func (a Ambiguous) IsOctal() bool {
	number, ok := a.Typed.(json.Number)
	digits := strings.ReplaceAll(strings.TrimLeft(a.Text, "+-"), "_", "")
	return ok && strings.HasPrefix(digits, "0") && strings.Trim(digits, "0123456789") == "" &&
		strings.TrimLeft(digits, "0") != strings.TrimLeft(string(number), "-0")
}

// typedReading returns what YAML 1.1 makes of an unquoted scalar: a bool, a [json.Number] or nil.
func typedReading(n *yaml.Node) any {
	var flag bool
	var number any
	switch tag := n.ShortTag(); {
	case n.Style != 0:
	case tag == "!!str" && n.Decode(&flag) == nil:
		return flag
	case (tag == "!!int" || tag == "!!float") && n.Decode(&number) == nil:
		if text, err := json.Marshal(number); err == nil {
			return json.Number(text)
		}
	}
	return nil
}

// Place is where a value lies in a document.
type Place struct {
	// Path has a string for each key and an int for each index.
	Path []any
	// Object is the innermost object around the value.
	Object map[string]any
}

// Resolve replaces each [Ambiguous] in v with its typed reading where wantsTyped says so, and otherwise with its text.
func Resolve(v any, wantsTyped func(Place, Ambiguous) bool) any {
	return resolve(v, Place{}, wantsTyped)
}

func resolve(v any, at Place, wantsTyped func(Place, Ambiguous) bool) any {
	switch v := v.(type) {
	case Ambiguous:
		if wantsTyped(at, v) {
			return v.Typed
		}
		return v.Text
	case map[string]any:
		for key, member := range v {
			v[key] = resolve(member, Place{append(at.Path, key), v}, wantsTyped)
		}
	case []any:
		for i, item := range v {
			v[i] = resolve(item, Place{append(at.Path, i), at.Object}, wantsTyped)
		}
	}
	return v
}
