package scaffold

import (
	"bytes"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/recipes"
)

// OriginFile records of which recipe and version a folder is a copy. Users do not edit it, so it never conflicts in a merge.
const OriginFile = "origin.yaml"

const originFormat = `# This folder is a copy of a recipe of Radial. To merge a later version into it, see docs/guides/adapt-a-recipe.md.
recipe: %s
version: %q
template: %s
`

// BundledNames returns the names of the bundled recipes that can be copied, which are those of the products.
func BundledNames() (names []string) {
	for _, p := range product.All {
		if p.Name != "" {
			names = append(names, p.Name)
		}
	}
	slices.Sort(names)
	return names
}

// FromBundled returns a copy of a bundled recipe that needs no file outside its folder: the entry file, the scripts that it loads, the
// shared files, the test and the record of its origin.
func FromBundled(name string) (Scaffold, error) {
	if !slices.Contains(BundledNames(), name) {
		return Scaffold{}, fmt.Errorf("there is no bundled recipe %q to start from: use one of %s", name, strings.Join(BundledNames(), ", "))
	}
	files := recipes.Files()
	entry, err := fs.ReadFile(files, name+"/"+recipes.SourceFile)
	if err != nil {
		return Scaffold{}, err
	}

	// The shared files move into the folder. They load the scripts that lie beside their own folder.
	entry = bytes.ReplaceAll(entry, []byte("'../"+recipes.SharedDir+"/"), []byte("'"+recipes.SharedDir+"/"))
	origin := fmt.Appendf(nil, originFormat, name, core.Version, recipes.Recipe{Dir: name}.Path())
	s := Scaffold{Files: []File{{recipes.SourceFile, entry}, {OriginFile, origin}}}

	for _, pattern := range []string{name + "/" + TestFile, name + "/*.sh", "*.sh", recipes.SharedDir + "/*"} {
		matches, _ := fs.Glob(files, pattern) // The name is that of a folder, so the pattern is valid.
		for _, match := range matches {
			copied, isOwn := strings.CutPrefix(match, name+"/")
			if isOwn && copied != TestFile && !bytes.Contains(entry, []byte("'"+copied+"'")) {
				continue // Only the command line runs this script.
			}

			content, err := fs.ReadFile(files, match)
			if err != nil {
				return Scaffold{}, err
			}
			s.Files = append(s.Files, File{copied, content})
		}
	}
	return s, nil
}
