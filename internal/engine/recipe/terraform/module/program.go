package module

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
)

// Program is the program that runs modules. The two read different files and have different registries.
type Program int

// OpenTofu is the zero value of a Program.
const (
	OpenTofu Program = iota
	Terraform
)

// Registry returns the host of the addresses that name none.
func (p Program) Registry() string {
	if p == Terraform {
		return "registry.terraform.io"
	}
	return "registry.opentofu.org"
}

func (p Program) other() Program { return Terraform - p }

// Source returns the full address of the provider that a module requires under a local name.
func (p Program) Source(name string, required Provider) string {
	source := strings.ToLower(cmp.Or(required.Source, name))
	switch strings.Count(source, "/") {
	case 0:
		return p.Registry() + "/hashicorp/" + source
	case 1:
		return p.Registry() + "/" + source
	}
	return source
}

// splitConfiguration splits the name of a configuration file, such as main.tf.json, into main, .tf and .json. The
// language is empty for other files.
func splitConfiguration(name string) (stem, language, syntax string) {
	plain := strings.TrimSuffix(name, ".json")
	if language = path.Ext(plain); strings.HasPrefix(path.Base(name), ".") || language != ".tf" && language != ".tofu" {
		return name, "", ""
	}
	return strings.TrimSuffix(plain, language), language, name[len(plain):]
}

// configurations returns the files that the program reads, by directory and in its order: override files come last.
// For OpenTofu, NAME.tofu replaces NAME.tf.
func (p Program) configurations(files map[string]file) map[string][]string {
	byDir := map[string][]string{}
	names := slices.Sorted(maps.Keys(files))
	for _, overrides := range []bool{false, true} {
		for _, name := range names {
			stem, language, syntax := splitConfiguration(name)
			_, replaced := files[stem+".tofu"+syntax]
			read := language == ".tf" && (p == Terraform || !replaced) || language == ".tofu" && p == OpenTofu
			if read && overrides == (path.Base(stem) == "override" || strings.HasSuffix(stem, "_override")) {
				byDir[path.Dir(name)] = append(byDir[path.Dir(name)], name)
			}
		}
	}
	return byDir
}
