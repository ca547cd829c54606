//go:build unix && integration

package local

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"

	sdk "github.com/radial-project/radial/extensionsdk"
	"github.com/radial-project/radial/extensionsdk/rpc"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// modeEnv is the environment variable that runs the test binary as an extension.
const modeEnv = "RADIAL_TEST_EXTENSION"

func TestMain(m *testing.M) {
	switch os.Getenv(modeEnv) {
	case "":
		os.Exit(m.Run())
	case "serve":
		fmt.Fprintln(os.Stderr, "hello")
		os.Exit(sdk.Main(testExtension{}))
	case "exit": // Exit before serving.
		fmt.Fprintln(os.Stderr, "no license found")
		os.Exit(7)
	case "silent": // Never listen.
		time.Sleep(time.Hour) // An empty select would trip the deadlock detector.
	case "ignore-sigterm": // Ignore SIGTERM.
		signal.Ignore(syscall.SIGTERM)
		s := sdk.GRPC(testExtension{})
		l, err := net.Listen("unix", os.Args[len(os.Args)-1])
		if err != nil {
			panic(err)
		}
		_ = s.Serve(l)
	case "invalid": // Violate the contract.
		s := grpc.NewServer()
		rpc.RegisterBicepExtensionServer(s, invalidExtension{})
		l, err := net.Listen("unix", os.Args[len(os.Args)-1])
		if err != nil {
			panic(err)
		}
		_ = s.Serve(l)
	}
}

// testExtension is an extension whose resources describe its process.
type testExtension struct{}

func (testExtension) Preview(context.Context, sdk.Specification) (sdk.Resource, error) {
	return sdk.Resource{}, sdk.Errorf(sdk.CodePreviewNotSupported, "no")
}

func (testExtension) CreateOrUpdate(_ context.Context, s sdk.Specification) (sdk.Answer, error) {
	r := &sdk.Resource{Type: s.Type, Identifiers: map[string]any{"pid": os.Getpid()}, Properties: map[string]any{}}
	switch s.Type {
	case "Child":
		child := exec.Command("sleep", "1000")
		child.Stderr = os.Stderr // The child keeps the pipe open.
		if err := child.Start(); err != nil {
			return sdk.Answer{}, err
		}
		r.Properties["pid"] = child.Process.Pid
	case "Environment":
		r.Properties["environment"] = strings.Join(os.Environ(), "\n")
	case "Print":
		fmt.Fprintln(os.Stderr, s.Properties["text"])
	}
	return sdk.Answer{Resource: r}, nil
}

func (testExtension) Get(context.Context, sdk.Reference) (sdk.Resource, error) {
	return sdk.Resource{}, sdk.Errorf(sdk.CodeNotFound, "none")
}

func (testExtension) Delete(context.Context, sdk.Reference) (sdk.Answer, error) {
	return sdk.Answer{}, nil
}

func (testExtension) TypeFiles(context.Context) (string, map[string]string, error) {
	return "index.json", map[string]string{"index.json": "{}"}, nil
}

// invalidExtension responds with both a resource and an error, with neither, or with invalid JSON.
type invalidExtension struct {
	rpc.UnimplementedBicepExtensionServer
}

func (invalidExtension) Ping(context.Context, *rpc.Empty) (*rpc.Empty, error) {
	return &rpc.Empty{}, nil
}

func (invalidExtension) CreateOrUpdate(_ context.Context, s *rpc.ResourceSpecification) (*rpc.LocalExtensibilityOperationResponse, error) {
	r := &rpc.Resource{Type: s.Type, Identifiers: "{}", Properties: "{}"}
	e := &rpc.ErrorData{Error: &rpc.Error{Code: "X", Message: "y"}}
	switch s.Type {
	case "Both":
		return &rpc.LocalExtensibilityOperationResponse{Resource: r, ErrorData: e}, nil
	case "Neither":
		return &rpc.LocalExtensibilityOperationResponse{}, nil
	}
	r.Properties = "[1"
	return &rpc.LocalExtensibilityOperationResponse{Resource: r}, nil
}

// logBuffer collects log output and lets a test wait for it.
type logBuffer struct {
	mu      sync.Mutex
	b       bytes.Buffer
	changed chan struct{}
}

func (w *logBuffer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.changed != nil {
		close(w.changed)
		w.changed = nil
	}
	return w.b.Write(p)
}

// await returns the log once it contains text.
func (w *logBuffer) await(t *testing.T, text string) string {
	t.Helper()
	for {
		w.mu.Lock()
		all := w.b.String()
		if w.changed == nil {
			w.changed = make(chan struct{})
		}
		changed := w.changed
		w.mu.Unlock()
		if strings.Contains(all, text) {
			return all
		}
		select {
		case <-changed:
		case <-t.Context().Done():
			t.Fatalf("%q is not in the log:\n%s", text, all)
		case <-time.After(wait.Timeout):
			t.Fatalf("%q is not in the log:\n%s", text, all)
		}
	}
}

func start(t *testing.T, mode string, change func(*Options)) (*Process, *logBuffer) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	log := &logBuffer{}
	o := Options{Name: "Test", Path: self, Env: []string{modeEnv + "=" + mode}, Log: slog.New(slog.NewTextHandler(log, nil))}
	if change != nil {
		change(&o)
	}
	p, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p, log
}

func apply(t *testing.T, p *Process, typ string, properties map[string]any) map[string]any {
	t.Helper()
	a, err := p.Transport().CreateOrUpdate(t.Context(), sdk.Specification{Type: typ, Properties: properties})
	if err != nil {
		t.Fatal(err)
	}
	return a.Resource.Properties
}

func TestProcessStartsOnDemandAndReportsFailures(t *testing.T) {
	t.Run("concurrent calls share one process", func(t *testing.T) {
		t.Parallel()
		p, log := start(t, "serve", nil)
		if p.Pid() != 0 {
			t.Error("the process started before the first call")
		}
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				if _, err := p.Transport().CreateOrUpdate(t.Context(), sdk.Specification{Type: "x"}); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if p.Starts() != 1 {
			t.Errorf("got %d starts, want 1", p.Starts())
		}
		log.await(t, "line=hello")
		if index, files, err := p.TypeFiles(t.Context()); err != nil || index != "index.json" || files["index.json"] != "{}" {
			t.Errorf("TypeFiles = %s, %v, %v; want index.json", index, files, err)
		}
	})
	t.Run("an exit during startup is reported with its output", func(t *testing.T) {
		t.Parallel()
		p, _ := start(t, "exit", nil)
		_, err := p.Transport().Get(t.Context(), sdk.Reference{})
		if !core.IsCode(err, core.CodeTarget) || !strings.Contains(err.Error(), "exit status 7") ||
			!strings.Contains(err.Error(), "no license found") {
			t.Errorf("got %v, want a target error with the exit status and output", err)
		}
	})
	t.Run("repeated exits back off", func(t *testing.T) {
		t.Parallel()
		var waits []time.Duration
		p, _ := start(t, "exit", func(o *Options) {
			o.Sleep = func(_ context.Context, d time.Duration) error { waits = append(waits, d); return nil }
		})
		for range 5 {
			if _, err := p.Transport().Get(t.Context(), sdk.Reference{}); err == nil {
				t.Fatal("Get succeeded, want an error")
			}
		}
		if len(waits) != 3 || waits[0] >= waits[1] || waits[1] >= waits[2] {
			t.Errorf("got restart delays %v, want three increasing delays", waits)
		}
	})
	t.Run("an unresponsive process is stopped", func(t *testing.T) {
		t.Parallel()
		p, _ := start(t, "silent", func(o *Options) { o.StartTimeout = 200 * time.Millisecond })
		_, err := p.Transport().Get(t.Context(), sdk.Reference{})
		if !core.IsCode(err, core.CodeTarget) || !strings.Contains(err.Error(), "did not respond to Ping within 200ms") {
			t.Errorf("got %v, want a Ping timeout", err)
		}
		if p.Pid() != 0 {
			t.Error("the process is still running")
		}
	})
	t.Run("a canceled call does not stop the process", func(t *testing.T) {
		t.Parallel()
		p, _ := start(t, "serve", nil)
		canceled, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := p.Transport().Get(canceled, sdk.Reference{}); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want context.Canceled", err)
		}
		apply(t, p, "x", nil)
		if p.Starts() != 1 {
			t.Errorf("got %d starts, want 1", p.Starts())
		}
	})
	t.Run("a socket path that is too long is rejected", func(t *testing.T) {
		long := t.TempDir() + strings.Repeat("/long", 20)
		if err := os.MkdirAll(long, 0o755); err != nil {
			t.Fatal(err)
		}
		t.Setenv("TMPDIR", long)
		p, _ := start(t, "serve", nil)
		_, err := p.Transport().Get(t.Context(), sdk.Reference{})
		if err == nil || !strings.Contains(err.Error(), "set TMPDIR to a shorter path") {
			t.Errorf("got %v, want an error that suggests a shorter TMPDIR", err)
		}
		if left, err := os.ReadDir(long); err != nil || len(left) > 0 {
			t.Errorf("got temporary files %v and error %v, want none", left, err)
		}
	})
}

func exists(pid int) bool { return syscall.Kill(pid, 0) == nil }

// waitExited polls until a process has exited. It need not be a child of the test.
func waitExited(t *testing.T, pid int) {
	t.Helper()
	wait.Until(t, fmt.Sprintf("process %d exits", pid), func() bool { return !exists(pid) || isZombie(pid) })
}

// isZombie reports whether a process has exited but has not been reaped.
func isZombie(pid int) bool {
	raw, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	return err == nil && strings.Contains(string(raw), ") Z ")
}

func TestStoppingLeavesNoProcesses(t *testing.T) {
	t.Run("Close stops the process and its children", func(t *testing.T) {
		t.Parallel()
		p, _ := start(t, "serve", nil)
		child := int(apply(t, p, "Child", nil)["pid"].(int64))
		pid := p.Pid()
		if pid == 0 || !exists(pid) || !exists(child) {
			t.Fatalf("want processes %d and %d to be running", pid, child)
		}
		p.Close()
		waitExited(t, pid)
		waitExited(t, child)
		_, err := p.Transport().Get(t.Context(), sdk.Reference{})
		if err == nil || !strings.Contains(err.Error(), "the server is shutting down") {
			t.Errorf("call after Close returned %v, want a shutdown error", err)
		}
	})
	t.Run("a killed process is restarted and its children are stopped", func(t *testing.T) {
		t.Parallel()
		p, log := start(t, "serve", nil)
		child := int(apply(t, p, "Child", nil)["pid"].(int64))
		if err := syscall.Kill(p.Pid(), syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		apply(t, p, "x", nil)
		if p.Starts() != 2 {
			t.Errorf("got %d starts, want 2", p.Starts())
		}
		waitExited(t, child)
		log.await(t, "signal: killed")
	})
	t.Run("a process that ignores SIGTERM is killed", func(t *testing.T) {
		t.Parallel()
		p, _ := start(t, "ignore-sigterm", nil)
		apply(t, p, "x", nil)
		pid := p.Pid()
		p.Close()
		waitExited(t, pid)
	})
}

// The server's environment can contain secrets such as the database password.
func TestOnlyAllowedVariablesAreInherited(t *testing.T) {
	t.Setenv("RADIAL_STORE", "postgres://user:environment-canary@db/radial")
	t.Setenv("LANG", "eo")
	p, _ := start(t, "serve", nil)
	env, _ := apply(t, p, "Environment", nil)["environment"].(string)
	if strings.Contains(env, "canary") || !strings.Contains(env, "LANG=eo") || !strings.Contains(env, modeEnv+"=serve") {
		t.Errorf("got %s, want only inherited and configured variables", env)
	}
}

func TestLogRedactsSecretsOfRunningAndRecentCalls(t *testing.T) {
	p, log := start(t, "serve", nil)
	var active, recent redact.Values
	active.Add("active-canary-1")
	recent.Add("recent-canary-2")
	activeDone, recentDone := p.RedactLogs(&active), p.RedactLogs(&recent, nil)
	recentDone()
	apply(t, p, "Print", map[string]any{"text": "active-canary-1 and recent-canary-2 and public text"})
	activeDone()
	apply(t, p, "Print", map[string]any{"text": "late: active-canary-1"})
	apply(t, p, "Print", map[string]any{"text": "long: " + strings.Repeat("x", 2*maxLineBytes) + "\nthe end"})
	all := log.await(t, "the end")
	if strings.Contains(all, "canary") || !strings.Contains(all, "[secret] and [secret] and public text") ||
		!strings.Contains(all, "late: [secret]") {
		t.Errorf("got %.2000s, want only the secrets redacted", all)
	}
	if strings.Contains(all, strings.Repeat("x", maxLineBytes+1)) {
		t.Error("a long line was not truncated")
	}
}

func TestInvalidResponsesAreRejected(t *testing.T) {
	p, _ := start(t, "invalid", nil)
	for typ, want := range map[string]string{
		"Both": "both a resource and an error", "Neither": "neither a resource nor an error", "Broken": "properties that are not a JSON object",
	} {
		_, err := p.Transport().CreateOrUpdate(t.Context(), sdk.Specification{Type: typ})
		if !core.IsCode(err, core.CodeTarget) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", typ, err, want)
		}
	}
	if _, err := p.Transport().Get(t.Context(), sdk.Reference{}); !core.IsCode(err, core.CodeTarget) ||
		!strings.Contains(err.Error(), "does not serve Get") {
		t.Errorf("got %v, want an error that names the unimplemented method", err)
	}
	if p.Starts() != 1 {
		t.Errorf("got %d starts, want 1", p.Starts())
	}
}

func TestServiceMatchesBicepProtocol(t *testing.T) {
	d := rpc.BicepExtension_ServiceDesc
	var names []string
	for _, m := range d.Methods {
		names = append(names, m.MethodName)
	}
	got := d.ServiceName + " " + strings.Join(names, " ")
	if got != "extension.BicepExtension CreateOrUpdate Preview Get Delete GetTypeFiles Ping" {
		t.Errorf("got service and methods %q, want those of Bicep's local deploy", got)
	}
}
