package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/radial-project/radial/internal/platform/atomicfile"
)

// PortTakenError reports that another program listens on a port.
type PortTakenError struct{ Port int }

func (e *PortTakenError) Error() string {
	return fmt.Sprintf("port %[1]d on 127.0.0.1 is taken by another program (ss -ltnp 'sport = :%[1]d' shows which)", e.Port)
}

// StablePort chooses a loopback port and saves it in a file, so that URLs remain valid across restarts. It takes the
// requested port unless that is 0, then the saved one, then a free one. A port in use is a [*PortTakenError].
func StablePort(path string, requested int) (int, error) {
	saved, err := savedPort(path)
	if err != nil {
		return 0, err
	}
	port := cmp.Or(requested, saved)
	if port == 0 {
		port, err = FreePort()
	} else {
		_, err = reserve(port)
	}
	if err != nil {
		return 0, err
	}
	return port, atomicfile.Write(path, fmt.Appendln(nil, port), 0o600)
}

func savedPort(path string) (int, error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	port, err := strconv.Atoi(strings.TrimSpace(string(b)))
	if err != nil || port < 1 || port > 65535 {
		return 0, fmt.Errorf("%s does not contain a port: remove the file to let a new one be chosen", path)
	}
	return port, nil
}

// FreePort returns an unused loopback port, which no process gets from FreePort for about a minute, so that a server has time to start.
// It prefers one below the ephemeral range, because the kernel may give an ephemeral port to any outgoing connection.
func FreePort() (int, error) {
	const low, attempts = 10000, 100
	high := 32768
	if content, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range"); err == nil {
		var first int
		if _, err := fmt.Sscan(string(content), &first); err == nil && first > low+attempts {
			high = first
		}
	}
	for range attempts {
		if port := low + rand.IntN(high-low); isUnused(port) {
			return reserve(port)
		}
	}
	return reserve(0)
}

// isUnused reports whether a port has no socket at all. Without SO_REUSEADDR, even a closed connection in TIME_WAIT prevents a listener.
func isUnused(port int) bool {
	exclusive := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		var err error
		failure := c.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 0) })
		return errors.Join(failure, err)
	}}
	l, err := exclusive.Listen(context.Background(), "tcp", loopback(port))
	if err != nil {
		return false
	}
	return l.Close() == nil
}

// reserve leaves a connection in TIME_WAIT on a port, and returns the port. That fails [isUnused], but not the listener of a server,
// which sets SO_REUSEADDR. With 0 the kernel chooses the port.
func reserve(port int) (int, error) {
	l, err := net.Listen("tcp", loopback(port))
	if errors.Is(err, syscall.EADDRINUSE) {
		return 0, &PortTakenError{Port: port}
	}
	if err != nil {
		return 0, fmt.Errorf("port %d: %w", port, err)
	}
	defer l.Close()

	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		return 0, err
	}
	defer client.Close()
	server, err := l.Accept()
	if err != nil {
		return 0, err
	}
	return l.Addr().(*net.TCPAddr).Port, server.Close() // The end that closes first stays in TIME_WAIT.
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
