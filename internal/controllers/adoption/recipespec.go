package adoption

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/core"
)

// specFields has the values of a spec that are not objects, by their JSON pointers. The items of a list that all have a name,
// such as containers, are addressed by it.
type specFields map[string]any

func fieldsOf(spec any) specFields {
	var whole any
	_ = json.Unmarshal(marshal(spec), &whole) // It decodes what it has just encoded.

	fields := specFields{}
	fields.add("", whole)
	return fields
}

func (f specFields) add(pointer string, value any) {
	switch value := value.(type) {
	case nil:
	case map[string]any:
		for name, member := range value {
			f.add(pointer+"/"+core.EscapePointer(name), member)
		}
	case []any:
		var names []string
		named := map[string]any{}
		for _, item := range value {
			object, _ := item.(map[string]any)
			if name, ok := object["name"].(string); ok {
				names = append(names, name)
				named[name] = item
			}
		}

		if len(named) < len(value) {
			f[pointer] = value
			return
		}
		f[pointer] = names
		f.add(pointer, named)
	default:
		f[pointer] = value
	}
}

func (f specFields) sameAt(pointer string, other specFields) bool {
	return reflect.DeepEqual(f[pointer], other[pointer])
}

// without returns a copy that lacks one field.
func (f specFields) without(pointer string) specFields {
	rest := maps.Clone(f)
	delete(rest, pointer)
	return rest
}

// hasValues reports whether the spec of a Recipe describes a server that exists already.
func (f specFields) hasValues() bool {
	for pointer := range f {
		if strings.HasPrefix(pointer, "/values/") || strings.HasPrefix(pointer, "/valuesFrom/") {
			return true
		}
	}
	return false
}

// differences returns the pointers at which two specs differ.
func (f specFields) differences(other specFields) (pointers []string) {
	for pointer := range f {
		if !f.sameAt(pointer, other) {
			pointers = append(pointers, pointer)
		}
	}
	for pointer := range other {
		if _, compared := f[pointer]; !compared {
			pointers = append(pointers, pointer)
		}
	}
	return pointers
}

func (f specFields) hash() string {
	sum := sha256.Sum256(marshal(f))
	return hex.EncodeToString(sum[:12])
}

// specDigest tells the specs of a Recipe apart by what they mean for its connection data.
type specDigest struct {
	// Inputs covers every field from which connection data can result.
	Inputs string `json:"inputs"`
	// Target covers the fields that say which database the Recipe stands for.
	Target string `json:"target"`
	// Recipe is the name of the registered recipe. Another one replaces the database, but only once it has run.
	Recipe string `json:"recipe,omitempty"`
}

var (
	// databaseParameters choose a database on the server that a recipe provides.
	databaseParameters = []string{"database", "databasename", "dbname"}
	// addressNames end the names of the values that say where to connect, also in the plural or before "name".
	addressNames = []string{
		"host", "server", "address", "addr", "port", "url", "uri", "dsn", "endpoint", "connectionstring", "broker", "instance", "account",
		"database", "db", "schema", "keyspace", "bucket",
	}
)

func isAddress(name string) bool {
	return slices.ContainsFunc(addressNames, func(end string) bool {
		return strings.HasSuffix(name, end) || strings.HasSuffix(name, end+"s") || strings.HasSuffix(name, end+"name")
	})
}

func digestOfRecipe(r *radapp.Recipe) specDigest { return digestOf(fieldsOf(r.Spec), r.Namespace) }

// digestOf returns the digest of the spec of a Recipe in a namespace.
func digestOf(spec specFields, namespace string) (d specDigest) {
	defaults := specFields{"/application": namespace, "/environment": "default", "/recipe": "default"}
	inputs, target := specFields{}, specFields{}
	for pointer, value := range spec {
		if spec.sameAt(pointer, defaults) {
			continue
		}

		field, name, _ := strings.Cut(strings.ToLower(pointer[1:]), "/")
		isTarget := false
		switch recipespec.FieldNamed(field).Change {
		case recipespec.NoInput:
			continue
		case recipespec.KeepsDatabase:
		case recipespec.ReplacesAfterRun:
			d.Recipe, _ = value.(string)
		case recipespec.DependsOnKey:
			isTarget = spec.choosesDatabase(field, name)
		case recipespec.OtherDatabase:
			isTarget = true
		default: // The Recipe has no such field.
			continue
		}

		inputs[pointer] = value
		if isTarget {
			target[pointer] = value
		}
	}

	d.Inputs = inputs.hash()
	d.Target = target.hash()
	return d
}

// choosesDatabase reports whether a key in a field of a Recipe's spec says which database is meant. Both names are in lower case.
func (f specFields) choosesDatabase(field, key string) bool {
	switch field {
	case "parameters":
		return slices.Contains(databaseParameters, key)
	case "valuesfrom":
		return isAddress(key) || (key == "secretname" && f["/values/host"] == nil)
	}
	return isAddress(key)
}

// sameDatabase reports whether both specs lead to the same database once they are applied.
func (d specDigest) sameDatabase(other specDigest) bool {
	return d.Target == other.Target && d.Recipe == other.Recipe
}
