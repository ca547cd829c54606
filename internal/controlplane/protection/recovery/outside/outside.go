// Package outside defers the deletion of data outside the cluster. Its outputs and its state move from the resource into an entry, from
// which they return, or are destroyed when the window ends.
package outside

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/demand"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/switchreport"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeprotection"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// This file moves data outside the cluster from a resource into an entry.

// Service keeps, returns and destroys that data. NoteRunning publishes the number of entries that are yet to be destroyed.
type Service struct {
	Records    *record.Store
	Loops      reconcile.Runtime
	Protection *volumeprotection.Service
	Reports    *switchreport.Service
	Demand     *demand.Service

	Store       store.Store
	Feed        *changefeed.Broker
	Provider    *resource.Provider
	Resources   *provision.Controller
	Resolver    extension.Resolver
	Drivers     recipe.Recoverer
	Clouds      cloudauth.Broker
	Log         *slog.Logger
	Now         func() time.Time
	NoteRunning func(context.Context, int) error
}

// DeferredName returns the name of the entry that begins with an output of a resource. It is the same for each attempt of a deletion.
func DeferredName(r core.Resource, first core.Output) string {
	return nameOf(record.IdentityOf(r), first)
}

func nameOf(owner record.Identity, first core.Output) string {
	return record.ShortHash(owner.Key() + " " + record.InventoryHash(first))
}

// Deferrer implements [provision.Deferrer].
func (s *Service) Deferrer(ctx context.Context, job *worker.Job) (func(context.Context, recipe.OutsideData) error, error) {
	p := s.Protection.DataOf(job.Resource, job.Outputs)
	if err := p.ReadSettings(ctx); err != nil {
		return nil, err
	}
	if p.Settings.Window == 0 {
		return nil, nil
	}
	return func(ctx context.Context, data recipe.OutsideData) error { return s.deferDeletion(ctx, job, p, data) }, nil
}

func (s *Service) deferDeletion(ctx context.Context, job *worker.Job, p *volumeprotection.Data, data recipe.OutsideData) error {
	root, err := s.Records.Requester(ctx, job)
	if err != nil {
		return err
	}
	entry, c, err := s.newDeferred(ctx, p, data, root.Owner)
	if err != nil {
		return err
	}
	if job.Operation.Kind != core.KindDelete { // The present request is the one that has left the data.
		c.Request = nil
	} else {
		state, err := abandonment.Of(p.Resource)
		if err != nil {
			return err
		}
		entry.ShortLived = state.ShortLived(p.Resource, s.Now())
	}
	if err := s.Records.PutOutside(ctx, entry, c); err != nil {
		return err
	}

	job.Warn(entry.Deferred.String() + " " + stillRuns(entry))
	return p.State(&job.Operation).Write(ctx, map[string][]byte{ReturnedKey(data.Objects[0]): nil})
}

// stillRuns says what becomes of the data of a new entry. It is worded to follow its name.
func stillRuns(entry *record.Record) string {
	return fmt.Sprintf("still runs and costs money until %s. It returns if you undo the change, and "+
		"`radial recovery purge %s` destroys it now", entry.Deferred.Deadline.Format(time.RFC3339), entry.Name)
}

// KeepForgotten keeps the states of a resource that is about to be forgotten, because they may have the only copy of a password.
func (s *Service) KeepForgotten(ctx context.Context, stored core.Resource) error {
	outputs, err := s.Store.Outputs(ctx, stored.ID)
	if err != nil {
		return err
	}
	found, err := s.Resources.OutsideDataOf(ctx, stored, outputs)
	if core.IsCode(err, core.CodeUnavailable) {
		return err
	} else if err != nil { // Forgetting is the way out if a state cannot be read.
		s.Log.Warn("cannot keep the state of a forgotten resource", "resource", stored.ID.String(), "error", err.Error())
	}

	p := s.Protection.DataOf(stored, outputs)
	for _, data := range slices.DeleteFunc(found, func(d recipe.OutsideData) bool { return d.State == nil }) {
		if err := p.ReadSettings(ctx); err != nil {
			return err
		}
		entry, c, err := s.newDeferred(ctx, p, data, stored.Owner)
		if err != nil {
			return err
		}
		entry.Deferred.Forgotten = true
		if err := s.Records.PutOutside(ctx, entry, c); err != nil {
			return err
		}
	}
	return nil
}

// newDeferred returns the entry for data of the resource, whose settings have been read. owner has requested it, at any depth.
func (s *Service) newDeferred(
	ctx context.Context, p *volumeprotection.Data, data recipe.OutsideData, owner core.Owner,
) (*record.Record, record.Content, error) {
	entry, err := s.newEntry(ctx, p, data, owner)
	if err != nil {
		return nil, record.Content{}, err
	}
	address, known := record.StatusOf(p.Resource).Data.Addresses()[data.Objects[0].Output.Key()]
	if !known {
		address = s.AddressOf(p.Resource)
	}
	entry.Recipe, entry.Deferred.Address = address.Recipe, address

	c := record.Content{Deferred: &record.OutsideContent{Data: data, Resource: p.Resource}}
	c.Deferred.Resource.Secrets = nil
	if opened, _ := s.Provider.Open(ctx, p.Resource); opened != nil { // The data is worth keeping without its request.
		c.Request = record.RequestOf(opened)
		c.Deferred.Properties = opened.Plaintext
	}
	return entry, c, nil
}

// newEntry is the part of [Service.newDeferred] that a stack has too.
func (s *Service) newEntry(
	ctx context.Context, p *volumeprotection.Data, data recipe.OutsideData, owner core.Owner,
) (*record.Record, error) {
	group, err := s.Records.Resource(ctx, p.Resource.ID.Scope())
	if err != nil {
		return nil, err
	}

	now, window := s.Now().UTC(), cmp.Or(p.Settings.Window, recoverywindow.Default)
	entry := &record.Record{Name: DeferredName(p.Resource, data.Outputs[0]), Summary: record.Summary{
		Resource: record.IdentityOf(p.Resource), Group: record.IdentityOf(group), Environment: record.IdentityOf(p.Environment),
		Owner: p.Resource.Owner, Home: record.StatusOf(p.Resource).Home, Window: window,
		Written: now, KeepData: p.Settings.KeepData, Parent: record.ParentOf(p.Resource),
		Deferred: &record.Outside{Objects: data.Objects, Inventory: record.InventoryHash(data.Outputs[0]), Deadline: now.Add(window)},
	}}
	if entry.Root, err = s.Records.RootOf(ctx, p.Resource); err != nil {
		return nil, err
	}
	if !owner.IsZero() {
		home := record.RecordedNamespace{NamespaceID: record.NamespaceOf(owner)}
		if in, err := p.Clusters.Get(ctx, home.Cluster); err == nil {
			home.ConfigID = in.ConfigID
			home.UID, _ = in.NamespaceUID(ctx, home.Namespace) // Without it, only a person can undelete the data.
		}
		entry.Namespaces = []record.RecordedNamespace{home}
	}
	return entry, nil
}

// CheckUnneeded implements [resource.Options].CheckUnneeded.
func (s *Service) CheckUnneeded(ctx context.Context, environment core.ID) error {
	entries, err := s.Records.OutsideOf(ctx, environment)
	entries = slices.DeleteFunc(entries, func(r *record.Record) bool { return r.Deferred.Forgotten })
	if err != nil || len(entries) == 0 {
		return err
	}
	return core.Errorf(core.CodeDeletionRefused, "cannot delete environment %[1]s, because deleted resources still have data outside the "+
		"cluster, which runs and costs money: see `radial recovery list -e %[1]s`. Destroy it with `radial recovery purge %[2]s`, or "+
		"leave it running with `radial recovery forget %[2]s`", environment.Name(), entries[0].Name).WithTarget(environment.String())
}
