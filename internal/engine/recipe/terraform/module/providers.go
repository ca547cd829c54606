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
	"github.com/radial-project/radial/internal/core/lazyregexp"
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

// LocalNames returns the names under which the modules in an initialized working directory require providers, by the
// provider's full address. It skips the files that it cannot read.
func (p Program) LocalNames(dir fs.FS) map[string][]string {
	var manifest struct{ Modules []struct{ Key, Dir string } }
	data, _ := fs.ReadFile(dir, ".terraform/modules/modules.json")
	_ = json.Unmarshal(data, &manifest)
	names, seen := map[string][]string{}, map[string]bool{}
	for _, installed := range manifest.Modules {
		if installed.Key == "" || seen[installed.Dir] { // The root module has no key.
			continue
		}
		seen[installed.Dir] = true
		for name, required := range p.readInstalled(dir, path.Clean(installed.Dir)).Providers {
			source := p.Source(name, required)
			names[source] = append(names[source], name)
			slices.Sort(names[source])
		}
	}
	return names
}

func (p Program) readInstalled(dir fs.FS, name string) *Module {
	m, files := newModule(nil), map[string]file{}
	entries, _ := fs.ReadDir(dir, name)
	for _, entry := range entries {
		files[entry.Name()] = file{}
	}
	for _, base := range p.configurations(files)["."] {
		if info, err := fs.Stat(dir, path.Join(name, base)); err == nil && info.Mode().IsRegular() && info.Size() <= maxFileBytes {
			data, _ := fs.ReadFile(dir, path.Join(name, base))
			_ = m.readFile(base, data)
		}
	}
	return m
}
