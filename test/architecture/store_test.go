package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestOnlyTheStoreLoopsOverItsPages(t *testing.T) {
	const owner = "internal/store"
	foundInOwner := false

	for _, file := range goFiles(t) {
		if strings.HasSuffix(file, "_test.go") || within(file, "internal/testenv", "test") {
			continue
		}

		source := readFile(t, file)
		switch {
		case path.Dir(file) == owner:
			foundInOwner = foundInOwner || len(pagingLoops(t, source)) > 0
		case strings.Contains(source, "/"+owner+`"`):
			for _, line := range pagingLoops(t, source) {
				t.Errorf("%s:%d pages through the store: use store.All or another function in %s/all.go", file, line, owner)
			}
		}
	}
	if !foundInOwner {
		t.Errorf("found no loop in %s, so this test would not find one elsewhere", owner)
	}
}

func TestPagingLoopsAreFoundInEverySpelling(t *testing.T) {
	for code, want := range map[string]int{
		"for { page, _ := s.List(ctx, q); q.After = page.Next }":                1,
		"for ; more; q.After = page.Next { page = read(q) }":                    1,
		"for range 9 { q.After, err = store.VisitPage(ctx, s, q, visit) }":      1,
		"for { page, _ = s.Operations(ctx, store.OperationQuery{After: at}) }":  1,
		"for { next, _ = table.VisitPage(ctx, 9, next, visit) }":                1,
		"q.After = page.After; store.VisitPage(ctx, s, q, visit)":               0,
		"for range all { change.After = next; add(Change{After: next}) }":       0,
		"for range types { s.List(ctx, store.Query{Limit: 1}); now.After(at) }": 0,
	} {
		if found := pagingLoops(t, "package x; func f() {"+code+"}"); len(found) != want {
			t.Errorf("%s: found %d loops, want %d", code, len(found), want)
		}
	}
}

// pageReads matches the names that read a page or its token.
var pageReads = regexp.MustCompile(`^(List|Operations|AuditRecords|Next)$`)

// pagingLoops returns the lines of the loops that continue a query after a page.
func pagingLoops(t *testing.T, source string) (lines []int) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	for node := range ast.Preorder(file) {
		switch node.(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			if continuesQuery(node) {
				lines = append(lines, positions.Position(node.Pos()).Line)
			}
		}
	}
	return lines
}

// continuesQuery reports whether a loop visits a page, or reads one and sets the field After. Other types have such a field too.
func continuesQuery(loop ast.Node) bool {
	var visitsPage, readsPage, setsAfter bool
	for node := range ast.Preorder(loop) {
		switch n := node.(type) {
		case *ast.Ident:
			visitsPage = visitsPage || n.Name == "VisitPage"
			readsPage = readsPage || pageReads.MatchString(n.Name)
		case *ast.AssignStmt:
			setsAfter = setsAfter || slices.ContainsFunc(n.Lhs, isFieldAfter)
		case *ast.KeyValueExpr:
			setsAfter = setsAfter || isFieldAfter(n.Key)
		}
	}
	return visitsPage || (readsPage && setsAfter)
}

func isFieldAfter(e ast.Expr) bool {
	if selector, ok := e.(*ast.SelectorExpr); ok {
		e = selector.Sel
	}
	name, ok := e.(*ast.Ident)
	return ok && name.Name == "After"
}
