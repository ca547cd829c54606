package postgres_test

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/storetest"
)

func TestMain(m *testing.M) {
	storetest.Main(func() { pgtest.Main(m) }, map[string]func(dsn string) error{"crash": childCrash, "hold": childHold, "write": childWrite})
}

// crashingConn kills the process before or during a chosen write.
type crashingConn struct {
	net.Conn
	writes *atomic.Int64
	point  int64
}

func (k crashingConn) Write(p []byte) (int, error) {
	storetest.CrashIfReached(k.point, k.writes.Add(1)-1, func() { _, _ = k.Conn.Write(p[:len(p)/2]) })
	return k.Conn.Write(p)
}

// childCrash runs the crash scenario in a child process. Every network write is a crash point.
func childCrash(dsn string) error {
	point, err := storetest.CrashPoint()
	if err != nil {
		return err
	}
	var writes atomic.Int64
	ctx := context.Background()
	s, err := postgres.Open(ctx, dsn, postgres.Options{}.WithDial(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return crashingConn{conn, &writes, point}, nil
	}))
	if err != nil {
		return err
	}
	if err := storetest.RunSteps(ctx, s, storetest.CrashSteps()); err != nil {
		return err
	}
	fmt.Println("effects", writes.Load())
	return nil
}

// crashTime is a time at which all leases of the crash scenario have expired.
var crashTime = time.Date(2026, 3, 1, 13, 0, 0, 0, time.UTC)
