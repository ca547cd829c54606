package adoption

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core/connection"
)

// The controller remembers the newest data of each Recipe that the server has given to a namespace, for the time in which the
// server or the Recipe cannot provide any. Every connection Secret says where its data came from, so a new process finds it again.
// Data is only ever recalled in the namespace that received it.

// annotationDeliveries says from which Recipes and specs the data of the Secret came, and when.
//
//radial:annotation on connection Secrets; by the controller
const annotationDeliveries = "radapp.io/deliveries"

// maxDeliveriesBytes keeps the annotation well within Kubernetes' limit. The data of a Secret without it is not recalled.
const maxDeliveriesBytes = 128 << 10

// delivery is the data of one Recipe as the server has returned it. It is immutable.
type delivery struct {
	Recipe     string      `json:"recipe"`
	RecipeUID  types.UID   `json:"uid"`
	Spec       specDigest  `json:"spec"`
	ReadAt     time.Time   `json:"readAt"`
	Properties []string    `json:"properties,omitempty"`
	Grants     []arm.Grant `json:"grants,omitempty"`

	// values is nil if there is no usable data, and revoked means that the server has denied access to it.
	values  map[string]any
	revoked bool
}

func (d delivery) usable() bool { return d.values != nil }

// deliveryRecord is the content of [annotationDeliveries]. Whoever can write the Secret can forge it, so it grants nothing.
type deliveryRecord struct {
	Connections map[string]delivery `json:"connections,omitempty"`
	// Identity is the cloud identity that the workload with the UID Workload had at WrittenAt.
	Identity  *arm.WorkloadIdentity `json:"identity,omitempty"`
	Workload  types.UID             `json:"workload,omitempty"`
	WrittenAt time.Time             `json:"writtenAt,omitzero"`
}

// recordOf returns the deliveries of a connection Secret with their values. It is empty if the annotation is missing or invalid.
func recordOf(s *corev1.Secret) (record deliveryRecord) {
	if json.Unmarshal([]byte(s.Annotations[annotationDeliveries]), &record) != nil {
		return deliveryRecord{}
	}
	for name, d := range record.Connections {
		d.values = valuesIn(s, name, d.Properties)
		record.Connections[name] = d
	}
	return record
}

// valuesIn returns the properties of a connection, or nil if the Secret lacks one, as it does after a collision of variables.
func valuesIn(s *corev1.Secret, name string, properties []string) map[string]any {
	values := map[string]any{}
	for _, property := range properties {
		value, ok := s.Data[connection.VariableName(name, property)]
		if !ok {
			return nil
		}
		values[property] = string(value)
	}
	return values
}

func (r deliveryRecord) encode() string {
	if text := marshal(r); len(text) <= maxDeliveriesBytes {
		return string(text)
	}
	return "{}"
}

// withoutTimes returns what must differ for a record to be written again.
func (r deliveryRecord) withoutTimes() string {
	r.WrittenAt = time.Time{}
	r.Connections = maps.Clone(r.Connections)
	for name, d := range r.Connections {
		d.ReadAt = time.Time{}
		r.Connections[name] = d
	}
	return r.encode()
}

// deliveryRecord describes the data that this pass injects.
func (p *pass) deliveryRecord() deliveryRecord {
	record := deliveryRecord{Connections: map[string]delivery{}}
	for _, v := range p.recipes {
		record.Connections[v.Name] = v.data
	}

	if id := p.access.identity; id != nil {
		record.Identity = id
		record.Workload = p.current.UID
		record.WrittenAt = p.r.now()
	}
	return record
}

// isRecordedIn reports whether a Secret already says where the data of this pass came from.
func (p *pass) isRecordedIn(s *corev1.Secret) bool {
	return recordOf(s).withoutTimes() == p.deliveryRecord().withoutTimes()
}

// deliveryCache has the newest delivery of each Recipe to each namespace.
type deliveryCache struct {
	mu       sync.Mutex
	byRecipe map[types.UID]map[string]delivery
}

func (r *Reconciler) deliveries() *deliveryCache { return &cmp.Or(r.parent, r).deliveryCache }

func (c *deliveryCache) get(recipe types.UID, namespace string) (delivery, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, known := c.byRecipe[recipe][namespace]
	return d, known
}

// add returns the newest delivery, which is d unless a concurrent reconcile has added a later one.
func (c *deliveryCache) add(namespace string, d delivery) delivery {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.byRecipe[d.RecipeUID][namespace]; known.ReadAt.After(d.ReadAt) {
		return known
	}

	if c.byRecipe == nil {
		c.byRecipe = map[types.UID]map[string]delivery{}
	}
	if c.byRecipe[d.RecipeUID] == nil {
		c.byRecipe[d.RecipeUID] = map[string]delivery{}
	}
	c.byRecipe[d.RecipeUID][namespace] = d
	return d
}

// evictions returns a handler that drops the data of deleted Recipes.
func (c *deliveryCache) evictions() handler.EventHandler {
	return handler.Funcs{DeleteFunc: func(_ context.Context, e event.DeleteEvent, _ pairing.Queue) {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.byRecipe, e.Object.GetUID())
	}}
}

// lastDelivery returns the newest data of a Recipe that the workload's namespace has received. It need not be usable.
func (p *pass) lastDelivery(ctx context.Context, recipe *radapp.Recipe) (delivery, error) {
	if d, known := p.r.deliveries().get(recipe.UID, p.key.Namespace); known {
		return d, nil
	}

	started := p.r.now()
	secrets, err := p.secretsOfConsumers(ctx, recipe)
	if err != nil {
		return delivery{}, err
	}

	newest := delivery{RecipeUID: recipe.UID}
	for _, s := range secrets {
		for _, d := range recordOf(s).Connections {
			if d.RecipeUID == recipe.UID && d.ReadAt.After(newest.ReadAt) {
				newest = d
			}
		}
	}
	if newest.ReadAt.After(started) { // Another clock must not outrank the server's next answer.
		newest.ReadAt = started
	}
	return p.r.deliveries().add(p.key.Namespace, newest), nil
}

// revokeDeliveries makes sure that no process recalls the data of a Recipe in the workload's namespace. Running pods keep it.
func (p *pass) revokeDeliveries(ctx context.Context, recipe *radapp.Recipe) error {
	if d, _ := p.r.deliveries().get(recipe.UID, p.key.Namespace); d.revoked {
		return nil
	}
	denial := delivery{RecipeUID: recipe.UID, Spec: digestOfRecipe(recipe), ReadAt: p.r.now()}
	p.r.deliveries().add(p.key.Namespace, denial)

	secrets, err := p.secretsOfConsumers(ctx, recipe)
	if err != nil {
		return err
	}
	for _, s := range secrets {
		record := recordOf(s)
		count := len(record.Connections)
		maps.DeleteFunc(record.Connections, func(_ string, d delivery) bool { return d.RecipeUID == recipe.UID })
		if len(record.Connections) == count {
			continue
		}

		patch := client.MergeFromWithOptions(s.DeepCopy(), client.MergeFromWithOptimisticLock{})
		s.Annotations[annotationDeliveries] = record.encode()
		if err := p.r.Client.Patch(ctx, s, patch, client.FieldOwner(FieldManager)); isSuperseded(err) {
			return errStale
		} else if err != nil { // A policy's message may quote the data.
			return fmt.Errorf("cannot record the denial of access in Secret %s: %s", s.Name, apierrors.ReasonForError(err))
		}
	}

	denial.revoked = true
	p.r.deliveries().add(p.key.Namespace, denial)
	return nil
}

// lastIdentity returns the cloud identity with which the workload was last connected, or nil.
func (p *pass) lastIdentity(ctx context.Context) (*arm.WorkloadIdentity, error) {
	secrets, err := p.secretsOfWorkloads(ctx, p.current)
	var newest deliveryRecord
	for _, s := range secrets {
		if record := recordOf(s); record.Workload == p.current.UID && record.WrittenAt.After(newest.WrittenAt) {
			newest = record
		}
	}
	return newest.Identity, err
}

// secretsOfConsumers reads the connection Secrets of a Recipe's workloads in this namespace.
func (p *pass) secretsOfConsumers(ctx context.Context, recipe *radapp.Recipe) ([]*corev1.Secret, error) {
	var consumers []*Snapshot
	for _, kind := range kinds {
		list := kind.newList() // After a start, the cache may not have every kind yet.
		if err := p.r.Reader.List(ctx, list, client.InNamespace(p.key.Namespace)); err != nil && !apierrors.IsForbidden(err) {
			return nil, err
		}
		_ = meta.EachListItem(list, func(item runtime.Object) error { // It fails only for an object that is not a list.
			if o := item.(client.Object); connectsTo(o, recipe) {
				consumers = append(consumers, observe(o))
			}
			return nil
		})
	}
	return p.secretsOfWorkloads(ctx, consumers...)
}

// secretsOfWorkloads reads the connection Secrets of workloads and of their revisions. After a rollback or a replacement of the
// pod template, only a revision leads to the newest.
func (p *pass) secretsOfWorkloads(ctx context.Context, workloads ...*Snapshot) ([]*corev1.Secret, error) {
	var names []string
	for _, w := range workloads {
		if w.kind == jobKind {
			names = append(names, w.ownJobSecret(w.containers...))
			continue
		}

		names = append(names, w.secrets...)
		err := eachRevision(ctx, p.r.Reader, w, func(s podSource) { names = append(names, s.connectionSecrets()...) })
		if err != nil && !apierrors.IsForbidden(err) {
			return nil, err
		}
	}

	slices.Sort(names)
	return p.readSecrets(ctx, slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" }))
}
