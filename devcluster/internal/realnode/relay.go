package realnode

import (
	"context"
	"io"
	"net"
	"strconv"
	"sync"
)

// Relay gives pods a way to the API server, which listens on loopback only: it takes connections on the
// node's address and passes their bytes on. TLS is not ended here.
type Relay struct {
	listener net.Listener
	target   string
	wg       sync.WaitGroup
	cancel   context.CancelFunc // closes all connections
}

// StartRelay listens on the node's address, which Prepare has made.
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
		r.wg.Go(func() { r.pass(ctx, from) })
	}
}

func (r *Relay) pass(ctx context.Context, from net.Conn) {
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
			_, _ = io.Copy(pair[0], pair[1]) // either end may go at any time
			cancel()                         // TLS has no use for half a connection.
		}()
	}
	<-ctx.Done()
}

// Close ends the relay and every connection through it.
func (r *Relay) Close() error {
	err := r.listener.Close()
	r.cancel()
	r.wg.Wait()
	return err
}
