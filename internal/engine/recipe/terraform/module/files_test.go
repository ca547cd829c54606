package module

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/platform/sandbox"
)

// An entry of a test's package is "NAME", "NAME: CONTENT", "NAME -> TARGET" for a symbolic link, or "NAME => NAME" for a hard
// link. A file without content declares a variable with the letters of its name.
func splitEntry(entry string) (name, kind, value string) {
	for _, kind := range []string{": ", " -> ", " => "} {
		if name, value, found := strings.Cut(entry, kind); found {
			return name, strings.TrimSpace(kind), value
		}
	}
	return entry, ":", fmt.Sprintf("variable %q {}", strings.NewReplacer("/", "_", ".", "_").Replace(entry))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func tarOf(t *testing.T, entries ...string) (*tree, error) {
	var data bytes.Buffer
	compressed := gzip.NewWriter(&data)
	w := tar.NewWriter(compressed)
	for _, entry := range entries {
		name, kind, value := splitEntry(entry)
		header := &tar.Header{Name: "./" + name, Typeflag: map[string]byte{":": tar.TypeReg, "->": tar.TypeSymlink, "=>": tar.TypeLink}[kind]}
		if kind == ":" {
			header.Size = int64(len(value))
		} else {
			header.Linkname = value
		}
		must(t, w.WriteHeader(header))
		_, _ = w.Write([]byte(value[:header.Size]))
	}
	must(t, w.Close())
	must(t, compressed.Close())
	return readArchive(data.Bytes())
}

func zipOf(t *testing.T, entries ...string) (*tree, error) {
	var data bytes.Buffer
	w := zip.NewWriter(&data)
	for _, entry := range entries {
		name, kind, value := splitEntry(entry)
		header := &zip.FileHeader{Name: name}
		if kind == "->" {
			header.SetMode(fs.ModeSymlink)
		}
		content, err := w.CreateHeader(header)
		must(t, err)
		_, _ = content.Write([]byte(value))
	}
	must(t, w.Close())
	return readArchive(data.Bytes())
}

func writeEntries(t *testing.T, entries ...string) string {
	dir := t.TempDir()
	for _, entry := range entries {
		name, kind, value := splitEntry(entry)
		name = filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(name), 0o755))
		if kind == "->" {
			must(t, os.Symlink(value, name))
		} else {
			must(t, os.WriteFile(name, []byte(value), 0o644))
		}
	}
	return dir
}

func dirOf(t *testing.T, entries ...string) (*tree, error) {
	return readDir(writeEntries(t, entries...))
}

// outcome returns the variables and warnings of the module in the directory db, or the error.
func outcome(p Program, files *tree, err error) string {
	var m *Module
	if err == nil {
		m, err = p.inspect(files, "db")
	}
	if err != nil {
		return "refused: " + err.Error()
	}
	return fmt.Sprint(slices.Sorted(maps.Keys(m.Variables)), m.Warnings)
}

func TestEveryFileOfAPackageIsReadOrNamed(t *testing.T) {
	const calls, lists = `db/main.tf: module "a" { source = "./child" }`, `db/main.tf: locals { a = fileset(path.module, "**") }`
	for name, c := range map[string]struct {
		entries []string
		want    string
	}{
		"link to a file":        {[]string{"db/a.tf -> ../shared/a.tf", "shared/a.tf"}, "[shared_a_tf] []"},
		"chain of links":        {[]string{"db/a.tf -> ../via/a.tf", "via -> x/y", "x/y/a.tf -> ../a.tf", "x/a.tf"}, "[x_a_tf] []"},
		"module behind a link":  {[]string{"db -> v2", "v2/a.tf"}, "[v2_a_tf] []"},
		"link to the top":       {[]string{"db/a.tf", "db/examples/module -> ../.."}, "[db_a_tf] []"},
		"name with .tfstate":    {[]string{"db/s3.tfstate.tf"}, "[db_s3_tfstate_tf] []"},
		"link to the outside":   {[]string{"db/a.tf", "db/b.tf -> ../../b.tf"}, `refused: "db/b.tf" is a link that leads outside`},
		"absolute link":         {[]string{"db/a.tf", "db/b.tf -> /db/a.tf"}, `refused: "db/b.tf" is a link that leads outside`},
		"outside by two links":  {[]string{"db/top -> ..", "db/b.tf -> top/../b.tf"}, `refused: "db/b.tf" is a link that leads outside`},
		"loop":                  {[]string{"db/a.tf -> b.tf", "db/b.tf -> a.tf"}, `refused: "db/a.tf" is a link to a file that`},
		"lost lock file":        {[]string{"db/a.tf", "db/" + LockFile + " -> lost"}, `refused: "db/` + LockFile},
		"lost in a child":       {[]string{calls, "db/child -> ../c", "c/a.tf", "c/b.tf -> lost"}, `refused: "c/b.tf"`},
		"lost child":            {[]string{calls, "db/child -> ../../c"}, `refused: "db/child"`},
		"lost but listed":       {[]string{lists, "db/files/a.yaml -> lost"}, `refused: "db/files/a.yaml"`},
		"lost and unused":       {[]string{"db/a.tf", "other/b.tf -> lost"}, `[db_a_tf] ["other/b.tf" is left out, because it is a link`},
		".tofu replaces .tf":    {[]string{"db/a.tf", "db/a.tofu"}, "[db_a_tofu] []"},
		"variables of a root":   {[]string{"db/a.tf", "db/a.auto.tfvars"}, `["db/a.auto.tfvars" is not used`},
		"backend":               {[]string{"db/a.tf: terraform {\nbackend \"s3\" {}\n}"}, `the backend block in "db/a.tf" is not used`},
		"lock file of a parent": {[]string{"db/a.tf", LockFile}, "pins no provider"},
	} {
		for format, read := range map[string]func(*testing.T, ...string) (*tree, error){"tar": tarOf, "zip": zipOf, "directory": dirOf} {
			if files, err := read(t, c.entries...); !strings.Contains(outcome(OpenTofu, files, err), c.want) {
				t.Errorf("%s in a %s: got %s, want %s", name, format, outcome(OpenTofu, files, err), c.want)
			}
		}
	}
}

func TestEntriesOfATarArchiveAreUnpackedInTheirOrder(t *testing.T) {
	for want, entries := range map[string][]string{
		"[shared_a_tf] []":                           {"shared/a.tf", "db/a.tf => ./shared/a.tf"},
		`refused: "db/a.tf" is a link to a file`:     {"db/a.tf => ../a.tf"},
		`[b_tf] [the package has "db/a.tf" more`:     {"db/a.tf", "b.tf", "db/a.tf -> ../b.tf"},
		`"db/a.tf" is below "db", which is not a di`: {"db -> other", "db/a.tf"},
	} {
		if files, err := tarOf(t, entries...); !strings.Contains(outcome(OpenTofu, files, err), want) {
			t.Errorf("%q: got %s, want %s", entries, outcome(OpenTofu, files, err), want)
		}
	}
}

func TestWrittenLinksStayInThePackage(t *testing.T) {
	files, err := tarOf(t, "db/a.tf", "db/x/shared -> ../../via", "via -> shared", "shared/b.sql: b", "db/out -> ../..")
	must(t, err)
	m, err := OpenTofu.inspect(files, "db")
	must(t, err)
	root, err := sandbox.NewDir(t.TempDir())
	must(t, err)
	defer root.Close()
	must(t, m.Write(root, "."))
	if data, err := root.ReadFile("db/x/shared/b.sql"); string(data) != "b" {
		t.Errorf("read %q through the link (error %v), want b", data, err)
	}
	if _, err := root.Lstat("db/out"); err == nil {
		t.Error("the link to the outside was written")
	}
}

func TestSubmoduleIsRefusedIfTheModuleNeedsIt(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	dir := writeEntries(t, `db/main.tf: module "a" { source = "../vendor/net" }`, `web/main.tf: variable "v" { description = "is web" }`)
	commit := exec.Command("sh", "-c", "git init -q && git add . && git update-index --add --cacheinfo 160000,"+
		strings.Repeat("1", 40)+",vendor && git -c user.name=a -c user.email=a@example.com commit -qm a")
	commit.Dir, commit.Env = dir, []string{"PATH=" + os.Getenv("PATH")}
	must(t, commit.Run())
	server, f := startSources(t, dir), NewFetcher(Options{Dir: t.TempDir()})
	for module, want := range map[string]string{"db": `"vendor" is a git submodule`, "web": "is web"} {
		wantFetch(t, f, Request{Address: "git::" + server.URL + "/.git//" + module, Settings: loginTo(server)}, want)
	}
}

func TestEarlierDigestPinsTheFilesThatItCovers(t *testing.T) {
	earlier, err := tarOf(t, "db/a.tf", "shared/b.tf")
	must(t, err)
	for link, want := range map[string]string{
		"docs/b.tf -> ../shared/b.tf": `[db_a_tf] ["docs/b.tf" is left out`,
		"db/b.tf -> ../shared/b.tf":   `refused: "db/b.tf" is not covered by the digest`,
		"db/c.tf":                     "refused: its digest is",
	} {
		files, err := tarOf(t, "db/a.tf", "shared/b.tf", link)
		must(t, err)
		p := downloaded{tree: files, digest: files.digest()}
		if err = p.checkDigest(earlier.digest()); !strings.Contains(outcome(OpenTofu, p.tree, err), want) {
			t.Errorf("%s: got %s, want %s", link, outcome(OpenTofu, p.tree, err), want)
		}
	}
}

func TestTerraformDoesNotSkipTheFilesOfOpenTofuSilently(t *testing.T) {
	for twin, want := range map[string]string{"db/a.tf": "[db_a_tf] []", "db/b.tf": `refused: "db/a.tofu" is read only by OpenTofu`} {
		if files, err := tarOf(t, "db/a.tofu", twin); !strings.Contains(outcome(Terraform, files, err), want) {
			t.Errorf("with %s: got %s, want %s", twin, outcome(Terraform, files, err), want)
		}
	}
}

func TestOverrideFilesAreReadLast(t *testing.T) {
	declare := func(value string) string {
		return fmt.Sprintf("variable \"v\" { default = %q }\nterraform {\nrequired_providers { db = { source = \"%[1]s/db\" } }\n}", value)
	}
	files, err := tarOf(t, "a_override.tf: "+declare("new"), "main.tf: "+declare("old"))
	must(t, err)
	m, err := OpenTofu.inspect(files, ".")
	must(t, err)
	if got := string(m.Variables["v"].Default) + m.Providers["db"].Source; got != `"new"new/db` {
		t.Errorf("got %s, want the values of the override file", got)
	}
}

func TestPatternThatMatchesSeveralModulesIsRefused(t *testing.T) {
	files, err := tarOf(t, "a/main.tf", "b/main.tf")
	must(t, err)
	if _, err := OpenTofu.inspect(files, "*"); err == nil || !strings.Contains(err.Error(), `matches both "a" and "b"`) {
		t.Errorf("got %v, want a refusal", err)
	}
}
