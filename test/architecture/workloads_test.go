package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"strconv"
	"strings"
	"testing"
)

// Every list of the kinds of workloads includes DaemonSet, which the product has no other reason to name.
func TestOnlyTheTableAndThePauseRulesListKindsOfWorkloads(t *testing.T) {
	for _, name := range goFiles(t) {
		if strings.HasSuffix(name, "_test.go") ||
			within(path.Dir(name), "internal/core/workload", "internal/controllers/adoption", "internal/testenv", "test", "devcluster") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, readFile(t, name), parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			var word string
			switch n := n.(type) {
			case *ast.Ident:
				word = n.Name
			case *ast.BasicLit:
				word, _ = strconv.Unquote(n.Value) // A number is no word.
			}
			if !strings.Contains(word, " ") && strings.Contains(strings.ToLower(word), "daemonset") { // A help text has spaces.
				t.Errorf("%s names %s: use workload.Kinds", name, word)
			}
			return true
		})
	}
}
