package recipespec

import (
	"slices"
	"strings"
)

// Meaning sorts the fields of a Recipe's spec by what they mean for its connection data. It leaves out those with their default.
type Meaning struct {
	// Inputs has every field from which connection data can result.
	Inputs Flat
	// Target has the fields that say which database the Recipe stands for.
	Target Flat
	// Recipe is the name of the registered recipe. Another one replaces the database, but only once it has run.
	Recipe string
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

// MeaningOf sorts the spec of a Recipe in a namespace.
func MeaningOf(spec Flat, namespace string) Meaning {
	defaults := Flat{"/application": namespace, "/environment": "default", "/recipe": "default"}
	m := Meaning{Inputs: Flat{}, Target: Flat{}}
	for pointer, value := range spec {
		if spec.SameAt(pointer, defaults) {
			continue
		}

		field, name, _ := strings.Cut(strings.ToLower(pointer[1:]), "/")
		isTarget := false
		switch FieldNamed(field).Change {
		case NoInput:
			continue
		case KeepsDatabase:
		case ReplacesAfterRun:
			m.Recipe, _ = value.(string)
		case DependsOnKey:
			isTarget = spec.choosesDatabase(field, name)
		case OtherDatabase:
			isTarget = true
		default: // The Recipe has no such field.
			continue
		}

		m.Inputs[pointer] = value
		if isTarget {
			m.Target[pointer] = value
		}
	}
	return m
}

// choosesDatabase reports whether a key in a field of a Recipe's spec says which database is meant. Both names are in lower case.
func (f Flat) choosesDatabase(field, key string) bool {
	switch field {
	case "parameters":
		return slices.Contains(databaseParameters, key)
	case "valuesfrom":
		return isAddress(key) || (key == "secretname" && f["/values/host"] == nil)
	}
	return isAddress(key)
}
