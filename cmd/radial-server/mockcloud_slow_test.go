//go:build integration && slow

package main

import (
	"archive/zip"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
)

// cloudModule calls the cloud at the port %[1]s during init, during the plan, and for the creation and the deletion of two
// resources. The shell's parent is OpenTofu, so the cloud can tell the runs apart.
const cloudModule = `
module "nested" { source = "http://127.0.0.1:%[1]s/init.zip" }
data "terraform_remote_state" "plan" {
  backend = "http"
  config  = { address = "http://127.0.0.1:%[1]s/plan", retry_max = 0 }
}
resource "terraform_data" "first" {
  depends_on = [data.terraform_remote_state.plan]
  input      = "exec 3<>/dev/tcp/127.0.0.1/%[1]s; printf 'GET /%%s?run=%%s HTTP/1.0\\r\\n\\r\\n' $STEP $PPID >&3; read -r <&3"
  %[2]s
}
resource "terraform_data" "second" {
  input = terraform_data.first.input
  %[3]s
}`

func cloudProvisioners(resource string) string {
	const provisioner = `provisioner "local-exec" {
    when        = %[1]s
    interpreter = ["/bin/bash", "-c"]
    command     = self.input
    environment = { STEP = "%[1]s-%[2]s" }
  }
  `
	return fmt.Sprintf(provisioner, "create", resource) + fmt.Sprintf(provisioner, "destroy", resource)
}

// mockCloud counts the calls of cloudModule, and fails the test if two runs are alive at once.
type mockCloud struct {
	t      *testing.T
	module string
	// reached is closed when the first call of the step arrives. It is answered once proceed is closed, unless its caller has
	// ended by then.
	step             string
	reached, proceed chan struct{}

	mu              sync.Mutex
	begun, finished map[string]int
	run             int
}

func newMockCloud(t *testing.T, step string) *mockCloud {
	c := &mockCloud{
		t: t, step: step, reached: make(chan struct{}), proceed: make(chan struct{}), begun: map[string]int{}, finished: map[string]int{},
	}
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	port := server.URL[strings.LastIndex(server.URL, ":")+1:]
	c.module = fmt.Sprintf(cloudModule, port, cloudProvisioners("first"), cloudProvisioners("second"))
	return c
}

// begin counts a call and reports whether it is the one to delay.
func (c *mockCloud) begin(step string, run int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if run != 0 && run != c.run {
		if c.run != 0 && syscall.Kill(c.run, 0) != syscall.ESRCH {
			c.t.Errorf("process %d calls %s while process %d still runs the module", run, step, c.run)
		}
		c.run = run
	}
	c.begun[step]++
	return step == c.step && c.begun[step] == 1
}

func (c *mockCloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	step := strings.TrimSuffix(r.URL.Path[1:], ".zip")
	if run, _ := strconv.Atoi(r.FormValue("run")); r.Method == http.MethodGet && c.begin(step, run) {
		close(c.reached)
		select {
		case <-c.proceed:
		case <-r.Context().Done():
			return
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.finished[step]++
	switch step {
	case "init":
		archive := zip.NewWriter(w)
		_, _ = archive.Create("main.tf")
		_ = archive.Close()
	case "plan":
		_, _ = fmt.Fprint(w, `{"version":4,"terraform_version":"1.6.0","serial":1,"lineage":"other","outputs":{},"resources":[]}`)
	}
}

func (c *mockCloud) counts() (begun, finished map[string]int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.begun), maps.Clone(c.finished)
}
