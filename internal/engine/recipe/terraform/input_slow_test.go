//go:build integration && slow

package terraform

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

// write adds a file to the fixture's module.
func (f *fixture) write(name, content string) {
	name = filepath.Join(strings.TrimPrefix(f.run.Definition.Path, "file://"), name)
	check(f.T, os.MkdirAll(filepath.Dir(name), 0o755))
	check(f.T, os.WriteFile(name, []byte(content), 0o644))
}

func TestProviderThatOnlyAChildOrTheStateNamesIsConfigured(t *testing.T) {
	f := newFixture(t, `module "child" { source = "./child" }`)
	f.write("child/main.tf", "resource \"kubernetes_config_map_v1\" \"a\" {\nmetadata { name = \"a\" }\n}")
	var exists atomic.Bool
	cluster := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if w.Header().Set("Content-Type", "application/json"); r.Method != http.MethodGet {
			exists.Store(r.Method == http.MethodPost)
		} else if !exists.Load() {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		_, _ = io.WriteString(w, `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"default","uid":"1"}}`)
	}))
	defer cluster.Close()
	configured := object{"terraform": object{"providers": object{
		"kubernetes": []any{object{"host": cluster.URL}}, "postgresql": []any{object{"host": "unused"}},
	}}}
	f.configure(configured)
	f.apply()
	wantJSON(t, exists.Load(), true)

	f.run.Definition.Path = tofutest.Module(t, "")
	f.configure(object{})
	_, err := f.execute()
	wantError(t, err, core.CodeRecipeInvalid, `configure "kubernetes" in the environment again`)
	f.configure(configured)
	wantJSON(t, f.preview()["module.child.kubernetes_config_map_v1.a"].Action, change.Delete)
	f.apply()
	wantJSON(t, exists.Load(), false)
}

func TestLockFileOfTerraformPinsTheProvidersOfOpenTofu(t *testing.T) {
	f := newFixture(t, `resource "random_pet" "a" {}`)
	versions, _ := filepath.Glob(f.options.Mirror + "/registry.opentofu.org/hashicorp/random/*")
	lock := func(provider, hashes string) {
		f.write(module.LockFile, fmt.Sprintf("provider \"registry.terraform.io/%s\" {\nversion = %q\n%s\n}\n",
			provider, filepath.Base(versions[0]), hashes))
	}
	otherBuild := `hashes = ["h1:` + strings.Repeat("A", 43) + `="]`
	own := fmt.Sprintf("provider \"registry.opentofu.org/hashicorp/random\" {\nversion = %q\n%s\n}\n", filepath.Base(versions[0]), otherBuild)
	f.write(module.LockFile, own)
	_, err := f.execute()
	wantError(t, err, core.CodeRecipeDownload, "`tofu providers lock`")
	f.write(module.LockFile, "provider \"registry.terraform.io/hashicorp/random\" {\nversion = \"0.0.1\"\n"+otherBuild+"\n}\n")
	_, err = f.execute()
	wantError(t, err, core.CodeRecipeDownload, "0.0.1")
	lock("hashicorp/random", otherBuild)
	if got := fmt.Sprint(f.apply().Warnings); !strings.Contains(got, "versions of hashicorp/random but not their checksums") {
		t.Errorf("the warnings are %s, want one about the checksums of the other build", got)
	}
	lock("hashicorp/random", "")
	wantJSON(t, f.apply().Warnings, nil)
	lock("acme/other", "")
	if got := fmt.Sprint(f.apply().Warnings); !strings.Contains(got, "does not pin the provider registry.opentofu.org/hashicorp/random") {
		t.Errorf("the warnings are %s, want one about the provider that is not pinned", got)
	}
}

func TestPreviewKnowsTheOutputsOrCallsThemUnknown(t *testing.T) {
	f := newFixture(t, `output "result" { value = { values = { host = "a" }, secrets = { key = "b" } } }`)
	d, run := f.next()
	preview, err := d.Preview(f.ctx, run)
	check(t, err)
	if preview.Result == nil || len(preview.Changes) > 0 {
		t.Fatalf("got %+v, want only a result", preview)
	}
	wantJSON(t, []any{preview.Result.Values, preview.Result.Secrets}, []any{object{"host": "a"}, object{"key": "b"}})
	f.write("main.tf", `output "result" { value = { values = { host = "a", time = timestamp() } } }`)
	wantJSON(t, f.preview()["outputs"].Action, change.Unknown)

	d, run = f.next()
	preview, err = d.Preview(f.ctx, run)
	check(t, err)
	wantJSON(t, preview.Names.Always, object{"host": true, "time": true})
}

func TestDeadEndsNameTheWayOut(t *testing.T) {
	t.Run("provider block of an earlier module", func(t *testing.T) {
		f := newFixture(t, "provider \"random\" { alias = \"own\" }\nresource \"random_pet\" \"a\" { provider = random.own }")
		f.apply()
		f.write("main.tf", "")
		_, err := f.execute()
		wantError(t, err, core.CodeRecipeDeployment, "has been removed. Only the configuration")
	})
	t.Run("prevent_destroy", func(t *testing.T) {
		f := newFixture(t, "resource \"terraform_data\" \"a\" {\nlifecycle { prevent_destroy = true }\n}")
		f.apply()
		wantError(t, f.delete(), core.CodeRecipeDeletion, "to be destroyed. A deletion uses the module of the last successful run")
		f.write("main.tf", `resource "terraform_data" "a" {}`)
		f.apply()
		f.destroy()
	})
	t.Run("state of a newer format", func(t *testing.T) {
		f := newFixture(t, "")
		d, run := f.next()
		s, err := d.o.State.Open(f.ctx, run)
		check(t, err)
		s.ServeHTTP(httptest.NewRecorder(),
			httptest.NewRequest(http.MethodPost, "/", strings.NewReader(`{"version":99,"serial":1,"lineage":"a"}`)))
		_, err = s.Finish(f.ctx, nil)
		check(t, err)
		_, err = f.execute()
		wantError(t, err, core.CodeRecipeDownload, "A newer OpenTofu or Terraform wrote the state")
	})
}
