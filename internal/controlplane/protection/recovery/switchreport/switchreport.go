package switchreport

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/permission"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeprotection"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/records"
)

// This file caches the switches to empty volumes that the statuses of resources hold, and lets their writers acknowledge them.

// Service finds, lists and ends the reports.
type Service struct {
	Records    *record.Store
	Loops      reconcile.Runtime
	Protection *volumeprotection.Service

	Store    store.Store
	Feed     *changefeed.Broker
	Provider *resource.Provider
	Resolver extension.Resolver
	Now      func() time.Time

	// Statuses has the reports in the statuses of resources.
	Statuses *changefeed.Cache[Reports]
	// These are the resources whose Recipes were removed, and the switches of deleted resources, each with its cache.
	RemovalTable records.Table[abandonment.Departure]
	Removals     *changefeed.Cache[map[string]abandonment.Departure]
	KeptTable    records.Table[KeptSwitch]
	KeptSwitches *changefeed.Cache[map[string]KeptSwitch]
}

// New adds its tables and its caches to a Service. They read nothing until somebody asks.
func New(s Service) *Service {
	s.Statuses = s.newReports()
	s.RemovalTable = record.NewTable[abandonment.Departure](s.Records, record.RemovalType, "departure")
	s.Removals = records.NewCache(s.RemovalTable, summaryOf[abandonment.Departure])
	s.KeptTable = record.NewTable[KeptSwitch](s.Records, record.KeptSwitchType, "move")
	s.KeptSwitches = records.NewCache(s.KeptTable, summaryOf[KeptSwitch])
	return &s
}

func summaryOf[T any](r records.Record[T]) T { return r.Summary }

// report is what the status of one resource says about its data.
type report struct {
	ID, environment core.ID
	Switches        []abandonment.Switch
	// subject has the parts of the resource that describe its switches.
	subject core.Resource
	// unreadable is the error for a damaged status, which may have any switch.
	unreadable error
	// Refused means that its next run would lose data, and Terminating that its pods run on deleted claims.
	Refused, Terminating bool
	// opensService is as in [abandonment.State.OpensService].
	opensService bool
}

// Reports holds the reports that are not empty, by the keys of their ids.
type Reports map[string]report

func (all Reports) add(r core.Resource) {
	data, err := abandonment.Of(r)
	if err != nil {
		all[r.ID.Key()] = report{ID: r.ID, environment: r.Environment, unreadable: err}
		return
	}
	var status struct{ Refused, PVCTerminating string }
	_ = json.Unmarshal(r.Status, &status) // The status of a row that is no resource may be empty, or have another form.

	next := report{
		ID: r.ID, environment: r.Environment, Switches: data.Reported(r), opensService: data.OpensService(),
		subject: core.Resource{ID: r.ID, Application: r.Application, Environment: r.Environment, Owner: r.Owner, Tags: r.Tags},
		// Nobody requests a retained resource, but its database still runs.
		Refused: status.Refused != "" && !resource.IsRetained(r), Terminating: status.PVCTerminating != "",
	}
	if len(next.Switches) > 0 || next.Refused || next.Terminating || next.opensService {
		all[r.ID.Key()] = next
	}
}

// newReports returns a cache that reads nothing until somebody asks.
func (s *Service) newReports() *changefeed.Cache[Reports] {
	return changefeed.NewCache(s.Feed, changefeed.Source[Reports]{
		Concerns: func(c store.Change) bool { return c.ID.IsResource() && !auth.Governs(c.ID.Type()) },
		Load: func(ctx context.Context) (Reports, error) {
			all := Reports{}
			return all, store.VisitAll(ctx, s.Store, store.Query{}, func(r core.Resource, _ []core.Output) error {
				all.add(r)
				return nil
			})
		},
		Update: func(ctx context.Context, before Reports, changed []core.ID) (Reports, error) {
			all := maps.Clone(before)
			for _, id := range changed {
				r, err := s.Records.Resource(ctx, id)
				if err != nil {
					return nil, err
				}
				delete(all, id.Key())
				all.add(r)
			}
			return all, nil
		},
	})
}

// Acknowledge ends the report of one switch of a resource. It deletes nothing, and ends no recovery window.
func (s *Service) Acknowledge(ctx context.Context, id core.ID, name string) error {
	stored, err := s.Records.Resource(ctx, id)
	if err != nil {
		return err
	}
	data, err := abandonment.Of(stored)
	if err != nil {
		return err
	}
	hasIt := func(data abandonment.State) bool {
		return slices.ContainsFunc(data.Switches(), func(sw abandonment.Switch) bool { return sw.Name(id) == name })
	}
	isOwn := hasIt(data)
	wasKept, err := s.endKeptSwitches(ctx, func(o KeptSwitch) bool {
		return o.Switch.Name(id) == name && (isOwn || s.MayReach(ctx, auth.Operate, o))
	})
	if err != nil {
		return err
	}

	missing := false
	err = s.applyFrom(ctx, id, func(_ core.Resource, data abandonment.State) abandonment.Event {
		missing = !hasIt(data)
		return abandonment.Acknowledged{Resource: id, Name: name}
	})
	if missing {
		err = core.Errorf(core.CodeNotFound, "%s has no switch named %.40q: see `radial recovery abandoned`", id, name)
	}
	if wasKept {
		return record.IgnoreNotFound(err)
	}
	return err
}

// resourcesOf returns the resources that a switch may name if it has left the data of a record.
func resourcesOf(r *record.Record) []core.ID { return []core.ID{r.Resource.ID, r.Parent} }

// IsReported reports whether an open switch has left the resource of a record, or data with one of some members.
func (s *Service) IsReported(ctx context.Context, entry *record.Record, members []string) (bool, error) {
	all, err := s.Statuses.Get(ctx)
	kept, keptErr := s.KeptSwitches.Get(ctx)

	var switches []abandonment.Switch
	for _, r := range all {
		switches = append(switches, r.Switches...)
	}
	for _, o := range kept {
		switches = append(switches, o.Switch)
	}
	data := abandonment.DeletedData{Members: members, Resources: resourcesOf(entry)}
	return slices.ContainsFunc(switches, func(sw abandonment.Switch) bool { return sw.Keeps(data) }), cmp.Or(err, keptErr)
}

// CloseReports ends the switches that have left purged data, because nothing remains to go back to.
func (s *Service) CloseReports(ctx context.Context, purged *record.Record, members []string) error {
	remains, err := s.hasOtherData(ctx, purged)
	if err == nil && !remains {
		err = s.deleteRemoval(ctx, purged.Resource)
	}
	if err != nil {
		return err
	}

	data := abandonment.DeletedData{Members: members}
	if !remains {
		data.Resources = resourcesOf(purged)
	}
	return s.endSwitchesFrom(ctx, data)
}

// CloseExpired is [Service.CloseReports] for short-lived data that has expired, so that a CI job leaves no reports behind. Nobody has
// chosen that, so a switch that names only a resource stays while its id has any other data.
func (s *Service) CloseExpired(ctx context.Context, expired *record.Record, members []string) error {
	if expired.ShortLived == nil {
		return nil
	}
	now, nowErr := s.Records.Resource(ctx, expired.Resource.ID)
	withVolumes, volumesErr := s.Records.Of(ctx, expired.Resource.ID)
	deferred, deferredErr := s.Records.OutsideOf(ctx, expired.Resource.ID)
	if err := cmp.Or(nowErr, volumesErr, deferredErr); err != nil {
		return err
	}

	data := abandonment.DeletedData{Members: members}
	isOther := func(r *record.Record) bool { return r.Name != expired.Name }
	if now.ID.IsZero() && !slices.ContainsFunc(slices.Concat(withVolumes, deferred), isOther) {
		data.Resources = []core.ID{expired.Resource.ID}
	}
	return s.endSwitchesFrom(ctx, data)
}

func (s *Service) endSwitchesFrom(ctx context.Context, data abandonment.DeletedData) error {
	ends := func(sw abandonment.Switch) bool { return sw.Keeps(data) }
	if _, err := s.endKeptSwitches(ctx, func(o KeptSwitch) bool { return ends(o.Switch) }); err != nil {
		return err
	}

	all, err := s.Statuses.Get(ctx)
	for _, r := range all {
		if slices.ContainsFunc(r.Switches, ends) {
			s.awaitOperation(ctx, r.ID) // If that does not end soon, the switches stay until they are acknowledged.
			err = cmp.Or(err, record.IgnoreRace(s.apply(ctx, r.ID, abandonment.DataPurged{DeletedData: data})))
		}
	}
	return err
}

// hasOtherData reports whether the resource of a purged entry still exists, or its id has another entry that is no newer.
func (s *Service) hasOtherData(ctx context.Context, purged *record.Record) (bool, error) {
	_, exists, err := s.Records.Present(ctx, purged.Resource)
	withVolumes, volumesErr := s.Records.Of(ctx, purged.Resource.ID)
	deferred, deferredErr := s.Records.OutsideOf(ctx, purged.Resource.ID)
	return exists || slices.ContainsFunc(slices.Concat(withVolumes, deferred), func(r *record.Record) bool {
		return r.Name != purged.Name && !r.Resource.Created.After(purged.Resource.Created)
	}), cmp.Or(err, volumesErr, deferredErr)
}

// awaitOperation gives the running operation of a resource, if there is one, a short time to end.
func (s *Service) awaitOperation(ctx context.Context, id core.ID) {
	if _, live, _ := s.Store.Get(ctx, id); live != nil {
		waiting, cancel := context.WithTimeout(ctx, cluster.ReleaseWait)
		defer cancel()
		_, _ = s.Records.Await(waiting, live.ID)
	}
}

// RefusedIn returns the readable resources of an environment whose next run would lose data.
func (s *Service) RefusedIn(ctx context.Context, environment core.ID) (ids []string, _ error) {
	all, err := s.Statuses.Get(ctx)
	for _, r := range all {
		if r.Refused && r.environment.Equal(environment) && (auth.Viewer(ctx)(r.ID) || permission.May(ctx, auth.Govern, environment)) {
			ids = append(ids, r.ID.String())
		}
	}
	slices.Sort(ids)
	return ids, err
}
