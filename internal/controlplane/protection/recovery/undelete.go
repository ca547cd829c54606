package recovery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/platform/reclaim"
)

// undeletionTimeout limits the time in which pods must stop and claims must be bound.
const undeletionTimeout = 10 * time.Minute

// undeletion says what bringing an entry back does to claims. It is derived from the cluster, so another attempt can continue it.
type undeletion struct {
	// returning has a volume for each claim that comes back, and displaced the live claims that make way.
	returning []placedVolume
	displaced []liveClaim
	// staying has the other claims that hold data of the same record. Their passwords are newer than the record's.
	staying []liveClaim
	// successors are the operands that make way.
	successors []liveOperand
}

// choose returns one volume for each claim: the one that the operation holds already, or else the last that was lost.
func choose(volumes []placedVolume, operation string) (chosen []placedVolume) {
	volumes = slices.DeleteFunc(slices.Clone(volumes), func(v placedVolume) bool { return !v.Released && !v.isHeldBy(operation) })
	rank := func(v placedVolume) int64 {
		switch {
		case v.isHeldBy(operation):
			return 1 << 62
		case v.Marks.Lost.IsZero():
			return 1 << 61
		}
		return v.Marks.Lost.Unix()
	}
	slices.SortStableFunc(volumes, func(a, b placedVolume) int { return cmp.Compare(rank(b), rank(a)) })
	for _, v := range volumes {
		if !slices.ContainsFunc(chosen, func(other placedVolume) bool { return other.claimRef() == v.claimRef() }) {
			chosen = append(chosen, v)
		}
	}
	return chosen
}

// planUndeletion decides what becomes of the live claims of a resource when volumes of a record return. The other claims of a
// StatefulSet with other data go too, because its pods form one database.
func planUndeletion(from *record, returning []placedVolume, live []liveClaim) undeletion {
	e := undeletion{returning: returning}
	for _, c := range live {
		named := slices.IndexFunc(returning, func(v placedVolume) bool { return v.claimRef() == c.ref })
		sibling := slices.ContainsFunc(returning, func(v placedVolume) bool {
			return c.Set != "" && from.setOf(c.ref) != nil && from.setOf(c.ref) == from.setOf(v.claimRef())
		})
		hasReturningName := named >= 0
		alreadyBack := hasReturningName && c.volumeName() == returning[named].Name // An earlier attempt has created it.
		siblingWithOtherData := sibling && !from.covers(c.claim)

		switch {
		case alreadyBack:
		case hasReturningName, siblingWithOtherData:
			e.displaced = append(e.displaced, c)
		case from.covers(c.claim):
			e.staying = append(e.staying, c)
		}
	}
	return e
}

// pending returns the volumes that do not refer to their new claims yet.
func (e undeletion) pending(ctx context.Context, cs *clusters) (all []placedVolume, _ error) {
	for _, v := range e.returning {
		if back, err := cs.survives(ctx, claim{ref: v.claimRef(), UID: v.ClaimUID}); err != nil {
			return nil, err
		} else if !back {
			all = append(all, v)
		}
	}
	return all, nil
}

// changes describes the undeletion for a plan.
func (e undeletion) changes() (all []change.Change) {
	add := func(at ref, action change.Action, detail string) {
		id := claimID(at)
		all = append(all, change.Change{ID: id, Affected: change.Affected{ID: id.String()}, Action: action, Detail: detail})
	}
	for _, o := range e.successors {
		const detail = "it is created again after the recovered PVCs"
		all = append(all, change.Change{ID: o.id(), Affected: change.Affected{ID: o.id().String()}, Action: change.Delete, Detail: detail})
	}
	for _, c := range e.displaced {
		add(c.ref, change.Delete, "its volume makes way for recovered data, and enters the recovery window")
	}
	for _, v := range e.returning {
		if !slices.ContainsFunc(e.displaced, func(c liveClaim) bool { return c.ref == v.claimRef() }) {
			add(v.claimRef(), change.Create, "it gets the recovered volume "+v.Name)
		}
	}
	return all
}

func refused(format string, args ...any) error {
	return core.Errorf(core.CodeConflict, "cannot undelete: "+format, args...)
}

// chooseVolumes returns the volumes that the undeletion of a record brings back. operation is empty before the operation exists.
func (cs *clusters) chooseVolumes(ctx context.Context, from *record, named []string, operation string) ([]placedVolume, error) {
	volumes, err := cs.volumesOf(ctx, from.name, from.clusterNames())
	if err != nil {
		return nil, err
	}
	chosen, err := cs.selectVolumes(ctx, from, volumes, named, operation)
	switch {
	case err != nil:
		return nil, err
	case chosen.obstacle != "":
		return nil, refused("%s", chosen.obstacle)
	case len(chosen.returning) == 0:
		return nil, core.Errorf(core.CodeNotFound, "entry %s has no volumes that can be recovered: see `radial recovery list`", from.name)
	}
	return chosen.returning, nil
}

// prepareUndeletion plans an undeletion for an inspected resource, and refuses one that could lose data or would not end. operation is
// empty before the operation exists.
func (p *protection) prepareUndeletion(
	ctx context.Context, from *record, returning []placedVolume, operation string,
) (e undeletion, _ error) {
	if at := locationOf(p.resource); at != "" && from.Location != "" && at != from.Location {
		return e, refused("%s is now in %s, but its data was in %s: delete it first", p.resource.ID.Name(), at, from.Location)
	}
	live, err := p.withUnlisted(ctx, returning)
	if err != nil {
		return e, err
	}
	e = planUndeletion(from, returning, live)
	e.addSuccessors(from, p.survey.operands)
	for _, c := range e.displaced {
		unbound := c.volumeName() == ""
		volumeIsKept := c.volume.Protected() && p.settings.Window > 0
		willBeProtected := operation == "" && c.volume.Dynamic // The operation begins with that.

		switch {
		case unbound, volumeIsKept:
		case p.settings.Window == 0:
			return e, refused("PVC %s would be deleted with its data, because the recovery window is off: turn it on first", c.ref)
		case !willBeProtected:
			return e, refused("PVC %s is in the way, and its volume cannot be protected: delete the PVC if you do not need it", c.ref)
		}
		if err := p.checkStoppable(ctx, c); err != nil {
			return e, err
		}
	}
	if err := p.checkEviction(from, e); err != nil {
		return e, err
	}
	return e, p.checkOperands(ctx, from, e)
}

// withUnlisted returns the claims of the inventory, and those outside it that have the name of a returning one. It refuses such a
// claim unless an earlier resource of the same id has left it behind.
func (p *protection) withUnlisted(ctx context.Context, returning []placedVolume) ([]liveClaim, error) {
	live := slices.Clone(p.survey.claims)
	for _, v := range returning {
		at := v.claimRef()
		if slices.ContainsFunc(live, func(c liveClaim) bool { return c.ref == at }) {
			continue
		}
		u, err := p.clusters.open[v.cluster].find(ctx, claimResource, at)
		if err != nil {
			return nil, err
		} else if u == nil {
			continue
		}
		c := liveClaim{claim: claim{ref: at, UID: string(u.GetUID())}, live: u}
		if err := p.survey.readVolume(ctx, &c); err != nil {
			return nil, err
		}
		ours := c.volume.Protected() && strings.EqualFold(c.volume.Marks.Resource, p.resource.ID.String())
		if !ours && c.volumeName() != v.Name {
			return nil, refused("PVC %s exists and does not belong to %s: delete that PVC, or what it belongs to", at, p.resource.ID.Name())
		}
		live = append(live, c)
	}
	return live, nil
}

// checkStoppable refuses to delete a claim that a pod of another workload uses. The claim would stay half deleted.
func (p *protection) checkStoppable(ctx context.Context, c liveClaim) error {
	in := p.clusters.open[c.Cluster]
	pods, err := in.in(c.Namespace, podResource).List(ctx, metav1.ListOptions{})
	if err != nil {
		return in.failed(err, "list the pods that use PVC %s", c.ref)
	}
	for _, pod := range pods.Items {
		ofOperand := c.Operand != "" && len(pod.GetOwnerReferences()) > 0
		stops := pod.GetDeletionTimestamp() != nil || ofOperand || slices.ContainsFunc(p.survey.workloads, func(w object) bool {
			return w.mounts(c) && strings.HasPrefix(pod.GetName(), w.Name+"-")
		})
		if podMounts(pod, c.Name) && !stops {
			return refused("pod %s uses PVC %s, which must be replaced: stop or delete that pod first", pod.GetName(), c.ref)
		}
	}
	return nil
}

func podMounts(pod unstructured.Unstructured, claim string) bool {
	volumes, _, _ := unstructured.NestedSlice(pod.Object, "spec", "volumes")
	return slices.ContainsFunc(volumes, func(v any) bool { return core.StringAt(v, "persistentVolumeClaim", "claimName") == claim })
}

// undelete brings back the entry that a user has named.
func (r *run) undelete(ctx context.Context, name string) error {
	from, err := r.read(ctx, name)
	if err != nil {
		return err
	} else if from == nil || !from.Resource.ID.Equal(r.resource.ID) {
		return core.Errorf(core.CodeNotFound, "entry %s has been purged: see `radial recovery list`", name)
	}
	var named []string
	for _, cause := range r.job.Operation.Causes {
		if !IsRecord(cause) {
			named = append(named, cause.Name())
		}
	}
	returning, err := r.clusters.chooseVolumes(ctx, from, named, r.job.Operation.ID)
	if err != nil {
		if r.inspect(ctx) == nil {
			r.warn("start the pods that an earlier attempt has stopped", r.resumeWorkloads(ctx))
		}
		return err
	}
	return r.bringBack(ctx, from, returning)
}

// bringBack restores the claims of some volumes, and the passwords of their record. The run that follows takes them over.
func (r *run) bringBack(ctx context.Context, from *record, returning []placedVolume) (err error) {
	c, err := r.open(from)
	if err == nil {
		err = r.ensure(ctx)
	}
	if err != nil {
		return err
	}
	defer func() {
		if ctx.Err() == nil || worker.Canceled(ctx) { // Otherwise the next attempt continues.
			resuming, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
			defer cancel()
			err = cmp.Or(err, r.resumeWorkloads(resuming))
		}
	}()
	e, err := r.prepareUndeletion(ctx, from, returning, r.job.Operation.ID)
	if err != nil {
		return err
	}
	if unasked := undeleted(r.job) != from.name && !r.reverts; unasked && len(e.displaced) > 0 {
		return refused("PVC %s has other data", e.displaced[0].ref)
	}

	limited, cancel := context.WithTimeout(ctx, undeletionTimeout)
	defer cancel()
	if err := r.carryOut(limited, from, c, e); err != nil {
		return core.Errorf(core.CodeOf(err), "%w. No data is lost: see `radial recovery list`, and undelete it again", err)
	}
	return nil
}

func (r *run) carryOut(ctx context.Context, from *record, c content, e undeletion) error {
	if err := r.hold(ctx, e.returning); err != nil {
		return err
	}
	pending, err := e.pending(ctx, r.clusters)
	if err != nil {
		return err
	}

	r.versioned = e.versionedSets(from)
	if len(pending) > 0 { // Otherwise an earlier attempt has done this, and the run may have begun.
		if err := r.setAside(ctx, from, e.displaced); err != nil {
			return err
		}
		if err := r.removeSuccessors(ctx, from, e); err != nil {
			return err
		}
		if err := r.displace(ctx, e.displaced); err != nil {
			return err
		}
		if err := r.restorePasswords(ctx, from, c, e); err != nil {
			return err
		}
		if err := r.restoreVersions(ctx, from); err != nil {
			return err
		}
	}
	for _, v := range e.returning {
		if err := r.restoreClaim(ctx, from, c, v); err != nil {
			return err
		}
		r.returned = append(r.returned, v.claimRef())
		r.job.Log(fmt.Sprintf("PVC %s has volume %s again", v.claimRef(), v.Name))
	}
	if len(e.staying) == 0 {
		if err := r.markReturned(ctx, from.name); err != nil {
			return err
		}
	}
	return r.createVersions(ctx, from)
}

// hold keeps volumes from being purged while the operation runs, and records which ones it has chosen.
func (r *run) hold(ctx context.Context, volumes []placedVolume) (err error) {
	for i, v := range volumes {
		in := r.clusters.open[v.cluster]
		volumes[i].Volume, err = in.volumes.Update(ctx, v.Volume, func(now reclaim.Volume) reclaim.Volume {
			if now.Recoverable() && now.Marks.Record == v.Marks.Record {
				now.Marks.Hold = r.job.Operation.ID
			}
			return now
		})
		if err != nil {
			return in.failed(err, "reserve volume %s", v.Name)
		}
		if held := volumes[i]; !held.Protected() || held.Marks.Hold != r.job.Operation.ID {
			return refused("volume %s has just been purged", v.Name)
		}
	}
	return nil
}

// restorePasswords creates the missing Secrets, and overwrites those that only the displaced data has used.
func (r *run) restorePasswords(ctx context.Context, from *record, c content, e undeletion) error {
	var wanted, inUse []ref
	for _, v := range e.returning {
		wanted = append(wanted, from.secretsOf(v.claimRef())...)
	}
	for _, live := range r.survey.claims { // A stack can hold several databases.
		replaced := slices.ContainsFunc(e.displaced, func(d liveClaim) bool { return d.ref == live.ref }) ||
			slices.ContainsFunc(e.returning, func(v placedVolume) bool { return v.claimRef() == live.ref })
		for _, name := range live.Secrets {
			if !replaced {
				inUse = append(inUse, ref{live.namespaceID, name})
			}
		}
	}
	isStack := deployment.IsStack(r.resource.ID)
	whole := !isStack && len(e.staying) == 0
	if whole || r.reverts || len(r.outputs) == 0 {
		if err := r.restoreGenerated(ctx, c); err != nil {
			return err
		}
	}
	for _, m := range c.Secrets {
		needed := slices.Contains(wanted, m.ref)
		if isStack && !needed && r.job.Operation.Kind == core.KindUndelete {
			continue
		}
		onlyForReturning := isStack && needed && !slices.Contains(inUse, m.ref)
		if err := r.restoreSecret(ctx, from, m, whole || onlyForReturning); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) restoreGenerated(ctx context.Context, c content) error {
	return r.drivers.RestoreGenerated(ctx, r.resource.ID, r.state(&r.job.Operation), c.Generated)
}

// UndeleteInStack implements [worker.Controller] for the operation that brings back the data of a stack without deploying it. The row
// of a stack that does not exist lasts only as long as the operation.
func (s *Service) UndeleteInStack(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	r := s.newRun(job)
	r.keepsRequest = true
	out := worker.Outcome{Removed: len(job.Resource.Secrets) == 0 && len(job.Resource.Status) == 0 && len(job.Outputs) == 0}
	err := r.undelete(ctx, undeleted(job))
	if err == nil {
		var current *record
		if current, err = r.renew(ctx); err == nil {
			r.restoredSecrets = nil // They wait for the stack's next update.
			r.settleReturned(ctx)
			r.reportLosses(ctx, current)
		}
	}
	switch {
	case err != nil && (ctx.Err() != nil && !worker.Canceled(ctx) || core.IsCode(err, core.CodeFenced)):
		return out, err
	case err != nil:
		out.Failure = core.AsError(err)
	case !out.Removed && !deployment.HasSucceeded(job.Resource): // The state of the operation becomes that of the stack.
		out.Failure = core.Errorf(core.CodeConflict, "the data is back, but the last update of stack %s has not succeeded: apply it again",
			job.Resource.ID.Name())
	}
	return out, nil
}
