// Command recipegen writes the generated files of the bundled recipes. It compiles each main.bicep into template.json, and copies
// what the Terraform modules of the servers share into their folders, each of which must be usable on its own. Run it with
// go generate ./recipes.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/recipes"
)

func main() {
	sources, _ := filepath.Glob("*/" + recipes.SourceFile) // The pattern is valid.
	for _, source := range sources {
		dir := filepath.Dir(source)
		if err := writeSharedFiles(dir); err != nil { // A source may load one of them.
			log.Fatalf("cannot write the shared files of the recipe %s: %v", dir, err)
		}
		if err := compile(dir); err != nil {
			log.Fatalf("cannot compile the recipe %s: %v", dir, err)
		}
	}
}

// compile writes the template of a folder. It has no source map, so comments and formatting do not change its digest.
func compile(dir string) error {
	o := workspace.Options{FS: os.DirFS("."), Extension: biceptypes.Builtin}
	result, err := workspace.Compile(context.Background(), dir+"/"+recipes.SourceFile, o)
	if err != nil {
		return err
	}
	if len(result.Findings) > 0 {
		return fmt.Errorf("it has errors or warnings: run radial bicep lint recipes/%s/%s", dir, recipes.SourceFile)
	}
	return os.WriteFile(filepath.Join(dir, recipes.TemplateFile), append(result.Template, '\n'), 0o644)
}
