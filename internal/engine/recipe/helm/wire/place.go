package wire

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A place says where a generated value has ended up. It is a hash of the object and the field, and comes in three precisions: the field
// alone, with the text before the value in its line, and with the line before that too. The latter tell apart the values in one file.

const (
	// minPart is the length from which a text is recognized within another, and minWhole that from which it is recognized at all.
	minPart, minWhole = 8, 4
	// maxPlaces limits the places of one value.
	maxPlaces = 96
)

// Texts returns the texts by which the result of a random function is recognized.
func (g Generated) Texts() (texts []string) {
	var certificate struct{ Cert, Key string }
	var text string
	if json.Unmarshal(g.Value, &text) != nil && json.Unmarshal(g.Value, &certificate) != nil {
		text = string(g.Value)
	}
	for _, text := range []string{text, certificate.Cert, certificate.Key} {
		if lines := strings.Split(text, "\n"); len(lines) > 2 { // A chart may indent a key, whose first line is always the same.
			text = lines[1]
		}
		if text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}

// Index returns the position of a generated text in another, or -1. A short one could be a part of anything, so it must be the whole.
func Index(text, generated string) int {
	if len(generated) < minWhole || len(generated) < minPart && text != generated {
		return -1
	}
	return strings.Index(text, generated)
}

// SecretPlace returns the place that [Locate] gives every value in one key of a Secret.
func SecretPlace(secret map[string]any, namespace, key string) string {
	return place(objectName(secret, namespace) + ".data." + key)
}

func objectName(o map[string]any, namespace string) string {
	metadata, _ := o["metadata"].(map[string]any)
	name := fmt.Sprint(o["kind"], "/", metadata["name"])
	if other, _ := metadata["namespace"].(string); other != "" && other != namespace {
		name += "/" + other
	}
	return name
}

// Locate returns the sorted places of the values that have the given texts. The namespace is that of the objects which name none.
func Locate(objects []map[string]any, namespace string, texts map[string][]string) map[string][]string {
	places := map[string][]string{}
	visit := func(field string, spellings ...string) {
		for key, forms := range texts {
			places[key] = append(places[key], placesIn(field, spellings, forms)...)
		}
	}
	for _, o := range objects {
		name := objectName(o, namespace)
		if o["kind"] == "Secret" {
			o = maps.Clone(o)
			data, _ := o["data"].(map[string]any)
			for key, v := range data {
				plain, _ := base64.StdEncoding.DecodeString(fmt.Sprint(v)) // The cluster refuses other data.
				visit(name+".data."+key, string(plain), fmt.Sprint(v))
			}
			o["data"] = o["stringData"]
			delete(o, "stringData")
		}
		visitFields(name, o, visit)
	}
	for key, found := range places {
		slices.Sort(found)
		found = slices.Compact(found)
		places[key] = found[:min(len(found), maxPlaces)]
	}
	return places
}

func placesIn(field string, spellings, forms []string) []string {
	for _, text := range spellings {
		for _, form := range forms {
			if at := Index(text, form); at >= 0 {
				line := strings.LastIndexByte(text[:at], '\n') + 1
				before := strings.LastIndexByte(text[:max(0, line-1)], '\n') + 1
				return []string{place(field), place(field + "\n" + text[line:at]), place(field + "\n\n" + text[before:at])}
			}
		}
	}
	return nil
}

func place(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

// visitFields visits the scalars of a value. An item of a list goes by its name if it has one, as a variable or a container does.
func visitFields(path string, v any, visit func(field string, spellings ...string)) {
	switch v := v.(type) {
	case map[string]any:
		for key, inner := range v {
			visitFields(path+"."+key, inner, visit)
		}
	case []any:
		for i, item := range v {
			var key any = i
			if fields, _ := item.(map[string]any); fields["name"] != nil {
				key = fields["name"]
			}
			visitFields(fmt.Sprint(path, ".", key), item, visit)
		}
	case nil:
	default:
		visit(path, fmt.Sprint(v))
	}
}
