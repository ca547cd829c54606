package terraform

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"
)

// drainTimeout limits the wait for the requests of a program that has ended.
const drainTimeout = 10 * time.Second

// connections tracks the open connections of a workspace's server.
type connections struct {
	// address is where the server listens.
	address string

	mu   sync.Mutex
	open int
	// idle, if not nil, is closed when the last connection is.
	idle chan struct{}
}

// track is the ConnState function of the server.
func (c *connections) track(_ net.Conn, state http.ConnState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch state {
	case http.StateNew:
		c.open++
	case http.StateClosed, http.StateHijacked:
		if c.open--; c.open == 0 && c.idle != nil {
			close(c.idle)
			c.idle = nil
		}
	}
}

// drain waits until the server has handled everything that a program sent before it ended. If this process was
// frozen, the program's last state is still in the kernel's buffers, perhaps on a connection that was not accepted yet.
func (c *connections) drain() {
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	// Connections are accepted in order, so all earlier ones are counted once the server has closed this one.
	if last, err := new(net.Dialer).DialContext(ctx, "tcp", c.address); err == nil {
		defer last.Close()
		_ = last.SetDeadline(time.Now().Add(drainTimeout))
		_ = last.(*net.TCPConn).CloseWrite()
		_, _ = last.Read(make([]byte, 1))
	}
	idle := make(chan struct{})
	c.mu.Lock()
	if c.idle = idle; c.open == 0 {
		c.idle = nil
		close(idle)
	}
	c.mu.Unlock()
	select {
	case <-idle:
	case <-ctx.Done():
	}
}
