package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	kubewatch "k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/store"
)

// An operator replaces claims, changes passwords and promotes replicas without a run. This file keeps the records up to date with that.

// upsert returns a copy of a list in which an item has replaced the first that matches, or else comes last.
func upsert[T any](list []T, item T, matches func(T) bool) []T {
	list = slices.Clone(list)
	if i := slices.IndexFunc(list, matches); i >= 0 {
		list[i] = item
		return list
	}
	return append(list, item)
}

// merge adds the present state of one of its operands to a record and its content. It forgets nothing that has gone, because the
// volumes of lost claims still name the record.
func (r *record) merge(saved *content, now liveOperand) {
	before := *r.operandWith(now.UID)
	if now.Primary == "" && now.Term == before.Term { // Its claim has gone first.
		now.Primary = before.Primary
	}
	now.Final = now.Final || (before.Final && now.Term == before.Term)
	now.Secrets = union(before.Secrets, now.Secrets)
	r.Operands = upsert(r.Operands, now.operand, func(o operand) bool { return o.UID == now.UID })

	for _, c := range now.claims {
		if recorded := r.claimWith(c.UID); recorded != nil && recorded.Operand != now.UID {
			continue
		} else if recorded != nil {
			c.Volume, c.Instance = cmp.Or(c.Volume, recorded.Volume), cmp.Or(recorded.Instance, c.Instance)
			c.Secrets = union(recorded.Secrets, c.Secrets)
		}
		r.Claims = upsert(r.Claims, c.claim, func(other claim) bool { return other.UID == c.UID })
		saved.Claims = upsert(saved.Claims, c.manifest(), func(m manifest) bool { return m.UID == c.UID })
	}
	for _, secret := range now.secrets {
		saved.Secrets = upsert(saved.Secrets, manifestFrom(secret.ref, secret.Unstructured), func(m manifest) bool { return m.ref == secret.ref })
	}
	saved.Secrets = limitSecrets(saved.Secrets)
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// carryOperands gives the record of a run the operands of the survey, and what its earlier version knows about their lost claims.
func (p *protection) carryOperands(ctx context.Context, r *record, saved *content) error {
	if i := slices.IndexFunc(p.known, func(k *record) bool { return k.name == r.name }); i >= 0 && len(p.known[i].Operands) > 0 {
		earlier := p.known[i]
		volumes, err := p.clusters.volumesOf(ctx, r.name, r.clusterNames())
		if ignoreForbidden(err) != nil {
			return err
		}
		then, _ := p.open(earlier) // An unreadable record has nothing to pass on.
		r.Operands = earlier.Operands
		for _, v := range volumes {
			if c := earlier.claimOf(v); c.Operand != "" && r.claimWith(c.UID) == nil {
				r.Claims = append(r.Claims, c)
				saved.Claims = append(saved.Claims, manifest{ref: c.ref, UID: c.UID, Object: then.manifestOf(c)})
			}
		}
	}

	for _, o := range p.survey.operands {
		r.merge(saved, o)
	}
	return nil
}

// ensureOperands updates the records of the operands that the survey has found, and writes one if they have none.
func (p *protection) ensureOperands(ctx context.Context) (err error) {
	for _, o := range p.survey.operands {
		if r := p.covering(claim{Operand: o.UID}); r != nil {
			err = p.update(ctx, r, o)
		} else {
			_, err = p.write(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// update stores the present state of an operand in its record, which keeps its place among the others.
func (s *Service) update(ctx context.Context, r *record, now liveOperand) error {
	saved, err := s.open(r)
	if err != nil {
		return err
	}
	next := *r
	next.merge(&saved, now)
	text, _ := json.Marshal(saved) // It was decoded from JSON.
	if s.saysTheSame(r, &next, string(text)) {
		return nil
	}

	if err := s.table.Seal(&r.row, secretContent, string(text)); err != nil {
		return err
	}
	return s.amend(ctx, r, next.summary)
}

// followed is an operand of a resource.
type followed struct {
	operand
	resource core.ID
}

// sighting is what a caller knows about an operand that cannot be read from it.
type sighting struct {
	// deleted is its last state, if it is gone.
	deleted *unstructured.Unstructured
	// volumes holds the names of volumes by the UIDs of their claims, which learn of them a moment later.
	volumes map[string]string
}

// catchUp updates the newest record of an operand.
func (s *Service) catchUp(ctx context.Context, cs *clusters, f followed, seen sighting) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	c, err := cs.get(ctx, f.Cluster)
	if err != nil {
		return err
	}

	return store.Retry(ctx, "recovery record of", f.resource, func() error {
		// The record is read first, so that no replica overwrites a later state with an earlier one.
		known, err := s.recordsOf(ctx, f.resource)
		i := slices.IndexFunc(known, func(r *record) bool { return r.operandWith(f.UID) != nil })
		u := seen.deleted
		if u == nil && err == nil {
			u, err = c.findNamesake(ctx, f.operand)
		}
		if err != nil || i < 0 || u == nil || string(u.GetUID()) != f.UID {
			return err
		}

		v := cs.newSurvey(f.resource)
		now, err := v.examine(ctx, f.ref, u)
		if err != nil {
			return err
		}
		for i, claim := range now.claims {
			now.claims[i].Volume = cmp.Or(claim.Volume, seen.volumes[claim.UID])
		}
		if seen.deleted != nil { // The Secrets may be those of a successor by now.
			now.secrets = nil
		}
		now.Final = now.hasPrimary() && (seen.deleted != nil || u.GetDeletionTimestamp() != nil)
		if slices.Contains(u.GetFinalizers(), metav1.FinalizerOrphanDependents) { // Another Cluster may go on with its claims.
			now.Primary, now.Term = "", ""
		}
		return s.update(ctx, known[i], now)
	})
}

// followOperands records the claims that operators have made since the last run, so that the next pass protects their volumes. It
// also watches each operand that has a primary.
func (k *reconciler) followOperands(ctx context.Context, records map[string]*record, volumes []placedVolume, cs *clusters) (failure error) {
	all := map[string]followed{}
	for _, r := range records {
		for _, o := range r.Operands {
			all[r.Resource.ID.Key()+" "+o.UID] = followed{o, r.Resource.ID}
		}
	}
	k.watchPrimaries(ctx, all)
	if len(all) == 0 {
		return nil
	}

	m, unrecorded := newMatcher(records), map[namespaceID]map[string]string{}
	for _, v := range volumes {
		r, at := m.byClaim[v.ClaimUID], v.claimRef().namespaceID
		if !v.Bound || !v.Dynamic || (r != nil && r.claimWith(v.ClaimUID).Volume != "") {
			continue
		}
		if unrecorded[at] == nil {
			unrecorded[at] = map[string]string{}
		}
		unrecorded[at][v.ClaimUID] = v.Name
	}

	offered, unreachable := map[string]map[string]string{}, map[string]bool{}
	for key, f := range all {
		candidates := unrecorded[f.namespaceID]
		if len(candidates) > 0 && !maps.Equal(candidates, k.offered[key]) {
			if unreachable[f.Cluster] {
				continue
			}
			if err := k.catchUp(ctx, cs, f, sighting{volumes: candidates}); ignoreForbidden(err) != nil {
				failure, unreachable[f.Cluster] = cmp.Or(failure, err), errors.Is(err, context.DeadlineExceeded)
				continue
			}
		}
		offered[key] = candidates
	}
	k.offered = offered
	return failure
}

// watchPrimaries starts and stops the watches of operands.
func (k *reconciler) watchPrimaries(ctx context.Context, all map[string]followed) {
	for key, f := range all {
		if f.hasPrimary() && k.primaries[key] == nil {
			tenant := share.Namespace(core.Namespace{Cluster: f.Cluster})
			watching, stop := context.WithCancel(share.WithTenant(ctx, tenant))
			k.primaries[key] = stop
			k.running.Go(func() { k.watchPrimary(watching, f) })
		}
	}
	for key, stop := range k.primaries {
		if _, wanted := all[key]; !wanted {
			stop()
			delete(k.primaries, key)
		}
	}
}

// watchPrimary follows an operand until it is gone. Its status changes with each failover, claim and password.
func (s *Service) watchPrimary(ctx context.Context, f followed) {
	var cs *clusters
	var seen sighting // After a failure to record the last state, the next attempt still has it.
	var client dynamic.ResourceInterface
	byName := fields.OneTermEqualSelector("metadata.name", f.Name).String()
	record := func(ctx context.Context) error {
		if err := s.catchUp(ctx, cs, f, seen); err != nil || seen.deleted == nil {
			return err
		}
		return listwatch.ErrDone
	}
	connect := func(ctx context.Context) error {
		cs = s.newClusters()
		c, err := cs.get(ctx, f.Cluster)
		if err == nil {
			client, err = c.clientFor(ctx, f.operand)
		}
		return err
	}

	_ = listwatch.Loop[*unstructured.Unstructured]{ // It fails only when ctx is done.
		Backoff: watchBackoff,
		List: func(ctx context.Context) (string, error) {
			if err := connect(ctx); err != nil {
				return "", err
			}
			list, err := client.List(ctx, metav1.ListOptions{FieldSelector: byName})
			if err != nil {
				return "", err
			}
			if len(list.Items) == 0 || string(list.Items[0].GetUID()) != f.UID {
				return "", cmp.Or(record(ctx), listwatch.ErrDone)
			}
			return list.GetResourceVersion(), record(ctx)
		},
		Watch: func(ctx context.Context, options metav1.ListOptions) (kubewatch.Interface, error) {
			if err := connect(ctx); err != nil {
				return nil, err
			}
			options.FieldSelector = byName
			return client.Watch(ctx, options)
		},
		Changed: func(ctx context.Context, u *unstructured.Unstructured, deleted bool) error {
			if deleted {
				seen.deleted = u
			}
			return record(ctx)
		},
	}.Run(ctx)
}
