package realnode

import (
	"context"
	"io"
	"net"
	"strconv"
	"sync"
)

// Relay is a TCP proxy on the node's address that lets pods reach the API server, which listens only on
// loopback. It does not terminate TLS.
type Relay struct {
	listener net.Listener
	target   string
	wg       sync.WaitGroup
	cancel   context.CancelFunc // closes all connections
}

// StartRelay listens on the node's address. [Host.Prepare] must have been called.
func StartRelay(port int) (*Relay, error) {
	return startRelay(net.JoinHostPort(Address, strconv.Itoa(port)), net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
}

func startRelay(listen, target string) (*Relay, error) {
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &Relay{listener: l, target: target, cancel: cancel}
	r.wg.Go(func() { r.accept(ctx) })
	return r, nil
}

func (r *Relay) accept(ctx context.Context) {
	for {
		from, err := r.listener.Accept()
		if err != nil {
			return
		}
		r.wg.Go(func() { r.forward(ctx, from) })
	}
}

func (r *Relay) forward(ctx context.Context, from net.Conn) {
	defer from.Close()
	to, err := net.Dial("tcp", r.target)
	if err != nil {
		return
	}
	defer to.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, pair := range [][2]net.Conn{{from, to}, {to, from}} {
		go func() {
			_, _ = io.Copy(pair[0], pair[1]) // Either side may disconnect at any time.
			cancel()                         // TLS does not need half-closed connections.
		}()
	}
	<-ctx.Done()
}

// Close stops the relay and closes all its connections.
func (r *Relay) Close() error {
	err := r.listener.Close()
	r.cancel()
	r.wg.Wait()
	return err
}
