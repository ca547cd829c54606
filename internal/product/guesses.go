package product

import (
	"path"
	"slices"
	"strings"
)

// This file has all guesses about templates and objects without a declaration: those up to 0.6.0, and the Terraform modules.

// undeclared lists the recipes that were released without a declaration. It never grows.
var undeclared = []string{"mongodb", "mysql", "neo4j", "objectstorage", "postgresql", "rabbitmq", "redis"}

// GuessFromPath returns the name of the product that a template path ends in, or "". The template may be built in, in a directory or in
// a registry.
func GuessFromPath(templatePath string) string {
	source := strings.TrimSuffix(strings.TrimPrefix(templatePath, "builtin:"), "/template.json")
	name, _, _ := strings.Cut(path.Base(source), "@")
	name, _, _ = strings.Cut(name, ":")

	if !slices.Contains(undeclared, name) {
		return ""
	}
	return name
}

// GuessIsServer reports whether a StatefulSet is a server, given the names of all objects of its recipe.
func GuessIsServer(statefulSet string, objects []string) bool {
	return slices.Contains(objects, Version.NameFor(statefulSet))
}

func guessFromLabels(labels map[string]string) string { return labels["app.kubernetes.io/name"] }
