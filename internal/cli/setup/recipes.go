package setup

import (
	"context"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/text/lazyregexp"
	"github.com/radial-project/radial/recipes"
)

// WriteRecipes writes the folders of the local recipes to dir, overwriting existing files, and returns the
// registrations of their ARM templates. It deletes nothing, because environments may name the templates of earlier releases there.
func WriteRecipes(dir string) ([]Registration, error) {
	err := fs.WalkDir(recipes.Files(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(recipes.Files(), name)
		if err != nil {
			return err
		}
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		return os.WriteFile(path, content, 0o644)
	})
	if err != nil {
		return nil, fmt.Errorf("cannot write the local recipes: %w", err)
	}
	var all []Registration
	for _, r := range recipes.Local() {
		file := url.URL{Scheme: "file", Path: filepath.ToSlash(filepath.Join(dir, r.Dir, recipes.TemplateFile))}
		all = append(all, registration(r, Template{Kind: "template", Path: file.String()}))
	}
	return all, nil
}

// ServedRecipes returns the registrations of the local recipes whose templates the server has itself.
func ServedRecipes(ctx context.Context, c *client.Client) ([]Registration, error) {
	paths, err := c.BundledTemplates(ctx)
	if err != nil {
		return nil, err
	}

	var all []Registration
	for _, r := range recipes.Local() {
		if paths[r.Dir] != "" {
			all = append(all, registration(r, Template{Kind: "template", Path: recipes.BuiltinPrefix + r.Dir}))
		}
	}
	return all, nil
}

func registration(r recipes.Recipe, t Template) Registration {
	if t.LockedParameters = r.LockedParameters(); r.ConnectionSecrets {
		t.ConnectionSecrets = &r.ConnectionSecrets
	}
	return Registration{ResourceType: r.Type, Name: r.Name, Template: t}
}

// BundledLocks returns the locks with which the bundled recipe at a path takes the place of the current template, which may be zero.
// Another version of the same recipe gains none, since the Owner may have removed some.
//
// A file or a registry may hold any template under the name of a bundled one. Such a path therefore gets only those of the locks that
// the same template has among the other registrations.
func BundledLocks(path string, current Template, others ...Template) []string {
	r, isBuiltin := bundledAt(path)
	if earlier, _ := bundledAt(current.Path); earlier.Dir == r.Dir {
		return locksHeldBy(r, current)
	}
	if isBuiltin {
		return r.LockedParameters()
	}
	return locksHeldBy(r, slices.DeleteFunc(slices.Clone(others), func(t Template) bool { return !recipe.SameSource(path, t.Path) })...)
}

// bundledAt returns the bundled recipe that a path names or ends in, or the zero value.
func bundledAt(path string) (r recipes.Recipe, isBuiltin bool) {
	if r, isBuiltin = recipes.Find(path); !isBuiltin {
		r, _ = recipes.Find(recipes.BuiltinPrefix + product.GuessFromPath(path))
	}
	return r, isBuiltin
}

// locksHeldBy returns those locks of a bundled recipe that one of the templates has.
func locksHeldBy(r recipes.Recipe, templates ...Template) []string {
	return slices.DeleteFunc(r.LockedParameters(), func(lock string) bool {
		isLock := func(name string) bool { return rule.SameName(name, lock) }
		return !slices.ContainsFunc(templates, func(t Template) bool { return slices.ContainsFunc(t.LockedParameters, isLock) })
	})
}

// PublishRecipes pushes each local recipe's template to repository/NAME, tagged with this release. The returned
// registrations refer to digests, so moving a tag does not affect them.
func PublishRecipes(ctx context.Context, p *oci.Publisher, repository string, plainHTTP bool) ([]Registration, error) {
	repository = strings.TrimSuffix(strings.TrimPrefix(repository, "oci://"), "/")
	published := map[string]string{}
	var all []Registration
	for _, r := range recipes.Local() {
		path, ok := published[r.Dir]
		if !ok {
			path = repository + "/" + r.Dir + ":" + versionTag(core.Version)
			digest, err := p.Publish(ctx, oci.Reference{Path: path, PlainHTTP: plainHTTP}, r.Template(), true)
			if err != nil {
				return nil, fmt.Errorf("cannot publish the local recipes: %w", err)
			}
			path += "@" + digest
			published[r.Dir] = path
		}
		all = append(all, registration(r, Template{Kind: "template", Path: path, PlainHTTP: plainHTTP}))
	}
	return all, nil
}

var invalidTagChars = lazyregexp.New(`[^A-Za-z0-9_.-]`)

// versionTag converts a version to a valid OCI tag.
func versionTag(version string) string {
	t := strings.TrimLeft(invalidTagChars().ReplaceAllString(version, "-"), ".-")
	if t == "" {
		return "latest"
	}
	return t[:min(len(t), 128)]
}
