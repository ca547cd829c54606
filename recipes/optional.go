package recipes

import (
	"maps"
	"slices"
	"strings"
)

// optionalRecipe describes a recipe of [Optional].
type optionalRecipe struct {
	resourceType string
	// locked lists the parameters that only the registration may set. The name * stands for all.
	locked []string
}

// optional holds the recipes of [Optional] by their folders.
var optional = map[string]optionalRecipe{
	"cloudnativepg": {resourceType: "Radius.Data/postgreSqlDatabases", locked: []string{"image"}},
	"cloudbucket":   {resourceType: "Radius.Storage/objectStorage"},
	"postgresql-shared": {resourceType: "Radius.Data/postgreSqlDatabases", locked: []string{
		"host", "port", "sslMode", "clientSslMode", "caCertificate", "adminUsername", "adminPassword", "adminDatabase", "prefix",
		"connectionLimit", "deleteData",
	}},
}

// Optional returns the recipes that the server has, but that no environment gets until its Owner registers one as builtin:DIR. Each
// needs something that Radial does not install, and has no module. The order is stable.
func Optional() []Recipe {
	var all []Recipe
	for _, dir := range slices.Sorted(maps.Keys(optional)) {
		all = append(all, Recipe{Type: optional[dir].resourceType, Name: "default", Dir: dir})
	}
	return all
}

// FindOptional returns the optional recipe that a template path names, with or without a digest.
func FindOptional(path string) (Recipe, bool) {
	source, _, _ := strings.Cut(path, "@")
	for _, r := range Optional() {
		if source == BuiltinPrefix+r.Dir {
			return r, true
		}
	}
	return Recipe{}, false
}
