//go:build integration && slow

package cli_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

func TestScaffoldedModulesRunOnACluster(t *testing.T) {
	t.Parallel()
	flags, source := recipeClusterFlags(t), newScaffoldFolder(t)
	source.write("crd.yaml", widgetCRD)
	crdtest.FromFile(t, clustertest.Start(t).Config, filepath.Join(source.dir, "crd.yaml"))
	for name, args := range map[string][]string{
		"init":   {"init", "Acme.Messaging/topics", "--property", "days=7", "--property", "owner"},
		"import": {"import", "Acme.Parts/widgets", "--crd", "widgets.example.com", "--kubeconfig", flags[2]},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newScaffoldFolder(t)
			e.env["RADIAL_TERRAFORM_PROGRAM"], e.env["RADIAL_TERRAFORM_MIRROR"] = tofutest.Program(t), tofutest.Mirror(t)
			e.radial(0, "module", slices.Concat([]string{"resource-type"}, args, []string{"--template-kind", "terraform", "--folder", e.dir})...)
			test := append([]string{"--run", "defaults", "--strict"}, flags...)
			if name == "import" { // No operator runs.
				const file, wait = "module/main.tf", `"radapp.io/ready-condition" = "any"`
				module, err := os.ReadFile(filepath.Join(e.dir, file))
				if err != nil {
					t.Fatal(err)
				}
				e.write(file, strings.Replace(string(module), wait, wait+`, "radapp.io/ready-timeout" = "1ms"`, 1))
				e.run(1, "did not become ready within 1ms: waiting for its operator", test...)
				e.write(file, strings.Replace(string(module), wait, `"radapp.io/ready-condition" = "none"`, 1))
			}
			e.run(0, "passed: 1,", test...)
		})
	}
}
