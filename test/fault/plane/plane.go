// Package plane assembles the real control plane for fault injection tests. It wires the same packages as
// radial-server (store, sealing, types, recipes, server, workers) and serves them on a socket, either in
// process or in a child process that can be killed. Unlike radial-server, it lets tests wrap the store.
package plane

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/google/uuid"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// Config configures a control plane.
type Config struct {
	// Store is the path of a SQLite file, or the URL of a PostgreSQL database.
	Store string
	// KeyFile protects the keyset; replicas of one database share it.
	KeyFile string
	// Kubeconfig selects the cluster that recipes run against. If it is empty, a [Gate] replaces the recipe
	// engine.
	Kubeconfig string
	// GateTime is how long a simulated recipe takes once the gate is open.
	GateTime time.Duration
	// Lease and Workers are passed to [server.Options].
	Lease   time.Duration
	Workers int
	// Queued serves the API apart from the workers, so that every operation waits in the store for its lease.
	Queued bool
	// Verbose logs to standard error.
	Verbose bool
}

// Plane is a running control plane.
type Plane struct {
	URL   string
	Store store.Store
	// Gate blocks simulated recipes. It is nil if recipes run against a cluster.
	Gate *Gate

	stop func()
}

// Stop shuts the control plane down gracefully.
func (p *Plane) Stop() { p.stop() }

// Start runs a control plane in this process. If wrap is not nil, the server uses the store that it returns.
func Start(ctx context.Context, c Config, wrap func(store.Store) store.Store) (_ *Plane, err error) {
	log := slog.New(slog.DiscardHandler)
	if c.Verbose {
		log = slog.Default()
	}
	broker := changefeed.New()
	opened, err := open(ctx, c.Store, broker.Publish, broker.Hint)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, opened.Close())
		}
	}()
	key, err := seal.LoadOrCreateKey(c.KeyFile)
	if err != nil {
		return nil, err
	}
	sealer, err := seal.Open(ctx, opened, key)
	if err != nil {
		return nil, err
	}
	st := opened
	if wrap != nil {
		st = wrap(opened)
	}
	p := &Plane{Store: opened}
	types := manifest.NewRegistry(manifest.Builtin()...)
	var recipes provision.Recipes
	if c.Kubeconfig == "" {
		p.Gate = NewGate(c.GateTime)
		recipes = p.Gate
	} else if recipes, err = newRecipeEngine(c, st, types); err != nil {
		return nil, err
	}
	var stop func()
	p.URL, stop, err = listen(server.Options{
		Store: st, Feed: broker, Sealer: sealer, Recipes: recipes, Types: types,
		Log: log, Workers: c.Workers, Lease: c.Lease, Loopback: true, NoWorkers: c.Queued,
	})
	if err != nil {
		return nil, err
	}
	p.stop = sync.OnceFunc(func() {
		stop()
		_ = opened.Close()
	})
	return p, nil
}

// listen runs a server on a free port. If it has no workers, a second server runs them.
func listen(o server.Options) (url string, stop func(), err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	url = "http://" + listener.Addr().String()
	stopAPI, err := servertest.Serve(o, listener, nil)
	if err != nil || !o.NoWorkers {
		return url, stopAPI, err
	}
	o.NoWorkers = false
	_, stopWorkers, err := listen(o)
	if err != nil {
		stopAPI()
		return "", nil, err
	}
	return url, func() { stopAPI(); stopWorkers() }, nil
}

// newRecipeEngine returns an engine that runs template files against the configured cluster.
func newRecipeEngine(c Config, st store.Reader, types *manifest.Registry) (*recipe.Engine, error) {
	config, err := clientcmd.BuildConfigFromFlags("", c.Kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("kubeconfig %s: %w", c.Kubeconfig, err)
	}
	config.QPS = -1
	resolver := scope.NewResolver(map[string]scope.Connect{core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New(core.LocalCluster, config, kubernetes.Options{})
	}})
	driver := arm.New(arm.Options{
		Fetcher: oci.New(oci.Options{AllowFiles: true}), Resolver: resolver, Now: time.Now, NewGUID: uuid.NewString,
	})
	return recipe.NewEngine(authority.Unconfined, recipe.Options{
		Drivers:   map[string]recipe.Driver{"template": driver},
		BuiltIn:   container.Drivers(container.NewRenderer(container.RendererOptions{Resolver: resolver})),
		Canonical: types.Canonical, Cluster: core.LocalCluster,
		Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
			r, _, err := st.Get(ctx, id)
			return r, err
		},
	}), nil
}

// Gate is a fake recipe engine. Its recipes block until Open is called and then take a fixed time, so a test
// can keep any number of operations in flight.
type Gate struct {
	servertest.NoDrivers
	open chan struct{}
	once sync.Once
	time time.Duration
}

// NewGate returns a closed gate.
func NewGate(d time.Duration) *Gate { return &Gate{open: make(chan struct{}), time: d} }

// Open unblocks all waiting and future recipes.
func (g *Gate) Open() { g.once.Do(func() { close(g.open) }) }

// Execute implements [provision.Recipes].
func (g *Gate) Execute(ctx context.Context, _ recipe.Request) (recipe.Result, error) {
	if err := g.pass(ctx); err != nil {
		return recipe.Result{}, err
	}
	return recipe.Result{Values: map[string]any{"host": "made.example"}}, nil
}

// Delete implements [provision.Recipes].
func (g *Gate) Delete(ctx context.Context, _ recipe.Request) error { return g.pass(ctx) }

func (g *Gate) pass(ctx context.Context) error {
	select {
	case <-g.open:
	case <-ctx.Done():
		return ctx.Err()
	}
	if g.time == 0 {
		return nil
	}
	return core.Sleep(ctx, g.time) // This simulates the time that a cloud takes.
}
