package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"
	"unicode/utf8"
)

const (
	maxLineLength    = 140
	maxFunctionLines = 60
	// minTableLines is the length from which a composite literal counts as a table.
	minTableLines = 20
)

func TestLinesAndFunctionsAreShort(t *testing.T) {
	for _, name := range goFiles(t) {
		source, positions := readFile(t, name), token.NewFileSet()
		file, err := parser.ParseFile(positions, name, source, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if ast.IsGenerated(file) {
			continue
		}
		for i, line := range strings.Split(source, "\n") {
			if n := utf8.RuneCountInString(line); n > maxLineLength {
				t.Errorf("%s:%d has %d characters, want at most %d", name, i+1, n, maxLineLength)
			}
		}
		for _, declaration := range file.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok && !strings.HasSuffix(name, "_test.go") {
				if n := linesWithoutTables(positions, f); n > maxFunctionLines {
					t.Errorf("%s: %s has %d lines, want at most %d", name, f.Name, n, maxFunctionLines)
				}
			}
		}
	}
}

func linesWithoutTables(positions *token.FileSet, f *ast.FuncDecl) int {
	lines := func(n ast.Node) int { return positions.Position(n.End()).Line - positions.Position(n.Pos()).Line + 1 }
	total := lines(f)
	ast.Inspect(f, func(n ast.Node) bool {
		_, literal := n.(*ast.CompositeLit)
		if literal && lines(n) >= minTableLines {
			total -= lines(n) - 1
		}
		return !literal
	})
	return total
}
