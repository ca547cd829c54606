//go:build integration

package cli_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestDeployOutlastsAKillWhileItsRequestWaitsForALinkedTemplate(t *testing.T) {
	t.Parallel()
	var fetches atomic.Int32
	waiting := make(chan struct{})
	links := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fetches.Add(1) == 1 {
			close(waiting)
			<-r.Context().Done()
		}
		_, _ = io.WriteString(w, `{"contentVersion":"1.0.0.0","resources":[]}`)
	}))
	defer links.Close()

	dir, program := t.TempDir(), proctest.Program(t, "radial-server")
	template := filepath.Join(dir, "app.json")
	err := os.WriteFile(template, fmt.Appendf(nil, `{"contentVersion":"1.0.0.0","resources":[{"type":"Microsoft.Resources/deployments",
		"apiVersion":"2022-09-01","name":"linked","properties":{"mode":"Incremental","templateLink":{"uri":%q}}}]}`, links.URL), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	var server *exec.Cmd
	url, stop, err := startServer(program, dir, func(cmd *exec.Cmd) { server = cmd })
	if err != nil {
		t.Fatal(err)
	}
	defer stop()

	ended, radial := make(chan struct{}), proctest.Program(t, "radial")
	go func() {
		defer close(ended)
		for _, args := range [][]string{{"group", "create", "shop"}, {"deploy", template, "-g", "shop"}} {
			cmd := exec.CommandContext(t.Context(), radial, args...)
			cmd.Env = []string{"HOME=" + dir, "RADIAL_SERVER=" + url}
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("radial %s: %v\n%s", args[0], err, out)
			}
		}
	}()
	select {
	case <-waiting:
	case <-ended:
		t.Fatal("the linked template was never fetched")
	}

	_ = server.Process.Kill()
	stop()
	sameAddress := func(cmd *exec.Cmd) { cmd.Args = append(cmd.Args, "--listen", strings.TrimPrefix(url, "http://")) }
	_, stop, err = startServer(program, dir, sameAddress)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()

	wait.Receive(t, "the end of the command", ended)
	if fetches.Load() != 2 {
		t.Errorf("the template was fetched %d times, want once by each server", fetches.Load())
	}
}
