package terraform

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// providerBlocks holds the arguments of provider blocks by the name of their provider.
type providerBlocks = map[string][]object

// defaultProviders returns the blocks for the cloud providers that an environment does not configure. The kubernetes
// provider needs none, because the process's environment configures it.
func defaultProviders(c recipe.Context) providerBlocks {
	defaults := providerBlocks{"azurerm": {{"features": object{}}}}
	if c.Azure != nil {
		defaults["azurerm"][0]["subscription_id"] = c.Azure.Subscription.SubscriptionID
	}
	if c.AWS != nil {
		defaults["aws"] = []object{{"region": c.AWS.Region}}
	}
	return defaults
}

// ownProviders returns the blocks for the providers that the module itself requires. Those that only the modules it calls
// or the state require are known after init.
func ownProviders(m *module.Module, configured, defaults providerBlocks) providerBlocks {
	blocks := providerBlocks{}
	for name := range m.Providers {
		if len(configured[name]) > 0 {
			blocks[name] = configured[name]
		} else if defaults[name] != nil {
			blocks[name] = defaults[name]
		}
	}
	return blocks
}

// duplicateSuffix ends the local name of a provider whose name in the settings belongs to another provider of the root.
var duplicateSuffix = lazyregexp.New(`-radial\d+$`)

func settingsName(localName string) string { return duplicateSuffix().ReplaceAllString(localName, "") }

// nameOf returns the local name of a provider in the root, or "" if it has none.
func (r *rootModule) nameOf(program module.Program, source string) string {
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(r.Provider)), slices.Sorted(maps.Keys(r.Terraform.Required))) {
		if program.Source(name, r.Terraform.Required[name]) == source {
			return name
		}
	}
	return ""
}

func (r *rootModule) uses(name string) bool {
	_, required := r.Terraform.Required[name]
	return required || r.Provider[name] != nil
}

// add requires a provider and configures it.
func (r *rootModule) add(name, source string, blocks []object) {
	local := name
	for n := 2; r.uses(local); n++ {
		local = fmt.Sprintf("%s-radial%d", name, n)
	}
	if r.Terraform.Required == nil {
		r.Terraform.Required = map[string]module.Provider{}
	}
	r.Terraform.Required[local] = module.Provider{Source: source}
	r.configure(local, blocks)
}

// providerChoice holds what decides the configuration of the providers that the module does not require itself.
type providerChoice struct {
	program              module.Program
	configured, defaults providerBlocks
	// localNames holds the names that the called modules use, by the provider's source.
	localNames map[string][]string
	// lastRoot and lastConfigured are those of the last apply.
	lastRoot       rootModule
	lastConfigured providerBlocks
	// manages reports whether the state has resources of a provider.
	manages func(source string) bool
}

// complete adds the providers with the given sources to the root. A provider gets the environment's blocks under the name
// that it had in the last apply, under a name that a called module gives it, or under its type.
func (c providerChoice) complete(root *rootModule, sources []string) error {
	own := rootModule{Provider: maps.Clone(root.Provider)}
	own.Terraform.Required = maps.Clone(root.Terraform.Required)
	for _, source := range sources {
		names := slices.DeleteFunc(append(slices.Clone(c.localNames[source]), path.Base(source)), own.uses)
		lastLocal := c.lastRoot.nameOf(c.program, source)
		last := settingsName(lastLocal)
		if last != "" {
			names = slices.Insert(names, 0, last)
		}
		i := slices.IndexFunc(names, func(name string) bool { return len(c.configured[name]) > 0 })
		switch hadBlocks := c.lastRoot.Provider[lastLocal] != nil; {
		case i >= 0:
			root.add(names[i], source, c.configured[names[i]])
		case hadBlocks && len(c.lastConfigured[last]) > 0 && c.localNames[source] == nil && c.manages(source):
			// With its defaults the provider would look elsewhere, find nothing, and forget the resources.
			return fmt.Errorf("the module no longer uses the provider %s, and the environment no longer configures it, but the state "+
				"has its resources: configure %q in the environment again until a run has destroyed them", source, last)
		case hadBlocks && c.defaults[last] != nil:
			root.add(last, source, c.defaults[last])
		case c.localNames[source] != nil && c.defaults[path.Base(source)] != nil && !c.manages(source):
			// Resources that were created without the defaults may be in another region.
			root.add(path.Base(source), source, c.defaults[path.Base(source)])
		}
	}
	return nil
}

// completeRoot adds what init does not need to the root.
func (w *workspace) completeRoot(ctx context.Context) error {
	return w.editRoot(func(root *rootModule) error {
		if w.module != nil && len(w.module.Imports) > 0 {
			if err := w.dir.WriteFile(importsFile, w.Imports, 0o600); err != nil {
				return dirError(err)
			}
		}
		if call, ok := root.Module[moduleName].(object); ok && call[lineageVariable] == "" {
			call[lineageVariable] = w.state.Lineage()
			delete(w.unmarked, lineageVariable)
		}
		return w.configureProviders(ctx, root)
	})
}

// configureProviders completes the root after init, whose lock file names every provider that a module or the state
// requires. The additions need no second init, because they require no other provider.
func (w *workspace) configureProviders(ctx context.Context, root *rootModule) error {
	for name := range root.Provider { // A deletion may have newer secrets than the stored root.
		if blocks := w.Settings.Providers[settingsName(name)]; len(blocks) > 0 {
			root.configure(name, blocks)
		}
	}
	lock, _ := w.dir.ReadFile(module.LockFile) // The program needs none without providers.
	installed, err := module.ReadLock(lock)
	if err != nil {
		return dirError(err)
	}
	sources := slices.Sorted(maps.Keys(installed))
	w.warnUnpinned(sources)
	c := providerChoice{program: w.driver.program, configured: w.Settings.Providers, defaults: w.defaults, manages: w.state.Manages}
	missing := slices.DeleteFunc(slices.Clone(sources), func(source string) bool { return root.nameOf(c.program, source) != "" })
	if len(missing) > 0 {
		c.localNames = c.program.LocalNames(w.dir)
		if c.lastRoot, c.lastConfigured, err = w.lastProviders(ctx); err != nil {
			return err
		}
		if err := c.complete(root, missing); err != nil {
			return core.Errorf(core.CodeRecipeInvalid, "%s: %w", w.Recipe, err)
		}
	}
	w.signIns.env = append(w.signIns.env, w.withoutRegistrations(installed)...)
	return w.signIn(ctx, root, sources)
}

// lastProviders returns the root and the environment's provider blocks of the last apply. Both are empty if there was none.
func (w *workspace) lastProviders(ctx context.Context) (root rootModule, configured providerBlocks, err error) {
	stored, err := w.state.StoredConfiguration(ctx)
	var last configuration
	if err != nil || json.Unmarshal(stored, &last) != nil {
		return root, nil, err
	}
	_ = json.Unmarshal(tfstate.PackedFile(last.Files, rootFile), &root)
	return root, last.Settings.Providers, nil
}

// warnUnpinned names the installed providers that the module's lock file lacks, if it has one.
func (w *workspace) warnUnpinned(installed []string) {
	if w.module == nil || w.module.Lock == nil {
		return
	}
	if unverified := w.module.Unverified; len(unverified) > 0 {
		w.warnings = append(w.warnings, fmt.Sprintf("the module's %s pins the versions of %s but not their checksums, because "+
			"OpenTofu and Terraform have different builds: run `providers lock` with the program that runs recipes, and publish "+
			"the module again", module.LockFile, strings.Join(unverified, ", ")))
	}
	pinned, _ := module.ReadLock(w.module.Lock)
	for _, source := range installed {
		if pinned[source] == nil {
			w.warnings = append(w.warnings, fmt.Sprintf("the module's %s does not pin the provider %s, so its newest allowed "+
				"version is used: run `tofu providers lock`, and publish the module again", module.LockFile, source))
		}
	}
}
