// Package recovery keeps the volumes of resources and stacks for a recovery window after their claims are deleted, and brings them
// back. It does not take part in any decision to delete, so it also covers deletions that are mistakes, and those of others.
//
// After each run, a record in the store gets the request and the passwords, and the bound volumes get its name and the reclaim policy
// Retain. A deletion needs no further step: a released volume with that name is what can be recovered.
//
// Where an environment keeps data, the deletion of data outside the cluster is deferred: its outputs and its state move from the resource
// into an entry, from which they return, or are destroyed when the window ends.
//
// # Guarantees
//
//   - A record is stored before a volume names it, and deleted after the last one has stopped doing so.
//   - A run that has lost or replaced a claim gets another record, so it never overwrites the passwords of the lost data.
//     The claims of an operator stay in the record of their [operand], which follows them between runs.
//   - Only a released volume that still refers to the recorded claim is purged, and none whose own policy is Retain.
//   - No volume is purged while another volume of its cluster needs the same storage.
//   - A volume never loses the UID in its claimRef, so no claim can take it unless an undeletion has created that claim.
//   - An undeletion is an operation of its resource. It deletes a claim only if that has no volume, or a protected one.
//   - Without a request, data returns only to the namespace that it was in, by its UID, and no data that it displaces is lost.
//   - Of the resource of a known operator, only one instance returns: the primary at its deletion, or the one that a user names.
//   - Data outside the cluster is in an entry before it leaves its inventory, and back in it before the entry goes. While both have
//     it, the inventory counts.
//   - Every step can be repeated, and every replica may take it. Writes to volumes and records have preconditions.
package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/records"
	"github.com/radial-project/radial/internal/store/seal"
)

// Stacks is what a [Service] needs of package deployment.
type Stacks interface {
	// RequestOf returns the body of the request that the running operation of a stack carries out, or nil if it was not stored.
	RequestOf(stack core.Resource) ([]byte, error)
	// Resubmit serves a request like a PUT of such a body.
	Resubmit(w http.ResponseWriter, r *armhttp.Request, id core.ID, body []byte, u admission.Undeletion) error
}

// Options configures a [Service]. Resolver, Auth, Confine, Window and Metrics may be nil.
type Options struct {
	Store     store.Store
	Feed      *changefeed.Broker
	Sealer    *seal.Sealer
	Provider  *resource.Provider
	Resources *provision.Controller
	Plans     *plan.Service
	Stacks    Stacks
	// CheckCascade returns the reason why the cascading deletion of a resource or a group would be refused, or nil.
	CheckCascade func(context.Context, core.ID) error
	// NoteRunning publishes the number of entries whose data outside the cluster is yet to be destroyed.
	NoteRunning func(context.Context, int) error
	// Resolver reaches clusters, of which Cluster is the server's own. Without it, nothing is protected.
	Resolver extension.Resolver
	Cluster  string
	Auth     *auth.Authorizer
	Confine  *confine.Policy
	// Window is the operator's default for environments. Without it, that is the window with which the installation was created.
	Window  *time.Duration
	Log     *slog.Logger
	Metrics *telemetry.Metrics
	Now     func() time.Time
}

// Service protects and recovers volumes. It is safe for concurrent use, also by several processes.
type Service struct {
	o       Options
	drivers recipe.Recoverer
	table   records.Table[summary]
	// records has the records by name and without their content, so that matching a volume with its record reads nothing.
	// The volumes of an unreadable record count as having none.
	records   *changefeed.Cache[map[string]*record]
	abandoned *changefeed.Cache[reports]

	// These are the entries of data outside the cluster, the departures, and the moves of deleted resources, each with its cache.
	deferredTable  records.Table[summary]
	deferred       *changefeed.Cache[map[string]*record]
	departureTable records.Table[abandonment.Departure]
	departures     *changefeed.Cache[map[string]abandonment.Departure]
	orphanTable    records.Table[orphan]
	orphans        *changefeed.Cache[map[string]orphan]
}

// New returns a Service that asks drivers for the passwords of the data that it keeps.
func New(drivers recipe.Recoverer, o Options) *Service {
	o.Cluster = strings.ToLower(cmp.Or(o.Cluster, core.LocalCluster))
	table := records.Table[summary]{Type: recordType, Noun: "recovery record", Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Now: o.Now}
	s := &Service{o: o, drivers: drivers, table: table, records: records.NewCache(table, recordOf)}
	s.abandoned = s.newReports()

	s.deferredTable = table
	s.deferredTable.Type = store.TypeDeferredDeletion
	s.deferred = records.NewCache(s.deferredTable, recordOf)
	s.departureTable = records.Table[abandonment.Departure]{
		Type: departureType, Noun: "departure", Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Now: o.Now,
	}
	s.departures = records.NewCache(s.departureTable, func(r records.Record[abandonment.Departure]) abandonment.Departure { return r.Summary })

	s.orphanTable = records.Table[orphan]{Type: orphanType, Noun: "move", Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Now: o.Now}
	s.orphans = records.NewCache(s.orphanTable, func(r records.Record[orphan]) orphan { return r.Summary })

	o.Metrics.CountData(telemetry.LastKnown(s.countData))
	return s
}

var localPlane = core.MustParseID("/planes/radius/local")

// NewPlaneStatus is the status with which a new installation stores its plane. The planes of earlier releases have none, so an
// upgrade turns nothing on.
const NewPlaneStatus = `{"recoveryWindow":"7d"}`

// DefaultWindow returns the window of the environments that set none, and of stacks without an environment.
func (s *Service) DefaultWindow(ctx context.Context) (time.Duration, error) {
	if s.o.Window != nil {
		return *s.o.Window, nil
	}
	plane, _, err := s.o.Store.Get(ctx, localPlane)
	var status struct{ RecoveryWindow string }
	if err != nil || json.Unmarshal(plane.Status, &status) != nil || status.RecoveryWindow == "" {
		return 0, err
	}
	return recoverywindow.Parse(status.RecoveryWindow)
}

// settingsOf returns the settings of a stored environment, which may be zero.
func (s *Service) settingsOf(ctx context.Context, environment core.Resource) (recoverywindow.Settings, error) {
	fallback, err := s.DefaultWindow(ctx)
	if err != nil {
		return recoverywindow.Settings{}, err
	}
	return recoverywindow.Read(environment.Properties, fallback)
}

// settingsFor returns the settings that apply to the volumes of a record, which is nil if it is missing. Volumes that have outlived
// their environment or their record still expire.
func (s *Service) settingsFor(ctx context.Context, r *record) (recoverywindow.Settings, error) {
	if r == nil {
		return recoverywindow.Settings{Window: recoverywindow.Default}, nil
	}
	environment, same, err := s.present(ctx, r.Environment)
	if err != nil || same || r.Environment.ID.IsZero() {
		settings, settingsErr := s.settingsOf(ctx, environment)
		return settings, cmp.Or(err, settingsErr)
	}
	return recoverywindow.Settings{Window: cmp.Or(r.Window, recoverywindow.Default)}, nil
}

// get returns a row, which is zero if the id is zero or does not exist.
func (s *Service) get(ctx context.Context, id core.ID) (core.Resource, error) {
	if id.IsZero() {
		return core.Resource{}, nil
	}
	r, _, err := s.o.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return core.Resource{}, nil
	}
	return r, err
}

// present returns the row that has the id of an identity now, and whether that is still the same one.
func (s *Service) present(ctx context.Context, i identity) (r core.Resource, same bool, err error) {
	r, err = s.get(ctx, i.ID)
	return r, i.is(r), err
}

// cluster is a connection with the server's own rights. Its users touch only what an inventory or a record names.
type cluster struct {
	name     string
	configID string
	target   *kubernetes.Target
	dynamic  dynamic.Interface
	volumes  reclaim.Client
}

const claimKind = "PersistentVolumeClaim"

// These are the resources of the kinds that this package uses.
var (
	claimResource     = schema.GroupVersionResource{Version: "v1", Resource: "persistentvolumeclaims"}
	secretResource    = schema.GroupVersionResource{Version: "v1", Resource: "secrets"}
	configMapResource = schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}
	podResource       = schema.GroupVersionResource{Version: "v1", Resource: "pods"}
	namespaceResource = schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}
	setResource       = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "statefulsets"}
	deployResource    = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"}
)

func (c *cluster) in(namespace string, r schema.GroupVersionResource) dynamic.ResourceInterface {
	return c.dynamic.Resource(r).Namespace(namespace)
}

// clusters holds the connections of one piece of work. It is not safe for concurrent use.
type clusters struct {
	resolver extension.Resolver
	open     map[string]*cluster
}

func (s *Service) newClusters() *clusters { return &clusters{s.o.Resolver, map[string]*cluster{}} }

func (cs *clusters) get(ctx context.Context, name string) (*cluster, error) {
	if c := cs.open[name]; c != nil {
		return c, nil
	}
	if cs.resolver == nil {
		return nil, core.Errorf(core.CodeTarget, "%w %q", extension.ErrUnknownCluster, name)
	}
	target, err := kubernetes.Resolve(ctx, extension.WithGuard(cs.resolver, extension.Unrestricted),
		extension.Scope{Extension: scope.Kubernetes, Cluster: name})
	if err != nil {
		return nil, err
	}
	c := &cluster{name: name, target: target}
	if c.configID, err = target.ConfigID(ctx); err != nil {
		return nil, err
	}
	if c.dynamic, err = target.Client(); err != nil {
		return nil, err
	}
	c.volumes, cs.open[name] = reclaim.NewClient(c.dynamic), c
	return c, nil
}

// failed describes a failed request to the cluster. It returns nil if err is nil.
func (c *cluster) failed(err error, format string, args ...any) error {
	if err == nil {
		return nil
	}
	return core.Errorf(core.CodeTarget, "cannot %s in cluster %q: %w", fmt.Sprintf(format, args...), c.name, err)
}

// requester returns the resource whose recipe has requested that of a job, at any depth, or else that of the job.
func (s *Service) requester(ctx context.Context, job *worker.Job) (_ core.Resource, err error) {
	op := job.Operation
	if op.Parent == "" {
		return job.Resource, nil
	}
	for op.Parent != "" {
		if op, err = s.o.Store.Operation(ctx, op.Parent); err != nil {
			return core.Resource{}, ignoreNotFound(err)
		}
	}
	return s.get(ctx, op.ResourceID)
}
