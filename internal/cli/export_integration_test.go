//go:build integration

package cli_test

import (
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

const exportedRecipe = `{"contentVersion": "1.0.0.0", "resources": [], "parameters": {
	"context": {"type": "object"}, "password": {"type": "securestring"}, "settings": {"type": "object"},
	"list": {"type": "array", "defaultValue": []}
}, "outputs": {"result": {"type": "object", "value": {"values": {"host": "example.test"}}}}}`

// exportedSecrets has the values of all sealed parameters in testdata/export/resources.yaml.
const exportedSecrets = `{
	"base.recipes.Applications.Core/extenders.parameters.password": "canary-of-pack",
	"new-family.recipeParameters.Applications.Core/extenders.settings.token": "canary-of-override",
	"old-family.recipes.Applications.Core/extenders.default.parameters.password": "canary-of-recipe",
	"old-family.recipes.Applications.Core/extenders.default.parameters.list": ["canary-in-list", 1],
	"old-family.recipes.Applications.Core/extenders.default.parameters.settings.token": "canary-in-object"
}`

// writeExported writes the resources of testdata/export/resources.yaml through the API. Each environment gets a resource before it
// gets its approval. It returns a function that describes those resources as a session has them.
func writeExported(s *session) (describe func(*session) string) {
	t, group := s.t, core.GroupID("default")
	s.write("recipe.json", exportedRecipe)
	text, err := os.ReadFile("testdata/export/resources.yaml")
	if err != nil {
		t.Fatal(err)
	}
	fill := strings.NewReplacer("$RECIPE", "file://"+filepath.Join(s.dir, "recipe.json"), "$GROUP", group.String())
	var resources []arm.Resource
	if err := document.Decode([]byte(fill.Replace(string(text))), &resources); err != nil {
		t.Fatal(err)
	}
	api := client.New(s.url, client.Options{})
	for _, r := range resources {
		id, approval := group.Resource(path.Dir(r.ID), path.Base(r.ID)), r.Properties["approval"]
		r.ID = ""
		delete(r.Properties, "approval")
		version := "2025-08-01-preview"
		if strings.HasPrefix(id.Type(), "Applications.") {
			version = "2023-10-01-preview"
		}
		if _, err := api.Put(t.Context(), id, version, r); err != nil {
			t.Fatal(err)
		}
		if approval != nil {
			s.run("resource create " + extenders + " in-" + id.Name() + " -e " + id.Name())
			s.run("env update " + id.Name() + " --approval " + approval.(string))
		}
	}
	return func(s *session) (all string) {
		for _, r := range resources {
			var stored arm.Resource
			if err := document.Unmarshal([]byte(s.run("resource show "+group.String()+"/providers/"+r.ID+" -o json")), &stored); err != nil {
				t.Fatal(err)
			}
			stored.SystemData = nil
			text, _ := json.Marshal(stored)
			all += string(text) + "\n"
		}
		return all
	}
}

func TestExportedEnvironmentsApplyWithoutAChange(t *testing.T) {
	s := newSession(t)
	describe := writeExported(s)
	file, stored := s.run("env export old-family new-family"), describe(s)
	if leak := regexp.MustCompile(`canary|status|provisioningState|systemData`).FindString(file); leak != "" {
		t.Errorf("the file has %q:\n%s", leak, file)
	}
	s.write("environments.bicep", file)
	s.write("secrets.json", exportedSecrets)
	s.write("others.json", strings.Replace(exportedSecrets, "canary-in-object", "another", 1))
	lint := s.start("bicep lint environments.bicep")
	lint.exits(0)
	if formatted := s.run("bicep format environments.bicep --stdout"); formatted != file || lint.err.String() != "" {
		t.Errorf("the linter says %q, and the formatter makes\n%s\nof\n%s", lint.err, formatted, file)
	}

	runs := func() (all string) {
		for _, name := range []string{"in-old-family", "in-new-family"} {
			all += s.run("operation list " + extenders + " " + name + " -o name")
		}
		return all
	}
	before := runs()
	s.run("deploy environments.bicep --what-if --exit-code")
	const stack = "stack apply environments -f environments.bicep"
	for i, apply := range []string{"deploy environments.bicep", stack, stack} {
		p := s.start(apply)
		if i == 1 { // That a stack begins to manage an environment is the only change to approve.
			p.err.await("waits for the approval")
			s.run("plan approve " + s.run("plan list -o name"))
		}
		p.exits(0)
		if got := describe(s); got != stored {
			t.Errorf("radial %s changed the resources to\n%s\nfrom\n%s", apply, got, stored)
		}
		if got := s.run("env export new-family old-family new-family"); got != file {
			t.Errorf("after radial %s, the export is\n%s\nwant\n%s", apply, got, file)
		}
	}
	// A preview compares sealed values, so these show that each has survived.
	s.run("stack what-if environments -f environments.bicep -p secrets=@secrets.json --exit-code")
	s.start("stack what-if environments -f environments.bicep -p secrets=@others.json --exit-code").exits(5)
	if after := runs(); after != before || strings.Count(after, "\n") != 2 {
		t.Errorf("the resources had the operations %q and now have %q, want the same two", before, after)
	}

	empty := &session{t: t, dir: t.TempDir()}
	empty.startServer()
	defer empty.stopServer()
	empty.write("environments.bicep", file)
	empty.write("secrets.json", exportedSecrets)
	empty.run("group create default")
	refused := empty.start("deploy environments.bicep")
	refused.exits(1)
	refused.err.await("send its value")
	empty.run("deploy environments.bicep -p secrets=@secrets.json")
	if got := describe(empty); got != stored {
		t.Errorf("the new installation has\n%s\nwant\n%s", got, stored)
	}
	if got := empty.run("env export --all"); got != file {
		t.Errorf("the new installation exports\n%s\nwant\n%s", got, file)
	}
}

// A write cannot retain a sensitive property, and a GET shows it as null. Export would have to ask for its value.
func TestExportedTypesHaveNoSensitiveProperty(t *testing.T) {
	s := newSession(t)
	for _, name := range []string{
		"Applications.Core/environments", "Radius.Core/environments", "Radius.Core/recipePacks", "Radius.Core/bicepSettings",
		"Radius.Core/terraformSettings",
	} {
		if schema := s.run("resource-type show " + name + " -o json"); strings.Contains(schema, "x-radius-sensitive") ||
			!strings.Contains(schema, `"properties"`) {
			t.Errorf("%s has no schema, or a sensitive property: teach radial env export to require it as a secret", name)
		}
	}
}
