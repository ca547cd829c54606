//go:build integration && slow

package terraform

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

// startBatch makes the next previews one batch, and starts the count of wantInits.
func (f *fixture) startBatch() { f.run.Request.Batch, f.log = &extension.RunCache{}, "" }

func (f *fixture) wantInits(want int) {
	f.Helper()
	if got := strings.Count(f.log, "initializing "); got != want {
		f.Errorf("the batch has run init %d times, want %d:\n%s", got, want, f.log)
	}
}

// forgetState makes the next runs those of a new resource.
func (f *fixture) forgetState() {
	f.run.State, f.inventory = recipe.NewMemoryState(), map[string]core.Output{}
}

func TestPlansOfABatchShareOneInitButNoFiles(t *testing.T) {
	forBothPrograms(t, "", func(f *fixture) {
		m := f.useNetworkMirror(object{})
		var fetches atomic.Int32
		registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fetches.Add(1)
			// Each plan edits the module that it calls. A later plan that got the edit would have another resource.
			writeZip(w, "main.tf", []byte(`
variable "name" {}
module "called" { source = "`+m.URL+`/called.zip" }
data "external" "edit" {
  program = ["sh", "-c", "echo 'resource \"terraform_data\" \"b\" {}' >.terraform/modules/recipe.called/b.tf && echo {}"]
}
output "name" { value = var.name }`))
		}))
		defer registry.Close()
		f.run.Definition.Path, f.run.Definition.PlainHTTP = registry.URL+"/module.zip", true
		f.startBatch()
		f.options.Concurrency = 4 // The third plan starts when another has ended.
		d, run := f.next()
		var plans sync.WaitGroup
		for _, name := range []string{"a", "b", "c"} {
			plans.Go(func() {
				run := run
				run.Record, run.Parameters = nil, object{"name": name}
				preview, err := d.Preview(f.ctx, run)
				if err != nil || len(preview.Changes) != 1 || preview.Result == nil || preview.Result.Values["name"] != name {
					f.Errorf("got %+v and %v, want one change and the name %s", preview, err, name)
				}
			})
		}
		plans.Wait()
		f.wantInits(1)
		wantJSON(f.T, []int32{fetches.Load(), m.modules.Load(), m.providers.Load()}, []int{1, 1, 1})
	})
}

func TestPlanUsesItsOwnStateAndTheProvidersThatItNeeds(t *testing.T) {
	forBothPrograms(t, `resource "random_pet" "old" {}`, func(f *fixture) {
		f.apply()
		state, inventory := f.run.State, f.inventory
		f.run.Definition.Path = tofutest.Module(f.T, `resource "terraform_data" "new" {}`)
		f.startBatch()
		f.forgetState()
		wantJSON(f.T, len(f.preview()), 1)
		f.run.State, f.inventory = state, inventory
		for range 2 {
			wantJSON(f.T, f.preview()["random_pet.old"].Action, change.Delete)
		}
		f.wantInits(2)
	})
}

func TestInitIsSharedOnlyWithinOneEnvironmentAndItsSettings(t *testing.T) {
	f := newFixture(t, `resource "terraform_data" "a" {}`)
	f.startBatch()
	f.preview()
	f.preview()
	f.wantInits(1)
	f.run.Context.Environment.ID = core.GroupID("other").Resource("Applications.Core/environments", "test").String()
	f.preview()
	f.wantInits(2)
	f.configure(object{"env": object{"NAME": "value"}})
	f.preview()
	f.wantInits(3)
	f.startBatch()
	f.preview()
	f.wantInits(1)
}

func TestInitIsNotSharedIfAParameterSelectsAModule(t *testing.T) {
	f := newFixture(t, `
variable "name" {}
module "called" { source = "./${var.name}" }`)
	f.startBatch()
	for _, name := range []string{"a", "b"} {
		dir := filepath.Join(strings.TrimPrefix(f.run.Definition.Path, "file://"), name)
		check(t, os.Mkdir(dir, 0o755))
		check(t, os.WriteFile(dir+"/main.tf", fmt.Appendf(nil, `resource "terraform_data" %q {}`, name), 0o644))
	}
	for _, name := range []string{"a", "b"} {
		f.run.Parameters = object{"name": name}
		wantJSON(t, f.preview()["module.called.terraform_data."+name].Action, change.Create)
	}
	f.wantInits(2)
}

// init unpacks the archives of a mirror into its own directory, so a batch shares them through the cache.
func TestBatchVerifiesAProviderAgainWhenItsFilesChange(t *testing.T) {
	f := newFixture(t, usesExternal)
	programs, _ := filepath.Glob(f.options.Mirror + "/registry.opentofu.org/hashicorp/external/*/*/terraform-provider-*")
	provider, err := os.ReadFile(programs[0])
	check(t, err)
	var archive bytes.Buffer
	writeZip(&archive, "terraform-provider-external", provider)
	f.options.Mirror = publicDir(t)
	dir := f.options.Mirror + "/registry.opentofu.org/hashicorp/external"
	check(t, os.MkdirAll(dir, 0o755))
	check(t, os.WriteFile(fmt.Sprintf("%s/terraform-provider-external_2.0.0_%s_%s.zip", dir, runtime.GOOS, runtime.GOARCH),
		archive.Bytes(), 0o644))
	f.startBatch()
	f.preview()
	f.preview()
	f.wantInits(1)
	cached, _ := filepath.Glob(f.options.Dir + "/plugins-*/*/terraform-provider-*")
	if len(cached) != 1 {
		t.Fatalf("the cache has %v, want one provider", cached)
	}
	check(t, os.Truncate(cached[0], 1000))
	f.preview()
	f.preview()
	f.wantInits(2)
}

func TestEachPlanOfABatchRefusesAProviderWithAnotherChecksum(t *testing.T) {
	f := newFixture(t, usesExternal)
	versions, _ := filepath.Glob(f.options.Mirror + "/registry.opentofu.org/hashicorp/external/*")
	lock := fmt.Sprintf("provider \"registry.opentofu.org/hashicorp/external\" {\nversion = %q\nhashes = [\"h1:%s=\"]\n}\n",
		filepath.Base(versions[0]), strings.Repeat("A", 43))
	check(t, os.WriteFile(strings.TrimPrefix(f.run.Definition.Path, "file://")+"/.terraform.lock.hcl", []byte(lock), 0o644))
	f.startBatch()
	for range 2 {
		d, run := f.next()
		_, err := d.Preview(f.ctx, run)
		wantError(t, err, core.CodeRecipeDownload, "checksums")
	}
}
