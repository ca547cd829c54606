package scaffold

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/radial-project/radial/recipes"
)

// BundledNames returns the names of the bundled recipes that have a source in Bicep.
func BundledNames() (names []string) {
	sources, _ := fs.Glob(recipes.Files(), "*/"+recipes.SourceFile) // The pattern is valid.
	for _, source := range sources {
		names = append(names, path.Dir(source))
	}
	return names
}

// FromBundled returns a copy of a bundled recipe that needs no file outside its folder: the entry file, the scripts that it loads, the
// shared files and the test.
func FromBundled(name string) (Scaffold, error) {
	files := recipes.Files()
	entry, err := fs.ReadFile(files, name+"/"+recipes.SourceFile)
	if err != nil {
		return Scaffold{}, fmt.Errorf("there is no bundled recipe %q to start from: use one of %s", name, strings.Join(BundledNames(), ", "))
	}

	// The shared files move into the folder. They load the scripts that lie beside their own folder.
	entry = bytes.ReplaceAll(entry, []byte("'../"+recipes.SharedDir+"/"), []byte("'"+recipes.SharedDir+"/"))
	s := Scaffold{Files: []File{{recipes.SourceFile, entry}}}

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
