package recipes_test

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/recipes"
)

func TestEveryBicepFileCompilesByItselfWithTheTypesOfKubernetes(t *testing.T) {
	files, _ := fs.Glob(recipes.Files(), "*/*.bicep") // The pattern is valid.
	if !slices.Contains(files, "redis/"+recipes.SourceFile) {
		t.Fatalf("got the files %v, want the source of Redis among them", files)
	}

	for _, file := range files {
		result, err := workspace.Compile(t.Context(), file, workspace.Options{FS: recipes.Files(), Extension: biceptypes.Builtin})
		if err != nil {
			t.Fatal(err)
		}
		if len(result.Findings) > 0 {
			t.Errorf("%s has the findings %+v, want none", file, result.Findings)
		}

		dir := path.Dir(file)
		if path.Base(file) == recipes.SourceFile && string(result.Template)+"\n" != string(recipes.Recipe{Dir: dir}.Template()) {
			t.Errorf("the template of %s is not compiled from its source: run go generate ./recipes", dir)
		}
	}
}

func TestEveryServerDeclaresItsProductOutsideItsPods(t *testing.T) {
	for _, f := range entryFiles(t) {
		r := podtest.NewRecipe(t, f.dir, typeOf(f.dir), "db")
		declared := r.Deploy(map[string]any{"secretName": "login"}, nil).Definition.Product

		var labelled []string
		for _, o := range slices.Concat(r.Objects("StatefulSet"), r.Objects("ConfigMap")) {
			if core.StringAt(o, "metadata", "labels", product.Label) == f.dir {
				labelled = append(labelled, core.StringAt(o, "metadata", "name"))
			}
		}
		if declared != f.dir || !slices.Equal(labelled, []string{r.Name, product.Backup.NameFor(r.Name)}) {
			t.Errorf("%s declares %q and labels %v, want itself, its StatefulSet and its backup settings", f.dir, declared, labelled)
		}
		if strings.Contains(fmt.Sprint(r.Objects("StatefulSet")[0]["spec"]), product.Label) {
			t.Errorf("%s has the label in the spec of its StatefulSet", f.dir)
		}
	}
}

// entryFile is the source of a server without its imports and the section of its product.
type entryFile struct {
	dir, repeated string
	// hasPeers and verifies say whether the server has replicas, and can verify its backups.
	hasPeers, verifies bool
}

var (
	ownPart     = regexp.MustCompile(`(?s)^.*?\nextension |// ---- The product ----\n.*?// ---- The server ----\n`)
	declaration = regexp.MustCompile(`(?m)^(?:@.*\n|#.*\n)*(?:param|var|resource|output) (\w+).*\n(?:[ }\])].*\n)*`)
)

func entryFiles(t *testing.T) (all []entryFile) {
	scripts, _ := fs.Glob(recipes.Files(), "*/*.sh")    // The pattern is valid.
	starts, _ := fs.Glob(recipes.Files(), "*/start.sh") // The pattern is valid.
	for _, start := range starts {
		dir := path.Dir(start)
		text, err := fs.ReadFile(recipes.Files(), dir+"/"+recipes.SourceFile)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, entryFile{
			dir: dir, repeated: ownPart.ReplaceAllString(string(text), ""),
			hasPeers: slices.Contains(scripts, dir+"/ready.sh"), verifies: slices.Contains(scripts, dir+"/verify.sh"),
		})
	}
	return all
}

// declarations returns the repeated declarations by their names, without the order that only a server with peers needs.
func (f entryFile) declarations() map[string]string {
	all := map[string]string{}
	for _, match := range declaration.FindAllStringSubmatch(f.repeated, -1) {
		all[match[1]] = strings.NewReplacer("  dependsOn: [peers]\n", "", "[secret, serverScripts]", "[serverScripts]").Replace(match[0])
	}
	return all
}

// Imports cannot carry parameters or resources, so each entry file repeats them.
func TestTheRepeatedPartsOfTheServersAreEqual(t *testing.T) {
	withPeers := strings.Fields(`writer checkedSettings rolloutEnv peers serverImage clientImage rotationRefusal rotation
		peersEnv startEnv ownEnv podInputs record recipeWarning problems kept serverEnv podAnnotations`)
	withVerification := strings.Fields(`backupVerifySchedule backupVerifyDisk backupVerifyMemory unprivilegedOwner verifyPod
		verify backupProblems backupSettings`)

	files := entryFiles(t)
	for i, a := range files {
		for _, b := range files[:i] {
			var mayDiffer []string
			if a.hasPeers != b.hasPeers {
				mayDiffer = append(mayDiffer, withPeers...)
			}
			if a.verifies != b.verifies {
				mayDiffer = append(mayDiffer, withVerification...)
			}

			inA, inB := a.declarations(), b.declarations()
			for _, name := range mayDiffer {
				delete(inA, name)
				delete(inB, name)
			}
			diff := cmp.Diff(inA, inB)
			if len(mayDiffer) == 0 {
				diff = cmp.Diff(a.repeated, b.repeated)
			}
			if diff != "" {
				t.Errorf("the repeated parts differ (-%s +%s):\n%s", a.dir, b.dir, diff)
			}
		}
	}
}
