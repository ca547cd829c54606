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
	checkLinesSince(t, styleBase, packedForms)
}

// checkLinesSince applies a rule to the lines that were added or changed after a commit.
func checkLinesSince(t *testing.T, base string, rule styleRule) {
	t.Helper()
	if exec.Command("git", "cat-file", "-e", base).Run() != nil {
		t.Skipf("the history does not have the commit %s: use a full clone, or run git fetch --unshallow", base)
	}

	added := addedLines(git(t, "diff", "--unified=0", "--find-renames", "--ignore-all-space", "--no-prefix", "--no-color",
		"--no-ext-diff", base, "--", "*.go"))
	untracked := strings.Split(git(t, "ls-files", "--others", "--exclude-standard", "--", "*.go"), "\n")

	for _, name := range goFiles(t) {
		// Every file is read, so that go test discards its cached result after any edit.
		source := readFile(t, name)
		allNew := slices.Contains(untracked, name)
		if !allNew && added[name] == nil {
			continue
		}

		for _, found := range findings(t, name, source, rule) {
			if allNew || slices.Contains(added[name], found.line) {
				t.Errorf("%s:%d: %s", name, found.line, found.message)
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

// finding is a form that the style forbids.
type finding struct {
	line    int
	message string
}

// styleRule calls found for each form in a file that it forbids.
type styleRule func(file *ast.File, found func(at token.Pos, message string))

// findings applies a rule to a file, unless that is generated.
func findings(t *testing.T, name, source string, rule styleRule) (all []finding) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	if ast.IsGenerated(file) {
		return nil
	}

	rule(file, func(at token.Pos, message string) {
		all = append(all, finding{positions.Position(at).Line, message})
	})
	return slices.Compact(all)
}

func packedForms(file *ast.File, found func(at token.Pos, message string)) {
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

	return slices.ContainsFunc(assigned, func(name string) bool { return reads(condition, name) })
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
		var want []finding
		if message != "" {
			want = []finding{{2, message}}
		}

		if got := findings(t, "a.go", "package a\nfunc f() { "+statement+" }", packedForms); !slices.Equal(got, want) {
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
