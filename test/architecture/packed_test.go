package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// styleBase is the commit of 0.4.0. Its lines may stay packed until somebody changes them.
const styleBase = "02c46e28"

const (
	unrelatedStatement = "the condition does not use the statement before it; put that statement on its own line"
	manyValues         = "three or more values are assigned at once; assign them one by one"
	mixedOperators     = "&& is beside || without parentheses; add them, or name the conditions"
)

func TestNewLinesAreNotPacked(t *testing.T) {
	if exec.Command("git", "cat-file", "-e", styleBase).Run() != nil {
		t.Skip("the history does not have 0.4.0: use a full clone, or run git fetch --unshallow")
	}

	added := addedLines(git(t, "diff", "--unified=0", "--find-renames", "--ignore-all-space", "--no-prefix", "--no-color",
		"--no-ext-diff", styleBase, "--", "*.go"))
	untracked := strings.Split(git(t, "ls-files", "--others", "--exclude-standard", "--", "*.go"), "\n")

	for _, name := range goFiles(t) {
		// Every file is read, so that go test discards its cached result after any edit.
		source := readFile(t, name)
		allNew := slices.Contains(untracked, name)
		if !allNew && added[name] == nil {
			continue
		}

		for _, form := range packedForms(t, name, source) {
			if allNew || slices.Contains(added[name], form.line) {
				t.Errorf("%s:%d: %s", name, form.line, form.message)
			}
		}
	}
}

func git(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.Command("git", args...)
	cmd.Dir = "../.."
	cmd.Stderr = t.Output()

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("git %s: %v", args[0], err)
	}
	return string(out)
}

var hunkHeader = regexp.MustCompile(`^@@ -\S+ \+(\d+)`)

// addedLines returns the numbers of the lines that a diff adds to each file.
func addedLines(diff string) map[string][]int {
	added := map[string][]int{}
	file, number := "", 0

	for line := range strings.Lines(diff) {
		switch hunk := hunkHeader.FindStringSubmatch(line); {
		case hunk != nil:
			number, _ = strconv.Atoi(hunk[1])
		case strings.HasPrefix(line, "+++ "):
			file = strings.TrimSpace(strings.TrimPrefix(line, "+++ "))
		case strings.HasPrefix(line, "+"):
			added[file] = append(added[file], number)
			number++
		case strings.HasPrefix(line, " "):
			number++
		}
	}
	return added
}

type packedForm struct {
	line    int
	message string
}

func packedForms(t *testing.T, name, source string) (forms []packedForm) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	if ast.IsGenerated(file) {
		return nil
	}

	found := func(at token.Pos, message string) {
		forms = append(forms, packedForm{positions.Position(at).Line, message})
	}
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.IfStmt:
			if n.Init != nil && !usesResultOf(n.Cond, n.Init) {
				found(n.Pos(), unrelatedStatement)
			}
		case *ast.AssignStmt:
			if len(n.Rhs) >= 3 {
				found(n.Pos(), manyValues)
			}
		case *ast.ValueSpec:
			if len(n.Values) >= 3 {
				found(n.Pos(), manyValues)
			}
		case *ast.BinaryExpr:
			for _, operand := range []ast.Expr{n.X, n.Y} {
				if inner, ok := operand.(*ast.BinaryExpr); ok && n.Op == token.LOR && inner.Op == token.LAND {
					found(inner.OpPos, mixedOperators)
				}
			}
		}
	}
	return slices.Compact(forms)
}

// usesResultOf reports whether a condition reads something that the statement assigns.
func usesResultOf(condition ast.Expr, statement ast.Stmt) bool {
	var assigned []string
	switch s := statement.(type) {
	case *ast.AssignStmt:
		for _, target := range s.Lhs {
			assigned = append(assigned, types.ExprString(target))
		}
	case *ast.IncDecStmt:
		assigned = append(assigned, types.ExprString(s.X))
	}

	for node := range ast.Preorder(condition) {
		if e, ok := node.(ast.Expr); ok && slices.Contains(assigned, types.ExprString(e)) {
			return true
		}
	}
	return false
}

func TestPackedFormsAreRecognized(t *testing.T) {
	for statement, message := range map[string]string{
		"if d.uid = uid; d.attempts > 1 {}": unrelatedStatement,
		"if a := f(); b {}":                 unrelatedStatement,
		"if f(); b {}":                      unrelatedStatement,
		"if a, err = f(); err != nil {}":    "",
		"if d.n++; d.n > 1 {}":              "",
		"a, b, c := 1, 2, 3":                manyValues,
		"var a, b, c = 1, 2, 3":             manyValues,
		"a, b = b, a":                       "",
		"a, b, err := f()":                  "",
		"return a && b || c && d":           mixedOperators,
		"f(a || b && c)":                    mixedOperators,
		"f(a || (b && c), a && (b || c))":   "",
	} {
		var want []packedForm
		if message != "" {
			want = []packedForm{{2, message}}
		}

		if got := packedForms(t, "a.go", "package a\nfunc f() { "+statement+" }"); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", statement, got, want)
		}
	}
}

func TestOnlyAddedLinesAreNew(t *testing.T) {
	got := addedLines("--- a.go\n+++ b.go\n@@ -3 +3,2 @@ func f() {\n-x\n+y\n+z\n@@ -8,2 +8,0 @@\n-x\n-y\n" +
		"--- /dev/null\n+++ c.go\n@@ -0,0 +1 @@\n+x\n")
	want := map[string][]int{"b.go": {3, 4}, "c.go": {1}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
