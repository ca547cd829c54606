//go:build integration

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// program returns a command that runs the server with a minimal environment.
func program(ctx context.Context, environment []string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, os.Args[0], args...)
	cmd.Env = append([]string{runMain + "=1", "PATH=" + os.Getenv("PATH")}, environment...)
	return cmd
}

// process is a running radial-server.
type process struct {
	t   *testing.T
	cmd *exec.Cmd
	url string
	log proctest.Buffer
	// exited is closed after the process has exited and err is set.
	exited chan struct{}
	err    error
}

// launch starts a radial-server with its data in dir and waits until it is ready.
func launch(t *testing.T, dir string, args ...string) *process {
	t.Helper()
	return launchWithEnv(t, dir, nil, args...)
}

// launchWithEnv is like launch, with environment variables.
func launchWithEnv(t *testing.T, dir string, environment []string, args ...string) *process {
	t.Helper()
	ready := filepath.Join(dir, "ready")
	_ = os.Remove(ready)
	p := &process{t: t, exited: make(chan struct{})}
	p.cmd = program(context.Background(), environment, append([]string{
		"--developer-mode", "--listen", "127.0.0.1:0", "--store", filepath.Join(dir, "radial.db"),
		"--key-file", filepath.Join(dir, "key"), "--ready-file", ready,
	}, args...)...)
	p.cmd.Stderr = &p.log
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { p.err = p.cmd.Wait(); close(p.exited) }()
	t.Cleanup(func() {
		p.kill()
		if _, report, found := strings.Cut(p.log.String(), "WARNING: DATA RACE"); found {
			t.Errorf("radial-server has a data race:%s", report)
		}
	})
	p.awaitReady(ready)
	return p
}

// until polls done, and fails if the process exits first.
func (p *process) until(what string, done func() bool) {
	p.t.Helper()
	wait.Until(p.t, what, func() bool {
		select {
		case <-p.exited:
			p.t.Fatalf("radial-server exited: %v\n%s", p.err, p.log.String())
		default:
		}
		return done()
	})
}

// awaitReady waits for the ready file and reads the server's URL from it.
func (p *process) awaitReady(file string) {
	p.t.Helper()
	p.until("radial-server is ready", func() bool {
		raw, err := os.ReadFile(file)
		p.url = strings.TrimSpace(string(raw))
		return err == nil
	})
}

// kill sends SIGKILL and waits for the process to exit.
func (p *process) kill() {
	_ = p.cmd.Process.Signal(syscall.SIGKILL)
	<-p.exited
}

type reply struct {
	status int
	header http.Header
	raw    string
	body   map[string]any
}

func (p *process) send(method, path, body string, header ...string) (reply, error) {
	target := path
	if strings.HasPrefix(path, "/") {
		target = p.url + path
	}
	r, err := http.NewRequest(method, target, strings.NewReader(body))
	if err != nil {
		return reply{}, err
	}
	r.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return reply{}, err
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	out := reply{status: resp.StatusCode, header: resp.Header, raw: string(raw)}
	_ = json.Unmarshal(raw, &out.body)
	return out, err
}

func (p *process) must(status int, method, path, body string, header ...string) reply {
	p.t.Helper()
	got, err := p.send(method, path, body, header...)
	if err != nil || got.status != status {
		p.t.Fatalf("%s %s: %v, status %d, want %d: %s", method, path, err, got.status, status, got.raw)
	}
	return got
}

const (
	ucp     = "?api-version=2023-10-01-preview"
	group   = "/planes/radius/local/resourceGroups/g"
	inert   = group + "/providers/Crash.Tests/inert/"
	version = "?api-version=2026-01-01"
)

func (p *process) prepare() {
	p.t.Helper()
	p.must(200, "PUT", group+ucp, `{}`)
	p.must(200, "PUT", "/planes/radius/local/providers/System.Resources/resourceproviders/Crash.Tests/manifest"+ucp,
		`{"namespace":"Crash.Tests","types":{"inert":{"capabilities":["ManualResourceProvisioning"],
			"apiVersions":{"2026-01-01":{"schema":{"type":"object","properties":{"n":{"type":"integer"}}}}}}}}`)
}

// The server is killed repeatedly while clients write. Every accepted operation must finish, and no resource
// may be stuck.
func TestAcceptedOperationsFinishAfterKill(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := launch(t, dir)
	p.prepare()
	for round, after := range []int64{1, 40, 150} {
		const clients = 8
		var accepted atomic.Int64
		enough := make(chan struct{})
		var once sync.Once
		operations := make([][]string, clients)
		var wait sync.WaitGroup
		for c := range clients {
			wait.Go(func() {
				for n := 0; ; n++ {
					// Reuse names, so that the kill interrupts creates, updates and deletes.
					name := fmt.Sprintf("r%d-c%d-n%d", round, c, n%7)
					method, body := "PUT", fmt.Sprintf(`{"properties":{"n":%d}}`, n)
					if n%5 == 4 {
						method, body = "DELETE", ""
					}
					got, err := p.send(method, inert+name+version, body)
					if err != nil {
						return // The server was killed.
					}
					if link := got.header.Get("Azure-AsyncOperation"); link != "" {
						operations[c] = append(operations[c], strings.TrimPrefix(link, p.url))
						if accepted.Add(1) >= after {
							once.Do(func() { close(enough) })
						}
					}
				}
			})
		}
		<-enough
		p.kill()
		wait.Wait()
		p = launch(t, dir)
		total := 0
		for _, list := range operations {
			for _, link := range list {
				total++
				got := p.must(200, "GET", link, "", "Prefer", "wait=10")
				if got.body["status"] != "Succeeded" {
					t.Fatalf("round %d: accepted operation = %s, want Succeeded", round, got.raw)
				}
			}
		}
		// Every resource must be writable, including those whose responses were lost.
		for c := range clients {
			for n := range 7 {
				name := fmt.Sprintf("r%d-c%d-n%d", round, c, n)
				got := p.must(201, "PUT", inert+name+version, `{"properties":{"n":-1}}`)
				if end := p.must(200, "GET", got.header.Get("Azure-AsyncOperation"), "", "Prefer", "wait=10"); end.body["status"] != "Succeeded" {
					t.Fatalf("round %d: update of %s = %s, want Succeeded", round, name, end.raw)
				}
			}
		}
		t.Logf("round %d: all %d operations accepted before the kill finished", round, total)
	}
}

// startRegistry starts a fake OCI registry that signals each request and passes it to handler. It returns the
// address.
func startRegistry(t *testing.T, requested chan<- struct{}, handler func(http.ResponseWriter, *http.Request)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case requested <- struct{}{}:
		default:
		}
		handler(w, r)
	})}
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() { _ = s.Close() })
	return l.Addr().String()
}

// The server is killed while a recipe runs. The next process resumes the operation immediately, and the
// resource can then be deleted.
func TestRecipeResumesAfterKill(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	requested, hang := make(chan struct{}, 1), &atomic.Bool{}
	hang.Store(true)
	address := startRegistry(t, requested, func(w http.ResponseWriter, r *http.Request) {
		if hang.Load() {
			<-r.Context().Done()
			return
		}
		http.NotFound(w, r)
	})
	p := launch(t, dir)
	p.prepare()
	environment := group + "/providers/Applications.Core/environments/e"
	p.must(200, "PUT", environment+ucp, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":"d"},
		"recipes":{"Applications.Datastores/redisCaches":{"default":{"templateKind":"bicep","templatePath":"%s/redis:1",
			"plainHttp":true}}}}}`,
		address))
	cache := group + "/providers/Applications.Datastores/redisCaches/c"
	started := p.must(201, "PUT", cache+ucp, fmt.Sprintf(`{"properties":{"environment":"%s"}}`, environment))
	wait.Receive(t, "the recipe runs", requested)
	link := strings.TrimPrefix(started.header.Get("Azure-AsyncOperation"), p.url)
	if got := p.must(200, "GET", link, ""); got.body["status"] != "Updating" {
		t.Fatalf("operation = %s, want Updating", got.raw)
	}
	p.kill()
	hang.Store(false)

	p = launch(t, dir)
	got := p.must(200, "GET", link, "", "Prefer", "wait=20")
	failure, _ := got.body["error"].(map[string]any)
	if got.body["status"] != "Failed" || failure["code"] != "RecipeDownloadFailed" ||
		!strings.Contains(fmt.Sprint(failure["message"]), address) {
		t.Fatalf("after the restart: operation = %s, want RecipeDownloadFailed naming the registry", got.raw)
	}
	deletion := p.must(202, "DELETE", cache+ucp, "")
	if end := p.must(200, "GET", deletion.header.Get("Azure-AsyncOperation"), "", "Prefer", "wait=20"); end.body["status"] != "Succeeded" {
		t.Fatalf("deletion = %s, want Succeeded", end.raw)
	}
	p.must(404, "GET", cache+ucp, "")
}

// A graceful shutdown closes streams, exits with status 0 and removes the ready file.
func TestSIGTERMShutsDownGracefully(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := launch(t, dir)
	p.prepare()
	watching := make(chan error, 1)
	resp, err := http.Get(p.url + "/watch/changes")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		_, err := io.Copy(io.Discard, resp.Body)
		resp.Body.Close()
		watching <- err
	}()
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	wait.Receive(t, "the server exits", p.exited)
	if p.err != nil {
		t.Errorf("the server exited with %v, want success\n%s", p.err, p.log.String())
	}
	// A stream that blocked the shutdown would be aborted after the timeout.
	if err := <-watching; err != nil {
		t.Errorf("the stream was aborted: %v", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "ready")); !os.IsNotExist(err) {
		t.Errorf("the ready file was not removed: %v", err)
	}
}

// Flags can be set by environment variables, and the help documents this.
func TestFlagsCanBeSetFromEnvironment(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ready := filepath.Join(dir, "ready")
	ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
	defer cancel()
	cmd := program(ctx, []string{
		"RADIAL_DEVELOPER_MODE=true", "RADIAL_LISTEN=127.0.0.1:0", "RADIAL_STORE=" + filepath.Join(dir, "s.db"), "RADIAL_READY_FILE=" + ready,
	})
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	wait.For(t, "the ready file", func() error { _, err := os.Stat(ready); return err })
	if _, err := os.Stat(filepath.Join(dir, "s.db.key")); err != nil {
		t.Errorf("no key file next to the store: %v", err)
	}
	_ = cmd.Process.Signal(syscall.SIGTERM)
	if err := cmd.Wait(); err != nil {
		t.Errorf("the server exited with %v, want success", err)
	}
	help, err := program(ctx, nil, "--help").CombinedOutput()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"--developer-mode", "--store", "RADIAL_LISTEN", "loopback", "radial dev start"} {
		if !strings.Contains(string(help), want) {
			t.Errorf("help does not contain %q:\n%s", want, help)
		}
	}
}
