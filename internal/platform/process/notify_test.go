package process

import (
	"fmt"
	"io"
	"os"
	"testing"
	"time"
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
	select {
	case line := <-lines:
		if line != "kubelet started again" {
			t.Errorf("got %q, want the reported line", line)
		}
	case <-time.After(time.Minute):
		t.Fatal("nothing was reported")
	}
	if os.Getenv("NOTIFY_SOCKET") != "" {
		t.Error("children would inherit the socket")
	}
}
