//go:build integration && slow

package cli_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/bicep/lsp"
	"github.com/radial-project/radial/internal/testenv/lsptest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// startYAMLLanguageServer starts the server without the stores from which it would download schemas.
func startYAMLLanguageServer(t *testing.T, program, dir string) *lsptest.Client {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, "--stdio")
	stdin, inErr := cmd.StdinPipe()
	stdout, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // The end of the test has killed it.

	off := lsptest.Object{"enable": false}
	settings := []any{lsptest.Object{"schemaStore": off, "kubernetesCRDStore": off}}
	editor := lsptest.ConnectWith(stdout, stdin, lsptest.Object{"workspace/configuration": settings})
	if err := editor.Initialize(wait.Context(t), dir); err != nil {
		t.Fatal(err)
	}
	return editor
}

func TestYAMLLanguageServerCompletesAndChecksRecipes(t *testing.T) {
	program, err := proctest.FindProgram("yaml-language-server/bin/yaml-language-server")
	if err != nil {
		t.Skip("the YAML language server is not installed: run `make yaml-language-server`, which needs micromamba")
	}
	s := newSession(t)
	s.run("recipe register default --resource-type postgreSqlDatabases --template-path builtin:postgresql --lock-parameter image")
	s.run("recipe register default --resource-type Radius.Data/redisCaches --template-path builtin:redis")
	s.write("recipes.schema.json", s.run("catalog -o schema"))
	editor, ctx := startYAMLLanguageServer(t, program, s.dir), wait.Context(t)

	const (
		comment  = "# yaml-language-server: $schema=../recipes.schema.json\n"
		head     = comment + "apiVersion: radapp.io/v1\nkind: Recipe\nmetadata:\n  name: db\nspec:\n  type: "
		postgres = head + "Radius.Data/postgreSqlDatabases\n  parameters:\n    "
		redis    = head + "Radius.Data/redisCaches\n  parameters:\n    "
	)
	files := 0
	open := func(text string) string {
		files++
		uri := lsptest.URI(fmt.Sprintf("%s/templates/%d.yaml", s.dir, files))
		if err := editor.Open(uri, "yaml", text); err != nil {
			t.Fatal(err)
		}
		return uri
	}

	for text, want := range map[string]string{
		postgres + "size: M\n    storage: 20Gi": "", comment + "apiVersion: v1\nkind: Service\nspec: {type: NodePort}": "",
		postgres + "size: XL": `"M"`, postgres + "storge: 1Gi": "storge", postgres + "replicas: 9": "7", postgres + "image: mine": "locked",
		redis + "initSql: a": "initSql", head + "Radius.Data/postgres": "postgreSqlDatabases",
	} {
		var published struct {
			URI         string
			Diagnostics []struct{ Message string }
		}
		uri := open(text)
		_, err := editor.Await(ctx, func(m lsp.Message) bool {
			return m.Method == "textDocument/publishDiagnostics" && json.Unmarshal(m.Params, &published) == nil && published.URI == uri
		})
		got := published.Diagnostics
		if err != nil || (len(got) == 0) != (want == "") || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s\nhas the diagnostics %v (%v), want %q", text, got, err, want)
		}
	}

	type item struct{ Label string }
	for _, tc := range []struct{ text, want, not string }{
		{postgres, "storage", "image"}, {postgres, "size", "host"}, {redis, "storage", "initSql"}, {postgres + "size: ", "M", "XL"},
		{head, "Radius.Data/redisCaches", "Radius.Data/mongoDatabases"},
	} {
		lines := strings.Split(tc.text, "\n")
		end := lsptest.At(open(tc.text), len(lines)-1, len(lines[len(lines)-1]))
		var got struct{ Items []item }
		err := editor.Call(ctx, "textDocument/completion", end, &got)
		if err != nil || !slices.Contains(got.Items, item{tc.want}) || slices.Contains(got.Items, item{tc.not}) {
			t.Errorf("%s\nis completed with %v (%v), want %s and not %s", tc.text, got.Items, err, tc.want, tc.not)
		}
	}
}
