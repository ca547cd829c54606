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
		lines := strings.Split(source, "\n")
		for i, line := range lines {
			if n := utf8.RuneCountInString(line); n > maxLineLength {
				t.Errorf("%s:%d has %d characters, want at most %d", name, i+1, n, maxLineLength)
			}
		}
		for _, declaration := range file.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok && !strings.HasSuffix(name, "_test.go") {
				if n := linesOfCode(lines, positions, f); n > maxFunctionLines {
					t.Errorf("%s: %s has %d lines of code, want at most %d", name, f.Name, n, maxFunctionLines)
				}
			}
		}
	}
}

// linesOfCode counts the lines of a function without blank lines and comments. A table counts as one line.
func linesOfCode(source []string, positions *token.FileSet, f *ast.FuncDecl) int {
	lines := func(n ast.Node) []string {
		return source[positions.Position(n.Pos()).Line-1 : positions.Position(n.End()).Line]
	}

	total := countCode(lines(f))
	ast.Inspect(f, func(n ast.Node) bool {
		_, literal := n.(*ast.CompositeLit)
		if literal && len(lines(n)) >= minTableLines {
			total -= countCode(lines(n)) - 1
		}
		return !literal
	})
	return total
}

func countCode(lines []string) (count int) {
	for _, line := range lines {
		if text := strings.TrimSpace(line); text != "" && !strings.HasPrefix(text, "//") {
			count++
		}
	}
	return count
}
