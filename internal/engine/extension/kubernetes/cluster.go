package kubernetes

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// fieldManager owns the fields that Radial's templates set.
const fieldManager = "radial"

// guestManager owns the fields that a deployment without an owner sets on objects that Radial did not create.
// This distinguishes created objects from modified ones. A stack takes over only the former, because it may
// later delete them.
const guestManager = "radial-guest"

// Options configures a [Cluster].
type Options struct {
	// ReadyTimeout limits the wait for an object to become ready. It defaults to 10 minutes, and the object's
	// ready-timeout annotation overrides it.
	ReadyTimeout time.Duration
	// DeleteTimeout limits the wait for an object to be deleted. It defaults to 10 minutes.
	DeleteTimeout time.Duration
	// Addresses restricts the addresses of a user-supplied cluster. It is nil for a cluster that the operator
	// configured.
	Addresses *httpclient.Policy
	// Relayed is true if requests go through the cluster's controller, so that the cluster has no address.
	Relayed bool
}

// Cluster is a connection to one API server. It is safe for concurrent use.
type Cluster struct {
	name    string
	host    string
	dynamic dynamic.Interface
	rest    rest.Interface
	o       Options
	// trimming is like dynamic, but leaves out managedFields.
	trimming dynamic.Interface

	mu    sync.Mutex
	kinds map[schema.GroupVersion]map[string]kind // This is the discovery cache, keyed by kind name.
	// fetchMu is held while fetching discovery data or the config ID, so that concurrent callers share one
	// request.
	fetchMu extension.Mutex
	// id caches the config ID. It is nil until read, and empty if reading is forbidden.
	id atomic.Pointer[string]
}

// New returns a client for a cluster without contacting it. The name appears in resource IDs.
func New(name string, config *rest.Config, o Options) (*Cluster, error) {
	o.ReadyTimeout = cmp.Or(o.ReadyTimeout, 10*time.Minute)
	o.DeleteTimeout = cmp.Or(o.DeleteTimeout, 10*time.Minute)
	config = rest.CopyConfig(config)
	config.QPS = -1 // Rely on the API server's priority and fairness instead.
	if o.Addresses != nil {
		config.WarningHandlerWithContext = rest.NoWarnings{} // A user's server must not write to the log.
	}
	client, err := httpclient.ForCluster(config, o.Addresses)
	if err != nil {
		return nil, invalidConfigError(name)
	}
	client.Transport = outageReporter{client.Transport}
	c := &Cluster{name: name, host: config.Host, o: o, kinds: map[schema.GroupVersion]map[string]kind{}}
	if c.rest, err = newRESTClient(config, client, unmarshalObject); err != nil {
		return nil, invalidConfigError(name)
	}
	trimming, err := newRESTClient(config, client, unmarshalTrimmed)
	if err != nil {
		return nil, invalidConfigError(name)
	}
	c.dynamic, c.trimming = dynamic.New(c.rest), dynamic.New(trimming)
	return c, nil
}

// invalidConfigError returns the error for an unusable client configuration. It omits the cause, which may
// quote a key or a certificate.
func invalidConfigError(name string) error {
	return core.Errorf(core.CodeTarget, "cluster %q: invalid configuration: check the address, certificates and keys in its kubeconfig", name)
}

// Name returns the cluster's name.
func (c *Cluster) Name() string { return c.name }

// WithName returns a Cluster that shares the connection but uses another name in resource IDs.
func (c *Cluster) WithName(name string) *Cluster {
	n := &Cluster{name: name, host: c.host, dynamic: c.dynamic, trimming: c.trimming, rest: c.rest, o: c.o,
		kinds: map[schema.GroupVersion]map[string]kind{}}
	n.id.Store(c.id.Load())
	return n
}

// Target returns a target for the cluster with the given default namespace.
func (c *Cluster) Target(namespace string) *Target {
	return &Target{c: c, namespace: namespace, guard: extension.Unrestricted}
}
