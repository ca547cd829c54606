package process

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestReportsOfANestedSupervisorReachTheOuterOne(t *testing.T) {
	lines := make(chan string, 1)
	p := &Program{sup: &Supervisor{cfg: Config{Report: func(f string, args ...any) { lines <- fmt.Sprintf(f, args...) }}}}
	if err := p.listenNotify(); err != nil {
		t.Fatal(err)
	}
	defer p.closeNotify()
	t.Setenv("NOTIFY_SOCKET", p.notify.LocalAddr().String())
	ReportToParent(io.Discard)("%s started again", "kubelet")
	if line := wait.Receive(t, "a report", lines); line != "kubelet started again" {
		t.Errorf("got %q, want the reported line", line)
	}
	if os.Getenv("NOTIFY_SOCKET") != "" {
		t.Error("children would inherit the socket")
	}
}

func TestReadinessArrivesOnSystemsWithoutAbstractSockets(t *testing.T) {
	defer func(before bool) { abstractSockets = before }(abstractSockets)
	abstractSockets = false
	p := &Program{}
	if err := p.listenNotify(); err != nil {
		t.Fatal(err)
	}
	path := p.notify.LocalAddr().String()
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("the socket is not a file: %v", err)
	}
	conn, err := net.Dial("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprint(conn, "READY=1")
	if err := p.WaitReady(t.Context(), time.Minute); err != nil {
		t.Fatal(err)
	}
	p.closeNotify()
	if _, err := os.Stat(filepath.Dir(path)); !os.IsNotExist(err) {
		t.Errorf("the socket's directory was not removed: %v", err)
	}
}
