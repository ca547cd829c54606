package process

import (
	"cmp"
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
		_, err = probe(port)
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

// FreePort returns an unused loopback port. It prefers one below the ephemeral range, because the kernel may give an
// ephemeral port to any outgoing connection while the server is stopped.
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
		if port, err := probe(low + rand.IntN(high-low)); err == nil {
			return port, nil
		}
	}
	return probe(0)
}

// probe listens on a port briefly and returns it. With 0 the kernel chooses the port.
func probe(port int) (int, error) {
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if errors.Is(err, syscall.EADDRINUSE) {
		return 0, &PortTakenError{Port: port}
	}
	if err != nil {
		return 0, fmt.Errorf("port %d: %w", port, err)
	}
	return l.Addr().(*net.TCPAddr).Port, l.Close()
}
