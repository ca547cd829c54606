package pgtest

import (
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// Address is a loopback address that leads to a server, as the name of a managed database or a load balancer does.
type Address struct {
	listener net.Listener
	server   atomic.Pointer[Server]
	// budget is how many more bytes may reach the server, or negative if there is no limit.
	budget atomic.Int64
	open   sync.Map
}

// NewAddress returns an address that leads to s.
func NewAddress(tb testing.TB, s *Server) *Address {
	tb.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	a := &Address{listener: listener}
	a.server.Store(s)
	a.budget.Store(-1)
	tb.Cleanup(func() { _ = listener.Close(); a.Disconnect() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go a.forward(conn)
		}
	}()
	return a
}

// DSN returns the connection string for a database at this address.
func (a *Address) DSN(database string) string {
	return fmt.Sprintf("host=127.0.0.1 port=%d user=postgres dbname=%s sslmode=disable", a.listener.Addr().(*net.TCPAddr).Port, database)
}

// LeadTo sends new connections to another server, or refuses them if it is nil. Open connections stay.
func (a *Address) LeadTo(s *Server) { a.server.Store(s) }

// SilenceAfter lets n more bytes reach the server and drops the rest. The server does not see a connection close.
func (a *Address) SilenceAfter(n int) { a.budget.Store(int64(n)) }

// Disconnect closes the open connections.
func (a *Address) Disconnect() {
	for conn := range a.open.Range {
		_ = conn.(net.Conn).Close()
	}
}

func (a *Address) forward(client net.Conn) {
	defer client.Close()
	s := a.server.Load()
	if s == nil {
		return
	}
	server, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", s.port))
	if err != nil {
		return
	}
	a.open.Store(server, nil)
	defer a.open.Delete(server)
	go func() {
		a.send(server, client)
		if a.budget.Load() != 0 {
			_ = server.Close()
		}
	}()
	_, _ = io.Copy(client, server)
}

// send copies requests to the server within the budget, until either connection fails.
func (a *Address) send(server, client net.Conn) {
	buffer := make([]byte, 32<<10)
	for {
		n, err := client.Read(buffer)
		if err != nil {
			return
		}
		for left := a.budget.Load(); left >= 0; left = a.budget.Load() {
			if allowed := min(left, int64(n)); a.budget.CompareAndSwap(left, left-allowed) {
				n = int(allowed)
				break
			}
		}
		if _, err := server.Write(buffer[:n]); err != nil {
			return
		}
	}
}
