//go:build integration && slow

package terraform

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
)

// The file says which strings the module finds. The failing command keeps an apply from creating or importing any of them.
const unfinishedModule = `
variable "file" {}
import {
  for_each = jsondecode(file(var.file))
  to       = random_string.s[each.key]
  id       = each.value
}
resource "terraform_data" "first" {
  provisioner "local-exec" { command = "false" }
}
resource "random_string" "s" {
  for_each   = toset(concat(["created", "missing"], keys(jsondecode(file(var.file)))))
  length     = 3
  depends_on = [terraform_data.first]
}`

func TestDeletionImportsOnlyWhatAnUnfinishedRunHasCreated(t *testing.T) {
	forBothPrograms(t, unfinishedModule, func(f *fixture) {
		// The sandbox lets the program read the mirror.
		mirror := publicDir(f.T)
		for _, registry := range []string{"registry.opentofu.org", "registry.terraform.io"} {
			provider := filepath.Join(registry, "hashicorp", "random")
			check(f.T, os.CopyFS(filepath.Join(mirror, provider), os.DirFS(filepath.Join(f.options.Mirror, provider))))
		}
		file := filepath.Join(mirror, "found")
		f.options.Mirror, f.run.Parameters = mirror, object{"file": file}
		importPending := func(found string) error {
			check(f.T, os.WriteFile(file, []byte(found), 0o644))
			d, q := f.deletion()
			return d.ImportPending(f.ctx, q)
		}

		_, err := f.execute()
		wantError(f.T, err, core.CodeRecipeDeployment, "plan failed")
		check(f.T, importPending("invalid"))
		check(f.T, importPending("{}"))

		_, err = f.execute()
		wantError(f.T, err, core.CodeRecipeDeployment, "apply failed")
		d, q := f.deletion()
		if changes, err := d.PreviewDelete(f.ctx, q); !strings.Contains(fmt.Sprint(changes), `s["created"]`) {
			f.Errorf("the preview lacks the pending resource: %v, error %v", changes, err)
		}
		wantError(f.T, importPending("invalid"), core.CodeRecipeDeletion, "cannot look for")
		check(f.T, importPending(`{"created": "abc", "foreign": "xyz"}`))

		d, run := f.next()
		s, err := d.o.State.OpenReadOnly(f.ctx, run)
		check(f.T, err)
		wantJSON(f.T, tfstate.GeneratedTexts(s.State()), []string{"abc"})
		f.destroy()
		f.wantLog(`random_string.s["created"]: Destruction complete`)
	})
}
