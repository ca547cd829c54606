package workspace

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"

	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	configName = "bicepconfig.json"
	// maxConfigChain limits a chain of configuration files that extend each other.
	maxConfigChain = 64
)

// config is a bicepconfig.json, merged with the files that it extends and with the defaults.
type config struct {
	// path is empty for the defaults.
	path       string
	compiler   bicep.Config
	aliases    map[string]registryAlias
	extensions map[string]setting
	// mocks maps an alias to the directory of .bicep files that replaces its registry.
	mocks map[string]setting
	// formatting lists the settings of the formatter, those of an extended file first.
	formatting []formatting
}

// setting is a value that may be a path, with the file to which that path is relative.
type setting struct{ from, value string }

type registryAlias struct{ Registry, ModulePath string }

// configFile is the part of one bicepconfig.json that Radial reads.
type configFile struct {
	bicep.Config
	Extends           string
	Formatting        any
	Extensions        map[string]string
	ModuleAliases     struct{ Br map[string]registryAlias }
	ModuleAliasesMock struct {
		Br map[string]struct{ MapToFilePath string }
	}
}

func defaultConfig() *config {
	return &config{
		aliases:    map[string]registryAlias{"public": {"mcr.microsoft.com", "bicep"}},
		extensions: map[string]setting{}, mocks: map[string]setting{},
	}
}

// config returns the configuration in dir or in the nearest of its parents.
func (h *host) config(dir string) (*config, error) {
	return h.configs.get(dir, func() (*config, error) {
		path := filepath.Join(dir, configName)
		switch {
		case h.files.exists(path):
			return h.readConfig(path, nil)
		case dir == filepath.Dir(dir):
			return defaultConfig(), nil
		case within(h.root, dir):
			h.inputs[path] = true
		}
		return h.config(filepath.Dir(dir))
	})
}

// readConfig reads a configuration file that the files in chain extend.
func (h *host) readConfig(path string, chain []string) (*config, error) {
	name := h.displayName(path)
	raw, err := h.ReadFile(path)
	if err != nil {
		return nil, errorf(diag.UnreadableConfig, "cannot read the configuration: %v", err)
	}
	var file configFile
	if err := document.DecodeJSON(raw, &file); err != nil {
		if document.DecodeJSON(raw, new(any)) != nil {
			return nil, errorf(diag.ConfigNotJSON, "cannot read %s: %v", name, err)
		}
		return nil, errorf(diag.InvalidConfig, "%s is not a valid configuration: %v", name, err)
	}
	c := defaultConfig()
	switch {
	case filepath.IsAbs(file.Extends):
		return nil, errorf(diag.ConfigExtendsAbsolutePath, `%s extends an absolute path: make "extends" relative`, name)
	case slices.Contains(chain, path):
		return nil, errorf(diag.ConfigCycle, `%s extends itself: remove "extends" from one file of the cycle`, name)
	case len(chain) == maxConfigChain:
		return nil, errorf(diag.ConfigChainTooLong, "more than %d configuration files extend each other: merge some of them", maxConfigChain)
	case file.Extends != "":
		base, err := h.localPath(path, file.Extends)
		if err != nil {
			return nil, err
		}
		if c, err = h.readConfig(base, append(chain, path)); err != nil {
			return nil, err
		}
	}
	c.override(path, file)
	return c, nil
}

// override applies the settings of the file at path. Objects are merged, and other values are replaced.
func (c *config) override(path string, file configFile) {
	c.path = path
	for name, value := range file.Extensions {
		c.extensions[name] = setting{path, value}
	}
	for name, mock := range file.ModuleAliasesMock.Br {
		c.mocks[name] = setting{path, mock.MapToFilePath}
	}
	for name, alias := range file.ModuleAliases.Br {
		base := c.aliases[name]
		c.aliases[name] = registryAlias{cmp.Or(alias.Registry, base.Registry), cmp.Or(alias.ModulePath, base.ModulePath)}
	}
	if file.Formatting != nil {
		c.formatting = append(c.formatting, formatting{path, file.Formatting})
	}
	if file.ImplicitExtensions != nil {
		c.compiler.ImplicitExtensions = file.ImplicitExtensions
	}
	c.compiler.Features = merged(c.compiler.Features, file.Features)
	linter, changes := &c.compiler.Analyzers.Core, file.Analyzers.Core
	for name, rule := range changes.Rules {
		changes.Rules[name] = merged(linter.Rules[name], rule)
	}
	linter.Enabled, linter.Rules = cmp.Or(changes.Enabled, linter.Enabled), merged(linter.Rules, changes.Rules)
}

// merged adds changes to base, which may be nil, and returns it.
func merged[V any](base, changes map[string]V) map[string]V {
	if base == nil {
		return changes
	}
	maps.Copy(base, changes)
	return base
}
