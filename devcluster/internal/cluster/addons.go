package cluster

import (
	"context"
	"net"
	"path/filepath"
	"sync"

	"github.com/radial-project/radial/devcluster/internal/addon"
	"github.com/radial-project/radial/devcluster/internal/realnode"
)

// startAddons starts DNS and the volume provisioner for a real node. Failures are reported but not fatal,
// because many pods need neither.
func (r *runner) startAddons(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	if conn, err := net.ListenPacket("udp4", net.JoinHostPort(realnode.Address, "53")); err != nil {
		r.report("pods cannot resolve Service names: %v; free that port and start the cluster again", err)
	} else {
		running.Go(func() { addon.ServeDNS(ctx, conn, r.client) })
	}
	volumes := addon.Volumes{
		Client: r.client, Dir: filepath.Join(r.components.realNodeConfig().Data, "volumes"), Node: realnode.NodeName, Report: r.report,
	}
	if err := volumes.CreateClass(ctx); err != nil {
		r.report("cannot create the default StorageClass: %v; the next start tries again", err)
	}
	running.Go(func() { volumes.Run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}
