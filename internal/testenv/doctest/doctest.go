// Package doctest keeps the generated parts of the reference pages equal to the code. A test that uses it fails for a
// stale page, and rewrites the page if it is run with -update. It also reads the commands that a page prints.
package doctest

import (
	"flag"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "regenerate the tables of the reference pages")

// Table returns a Markdown table. The first row is the header.
func Table(rows [][]string) string {
	var b strings.Builder
	escape := strings.NewReplacer("|", `\|`, "\n", " ")
	for i, row := range rows {
		for _, cell := range row {
			b.WriteString(strings.TrimRight("| "+escape.Replace(cell), " ") + " ")
		}
		b.WriteString("|\n")
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(row)) + "|\n")
		}
	}
	return b.String()
}

// Check compares a generated block of a page, whose path is relative to the repository, with want. The block lies
// between the lines "<!-- generated: name -->" and "<!-- end -->".
func Check(t *testing.T, page, name, want string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	mode := os.O_RDONLY
	if *update {
		mode = os.O_RDWR
	}
	file, err := os.OpenFile(filepath.Join(repository(t), page), mode, 0)
	must(err)
	defer file.Close()
	must(syscall.Flock(int(file.Fd()), syscall.LOCK_EX)) // The tests of several packages may update one page.
	raw, err := io.ReadAll(file)
	must(err)
	begin, end := "<!-- generated: "+name+" -->\n", "<!-- end -->\n"
	head, rest, _ := strings.Cut(string(raw), begin)
	have, tail, ok := strings.Cut(rest, end)
	switch want = "\n" + want + "\n"; {
	case !ok:
		t.Errorf("%s has no block for %s: add the lines %q and %q", page, name, begin, end)
	case have == want:
	case *update:
		must(file.Truncate(0))
		_, err := file.WriteAt([]byte(head+begin+want+end+tail), 0)
		must(err)
	default:
		t.Errorf("%s is out of date: run this package's tests with -run %s -update (-page +code):\n%s", page, t.Name(), cmp.Diff(have, want))
	}
}

// repository returns the relative path of the nearest folder with a go.mod.
func repository(t *testing.T) string {
	for dir, depth := ".", 0; depth < 10; dir, depth = filepath.Join(dir, ".."), depth+1 {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatal("the test does not run in a Go module")
	return ""
}
