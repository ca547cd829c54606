//go:build integration && slow

package chart

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// faultyProxy forwards TCP connections to one address, and breaks them on request.
type faultyProxy struct {
	address string
	// down closes new connections. limit, if positive, cuts each new connection after that many bytes of responses.
	// It grows with every cut, so that the cuts hit different requests and every reconcile eventually completes.
	down  atomic.Bool
	limit atomic.Int64
	cuts  atomic.Int64
	open  sync.Map
}

func startProxy(t *testing.T, target string) *faultyProxy {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &faultyProxy{address: l.Addr().String()}
	t.Cleanup(func() { l.Close(); p.set(true, 0) })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go p.forward(conn, target)
		}
	}()
	return p
}

// set changes the faults and cuts all open connections.
func (p *faultyProxy) set(down bool, limit int64) {
	p.down.Store(down)
	p.limit.Store(limit)
	for conn := range p.open.Range {
		conn.(net.Conn).Close()
	}
}

func (p *faultyProxy) forward(client net.Conn, target string) {
	defer client.Close()
	p.open.Store(client, nil)
	defer p.open.Delete(client)
	if p.down.Load() {
		return
	}
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	go func() { _, _ = io.Copy(server, client); server.Close() }()
	if limit := p.limit.Load(); limit <= 0 {
		_, _ = io.Copy(client, server)
	} else if _, err := io.CopyN(client, server, limit); err == nil {
		p.cuts.Add(1)
		p.limit.CompareAndSwap(limit, limit+limit/8)
	}
}
