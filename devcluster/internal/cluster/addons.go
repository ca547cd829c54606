package cluster

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"

	"k8s.io/klog/v2"
	"k8s.io/klog/v2/textlogger"

	"github.com/radial-project/radial/devcluster/internal/addon"
	"github.com/radial-project/radial/devcluster/internal/realnode"
)

// startAddons creates the StorageClasses and starts their provisioner, and starts DNS for a real node. Only a
// failure of DNS is not fatal: many pods need no names, but clients decide once whether the cluster has volumes.
func (r *runner) startAddons(ctx context.Context) (stop func(), err error) {
	if r.opts.NoController { // No claim would be bound, and a real node needs the controller manager.
		return func() {}, nil
	}
	if err := addon.CreateStorageClasses(ctx, r.client); err != nil {
		return nil, fmt.Errorf("create the StorageClasses: %w", err)
	}
	log, err := os.Create(filepath.Join(r.dir.Logs(), "volumes.log"))
	if err != nil {
		return nil, err
	}
	// The provisioner's library also writes to the global logger, which would fill the output of up.
	klog.SetLogger(textlogger.NewLogger(textlogger.NewConfig(textlogger.Output(log))))
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	// The fake node shares the real node's directory, so that a cluster keeps its volumes when --node changes.
	dir := filepath.Join(r.components.realNodeConfig().Data, "volumes")
	running.Go(func() { addon.ServeVolumes(ctx, r.client, dir) })
	if r.opts.Node == NodeReal {
		if conn, err := net.ListenPacket("udp4", net.JoinHostPort(realnode.Address, "53")); err != nil {
			r.report("pods cannot resolve Service names: %v; free that port and start the cluster again", err)
		} else {
			running.Go(func() { addon.ServeDNS(ctx, conn, r.client) })
		}
	}
	return func() {
		cancel()
		running.Wait()
		log.Close()
	}, nil
}
