package process

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
)

var socketCount atomic.Int64

// reportKey starts a notification that the supervisor passes on to Config.Report.
const reportKey = "X_REPORT="

// ReportToParent returns the Config.Report of a supervisor that is itself supervised (Spec.Notify). Each line
// goes to log and to the outer supervisor. It unsets NOTIFY_SOCKET, so that children do not inherit it.
func ReportToParent(log io.Writer) func(format string, args ...any) {
	socket := os.Getenv("NOTIFY_SOCKET")
	_ = os.Unsetenv("NOTIFY_SOCKET")
	return func(format string, args ...any) {
		line := fmt.Sprintf(format, args...)
		fmt.Fprintln(log, line)
		if conn, err := net.Dial("unixgram", socket); err == nil {
			fmt.Fprint(conn, reportKey+line)
			conn.Close()
		}
	}
}

// abstractSockets reports whether a Unix socket can have a name outside the file system, which only Linux offers.
var abstractSockets = runtime.GOOS == "linux"

// notifyAddress returns a new address for a socket, and the directory that was created for it, if any. The socket is
// not in the state directory, whose path could be too long for a socket.
func notifyAddress() (name, dir string, err error) {
	if abstractSockets {
		return fmt.Sprintf("@radial/%d/%d", os.Getpid(), socketCount.Add(1)), "", nil
	}
	dir, err = os.MkdirTemp("", "radial-")
	return filepath.Join(dir, "notify"), dir, err
}

// listenNotify opens the socket on which the program reports readiness.
func (p *Program) listenNotify() error {
	name, dir, err := notifyAddress()
	if err != nil {
		return fmt.Errorf("notify socket: %w", err)
	}
	p.notifyDir = dir
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: name, Net: "unixgram"})
	if err != nil {
		p.closeNotify()
		return fmt.Errorf("notify socket: %w", err)
	}
	p.notify, p.notified = conn, make(chan struct{})
	ready := sync.OnceFunc(func() { close(p.notified) })
	go func() { // It reads until closeNotify, so that later runs of the program never block.
		buf := make([]byte, 4096)
		for {
			n, err := conn.Read(buf)
			if err != nil {
				return
			}
			for line := range strings.SplitSeq(string(buf[:n]), "\n") {
				if report, ok := strings.CutPrefix(line, reportKey); ok {
					p.sup.cfg.Report("%s", report)
				}
				if line == "READY=1" {
					ready()
				}
			}
		}
	}()
	return nil
}

func (p *Program) closeNotify() {
	if p.notify != nil {
		_ = p.notify.Close()
	}
	if p.notifyDir != "" {
		_ = os.RemoveAll(p.notifyDir)
	}
}
