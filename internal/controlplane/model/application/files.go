package application

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
)

// RefuseFiles makes environments and recipe packs reject recipes with file templates. Such a path refers to the
// server's file system, which is readable only in developer mode. Without this check, the error would not
// surface until someone used the recipe.
func RefuseFiles(kinds map[string]resource.Kind) {
	for _, t := range []string{TypeEnvironment, typePack} {
		key := strings.ToLower(t)
		kind := kinds[key]
		originalCheck := kind.Check
		kind.Check = func(ctx context.Context, s resource.Subject) error {
			if err := checkFiles(s); err != nil || originalCheck == nil {
				return err
			}
			return originalCheck(ctx, s)
		}
		kinds[key] = kind
	}
}

// checkFiles returns an error that lists all file templates. An environment keys its recipes by type and name,
// and a recipe pack by type.
func checkFiles(s resource.Subject) error {
	var errs []core.Error
	var walk func(target string, v map[string]any)
	walk = func(target string, v map[string]any) {
		for _, name := range slices.Sorted(maps.Keys(v)) {
			entry, ok := v[name].(map[string]any)
			if !ok {
				continue
			}
			path, source := asString(entry["templatePath"]), asString(entry["source"])
			switch {
			case isFile(path):
				errs = append(errs, fileTemplateError(target+"."+name+".templatePath", path))
			case isFile(source):
				errs = append(errs, fileTemplateError(target+"."+name+".source", source))
			case path == "" && source == "":
				walk(target+"."+name, entry)
			}
		}
	}
	if all, ok := s.Properties["recipes"].(map[string]any); ok {
		walk("properties.recipes", all)
	}
	if len(errs) == 0 {
		return nil
	}
	return core.Errorf(core.CodeInvalidContent, "%s: %s", errs[0].Target, errs[0].Message).WithTarget(errs[0].Target).WithDetails(errs...)
}

func asString(v any) string {
	s, _ := v.(string)
	return s
}

func isFile(path string) bool { return strings.HasPrefix(strings.ToLower(path), "file:") }

func fileTemplateError(target, path string) core.Error {
	return *core.Errorf(core.CodeInvalidContent,
		"the template %s is a file, which this control plane reads in developer mode only: push it to a registry "+
			"(radial recipe publish, or radial init --recipe-registry for the built-in recipes) and use the registry path", path).WithTarget(target)
}
