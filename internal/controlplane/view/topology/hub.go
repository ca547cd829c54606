package topology

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

const (
	defaultMaxNodes = 50_000
	// defaultLinger spans the pauses between the commands of a working day, each of which would otherwise read the whole installation.
	defaultLinger = time.Hour
)

// Options configures a [Hub]. Store, Feed and Outline are required.
type Options struct {
	Store store.Reader
	Feed  *changefeed.Broker
	// Outline returns the edges of a resource, and whether a recipe provisions it.
	Outline func(core.Resource) (edges []core.Edge, usesRecipe bool)
	// Teams gives the nodes the names of their teams. If it is nil, they have none.
	Teams *auth.Teams
	// Resolver connects to clusters. If it is nil, none can be reached.
	Resolver extension.Resolver
	// Cluster is the name of the server's own cluster.
	Cluster string
	Log     *slog.Logger
	// Stopping is closed to end all streams.
	Stopping <-chan struct{}
	// Memory is shared by the lists of clusters and the server's requests. It may be nil.
	Memory *budget.Memory
	// MaxNodes is the share of a lone tenant in the topology, and separately in all graph streams together. Linger is how
	// long the model outlives its last user. Zero selects the default.
	MaxNodes int
	Linger   time.Duration
}

// Hub shares the model among its users. It is safe for concurrent use.
type Hub struct {
	o Options

	mu      sync.Mutex
	current *session

	// graphNodes counts the nodes that graph streams have sent, and viewedNodes those whose health viewers derive themselves.
	graphNodes, viewedNodes streamNodes
	earlyModels             *share.Pool
}

// session is the lifetime of one model.
type session struct {
	model *model
	stop  context.CancelFunc
	// loaded is closed when the model has been read from the store, or err has been set.
	loaded chan struct{}
	err    error
	// users and expiry are guarded by the mutex of the hub.
	users  int
	expiry *time.Timer
}

// New returns a hub, which does nothing until it is used.
func New(o Options) *Hub {
	o.Log, o.Cluster = cmp.Or(o.Log, slog.New(slog.DiscardHandler)), strings.ToLower(cmp.Or(o.Cluster, core.LocalCluster))
	o.MaxNodes, o.Linger = cmp.Or(o.MaxNodes, defaultMaxNodes), cmp.Or(o.Linger, defaultLinger)
	h := &Hub{o: o, earlyModels: share.NewPool("early models of applications", maxEarlyModels)}
	h.graphNodes.usage = share.NewUsage("nodes of graph streams", share.SizeFor(o.MaxNodes))
	h.viewedNodes.usage = share.NewUsage("nodes of viewers", share.SizeFor(viewsPerNode*max(o.MaxNodes, defaultMaxNodes)))
	return h
}

// acquire returns the model once it has the content of the store. It does not wait for clusters.
func (h *Hub) acquire(ctx context.Context) (m *model, release func(), err error) {
	h.mu.Lock()
	if h.current == nil {
		h.current = h.start()
	}
	s := h.current
	if s.users++; s.expiry != nil {
		s.expiry.Stop()
	}
	h.mu.Unlock()
	select {
	case <-s.loaded:
		if err = s.err; errors.Is(err, context.Canceled) {
			err = core.Errorf(core.CodeUnavailable, "the server is stopping: try again")
		}
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		h.release(s)
		return nil, nil, err
	}
	return s.model, func() { h.release(s) }, nil
}

func (h *Hub) start() *session {
	ctx, stop := context.WithCancel(context.Background())
	s := &session{model: newModel(h.o), stop: stop, loaded: make(chan struct{})}
	task.CancelOn(ctx, h.o.Stopping, stop)
	ended := func(error) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.end(s)
	}
	task.Go(func() error { return s.model.start(ctx, ended) }, func(err error) {
		defer close(s.loaded)
		if s.err = err; err != nil {
			ended(err)
		}
	})
	return s
}

func (h *Hub) release(s *session) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if s.users--; s.users > 0 {
		return
	}
	s.expiry = time.AfterFunc(h.o.Linger, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if s.users == 0 {
			h.end(s)
		}
	})
}

// end stops a session, so that the next user starts another. The caller holds the mutex.
func (h *Hub) end(s *session) {
	s.stop()
	if h.current == s {
		h.current = nil
	}
}
