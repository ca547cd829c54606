package module

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// LockFile is the name of the file that pins a configuration's providers.
const LockFile = ".terraform.lock.hcl"

// ReadLock returns the entries of a lock file by the full address of their provider. Each is the text of a block's body.
func ReadLock(lock []byte) (map[string][]byte, error) {
	f, err := parse(LockFile, lock)
	if err != nil {
		return nil, err
	}
	entries := map[string][]byte{}
	for _, block := range f.Body.(*hclsyntax.Body).Blocks {
		if block.Type == "provider" && len(block.Labels) == 1 {
			entries[strings.ToLower(block.Labels[0])] = lock[block.OpenBraceRange.Start.Byte:block.CloseBraceRange.End.Byte]
		}
	}
	return entries, nil
}

// adaptLock repeats the entries that the other program wrote under the registry of this one. Otherwise the program would
// install the newest versions of those providers, or check none of their checksums. The two registries have different builds of
// HashiCorp's providers, so only their versions are repeated. unverified names those whose checksums were left out.
func (p Program) adaptLock(lock []byte) (_ []byte, unverified []string, _ error) {
	entries, err := ReadLock(lock)
	if err != nil {
		return nil, nil, err
	}
	lock = slices.Clone(lock)
	for _, source := range slices.Sorted(maps.Keys(entries)) {
		provider, foreign := strings.CutPrefix(source, p.other().Registry()+"/")
		own, entry := p.Registry()+"/"+provider, entries[source]
		if !foreign || entries[own] != nil {
			continue
		}
		if strings.HasPrefix(provider, "hashicorp/") && lockHashes().Match(entry) {
			entry, unverified = lockHashes().ReplaceAll(entry, nil), append(unverified, provider)
		}
		lock = fmt.Appendf(lock, "\nprovider %q %s\n", own, entry)
	}
	return lock, unverified, nil
}

var lockHashes = lazyregexp.New(`\bhashes\s*=\s*\[[^\]]*\]`)

// WithoutChecksums returns a lock file that pins only versions. It returns an invalid one unchanged.
func WithoutChecksums(lock []byte) []byte {
	f, err := parse(LockFile, lock)
	if err != nil {
		return lock
	}
	lock = slices.Clone(lock)
	for _, block := range slices.Backward(f.Body.(*hclsyntax.Body).Blocks) {
		if hashes := block.Body.Attributes["hashes"]; hashes != nil && block.Type == "provider" {
			lock = slices.Delete(lock, hashes.SrcRange.Start.Byte, hashes.SrcRange.End.Byte)
		}
	}
	return lock
}

// LocalNames returns the names under which the modules in an initialized working directory require providers, by the
// provider's full address. It skips the files that it cannot read.
func (p Program) LocalNames(dir fs.FS) map[string][]string {
	names := map[string][]string{}
	for _, installed := range installedModules(dir) {
		m, _ := p.readInstalled(dir, installed)
		for name, required := range m.Providers {
			source := p.Source(name, required)
			names[source] = append(names[source], name)
			slices.Sort(names[source])
		}
	}
	return names
}

// SetsProviderArgument reports whether a module in an initialized working directory has a provider block with the named argument.
func (p Program) SetsProviderArgument(dir fs.FS, name string) bool {
	return slices.ContainsFunc(installedModules(dir), func(installed string) bool {
		m, _ := p.readInstalled(dir, installed)
		return slices.Contains(m.providerArguments, name)
	})
}

// HasConstantSources reports whether the modules in an initialized working directory are known to name their modules and
// providers with constants. Otherwise the inputs of a run can decide what init installs.
func (p Program) HasConstantSources(dir fs.FS) bool {
	all := installedModules(dir)
	return len(all) > 0 && !slices.ContainsFunc(all, func(installed string) bool {
		m, complete := p.readInstalled(dir, installed)
		return !complete || m.computesSources
	})
}

// installedModules returns the directories of the modules that the root of an initialized working directory calls, at any depth.
func installedModules(dir fs.FS) (names []string) {
	var manifest struct{ Modules []struct{ Key, Dir string } }
	data, _ := fs.ReadFile(dir, ".terraform/modules/modules.json")
	_ = json.Unmarshal(data, &manifest)
	for _, installed := range manifest.Modules {
		if installed.Key != "" { // The root module has no key.
			names = append(names, path.Clean(installed.Dir))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// readInstalled reads the declarations of a module, and reports whether it could read all its files.
func (p Program) readInstalled(dir fs.FS, name string) (m *Module, complete bool) {
	m, files := newModule(nil), map[string]file{}
	entries, err := fs.ReadDir(dir, name)
	for _, entry := range entries {
		files[entry.Name()] = file{}
	}
	complete = err == nil
	for _, base := range p.configurations(files)["."] {
		if info, err := fs.Stat(dir, path.Join(name, base)); err != nil || !info.Mode().IsRegular() || info.Size() > maxFileBytes {
			complete = false
		} else if data, err := fs.ReadFile(dir, path.Join(name, base)); err != nil || m.readFile(base, data) != nil {
			complete = false
		}
	}
	return m, complete
}
