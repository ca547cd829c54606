package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// This file moves data outside the cluster from a resource into an entry.

// deferredDeletion is the part of such an entry that has no secrets.
type deferredDeletion struct {
	Objects []recipe.DataObject `json:"objects"`
	Address abandonment.Address `json:"address"`
	// Inventory is the hash of its first output, by which an inventory that still has the data is recognized.
	Inventory string    `json:"inventory"`
	Deadline  time.Time `json:"deadline"`
	// Forgotten means that nothing is destroyed: the entry only keeps the state until its deadline.
	Forgotten bool `json:"forgotten,omitempty"`
	// Hold is the operation that brings the data back.
	Hold string `json:"hold,omitempty"`
	// Attempts counts the expiries that were started, the last one at Attempted. Failure is the error of the last expiry or purge.
	Attempts  int       `json:"attempts,omitempty"`
	Attempted time.Time `json:"attempted,omitzero"`
	Failure   string    `json:"failure,omitempty"`
}

// deferredContent is what the deletion would have used.
type deferredContent struct {
	Data       recipe.OutsideData `json:"data"`
	Resource   core.Resource      `json:"resource"`
	Properties map[string]any     `json:"properties"`
}

func isDeferred(id core.ID) bool { return strings.EqualFold(id.Type(), store.TypeDeferredDeletion) }

// deferredName returns the name of the entry that begins with an output of a resource. It is the same for each attempt of a deletion.
func deferredName(r core.Resource, first core.Output) string {
	return shortHash(identityOf(r).key() + " " + inventoryHash(first))
}

// inventoryHash identifies an output. A workspace may follow another of its id, from which its handle tells it.
func inventoryHash(o core.Output) string {
	var handle struct{ Token string }
	_ = json.Unmarshal(o.Handle, &handle) // Other outputs have no token.
	return recipe.IdentityOf(o.ID.Key() + " " + handle.Token)
}

// isIn reports whether an inventory has the data of the entry, because a deletion or a return was interrupted.
func (d *deferredDeletion) isIn(outputs []core.Output) bool {
	return slices.ContainsFunc(outputs, func(o core.Output) bool { return o.Managed && inventoryHash(o) == d.Inventory })
}

func (d *deferredDeletion) names() (all []string) {
	for _, o := range d.Objects {
		all = append(all, o.String())
	}
	return all
}

func (d *deferredDeletion) String() string { return core.Truncate(strings.Join(d.names(), ", "), 300) }

// deferredOf returns the entries of a resource id or of an environment, the newest first.
func (s *Service) deferredOf(ctx context.Context, id core.ID) (all []*record, _ error) {
	found, err := s.deferredTable.Find(ctx, recordIndex.Key(id))
	for _, stored := range found {
		all = append(all, recordOf(stored))
	}
	slices.SortFunc(all, newestFirst)
	return all, err
}

// amendDeferred stores a change of an entry. It fails if the entry has changed since it was read, or is being destroyed.
func (s *Service) amendDeferred(ctx context.Context, r *record, change func(*deferredDeletion)) error {
	next := r.summary
	next.Deferred = new(*r.Deferred)
	change(next.Deferred)
	return s.amend(ctx, r, next)
}

// Deferrer implements [provision.Deferrer].
func (s *Service) Deferrer(ctx context.Context, job *worker.Job) (func(context.Context, recipe.OutsideData) error, error) {
	r := s.newRun(job)
	if err := r.readSettings(ctx); err != nil || !r.settings.KeepsRemovedData() {
		return nil, err
	}
	return r.deferDeletion, nil
}

func (r *run) deferDeletion(ctx context.Context, data recipe.OutsideData) error {
	root, err := r.requester(ctx, r.job)
	if err != nil {
		return err
	}
	entry, c, err := r.newDeferred(ctx, data, root.Owner)
	if err != nil {
		return err
	}
	if r.job.Operation.Kind != core.KindDelete { // The present request is the one that has left the data.
		c.Request = nil
	}
	if err := r.putDeferred(ctx, entry, c); err != nil {
		return err
	}

	r.job.Log(fmt.Sprintf("warning: %s still runs and costs money until %s. It returns if you undo the change, and "+
		"`radial recovery purge %s` destroys it now", entry.Deferred, entry.Deferred.Deadline.Format(time.RFC3339), entry.name))
	return r.state(&r.job.Operation).Write(ctx, map[string][]byte{returnedKey(data.Objects[0]): nil})
}

// keepForgotten keeps the states of a resource that is about to be forgotten, because they may have the only copy of a password.
func (s *Service) keepForgotten(ctx context.Context, stored core.Resource) error {
	outputs, err := s.o.Store.Outputs(ctx, stored.ID)
	if err != nil {
		return err
	}
	found, err := s.o.Resources.OutsideDataOf(ctx, stored, outputs)
	if core.IsCode(err, core.CodeUnavailable) {
		return err
	} else if err != nil { // Forgetting is the way out if a state cannot be read.
		s.o.Log.Warn("cannot keep the state of a forgotten resource", "resource", stored.ID.String(), "error", err.Error())
	}

	p := s.newProtection(stored, outputs)
	for _, data := range slices.DeleteFunc(found, func(d recipe.OutsideData) bool { return d.State == nil }) {
		if err := p.readSettings(ctx); err != nil {
			return err
		}
		entry, c, err := p.newDeferred(ctx, data, stored.Owner)
		if err != nil {
			return err
		}
		entry.Deferred.Forgotten = true
		if err := s.putDeferred(ctx, entry, c); err != nil {
			return err
		}
	}
	return nil
}

// newDeferred returns the entry for data of the resource, whose settings have been read. owner has requested it, at any depth.
func (p *protection) newDeferred(ctx context.Context, data recipe.OutsideData, owner core.Owner) (*record, content, error) {
	group, err := p.get(ctx, p.resource.ID.Scope())
	if err != nil {
		return nil, content{}, err
	}
	address, known := statusOf(p.resource).Data.Addresses[data.Objects[0].Output.Key()]
	if !known {
		address = p.addressOf(p.resource)
	}

	now, window := p.o.Now().UTC(), cmp.Or(p.settings.Window, recoverywindow.Default)
	entry := &record{name: deferredName(p.resource, data.Outputs[0]), summary: summary{
		Resource: identityOf(p.resource), Group: identityOf(group), Environment: identityOf(p.environment), Owner: p.resource.Owner,
		Recipe: address.Recipe, Home: statusOf(p.resource).Home, Window: window, Written: now, KeepData: true, Parent: parentOf(p.resource),
		Deferred: &deferredDeletion{
			Objects: data.Objects, Address: address, Inventory: inventoryHash(data.Outputs[0]), Deadline: now.Add(window),
		},
	}}
	if !owner.IsZero() {
		home := site{namespaceID: namespaceOf(owner)}
		if in, err := p.clusters.get(ctx, home.Cluster); err == nil {
			home.ConfigID = in.configID
			home.UID, _ = in.namespaceUID(ctx, home.Namespace) // Without it, only a person can undelete the data.
		}
		entry.Sites = []site{home}
	}

	c := content{Deferred: &deferredContent{Data: data, Resource: p.resource}}
	c.Deferred.Resource.Secrets = nil
	if opened, _ := p.o.Provider.Open(ctx, p.resource); opened != nil { // The data is worth keeping without its request.
		c.Request = &request{opened.APIVersion, opened.Location, opened.Tags, opened.Plaintext}
		c.Deferred.Properties = opened.Plaintext
	}
	return entry, c, nil
}

// putDeferred stores an entry in the place of the one that an earlier attempt may have left.
func (s *Service) putDeferred(ctx context.Context, entry *record, c content) error {
	text, err := json.Marshal(c)
	if err != nil {
		return core.Errorf(core.CodeInternal, "cannot encode the recovery record of %s", entry.Resource.ID)
	}
	earlier, err := s.deferredTable.Get(ctx, entry.name)
	if ignoreNotFound(err) != nil {
		return err
	}
	if err == nil { // A failed purge has left a state in its row.
		if err := s.deferredTable.Remove(ctx, earlier.Row); err != nil {
			return err
		}
	}

	owner := store.RecordOwner{Resource: entry.Resource.ID, Namespace: entry.Owner.ClusterNamespace(), Time: entry.Written}
	entry.row = s.deferredTable.NewRow(entry.name, owner)
	if err := s.deferredTable.Seal(&entry.row, secretContent, string(text)); err != nil {
		return err
	}
	return s.amend(ctx, entry, entry.summary)
}

// CheckUnneeded implements [resource.Options].CheckUnneeded.
func (s *Service) CheckUnneeded(ctx context.Context, environment core.ID) error {
	entries, err := s.deferredOf(ctx, environment)
	entries = slices.DeleteFunc(entries, func(r *record) bool { return r.Deferred.Forgotten })
	if err != nil || len(entries) == 0 {
		return err
	}
	return core.Errorf(core.CodeDeletionRefused, "cannot delete environment %[1]s, because deleted resources still have data outside the "+
		"cluster, which runs and costs money: see `radial recovery list -e %[1]s`. Destroy it with `radial recovery purge %[2]s`, or "+
		"leave it running with `radial recovery forget %[2]s`", environment.Name(), entries[0].name).WithTarget(environment.String())
}
