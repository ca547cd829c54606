package recovery

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// This file shows package abandonment the claims of a resource: after each run, and when a claim appears between runs.

// isStale reports whether an object is in the inventory although the recipe no longer declares it.
func isStale(stale resource.Stale, object core.ID) bool {
	return slices.ContainsFunc(slices.Concat(stale.ReplacedOutputs, stale.RetainedOutputs), func(text string) bool {
		id, err := core.ParseID(text)
		return err == nil && id.Equal(object)
	})
}

// storesOf groups claims into stores, and leaves out the stale ones.
func storesOf(sets []set, operands []operand, claims []claim, stale resource.Stale) (stores []abandonment.Store) {
	for _, s := range sets {
		for _, template := range s.Templates {
			store := abandonment.Store{Name: s.Namespace + "/" + template + "-" + s.Name}
			for _, c := range claims {
				if _, uses := (set{ref: s.ref, Templates: []string{template}}).ordinal(c.ref); uses {
					store.Members = append(store.Members, c.members()...)
				}
			}
			if !isStale(stale, setID(s.ref)) {
				stores = append(stores, store)
			}
		}
	}

	for _, o := range operands {
		if !o.hasPrimary() || isStale(stale, o.id()) {
			continue
		}
		store := abandonment.Store{Name: o.ref.String(), Members: []string{o.UID}}
		for _, c := range claims {
			if c.Operand == o.UID {
				store.Members = append(store.Members, c.members()...)
			}
		}
		stores = append(stores, store)
	}

	for _, c := range claims {
		if c.Set == "" && c.Operand == "" && !isStale(stale, claimID(c.ref)) {
			stores = append(stores, abandonment.Store{Name: c.String(), Members: c.members()})
		}
	}
	return stores
}

// members returns what identifies the data of a claim. An undeletion gives its volume another claim.
func (c claim) members() []string {
	if c.Volume == "" {
		return []string{c.UID}
	}
	return []string{c.UID, c.Volume}
}

// membersOf returns what identifies the data of some volumes of a record.
func (r *record) membersOf(volumes []placedVolume) (all []string) {
	for _, v := range volumes {
		all = append(all, v.Name, v.ClaimUID)
		if o := r.operandOf(v); o.UID != "" {
			all = append(all, o.UID)
		}
	}
	return all
}

// stores returns the stores that a resource uses. Its outputs are stale as now says, and were so as before says.
func (v *survey) stores(before, now resource.Stale) []abandonment.Store {
	isMounted := func(c liveClaim) bool {
		return slices.ContainsFunc(v.workloads, func(w object) bool { return w.mounts(c) })
	}
	mountsAny := slices.ContainsFunc(v.claims, isMounted) // Otherwise the claims are for the pods of others.

	var claims []claim
	filled := map[string]bool{}
	for _, c := range v.current() {
		if isMounted(c) || !mountsAny || c.Operand != "" {
			claims = append(claims, c.claim)
			filled[c.UID] = v.cameWithData(c, before)
		}
	}

	var operands []operand
	for _, o := range v.operands {
		operands = append(operands, o.operand)
		filled[o.UID] = o.startsWithData || isStale(before, o.id())
	}

	stores := storesOf(v.sets, operands, claims, now)
	for i, s := range stores {
		stores[i].Filled = slices.ContainsFunc(s.Members, func(uid string) bool { return filled[uid] })
	}
	return stores
}

// cameWithData reports whether a claim was undeleted, cloned or restored from a backup, or has been used before.
func (v *survey) cameWithData(c liveClaim, stale resource.Stale) bool {
	created := c.live.GetCreationTimestamp()
	undeleted := c.live.GetAnnotations()[radapp.AnnotationRecovered] != ""
	cloned := core.StringAt(c.live.Object, "spec", "dataSourceRef", "name") != ""

	// A backup also brings back the managed fields, in which the status is then older than its object.
	restored := isRestored(c.live) || slices.ContainsFunc(c.live.GetManagedFields(),
		func(m metav1.ManagedFieldsEntry) bool { return m.Subresource == "status" && m.Time.Before(&created) })

	usedBefore := isStale(stale, claimID(c.ref)) || slices.ContainsFunc(v.workloads, func(w object) bool {
		return string(w.GetUID()) == c.Set && (isStale(stale, setID(w.ref)) || w.GetCreationTimestamp().After(created.Time))
	})
	return undeleted || cloned || restored || usedBefore
}

// observeStores adds to the outcome of a successful run which stores the resource uses. known holds its records from before the run.
func (r *run) observeStores(ctx context.Context, out worker.Outcome, known []*record) (_ worker.Outcome, err error) {
	if out.Failure != nil || out.Resource == nil || deployment.IsStack(r.resource.ID) {
		return out, nil
	}

	before, status := statusOf(r.job.Resource), statusOf(*out.Resource)
	mayHaveVolumes := slices.ContainsFunc(r.outputs, declaresVolumes)
	if status.Existing || status.Refused != "" || (mayHaveVolumes && r.survey == nil) {
		return out, nil
	}
	outside, err := r.observeOutside(ctx, *out.Resource, before, &status)
	if err != nil {
		r.warn("look at the data outside the cluster", err)
		return out, nil
	}

	current := outside.stores
	if mayHaveVolumes {
		current = append(current, r.survey.stores(before.Stale, status.Stale)...)
	} else if status.Data.Stores == nil && status.Data.Origin == nil && status.Data.Addresses == nil {
		return out, nil
	}
	if status.Data.Stores == nil {
		if status.Data.Stores, err = r.recordedStores(ctx, known, before); err != nil {
			return out, err
		}
	}
	status.Data.Stores = append(status.Data.Stores, outsideStores(r.unobserved, before.Stale)...)

	observed := abandonment.Run{Stores: current, Returned: len(r.returned) > 0 || outside.returned != ""}
	leftUnused, err := r.observeRun(ctx, observed, before, &status)
	if err != nil {
		return out, err
	}

	var warning string
	switch name := r.resource.ID.Name(); {
	case undeleted(r.job) != "":
		r.warnIfUnused(ctx)
	case outside.returned != "":
		warning = returnNotice(name, outside.returned)
	case leftUnused:
		warning = name + " starts empty, and leaves data that no workload has connected to: see `radial recovery list`"
	}
	if out.Resource.Status, err = status.Encode(); err != nil {
		return out, err
	}
	return r.withWarning(out, warning)
}

// observeRun completes the facts about a run, and shows them to package abandonment.
func (r *run) observeRun(
	ctx context.Context, observed abandonment.Run, before resource.Status, status *resource.Status,
) (leftUnused bool, _ error) {
	if status.Data.Unused || !status.Data.OnlyUser.IsZero() {
		users, err := r.o.Store.Dependents(ctx, store.DependentsQuery{Of: r.resource.ID, Limit: 2})
		if err != nil {
			return false, err
		}
		for _, user := range users.IDs {
			status.Data.NoteUser(user)
		}
	}
	if r.environment.ID.IsZero() {
		if err := r.readSettings(ctx); err != nil {
			return false, err
		}
	}

	observed.Time = r.o.Now().UTC()
	observed.First, observed.KeepsData = !before.IsProvisioned(), r.settings.KeepsRemovedData()
	observed.Unused = !observed.First && status.Data.IsUnused(observed.Time)
	if !before.Existing && status.Data.Origin == nil {
		observed.EarlierDatabase = core.StringAt(before.ComputedValues, "database")
	}
	observed.Database = core.StringAt(status.ComputedValues, "database")
	leftUnused = status.Data.ObserveRun(observed)
	if r.lostInRebuild != "" {
		status.Data.NoteLost(nil)
	}
	return leftUnused, nil
}

// recordedStores returns the stores of a resource whose status has none. If an earlier release has provisioned it, they are in its
// record. For its first run, they are those that remain of a deleted resource of its id.
func (r *run) recordedStores(ctx context.Context, known []*record, before resource.Status) ([]abandonment.Store, error) {
	provisioned := before.IsProvisioned()
	for _, earlier := range known {
		if earlier.Resource.is(r.resource) != provisioned {
			continue
		}
		if provisioned {
			return storesOf(earlier.Sets, earlier.Operands, earlier.Claims, before.Stale), nil
		}

		same, err := r.sameTenant(ctx, earlier, r.resource)
		if err != nil {
			return nil, err
		}
		if unused, err := r.wasUnused(ctx, earlier.Resource); err != nil {
			return nil, err
		} else if unused || !same {
			continue
		}
		if remains, _ := r.clusters.needs(ctx, earlier, nil); remains { // Without an answer, it may remain.
			return storesOf(earlier.Sets, earlier.Operands, earlier.Claims, resource.Stale{}), nil
		}
	}
	return nil, nil
}

// observeClaims looks at the resources for which a claim has been bound that no record lists, once for each such claim. It returns
// when to look again at those that are busy.
func (k *reconciler) observeClaims(
	ctx context.Context, records map[string]*record, volumes []placedVolume,
) (next time.Time, failure error) {
	m, observed := newMatcher(records), map[string]bool{}
	for _, v := range volumes {
		r := m.candidate(v)
		done, seen := k.observed[v.ClaimUID]
		if r == nil || !v.Bound || (!seen && m.byClaim[v.ClaimUID] != nil) {
			continue
		}

		if !done {
			var err error
			done, err = k.observeClaimsOf(ctx, r, v.ClaimUID, volumes)
			failure = cmp.Or(failure, err)
		}
		observed[v.ClaimUID] = done
		if !done {
			next = k.o.Now().Add(holdInterval)
		}
	}

	k.observed = observed
	return next, failure
}

// observeClaimsOf compares the claims of the resource of a record with its status, unless that has the claim with a UID.
func (k *reconciler) observeClaimsOf(ctx context.Context, r *record, uid string, volumes []placedVolume) (done bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	stored, live, err := k.o.Store.Get(ctx, r.Resource.ID)
	if err != nil {
		return core.IsCode(err, core.CodeNotFound), ignoreNotFound(err)
	}

	status := statusOf(stored)
	data := status.Data
	hasClaim := slices.ContainsFunc(data.Stores, func(s abandonment.Store) bool { return slices.Contains(s.Members, uid) })
	switch {
	case !r.Resource.is(stored), deployment.IsStack(stored.ID), status.Existing, hasClaim, data.Origin != nil:
		return true, nil
	case live != nil:
		return false, nil
	case data.Stores == nil && stored.State != core.StateSucceeded: // Its first successful run looks at the claims.
		return true, nil
	case data.Stores == nil:
		data.Stores = storesOf(r.Sets, r.Operands, r.Claims, status.Stale)
	}

	outputs, err := k.o.Store.Outputs(ctx, stored.ID)
	if err != nil {
		return false, err
	}
	found, err := k.newClusters().survey(ctx, stored.ID, outputs)
	if err != nil {
		return false, err
	}

	// Only a run changes which stores a resource has. A failed one may have added some, and a missing one may return.
	current := slices.Clone(data.Stores)
	for _, now := range found.stores(status.Stale, status.Stale) {
		if i := slices.IndexFunc(current, func(s abandonment.Store) bool { return s.Name == now.Name }); i >= 0 {
			current[i] = now
		}
	}
	if reflect.DeepEqual(current, data.Stores) {
		return true, nil
	}

	data.Observe(current, k.o.Now().UTC())
	remaining := slices.DeleteFunc(slices.Clone(volumes), func(v placedVolume) bool { return v.Reclaimed })
	data.NoteLost(r.membersOf(remaining))
	err = k.o.Provider.SaveData(ctx, stored, data)
	return err == nil, err
}
