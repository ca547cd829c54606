// Package runguard surrounds the operations of resources and stacks. Before a run, it gathers the facts for package start and carries its
// decision out. After one, it protects the volumes and reports a switch.
package runguard

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/consent"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/outside"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/switchreport"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/undelete"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/undo"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeexpiry"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeprotection"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/store"
)

// Stacks is what a [Service] needs of package deployment.
type Stacks interface {
	// RequestOf returns the body of the request that the running operation of a stack carries out, or nil if it was not stored.
	RequestOf(stack core.Resource) ([]byte, error)
	// WithReturned returns the row of a stack into whose journal resources of Azure have returned.
	WithReturned(stack core.Resource, journal []core.Output) (core.Resource, error)
}

// Service takes part in operations.
type Service struct {
	Records     *record.Store
	Protection  *volumeprotection.Service
	Reports     *switchreport.Service
	Consent     *consent.Service
	Outside     *outside.Service
	Undeletions *undelete.Service

	Store     store.Store
	Provider  *resource.Provider
	Resources *provision.Controller
	Resolver  extension.Resolver
	Now       func() time.Time
	Stacks    Stacks
	Plans     *plan.Service
}

// run is the part of an operation that concerns its volumes.
type run struct {
	service    *Service
	job        *worker.Job
	data       *volumeprotection.Data
	undeletion *undelete.Operation

	// automatic is the record that the operation has undeleted without a request, and predecessor the one that was in use last
	// before the operation. Both may be nil.
	automatic, predecessor *record.Record
	previewed              func() ([]change.Change, error)
	// unobserved is the data outside the cluster that the resource had before the run, if its status does not say so.
	unobserved []recipe.OutsideData
	// consented means that the run leaves the resource's data with consent.
	consented bool
	// onlyPreviews means that the job is no operation, so nothing may be written.
	onlyPreviews bool
}

// Around is the [worker.Middleware] of recovery. Before an operation, it brings back the data that the operation undeletes, and
// the passwords of data that was left behind. After one, it protects the volumes.
func (s *Service) Around(resourceType string, next worker.Controller) worker.Controller {
	ownsNothing := resourceType == deployment.Type
	if s.Resolver == nil || ownsNothing {
		return next
	}

	return worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
		r := s.newRun(job)
		out, err := r.surround(ctx, next)
		if err != nil {
			return out, err
		}

		succeeded := out.Failure == nil && !out.Park && resourceType == worker.AnyType
		if succeeded && job.Operation.Kind == core.KindWrite {
			r.warn("note the use of the connected data", s.Reports.NoteUse(ctx, job.Resource))
		}
		if succeeded && job.Operation.Kind.Recovery() == core.RecoveryRenew && !isRefused(job, out) {
			r.warn("end the holds of earlier requests", s.Consent.Withdraw(ctx, job.Resource.ID))
		}
		return out, nil
	})
}

func (r *run) surround(ctx context.Context, next worker.Controller) (worker.Outcome, error) {
	job, deletes := r.job, r.job.Operation.Kind == core.KindDelete
	hasInputs := job.Resource.Secrets[store.InputsSecret] != nil // Only the runs of recipes and stacks have inputs.
	mayHaveReturned := deletes && record.StatusOf(job.Resource).RecipeError != ""
	if !hasInputs && !mayHaveReturned && undelete.NamedEntry(job) == "" && !slices.ContainsFunc(job.Outputs, cluster.HasVolumes) {
		return next.Run(ctx, job)
	}

	// The steps below would take a damaged status for that of a resource without data.
	if _, err := abandonment.Of(job.Resource); err != nil {
		return worker.Outcome{}, err
	}
	if err := r.before(ctx); err != nil {
		return worker.Outcome{}, err
	}
	if err := r.foreseeHold(ctx); err != nil {
		return worker.Outcome{}, err
	}
	if err := r.guardOwnData(ctx); err != nil {
		return worker.Outcome{}, err
	}
	if deletes {
		r.warnOfOperators()
		r.warn("note how long the data has lived", r.noteShortLived(ctx))
	}

	known := slices.Clone(r.data.Known)
	out, err := next.Run(ctx, job)
	if err == nil {
		out, err = r.withWarning(out, r.undeletion.LostInRebuild)
	}
	if out.Park || core.IsCode(err, core.CodeFenced) || (ctx.Err() != nil && !worker.Canceled(ctx)) {
		return out, err
	}
	if ctx.Err() != nil { // What a canceled run has created is protected too.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), cluster.ReleaseWait)
		defer cancel()
	}

	if out, err = r.after(ctx, out, err); err != nil {
		return out, err
	}
	return r.observeStores(ctx, out, known)
}

// warnOfOperators logs the objects of a deleted resource whose data the window does not cover.
func (r *run) warnOfOperators() {
	for _, o := range r.data.Outputs {
		if !o.Managed || !cluster.MayHaveOperator(o.ID) {
			continue
		}
		if undo := undo.OfCustomResource(r.data, o.ID); undo.Seconds == 0 {
			r.job.Log(fmt.Sprintf("the deletion of %s %s cannot be undone: %s", o.ID.Type(), o.ID.Name(), undo.Reason))
		}
	}
}

func (s *Service) newRun(job *worker.Job) *run {
	data := s.Protection.DataOf(job.Resource, job.Outputs)
	return &run{service: s, job: job, data: data, undeletion: s.Undeletions.NewOperation(job, data)}
}

// warn logs a failure that must not fail the operation.
func (r *run) warn(what string, err error) {
	if err != nil {
		r.job.Warn(fmt.Sprintf("cannot %s: %v", what, err))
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
	if r.data.Known, err = r.service.Records.Of(ctx, r.data.Resource.ID); err != nil {
		return err
	}
	// A resource of an earlier release has no record yet, and a claim may have been bound a moment ago. A resource must remain
	// deletable while its cluster cannot be reached.
	mode := r.job.Operation.Kind.Recovery()
	if mode == core.RecoveryRenew {
		if err := r.undeletion.FollowRebuild(ctx); err != nil {
			return err
		}
		if err := r.holdAfterRebuild(ctx); err != nil {
			return err
		}
	}
	recordIsIncomplete := len(r.data.Known) == 0 || r.data.Known[0].AwaitsClaims()
	protectsFirst := mode == core.RecoveryProtectFirst || recordIsIncomplete
	if protectsFirst && slices.ContainsFunc(r.data.Outputs, cluster.HasVolumes) {
		r.warn("protect the volumes", r.data.Ensure(ctx))
	}

	if r.job.Operation.Kind == core.KindRepair { // It may start a server, or create one again.
		return r.decide(ctx, r.newGatherer())
	}
	if mode != core.RecoveryRenew {
		return nil
	}

	r.predecessor = record.LastUsed(r.data.Known, r.data.Resource.Owner)
	r.findUnobserved(ctx)
	return r.provideData(ctx, requested)
}

// requestedEntry returns the entry that a user has named. It is nil if there is none, or if an earlier attempt has taken all of it.
func (r *run) requestedEntry(ctx context.Context) (*record.Record, error) {
	name := undelete.NamedEntry(r.job)
	if name == "" {
		return nil, nil
	}

	entry, err := r.service.Records.Get(ctx, name)
	isBack := slices.ContainsFunc(r.job.Operation.Causes, record.IsOutside) && slices.ContainsFunc(r.data.Outputs, recipe.MayHaveOutsideData)
	if entry == nil && err == nil && !isBack {
		return nil, core.Errorf(core.CodeNotFound, "deleted data %s has been purged: see `radial recovery list`", name)
	}
	return entry, err
}

// after protects the volumes that an operation leaves. A run whose volumes cannot be protected does not succeed.
func (r *run) after(ctx context.Context, out worker.Outcome, failure error) (_ worker.Outcome, err error) {
	if failure == nil && out.Removed {
		r.warn("put the returned PVCs back into the recovery window", r.undeletion.ReleaseReturned(ctx))
		r.reportLosses(ctx, nil)
		return out, nil
	}
	if r.data.Outputs, err = r.service.Store.Outputs(ctx, r.data.Resource.ID); err != nil {
		return out, cmp.Or(failure, err)
	}
	if len(r.data.Known) == 0 && !slices.ContainsFunc(r.data.Outputs, cluster.HasVolumes) {
		return out, failure
	}
	if deployment.IsStack(r.data.Resource.ID) {
		r.data.StackRequest, err = r.service.Stacks.RequestOf(r.job.Resource)
		r.warn("keep the request for a recovery", err)
	}
	if failure == nil && out.Resource != nil {
		r.data.Resource = *out.Resource
	}

	failed := failure != nil || out.Failure != nil
	if failed || r.job.Operation.Kind.Recovery() == core.RecoveryProtectOnly {
		r.warn("protect the volumes", r.data.Ensure(ctx))
		out.Failure = r.explainRefusedReturn(ctx, out.Failure)
		return out, failure
	}
	before := slices.Clone(r.data.Known)
	current, err := r.data.Renew(ctx)
	switch {
	case core.IsCode(err, core.CodeUnavailable), err != nil && ctx.Err() != nil:
		return out, err
	case err != nil && r.data.Settings.Window > 0:
		out.Failure = core.Errorf(core.CodeOf(err), "everything is provisioned, but the volumes are not protected for the recovery "+
			"window: %w. Repeat the request", err)
		return out, nil
	case err != nil:
		r.warn("record the passwords of the volumes", err)
		return out, nil
	}
	if len(r.data.Survey.Unpermitted) > 0 && r.data.Settings.Window > 0 {
		r.job.Log("a deletion cannot be undone, because " + undo.NotPermitted(slices.Sorted(maps.Keys(r.data.Survey.Unpermitted))...))
	}
	r.undeletion.SettleReturned(ctx)
	r.warn("hand the undeleted Secrets over to their operator", r.undeletion.AdoptSecrets(ctx))
	r.undeletion.WarnOfOtherVersions()
	r.warn("hand over the ConfigMaps that name versions", r.undeletion.SettleVersions(ctx))
	if len(before) > 0 && (current == nil || current.Name != before[0].Name || r.automatic != nil) {
		return r.withWarning(out, r.notice(r.reportLosses(ctx, current)))
	}
	return out, nil
}

// reportLosses logs the volumes that have left the resource, and deletes the records that nothing needs. current is the record that it
// uses now, or nil. It returns the entries in whose place the resource has other claims, the oldest first.
func (r *run) reportLosses(ctx context.Context, current *record.Record) (replaced []volumeexpiry.Lifetime) {
	for _, earlier := range slices.Backward(r.data.Known) {
		if same, _ := r.service.Records.SameTenant(ctx, earlier, r.data.Resource); earlier == current || !same {
			continue
		}
		volumes, err := r.data.Clusters.VolumesOf(ctx, earlier.Name, earlier.ClusterNames())
		if err != nil {
			continue // The list has them when their cluster answers.
		}
		settings, err := r.service.Records.SettingsFor(ctx, earlier)
		if err != nil {
			continue
		}
		lost := record.Recoverable(r.awaitRelease(ctx, volumes, settings, cluster.ReleaseWait))
		lost = slices.DeleteFunc(lost, func(v record.Volume) bool { return earlier.IsSpare(v) || earlier.IsUntried(v) }) // No promise holds.
		if len(lost) == 0 || r.isOfEarlierTeam(ctx, earlier) {
			continue
		}
		entry := volumeexpiry.LifetimeOf(lost, volumeexpiry.PurgeTime(lost, settings))
		if current != nil && undelete.NamedEntry(r.job) == "" && current.Replaces(earlier, r.withoutCopies(earlier, lost)) {
			replaced = append(replaced, entry)
		} else if earlier.Resource.Is(r.data.Resource) {
			r.job.Log(fmt.Sprintf("the data of %s %s", record.ClaimNames(lost), volumeexpiry.Advice(entry)))
		}
	}
	r.warn("delete unused recovery records", r.service.Protection.Collect(ctx, r.data.Clusters, r.data.Known, current))
	return replaced
}

// awaitRelease waits for the volumes whose claims are being deleted, and starts the window of those that are released.
func (r *run) awaitRelease(
	ctx context.Context, volumes []record.Volume, settings recoverywindow.Settings, limit time.Duration,
) []record.Volume {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for i, v := range volumes {
		client := r.data.Clusters.Open[v.Cluster].Volumes
		v = r.data.Clusters.AwaitRelease(waiting, v)
		// The reconciler repeats this if it fails.
		volumes[i].Volume, _ = client.Update(ctx, v.Volume, func(v reclaim.Volume) reclaim.Volume {
			return volumeexpiry.WithDeadline(v, settings, r.service.Now())
		})
	}
	return volumes
}

// withWarning logs a warning, and adds it to the status of a resource, from which controllers make an event.
func (r *run) withWarning(out worker.Outcome, warning string) (_ worker.Outcome, err error) {
	if warning == "" {
		return out, nil
	}
	r.job.Warn(warning)
	if out.Resource == nil || deployment.IsStack(r.data.Resource.ID) {
		return out, nil
	}
	status := record.StatusOf(*out.Resource)
	status.Warning = strings.TrimSuffix(warning+". "+status.Warning, ". ")
	out.Resource.Status, err = status.Encode()
	return out, err
}

// explainRefusedReturn adds the way to an empty database to the failure of a run, which may be nil, that has earlier data.
func (r *run) explainRefusedReturn(ctx context.Context, failure *core.Error) *core.Error {
	if failure == nil || r.predecessor == nil || record.StatusOf(r.data.Resource).IsProvisioned() {
		return failure
	}
	if claims, _ := r.undeletion.UnclaimedReturns(ctx, r.predecessor); len(claims) == 0 {
		return failure
	}

	return failure.WithAdvice(fmt.Sprintf(
		"%s has its earlier data again: to start empty, remove it, and then run `radial recovery purge %s`",
		r.data.Resource.ID.Name(), r.predecessor.Name))
}
