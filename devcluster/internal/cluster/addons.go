package cluster

import (
	"context"
	"net"
	"path/filepath"
	"sync"

	"github.com/radial-project/radial/devcluster/internal/addon"
	"github.com/radial-project/radial/devcluster/internal/realnode"
)

// startAddons starts DNS and the volume provisioner of a real node. One that cannot start is reported and left
// out, because many pods need neither.
func (u *up) startAddons(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	if conn, err := net.ListenPacket("udp4", net.JoinHostPort(realnode.Address, "53")); err != nil {
		u.report("pods cannot resolve Service names: %v; free that port and start the cluster again", err)
	} else {
		running.Go(func() { addon.ServeDNS(ctx, conn, u.client) })
	}
	volumes := addon.Volumes{
		Client: u.client, Dir: filepath.Join(u.parts.realNodeConfig().Data, "volumes"), Node: realnode.NodeName, Report: u.report,
	}
	if err := volumes.CreateClass(ctx); err != nil {
		u.report("cannot create the default StorageClass: %v; the next start tries again", err)
	}
	running.Go(func() { volumes.Run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}
