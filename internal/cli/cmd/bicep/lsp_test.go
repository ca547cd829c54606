package bicep_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/cli"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/engine/bicep/lsp"
	"github.com/radial-project/radial/internal/testenv/lsptest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// registerQueues registers the type Acme.Mq/queues with one property.
func registerQueues(t *testing.T, plane *servertest.Plane, property string) {
	t.Helper()
	manifest := fmt.Sprintf(`{"namespace": "Acme.Mq", "types": {"queues": {"apiVersions": {"2025-01-01": {"schema": {"type": "object",
		"properties": {"environment": {"type": "string"},
		%q: {"type": "string", "enum": ["S", "L"], "description": "How much it holds."}}}}}}}}`, property)
	_, err := client.New(plane.URL, client.Options{}).PutManifest(wait.Context(t), "Acme.Mq", json.RawMessage(manifest), true)
	must(t, err)
}

// editor is a client of radial bicep lsp with one open file.
type editor struct {
	*lsptest.Client
	t    *testing.T
	uri  string
	code chan int
}

func startEditor(t *testing.T, server, text string) *editor {
	root := t.TempDir()
	env := map[string]string{"RADIAL_SERVER": server, "HOME": root, "RADIAL_BICEP_CACHE": filepath.Join(root, "cache")}
	requests, input := io.Pipe()
	output, answers := io.Pipe()
	t.Cleanup(func() { _, _ = input.Close(), output.Close() })
	e := &editor{lsptest.Connect(output, input), t, lsptest.URI(filepath.Join(root, "main.bicep")), make(chan int, 1)}
	go func() {
		getenv, streams := func(name string) string { return env[name] }, cli.IOStreams{In: requests, Out: answers, Err: os.Stderr}
		e.code <- cli.Run(t.Context(), []string{"radial", "bicep", "lsp", "--stdio"}, getenv, streams)
	}()
	must(t, e.Initialize(wait.Context(t), root))
	must(t, e.Open(e.uri, "bicep", text))
	return e
}

func (e *editor) shows(codes ...string) {
	e.t.Helper()
	_, err := e.Diagnostics(wait.Context(e.t), e.uri, func(p lsp.PublishDiagnosticsParams) bool {
		return slices.EqualFunc(p.Diagnostics, codes, func(d lsp.Diagnostic, code string) bool { return d.Code == code })
	})
	must(e.t, err)
}

func (e *editor) completion(line, character int, label string) lsp.CompletionItem {
	e.t.Helper()
	var list lsp.CompletionList
	must(e.t, e.Call(wait.Context(e.t), "textDocument/completion", lsptest.At(e.uri, line, character), &list))
	i := slices.IndexFunc(list.Items, func(item lsp.CompletionItem) bool { return item.Label == label })
	if i < 0 {
		e.t.Fatalf("%s is not among %+v", label, list.Items)
	}
	return list.Items[i]
}

func (e *editor) exits(want int) {
	e.t.Helper()
	must(e.t, e.Notify("exit", nil))
	if got := wait.Receive(e.t, "the exit", e.code); got != want {
		e.t.Errorf("the exit code is %d, want %d", got, want)
	}
}

func isMessage(m lsp.Message) bool { return m.Method == "window/showMessage" }

const queue = "extension radius\nresource q 'Acme.Mq/queues@2025-01-01' = {\n  name: 'q'\n  properties: {size: 'S'}\n}\n"

func TestEditorFollowsTheTypesOfTheControlPlane(t *testing.T) {
	plane := servertest.Start(t)
	e := startEditor(t, plane.URL, queue)
	e.shows("BCP081")
	registerQueues(t, plane, "size")
	e.shows()
	e.completion(1, 12, "Acme.Mq/queues")
	if got := e.completion(3, 15, "size").Documentation; got == nil || got.Value != "How much it holds." {
		t.Errorf("got the description %v", got)
	}

	plane.Stop()
	_, err := e.Await(wait.Context(t), isMessage)
	must(t, err)
	e.completion(3, 15, "size")
	plane.Start()
	registerQueues(t, plane, "capacity")
	e.shows("BCP037")

	must(t, e.Call(wait.Context(t), "shutdown", nil, nil))
	e.exits(0)
}

func TestControlPlaneThatFailsOrHangsIsReportedOnceAndBlocksNothing(t *testing.T) {
	var attempts atomic.Int32
	hanging := make(chan bool, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if attempts.Add(1) < 3 {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		select {
		case hanging <- true:
		default:
		}
		<-r.Context().Done()
	}))
	t.Cleanup(server.Close)
	e := startEditor(t, server.URL, queue)
	wait.Receive(t, "the third attempt", hanging)
	e.shows("BCP081")
	e.completion(1, 12, "Radius.Core/environments")
	if messages := slices.DeleteFunc(e.Unread, func(m lsp.Message) bool { return !isMessage(m) }); len(messages) != 1 ||
		!strings.Contains(string(messages[0].Params), "Only the built-in resource types are known") {
		t.Errorf("got the messages %+v, want one warning", messages)
	}
	e.exits(1)
}

func TestOpeningAFolderContactsNoRegistryAndWritesNothing(t *testing.T) {
	registry := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("got a request for %s", r.URL) }))
	t.Cleanup(registry.Close)
	host := strings.TrimPrefix(registry.URL, "http://")
	e := startEditor(t, registry.URL, fmt.Sprintf("extension 'br:%s/x:1'\nmodule m 'br:%[1]s/m:1' = {}\n", host))
	e.shows("BCP190", "BCP190")
	e.exits(1)
	if entries, err := os.ReadDir(filepath.Dir(strings.TrimPrefix(e.uri, "file://"))); err != nil || len(entries) > 0 {
		t.Errorf("the folder has %v (%v)", entries, err)
	}
}
