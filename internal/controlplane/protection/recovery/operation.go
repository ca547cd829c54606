package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/store"
)

// releaseWait is how long an operation waits for Kubernetes to release the volumes whose claims it has deleted. After that, they
// appear in the list a moment after the operation has ended.
const releaseWait = 10 * time.Second

// run is the part of an operation that concerns its volumes.
type run struct {
	*protection
	job *worker.Job
	// returned lists the claims that the operation has brought back, and restoredSecrets the Secrets that the run is to take over.
	returned        []ref
	restoredSecrets []object
	// versioned lists the recorded StatefulSets whose data returns, if it is known which image wrote that.
	versioned []set
	// automatic is the record that the operation has undeleted without a request, and predecessor the one that was in use last
	// before the operation. Both may be nil.
	automatic, predecessor *record
	// lostInRebuild says which data a rebuilt cluster lacks.
	lostInRebuild string
	// reverts means that the run undoes the edit for which a provisioned resource has left the returning data.
	reverts   bool
	previewed func() ([]change.Change, error)
	// unobserved is the data outside the cluster that the resource had before the run, if its status does not say so.
	unobserved []recipe.OutsideData
}

// Around is the [worker.Middleware] of recovery. Before an operation, it brings back the data that the operation undeletes, and
// the passwords of data that was left behind. After one, it protects the volumes.
func (s *Service) Around(resourceType string, next worker.Controller) worker.Controller {
	ownsNothing := resourceType == deployment.Type
	if s.o.Resolver == nil || ownsNothing {
		return next
	}

	return worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
		r := s.newRun(job)
		out, err := r.surround(ctx, next)
		if err == nil && out.Failure == nil && !out.Park && job.Operation.Kind == core.KindWrite && resourceType == worker.AnyType {
			r.warn("note the use of the connected data", s.noteUse(ctx, job.Resource))
		}
		return out, err
	})
}

func (r *run) surround(ctx context.Context, next worker.Controller) (worker.Outcome, error) {
	job, deletes := r.job, r.job.Operation.Kind == core.KindDelete
	hasInputs := job.Resource.Secrets[store.InputsSecret] != nil // Only the runs of recipes and stacks have inputs.
	mayHaveReturned := deletes && statusOf(job.Resource).RecipeError != ""
	if !hasInputs && !mayHaveReturned && undeleted(job) == "" && !slices.ContainsFunc(job.Outputs, hasVolumes) {
		return next.Run(ctx, job)
	}

	if err := r.before(ctx); err != nil {
		return worker.Outcome{}, err
	}
	if deletes {
		r.warnOfOperators()
	}

	known := slices.Clone(r.known)
	out, err := next.Run(ctx, job)
	if err == nil {
		out, err = r.withWarning(out, r.lostInRebuild)
	}
	if out.Park || core.IsCode(err, core.CodeFenced) || (ctx.Err() != nil && !worker.Canceled(ctx)) {
		return out, err
	}
	if ctx.Err() != nil { // What a canceled run has created is protected too.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), releaseWait)
		defer cancel()
	}

	if out, err = r.after(ctx, out, err); err != nil {
		return out, err
	}
	return r.observeStores(ctx, out, known)
}

// warnOfOperators logs the objects of a deleted resource whose data the window does not cover.
func (r *run) warnOfOperators() {
	for _, o := range r.outputs {
		if !o.Managed || !mayHaveOperator(o.ID) {
			continue
		}
		if undo := r.undoOfOperand(o.ID); undo.Seconds == 0 {
			r.job.Log(fmt.Sprintf("the deletion of %s %s cannot be undone: %s", o.ID.Type(), o.ID.Name(), undo.Reason))
		}
	}
}

func (s *Service) newRun(job *worker.Job) *run {
	return &run{protection: s.newProtection(job.Resource, job.Outputs), job: job}
}

// undeleted returns the name of the record that an operation brings back, or "".
func undeleted(job *worker.Job) string {
	if i := slices.IndexFunc(job.Operation.Causes, IsRecord); i >= 0 {
		return job.Operation.Causes[i].Name()
	}
	return ""
}

// warn logs a failure that must not fail the operation.
func (r *run) warn(what string, err error) {
	if err != nil {
		r.job.Log(fmt.Sprintf("warning: cannot %s: %v", what, err))
	}
}

func (r *run) before(ctx context.Context) (err error) {
	requested, err := r.requestedEntry(ctx)
	if err != nil {
		return err
	}
	if requested != nil && requested.Deferred == nil {
		return r.provideData(ctx, requested)
	}
	if r.known, err = r.recordsOf(ctx, r.resource.ID); err != nil {
		return err
	}
	// A resource of an earlier release has no record yet, and a claim may have been bound a moment ago. A resource must remain
	// deletable while its cluster cannot be reached.
	mode := r.job.Operation.Kind.Recovery()
	if mode == core.RecoveryRenew {
		if err := r.followRebuild(ctx); err != nil {
			return err
		}
	}
	recordIsIncomplete := len(r.known) == 0 || r.known[0].awaitsClaims()
	protectsFirst := mode == core.RecoveryProtectFirst || recordIsIncomplete
	if protectsFirst && slices.ContainsFunc(r.outputs, hasVolumes) {
		r.warn("protect the volumes", r.ensure(ctx))
	}

	if mode != core.RecoveryRenew {
		return nil
	}

	r.predecessor = lastUsed(r.known, r.resource.Owner)
	r.findUnobserved(ctx)
	return r.provideData(ctx, requested)
}

// requestedEntry returns the entry that a user has named. It is nil if there is none, or if an earlier attempt has taken all of it.
func (r *run) requestedEntry(ctx context.Context) (*record, error) {
	name := undeleted(r.job)
	if name == "" {
		return nil, nil
	}

	entry, err := r.read(ctx, name)
	isBack := slices.ContainsFunc(r.job.Operation.Causes, isDeferred) && slices.ContainsFunc(r.outputs, recipe.MayHaveOutsideData)
	if entry == nil && err == nil && !isBack {
		return nil, core.Errorf(core.CodeNotFound, "entry %s has been purged: see `radial recovery list`", name)
	}
	return entry, err
}

// sameTenant reports whether a record is that of the resource, or of an earlier one that the same tenant has requested.
func (s *Service) sameTenant(ctx context.Context, r *record, now core.Resource) (bool, error) {
	if r.Resource.is(now) {
		return true, nil
	}
	environment, err := s.get(ctx, deployment.EnvironmentOf(now))
	if err != nil || !r.Environment.is(environment) && !(r.Environment.ID.IsZero() && environment.ID.IsZero()) {
		return false, err
	}
	if !r.Owner.IsZero() && r.Owner.ClusterNamespace() == now.Owner.ClusterNamespace() { // Their group comes and goes with them.
		return true, nil
	}
	_, same, err := s.present(ctx, r.Group)
	return same, err
}

// restoreLeftPasswords gives a run the passwords of the claims that an earlier deletion has left behind, in case it takes those over.
func (r *run) restoreLeftPasswords(ctx context.Context) error {
	for _, earlier := range r.known {
		left, err := r.hasLeftClaims(ctx, earlier)
		if err != nil {
			return err
		}
		if !left {
			continue
		}
		c, err := r.open(earlier)
		if err != nil {
			r.warn("use the passwords of the PVCs that were left behind", err)
			return nil
		}
		if len(r.outputs) == 0 {
			if err := r.restoreGenerated(ctx, c); err != nil {
				return err
			}
		}
		for _, m := range c.Secrets {
			if core.StringAt(m.Object, "metadata", "annotations", dataloss.KeepKey) == "" || r.outputOf(secretResource, m.ref) != nil {
				continue
			}
			if err := r.restoreSecret(ctx, earlier, m, false); err != nil {
				return err
			}
		}
		return nil
	}
	return nil
}

// hasLeftClaims reports whether a claim of a record exists although the inventory no longer has it or its StatefulSet.
func (r *run) hasLeftClaims(ctx context.Context, earlier *record) (bool, error) {
	for _, c := range earlier.Claims {
		o := earlier.operandWith(c.Operand)
		if o != nil && slices.ContainsFunc(r.outputs, func(output core.Output) bool { return output.ID.Equal(o.id()) }) {
			continue
		}
		if s := earlier.setOf(c.ref); r.outputOf(claimResource, c.ref) != nil || s != nil && r.outputOf(setResource, s.ref) != nil {
			continue
		}
		if same, err := r.sameTenant(ctx, earlier, r.resource); !same {
			return false, err
		}
		switch exists, err := r.isLeft(ctx, earlier, c); {
		case errors.Is(err, extension.ErrUnknownCluster):
		case exists || err != nil:
			return exists, err
		}
	}
	return false, nil
}

// isLeft reports whether a recorded claim still exists, or exists again because of an undeletion whose run has failed.
func (r *run) isLeft(ctx context.Context, earlier *record, c claim) (bool, error) {
	in, err := r.clusters.get(ctx, c.Cluster)
	if err != nil {
		return false, err
	}
	u, err := in.find(ctx, claimResource, c.ref)
	if u == nil {
		return false, err
	}

	if name := core.StringAt(u.Object, "spec", "volumeName"); name != "" && name == c.Volume && string(u.GetUID()) != c.UID {
		v, err := in.volumes.Read(ctx, name) // A claim can name any volume.
		if err == nil && v.Marked() && v.Marks.Record == earlier.name {
			c.UID = v.ClaimUID
		} else if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
			return false, in.failed(err, "read the volume of PVC %s", c.ref)
		}
	}
	return r.clusters.survives(ctx, c)
}

// after protects the volumes that an operation leaves. A run whose volumes cannot be protected does not succeed.
func (r *run) after(ctx context.Context, out worker.Outcome, failure error) (_ worker.Outcome, err error) {
	if failure == nil && out.Removed {
		r.warn("put the returned PVCs back into the recovery window", r.releaseReturned(ctx))
		r.reportLosses(ctx, nil)
		return out, nil
	}
	if r.outputs, err = r.o.Store.Outputs(ctx, r.resource.ID); err != nil {
		return out, cmp.Or(failure, err)
	}
	if len(r.known) == 0 && !slices.ContainsFunc(r.outputs, hasVolumes) {
		return out, failure
	}
	if deployment.IsStack(r.resource.ID) {
		r.stackRequest, err = r.o.Stacks.RequestOf(r.job.Resource)
		r.warn("keep the request for a recovery", err)
	}
	if failure == nil && out.Resource != nil {
		r.resource = *out.Resource
	}

	failed := failure != nil || out.Failure != nil
	if failed || r.job.Operation.Kind.Recovery() == core.RecoveryProtectOnly {
		r.warn("protect the volumes", r.ensure(ctx))
		out.Failure = r.explainRefusedReturn(ctx, out.Failure)
		return out, failure
	}
	before := slices.Clone(r.known)
	current, err := r.renew(ctx)
	switch {
	case core.IsCode(err, core.CodeUnavailable), err != nil && ctx.Err() != nil:
		return out, err
	case err != nil && r.settings.Window > 0:
		out.Failure = core.Errorf(core.CodeOf(err), "everything is provisioned, but the volumes are not protected for the recovery "+
			"window: %w. Repeat the request", err)
		return out, nil
	case err != nil:
		r.warn("record the passwords of the volumes", err)
		return out, nil
	}
	if len(r.survey.unpermitted) > 0 && r.settings.Window > 0 {
		r.job.Log("a deletion cannot be undone, because " + notPermitted(slices.Sorted(maps.Keys(r.survey.unpermitted))...))
	}
	r.settleReturned(ctx)
	r.warn("hand the undeleted Secrets over to their operator", r.adoptSecrets(ctx))
	r.warnOfOtherVersions()
	r.warn("hand over the ConfigMaps that name versions", r.settleVersions(ctx))
	if len(before) > 0 && (current == nil || current.name != before[0].name || r.automatic != nil) {
		return r.withWarning(out, r.notice(r.reportLosses(ctx, current)))
	}
	return out, nil
}

func notPermitted(clusters ...string) string {
	return fmt.Sprintf("Radial may not change volumes in cluster %s (the chart value recovery.enabled)", strings.Join(clusters, ", "))
}

// unusedClaims returns the restored claims that the run has not taken over.
func (r *run) unusedClaims() []ref {
	return slices.DeleteFunc(slices.Clone(r.returned), func(at ref) bool {
		return slices.ContainsFunc(r.survey.current(), func(c liveClaim) bool { return c.ref == at })
	})
}

// settleReturned warns of the restored claims that the run does not use. If there are none, it deletes the Secrets that were restored for
// the run and that the run has not taken over.
func (r *run) settleReturned(ctx context.Context) {
	unused := r.unusedClaims()
	for _, at := range unused {
		r.job.Log(fmt.Sprintf("warning: PVC %s is back, but is used only when %s is applied again and declares it", at, r.resource.ID.Name()))
	}

	if allClaimsUsed := len(unused) == 0; allClaimsUsed {
		r.warn("delete the unused Secrets", r.removeUnusedSecrets(ctx))
	}
}

// reportLosses logs the volumes that have left the resource, and deletes the records that nothing needs. current is the record that it
// uses now, or nil. It returns the entries in whose place the resource has other claims, the oldest first.
func (r *run) reportLosses(ctx context.Context, current *record) (replaced []lifetime) {
	for _, earlier := range slices.Backward(r.known) {
		if same, _ := r.sameTenant(ctx, earlier, r.resource); earlier == current || !same {
			continue
		}
		volumes, err := r.clusters.volumesOf(ctx, earlier.name, earlier.clusterNames())
		if err != nil {
			continue // The list has them when their cluster answers.
		}
		settings, err := r.settingsFor(ctx, earlier)
		if err != nil {
			continue
		}
		lost := recoverable(r.awaitRelease(ctx, volumes, settings, releaseWait))
		lost = slices.DeleteFunc(lost, func(v placedVolume) bool { return earlier.isSpare(v) || earlier.isUntried(v) }) // No promise holds.
		if len(lost) == 0 {
			continue
		}
		entry := lifetimeOf(lost, purgeTime(lost, settings))
		if current != nil && undeleted(r.job) == "" && current.replaces(earlier, lost) {
			replaced = append(replaced, entry)
		} else if earlier.Resource.is(r.resource) {
			r.job.Log(fmt.Sprintf("the data of %s %s", claimNames(lost), advice(entry)))
		}
	}
	r.warn("delete unused recovery records", r.collect(ctx, r.clusters, r.known, current))
	return replaced
}

// replaces reports whether the record has new claims in the place of those that an earlier one has lost.
func (r *record) replaces(earlier *record, lost []placedVolume) bool {
	return slices.ContainsFunc(lost, func(v placedVolume) bool {
		if was := earlier.operandOf(v); was.UID != "" {
			return slices.ContainsFunc(r.Operands, func(o operand) bool { return o.UID != was.UID && o.id().Equal(was.id()) })
		}
		s := r.setOf(v.claimRef()) // Its claims may not exist yet.
		return s != nil && !earlier.covers(claim{Set: s.UID}) ||
			slices.ContainsFunc(r.Claims, func(c claim) bool { return c.ref == v.claimRef() })
	})
}

// awaitRelease waits for the volumes whose claims are being deleted, and starts the window of those that are released.
func (r *run) awaitRelease(
	ctx context.Context, volumes []placedVolume, settings recoverywindow.Settings, limit time.Duration,
) []placedVolume {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for i, v := range volumes {
		client := r.clusters.open[v.cluster].volumes
		if stays, err := r.clusters.survives(ctx, claim{ref: v.claimRef(), UID: v.ClaimUID}); v.Bound && !stays && err == nil {
			if live, err := client.Get(waiting, v.Name, metav1.GetOptions{}); err == nil {
				_ = listwatch.Until(waiting, client, v.Name, live, func(u *unstructured.Unstructured) bool { // A timeout leaves v bound.
					if u != nil {
						v.Volume = reclaim.Of(u)
					}
					return u == nil || !v.Bound
				})
			}
		}
		// The reconciler repeats this if it fails.
		volumes[i].Volume, _ = client.Update(ctx, v.Volume, func(v reclaim.Volume) reclaim.Volume {
			return withDeadline(v, settings, r.o.Now())
		})
	}
	return volumes
}

// withWarning logs a warning, and adds it to the status of a resource, from which controllers make an event.
func (r *run) withWarning(out worker.Outcome, warning string) (_ worker.Outcome, err error) {
	if warning == "" {
		return out, nil
	}
	r.job.Log("warning: " + warning)
	if out.Resource == nil || deployment.IsStack(r.resource.ID) {
		return out, nil
	}
	status := statusOf(*out.Resource)
	status.Warning = strings.TrimSuffix(warning+". "+status.Warning, ". ")
	out.Resource.Status, err = status.Encode()
	return out, err
}

func claimNames(volumes []placedVolume) string {
	var names []string
	for _, v := range volumes {
		names = append(names, v.Claim.String())
	}
	slices.Sort(names)
	return core.Truncate(strings.Join(slices.Compact(names), ", "), 500)
}
