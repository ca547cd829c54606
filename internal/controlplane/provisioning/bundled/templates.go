// Package bundled serves the recipes that come with Radial, and describes the environment that a new installation starts with.
//
// A bundled template is registered as builtin:NAME, or pinned as builtin:NAME@DIGEST. From then on the store has a copy, so that a server
// of another release can run the same template.
package bundled

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/records"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/recipes"
)

// RecordType is the type of the records that hold templates. They are never deleted, because a file in Git may still name one.
const RecordType = "System.Resources/recipeTemplates"

// Paths returns the paths of this release's templates by their names. Callers must not change it.
var Paths = sync.OnceValue(func() map[string]string {
	paths := map[string]string{}
	for _, r := range slices.Concat(recipes.Local(), recipes.Optional()) {
		paths[r.Dir] = r.Path()
	}
	return paths
})

// Templates has the templates of this release, and those that were registered with any other.
type Templates struct {
	table records.Table[storedTemplate]
	// paths and embedded describe this release.
	paths    map[string]string
	embedded func(recipes.Recipe) []byte
}

// storedTemplate is the record of a template. It holds bytes instead of JSON, whose formatting a store need not preserve.
type storedTemplate struct {
	Content []byte `json:"content"`
}

// NewTemplates returns the templates of a store.
func NewTemplates(s store.Store, feed *changefeed.Broker, sealer *seal.Sealer, now func() time.Time) Templates {
	return Templates{
		table:    records.Table[storedTemplate]{Type: RecordType, Noun: "bundled template", Store: s, Feed: feed, Sealer: sealer, Now: now},
		paths:    Paths(),
		embedded: recipes.Recipe.Template,
	}
}

// Read returns the template with a path, and stores it if this is its first use. Without a digest, it is that of this release.
func (t Templates) Read(ctx context.Context, path string) ([]byte, error) {
	if !strings.Contains(path, "@") {
		path = cmp.Or(t.paths[nameOf(path)], path)
	}
	key := digest.FromString(path).Encoded()
	record, err := t.table.Get(ctx, key)
	if !core.IsCode(err, core.CodeNotFound) {
		return record.Summary.Content, err
	}

	name := nameOf(path)
	switch current, known := t.paths[name]; {
	case !known:
		return nil, core.Errorf(core.CodeRecipeDownload, "there is no bundled template %.80q: use one of %s",
			name, strings.Join(slices.Sorted(maps.Keys(t.paths)), ", "))
	case path != current:
		// The detail tells this from an outage of a registry, so that nobody is asked to approve a run that must fail.
		return nil, core.Errorf(core.CodeRecipeDownload, "%.120q names a version that this installation lacks: use %s",
			path, recipes.Unpinned(path)).
			WithDetails(core.Error{Code: core.CodeRecipeInvalid, Message: "the recipe cannot run until its path is replaced"})
	}

	content := t.embedded(recipes.Recipe{Dir: name})
	row := t.table.NewRow(key, store.RecordOwner{Resource: armhttp.LocalPlane, Time: t.table.Now()})
	_, err = t.table.Put(ctx, row, storedTemplate{content})
	if core.IsCode(err, store.CodeChanged) { // Another request has stored it first.
		record, err = t.table.Get(ctx, key)
		return record.Summary.Content, err
	}
	return content, err
}

func nameOf(path string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(path, recipes.BuiltinPrefix), "@")
	return name
}

// StoreOnWrite makes environments and recipe packs store the templates that they register. Their first run may come after an upgrade.
// The writer is warned of a template that only another installation has, as in an exported file.
func (t Templates) StoreOnWrite(kinds map[string]resource.Kind) {
	for name, kind := range kinds {
		if !core.IsEnvironment(name) && !recipe.IsPack(name) {
			continue
		}

		check := kind.Check
		kind.Check = func(ctx context.Context, s resource.Subject) error {
			if err := t.storeNamedIn(ctx, s.Properties["recipes"]); err != nil || check == nil {
				return err
			}
			return check(ctx, s)
		}

		review := kind.Review
		kind.Review = func(ctx context.Context, r resource.Revision) (warnings []string, err error) {
			if review != nil {
				warnings, err = review(ctx, r)
			}
			return append(warnings, t.describeMissing(ctx, r.Properties["recipes"])...), err
		}
		kinds[name] = kind
	}
}

// storeNamedIn stores each template of this release whose path occurs in a JSON value.
func (t Templates) storeNamedIn(ctx context.Context, value any) error {
	for _, path := range builtinPaths(value) {
		if path != t.paths[nameOf(path)] && !recipes.Follows(path) {
			continue
		}
		if _, err := t.Read(ctx, path); err != nil {
			return err
		}
	}
	return nil
}

// describeMissing returns a warning for each path in a JSON value that names a version which this installation lacks.
func (t Templates) describeMissing(ctx context.Context, value any) (warnings []string) {
	for _, path := range builtinPaths(value) {
		current, known := t.paths[nameOf(path)]
		if !known || path == current || recipes.Follows(path) {
			continue
		}
		if _, err := t.Read(ctx, path); core.IsCode(err, core.CodeRecipeDownload) {
			warnings = append(warnings, fmt.Sprintf("this installation lacks the version %.40s…, so that recipe cannot run: "+
				"replace its path with %s, or restore a backup of Radial's database that has it", path, recipes.Unpinned(path)))
		}
	}
	return warnings
}

// builtinPaths returns the paths of bundled templates in a JSON value, sorted and each once.
func builtinPaths(value any) (paths []string) {
	switch value := value.(type) {
	case string:
		if strings.HasPrefix(value, recipes.BuiltinPrefix) {
			return []string{value}
		}
	case map[string]any:
		for _, field := range value {
			paths = append(paths, builtinPaths(field)...)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
