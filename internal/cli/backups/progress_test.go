package backups

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestOnlyStepsAndAmountsAreProgress(t *testing.T) {
	for name, c := range map[string]struct{ log, want string }{
		"a step and its amount": {"progress: loading\nprogress: 3 MiB sent\nprogress: 45% read\n", "restoring: loading, 45% read"},
		"the next step":         {"progress: 45% read\nprogress: indexing\n", "restoring: indexing"},
		"data in a message":     {"DETAIL: Key (a)=(secret)\nprogress: ann@example.test\nprogress: \033[2J\n", "restoring"},
		"a very long line":      {strings.Repeat("x", 1<<17) + "\nprogress: loading\n", "restoring: loading"},
		"a line that is cut":    {"progress: load", "restoring"},
	} {
		p := &progress{what: "restoring"}
		p.read(strings.NewReader(c.log))
		if got := p.String(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestANoteIsShownOnceWhileTheJobRuns(t *testing.T) {
	shown := ""
	p := &progress{notify: func(line string) { shown += line }}
	for range 2 {
		p.read(strings.NewReader("note: Space may be short.\nanother message\n"))
	}
	if want := "Note: Space may be short."; shown != want {
		t.Errorf("got %q, want %q", shown, want)
	}
}

func TestProgressDoesNotDisplaceTheCauseOfAFailure(t *testing.T) {
	if got := lastMessages("origin 0123abcd-4567abcdk\nthe cause\n" + strings.Repeat("progress: 1% read\n", shownLines)); got != "the cause" {
		t.Errorf("got %q, want only the cause", got)
	}
}

func TestProgressWithoutATerminalIsPrintedOnceToStandardError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out, problems strings.Builder
		p := &progress{what: "restoring db", step: "loading"}
		stop := p.show(t.Context(), &ui.Terminal{IOStreams: ui.IOStreams{Out: &out, Err: &problems}})
		time.Sleep(3 * progressInterval)
		stop()
		if want := "Restoring db: loading (10 s).\n"; problems.String() != want || out.Len() > 0 {
			t.Errorf("got %q and the output %q, want %q and no output", &problems, &out, want)
		}
	})
}

func TestProgressComesFromTheRunningStep(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if query := r.URL.Query(); query.Has("follow") {
			fmt.Fprintln(w, "progress: in", query.Get("container"))
		} else {
			for _, name := range []string{"fetch", "restore"} {
				fmt.Fprintf(w, `{"type": "MODIFIED", "object": {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p", "namespace": "shop"},
					"status": {"containerStatuses": [{"name": "mesh", "state": {"running": {}}}, {"name": %q, "state": {"running": {}}}]}}}`, name)
			}
		}
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	defer server.Close()

	c := &Cluster{typed: kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL})}
	job := newJob("shop", Server{}.pod(corev1.Container{Name: "fetch"}, corev1.Container{Name: "restore"}))
	p := &progress{what: "restoring"}
	defer ui.Background(t.Context(), func(ctx context.Context) { _ = c.watchProgress(ctx, job, p) })()
	wait.Until(t, "the progress is that of the second step", func() bool { return p.String() == "restoring: in restore" })
}
