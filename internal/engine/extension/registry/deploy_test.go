//go:build integration

package registry

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
)

// filesTemplate reads an existing file, creates two dependent files and archives them.
const filesTemplate = `{
  "$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
  "contentVersion": "1.0.0.0", "languageVersion": "2.0",
  "parameters": {"passphrase": {"type": "securestring"}, "directory": {"type": "string"}},
  "imports": {"files": {"provider": "Files", "version": "1.0.0",
    "config": {"directory": "[parameters('directory')]", "passphrase": "[parameters('passphrase')]"}}},
  "resources": {
    "seed": {"import": "files", "type": "File", "existing": true, "properties": {"path": "seed.txt"}},
    "first": {"import": "files", "type": "File",
      "properties": {"path": "out/first.txt", "content": "[concat('seed is ', reference('seed').content)]"}},
    "second": {"import": "files", "type": "File",
      "properties": {"path": "out/second.txt", "content": "[concat('first is ', string(reference('first').size))]"}},
    "all": {"import": "files", "type": "Archive", "dependsOn": ["second"], "properties": {"path": "all.tgz", "folder": "out"}}
  },
  "outputs": {"sum": {"type": "string", "value": "[reference('first').sha256]"},
    "size": {"type": "int", "value": "[reference('all').size]"}}
}`

// journal collects the outputs that the engine records.
type journal struct {
	mu   sync.Mutex
	rows map[string]core.Output
	all  strings.Builder
}

func (j *journal) record(_ context.Context, put []core.Output, drop []core.ID) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.rows == nil {
		j.rows = map[string]core.Output{}
	}
	for _, o := range put {
		j.rows[o.ID.Key()] = o
		raw, err := json.Marshal(o)
		if err != nil {
			return err
		}
		j.all.Write(raw)
	}
	for _, id := range drop {
		delete(j.rows, id.Key())
	}
	return nil
}

func (j *journal) outputs() (list []core.Output) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, o := range j.rows {
		list = append(list, o)
	}
	return list
}

func TestEngineManagesFilesWithoutLeakingPassphrase(t *testing.T) {
	const passphrase = "passphrase-canary-4714"
	for name, transport := range map[string]registrationFunc{"HTTP": overHTTP, "gRPC": overGRPC} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			base := t.TempDir()
			dir := filepath.Join(base, "site")
			markDirectory(t, dir, passphrase)
			if err := os.WriteFile(filepath.Join(dir, "seed.txt"), []byte("green"), 0o600); err != nil {
				t.Fatal(err)
			}
			log := &output{}
			var p sleepRecorder
			x := newRegistry(t, Options{Log: logger(log), Sleep: p.sleep}, transport(t, base))
			engine := deploy.New(execution.Local, deploy.EngineOptions{Resolver: x})
			j := &journal{}
			request := deploy.Request{
				Name: "site", Template: []byte(filesTemplate), Parameters: map[string]any{"passphrase": passphrase, "directory": "site"},
				Settings: applier.Settings{Run: "run-1", Record: j.record},
			}

			checked, err := engine.Validate(ctx, request)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := os.Stat(filepath.Join(dir, "out")); err == nil {
				t.Error("Validate created files")
			}
			done, err := engine.Deploy(ctx, request)
			if err != nil {
				t.Fatal(err)
			}
			if raw, err := os.ReadFile(filepath.Join(dir, "out", "second.txt")); err != nil || string(raw) != "first is 13" {
				t.Errorf("second.txt = %q, %v; want the size of first.txt", raw, err)
			}
			if len(done.Resources) != 3 || len(done.Outputs) != 2 {
				t.Fatalf("got %+v, want 3 resources and 2 outputs", done)
			}
			var want, got []string
			for _, a := range checked.Resources {
				want = append(want, a.ID)
			}
			for _, a := range done.Resources {
				got = append(got, a.ID)
				if a.Identity == nil || a.Identity.ConfigID == "" || a.Identity.UID == "" ||
					!strings.HasPrefix(a.Output, "/planes/extensions/Files/places/") {
					t.Errorf("%s has no identity: %s", a.ID, toJSON(t, a))
				}
			}
			if strings.Join(want, " ") != strings.Join(got, " ") {
				t.Errorf("Validate listed %v, but Deploy listed %v", want, got)
			}

			// An identical deployment changes nothing.
			before, err := os.Stat(filepath.Join(dir, "out", "first.txt"))
			if err != nil {
				t.Fatal(err)
			}
			request.Run, request.Previous = "run-2", j.outputs()
			if _, err := engine.Deploy(ctx, request); err != nil {
				t.Fatal(err)
			}
			if after, err := os.Stat(filepath.Join(dir, "out", "first.txt")); err != nil || !after.ModTime().Equal(before.ModTime()) {
				t.Errorf("an unchanged file was written again: %v", err)
			}

			// The extension rejects a wrong passphrase.
			wrong := request
			wrong.Parameters = map[string]any{"passphrase": "wrong-canary-4715", "directory": "site"}
			_, err = engine.Deploy(ctx, wrong)
			if err == nil || !strings.Contains(err.Error(), "config.passphrase") {
				t.Errorf("got %v, want an error about config.passphrase", err)
			}

			captured := j.all.String() + toJSON(t, done) + toJSON(t, checked) + toJSON(t, core.AsError(err)) + log.String()
			for _, canary := range []string{passphrase, "canary-4715"} {
				if strings.Contains(captured, canary) {
					t.Errorf("%q was stored, returned or logged", canary)
				}
			}

			// Deleting the recorded outputs requires the passphrase again.
			removal := applier.RemoveRequest{Cause: deletion.OwnerDeleted, Outputs: j.outputs(), Record: j.record}
			if _, err := engine.Remove(ctx, removal); err == nil {
				t.Error("Delete succeeded without the passphrase")
			}
			_, err = engine.Remove(ctx, applier.RemoveRequest{Cause: deletion.OwnerDeleted, Outputs: j.outputs(), Record: j.record,
				Secrets: map[string]extension.Secrets{"files": {"passphrase": passphrase}}})
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range []string{"out/first.txt", "out/second.txt", "all.tgz"} {
				if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
					t.Errorf("%s still exists", name)
				}
			}
			if _, err := os.Stat(filepath.Join(dir, "seed.txt")); err != nil {
				t.Error("Delete removed a file that the template only read")
			}
			if left := j.outputs(); len(left) != 0 {
				t.Errorf("got outputs %v after Delete, want none", left)
			}
		})
	}
}

func TestUnknownExtensionErrorListsAvailableOnes(t *testing.T) {
	x := newRegistry(t, Options{}, Registration{Name: "Other", URL: "https://other.example.com"})
	engine := deploy.New(execution.Local, deploy.EngineOptions{Resolver: x})
	_, err := engine.Deploy(t.Context(), deploy.Request{Name: "site", Template: []byte(filesTemplate),
		Parameters: map[string]any{"passphrase": "x", "directory": "site"}})
	if err == nil || !strings.Contains(err.Error(), `import "files"`) || !strings.Contains(err.Error(), "available: Kubernetes, Other") {
		t.Errorf("got %v, want an error that names the import and the available extensions", err)
	}
}

func TestPreviewPredictsChanges(t *testing.T) {
	const one = `{"contentVersion": "1.0.0.0", "languageVersion": "2.0", "parameters": {"text": {"type": "string"}},
	  "imports": {"files": {"provider": "Files", "version": "1.0.0", "config": {"directory": "site"}}},
	  "resources": {"file": {"import": "files", "type": "File", "properties": {"path": "a.txt", "content": "[parameters('text')]"}},
	    "other": {"import": "files", "type": "File", "properties": {"path": "b.txt", "content": "[reference('file').sha256]"}}}}`
	for name, transport := range map[string]registrationFunc{"HTTP": overHTTP, "gRPC": overGRPC} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			base := t.TempDir()
			markDirectory(t, filepath.Join(base, "site"), "")
			engine := deploy.New(execution.Local, deploy.EngineOptions{Resolver: newRegistry(t, Options{}, transport(t, base))})
			request := func(text string) deploy.Request {
				return deploy.Request{Name: "site", Template: []byte(one), Parameters: map[string]any{"text": text}}
			}
			kinds := func(text string) string {
				t.Helper()
				predicted, err := engine.Preview(t.Context(), request(text))
				if err != nil {
					t.Fatal(err)
				}
				var found []string
				for _, c := range predicted.Changes {
					found = append(found, c.Affected.Symbol+" "+c.ChangeType())
				}
				slices.Sort(found)
				return strings.Join(found, ", ")
			}
			// Over gRPC, a resource with unevaluated properties cannot be previewed.
			other := map[string]string{"HTTP": "Create", "gRPC": "Unsupported"}[name]
			if got, want := kinds("x"), "file Create, other "+other; got != want {
				t.Errorf("before: %s, want %s", got, want)
			}
			if _, err := os.Stat(filepath.Join(base, "site", "a.txt")); err == nil {
				t.Fatal("Preview created a file")
			}
			if _, err := engine.Deploy(t.Context(), request("x")); err != nil {
				t.Fatal(err)
			}
			if got := kinds("x"); !strings.HasPrefix(got, "file NoChange") {
				t.Errorf("same content: got %s, want NoChange", got)
			}
			if got := kinds("y"); !strings.HasPrefix(got, "file Modify") {
				t.Errorf("different content: got %s, want Modify", got)
			}
		})
	}
}
