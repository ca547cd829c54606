//go:build integration

package upgrades

import (
	"database/sql"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
	"golang.org/x/mod/semver"
	_ "modernc.org/sqlite"

	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/testenv/devtest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	groups     = "/planes/radius/local/resourceGroups/"
	operations = "/planes/radius/local/providers/System.Resources/locations/global/operationStatuses"
	extenders  = "Applications.Core/extenders"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// installation is one store of a release, used with the programs of that release or with those of this tree.
type installation struct {
	t *testing.T
	// release is the version whose data this is, and bin the directory of the programs.
	release, bin string
	// store is the path of a file of SQLite, or the URL of a database of PostgreSQL.
	store string
	// native is true for the store that the release has written in PostgreSQL, and false for that of its developer mode.
	native bool
	// url is that of the running server.
	url string
}

// today returns the developer-mode store of a recording with the programs of this tree.
func today(t *testing.T, r recording) installation {
	i := installation{t: t, release: r.Version, bin: filepath.Dir(proctest.Program(t, "radial"))}
	i.store = i.path(sqliteFile)
	return i
}

func (i installation) in(t *testing.T) installation {
	i.t = t
	return i
}

// since reports whether the release is a version or a later one.
func (i installation) since(version string) bool {
	return semver.Compare("v"+i.release, "v"+version) >= 0
}

// path returns the place of a recorded file.
func (i installation) path(name string) string { return filepath.Join(home(i.release), name) }

// input returns the path of the recorded copy of a file in testdata/inputs.
func (i installation) input(name string) string { return i.path("inputs/" + name) }

func (i installation) kubeconfig() string { return i.path(folderDir + "/cluster/admin.kubeconfig") }

func (i installation) keyFile() string {
	if i.native {
		return i.path("postgresql.key")
	}
	return i.path(folderDir + "/key")
}

// claimHome gives the test the empty home of a version. It waits for other processes that use it.
func claimHome(t *testing.T, version string) {
	lock, err := process.WaitLock(home(version)+".lock", time.Hour)
	check(t, err)
	t.Cleanup(func() {
		defer lock.Close()
		check(t, os.RemoveAll(home(version)))
	})

	check(t, os.RemoveAll(home(version)))
	check(t, os.Mkdir(home(version), 0o700))
}

// unpack writes the files of a recording into its home, except for the objects of the cluster.
func unpack(t *testing.T, r recording) {
	claimHome(t, r.Version)
	for name, content := range r.files {
		path := filepath.Join(home(r.Version), name)
		switch {
		case strings.HasPrefix(name, etcdDir+"/"):
		case strings.HasSuffix(name, "/"):
			check(t, os.MkdirAll(path, 0o700))
		default:
			writeFile(t, path, string(content))
		}
	}
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(path), 0o700))
	check(t, os.WriteFile(path, []byte(content), 0o600))
}

// try runs one of the programs.
func (i installation) try(program string, args ...string) devtest.Result {
	i.t.Helper()
	variables := []string{"KUBECONFIG=" + i.kubeconfig(), "RADIAL_DIR=" + i.path(folderDir)}
	if i.url != "" {
		variables = append(variables, "RADIAL_SERVER="+i.url)
	}
	return devtest.Execute(i.t, filepath.Join(i.bin, program), variables, args...)
}

// run returns the standard output of a program that must succeed.
func (i installation) run(program string, args ...string) string {
	i.t.Helper()
	result := i.try(program, args...)
	if result.Code != 0 {
		logs := devtest.Installation{Dir: i.path(folderDir)}.Logs()
		i.t.Fatalf("%s %s: exit code %d\n%s%s%s", program, strings.Join(args, " "), result.Code, result.Out, result.Err, logs)
	}
	return result.Out
}

func (i installation) radial(args ...string) string {
	i.t.Helper()
	return i.run("radial", args...)
}

func (i installation) kubectl(args ...string) string {
	i.t.Helper()
	return i.run("kubectl", args...)
}

// apply writes objects into a namespace. flags are those of kubectl.
func (i installation) apply(namespace, manifest string, flags ...string) {
	i.t.Helper()
	file := filepath.Join(i.t.TempDir(), "manifest.yaml")
	writeFile(i.t, file, "---\n"+manifest)
	i.kubectl(append([]string{"apply", "-n", namespace, "-f", file}, flags...)...)
}

// show checks that the JSON which each command prints contains the text that is given for it.
func (i installation) show(commands map[string]string) {
	i.t.Helper()
	for command, want := range commands {
		if got := i.radial(append(strings.Fields(command), "-o", "json")...); !strings.Contains(got, want) {
			i.t.Errorf("radial %s prints %s, want %s in it", command, got, want)
		}
	}
}

// environment returns the variables of a server or a controller, which are configured only by their flags.
func environment(home string) []string {
	variables := slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "RADIAL_") })
	return append(variables, "HOME="+home)
}

// serve starts a server without authentication on the store. It has a cluster only if flags name one.
func (i installation) serve(flags ...string) (installation, *proctest.Process) {
	i.t.Helper()
	return i.startServer(slices.Concat(flags, []string{"--developer-mode", "--key-file", i.keyFile()})...)
}

func (i installation) startServer(flags ...string) (installation, *proctest.Process) {
	i.t.Helper()
	dir := i.t.TempDir()
	ready, log := filepath.Join(dir, "url"), filepath.Join(dir, "log")
	cmd := exec.Command(filepath.Join(i.bin, "radial-server"), "--listen", "127.0.0.1:0", "--store", i.store, "--ready-file", ready)
	cmd.Args, cmd.Env = append(cmd.Args, flags...), environment(dir)
	server, err := proctest.Start(cmd, log)
	check(i.t, err)
	i.t.Cleanup(func() {
		server.Kill()
		if i.t.Failed() {
			text, _ := os.ReadFile(log)
			i.t.Logf("the log of the server ends with:\n%s", text[max(0, len(text)-2000):])
		}
	})

	i.url, err = server.WaitFor(ready, `(http\S+)`)
	check(i.t, err)
	return i, server
}

// database connects to the store.
func (i installation) database() *sql.DB {
	driver, address := "sqlite", i.store+"?_pragma=busy_timeout(60000)"
	if strings.Contains(i.store, "://") {
		driver, address = "pgx", i.store
	}

	db, err := sql.Open(driver, address)
	check(i.t, err)
	db.SetMaxOpenConns(1)
	return db
}

func (i installation) exec(statements string, args ...any) {
	i.t.Helper()
	db := i.database()
	defer db.Close()
	_, err := db.ExecContext(i.t.Context(), statements, args...)
	check(i.t, err)
}

// query returns the second column of a query's rows by their first.
func (i installation) query(query string) map[string]string {
	i.t.Helper()
	db := i.database()
	defer db.Close()
	rows, err := db.QueryContext(i.t.Context(), query)
	check(i.t, err)
	defer rows.Close()

	values := map[string]string{}
	for rows.Next() {
		var key, value string
		check(i.t, rows.Scan(&key, &value))
		values[key] = value
	}
	check(i.t, rows.Err())
	return values
}

func (i installation) entityTags() map[string]string {
	return i.query(`SELECT key, etag FROM resources`)
}

// send returns the status and the body of a response. A target without an API version gets that of Radius's own types.
func (i installation) send(method, target, body string) (int, string, error) {
	if !strings.Contains(target, "api-version=") {
		path, query, _ := strings.Cut(target, "?")
		target = path + "?api-version=2023-10-01-preview&" + query
	}

	req, err := http.NewRequestWithContext(i.t.Context(), method, i.url+target, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()

	text, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text), err
}

// want returns the response to a request, which must contain a text.
func (i installation) want(text, method, target, body string) string {
	i.t.Helper()
	_, got, err := i.send(method, target, body)
	check(i.t, err)
	if !strings.Contains(got, text) {
		i.t.Fatalf("%s %s: got %s, want %s in it", method, target, got, text)
	}
	return got
}

// await waits until the response to a GET contains a text.
func (i installation) await(target, text string) {
	i.t.Helper()
	wait.For(i.t, target+" has "+text, func() error {
		got := i.want("", "GET", target, "")
		return wait.Unless(strings.Contains(got, text), "got %s", got)
	})
}
