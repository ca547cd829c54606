package recipe

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/platform/radius"
)

// pass holds the state of one reconcile of a Recipe.
type pass struct {
	r      *reconciler
	log    *slog.Logger
	before *radapp.Recipe // This is the last stored version.
	recipe *radapp.Recipe // This is the working copy.
	record pairing.Record

	namespace pairing.Namespace
	parents   pairing.Parents
	desired   pairing.Desired
	outcome   pairing.Outcome
	// moves means that the Recipe follows the annotation radapp.io/move-to, and leaves no data behind.
	moves bool
	// successor waits for the resource of a deleted Recipe. It is nil if there is none.
	successor *radapp.Recipe
	// predecessorReturns means that the continued resource is deleted, and that writing it brings its data back.
	predecessorReturns bool
	// leavesPending means that the resource of a deleted Recipe has become a pending deletion.
	leavesPending bool
	// undeclared means that the newest revision of the Recipe's Helm release no longer has it. Only a new Recipe looks for that.
	undeclared bool
	// sourceValues are those of spec.valuesFrom or spec.parametersFrom, and values is the connection data for spec.secretName.
	sourceValues, values map[string]any
	// valuesWarning says what the values of an existing database lack.
	valuesWarning string
	// checkpoint is nil if there is none.
	checkpoint *pairing.Checkpoint

	requeueAfter time.Duration // It applies after a successful or stalled reconcile.
	settled      bool          // Nothing is in progress or has failed.
	finalized    bool          // The finalizer has been removed.
}

func newPass(r *reconciler, recipe *radapp.Recipe) *pass {
	before := recipe.DeepCopy()
	restoreContinuation(recipe)
	return &pass{r: r, before: before, recipe: recipe, record: recordFromStatus(&recipe.Status),
		namespace: pairing.Namespace{Reader: r.live, Name: recipe.Namespace},
		log:       r.Log.With("recipe", recipe.Namespace+"/"+recipe.Name)}
}

type step struct {
	name string
	do   func(*pass, context.Context) error
}

// The steps for a live Recipe, for one that is being deleted, and for one that Radius provisioned.
var (
	provisionSteps = []step{
		{"finalizer", (*pass).addFinalizer},
		{"last checkpoint", (*pass).readCheckpoint},
		{"defaults", (*pass).resolveDefaults},
		{"team", (*pass).checkTeam},
		{"predecessor", (*pass).findPredecessor},
		{"parents", (*pass).resolveParents},
		{"desired state", (*pass).computeDesiredState},
		{"earlier source", (*pass).findEarlierSource},
		{"arrival", (*pass).describeArrival},
		{"changed checkpoint", (*pass).expireChangedCheckpoint},
		{"intent", (*pass).recordIntent},
		{"resource", (*pass).applyResource},
		{"continuation", (*pass).recordContinuation},
		{"secret", (*pass).applySecret},
		{"secret source", (*pass).noteSecretSource},
		{"checkpoint", (*pass).saveCheckpoint},
		{"previous", (*pass).removePrevious},
		{"hook", (*pass).removeFinalizerOfHook},
	}
	deleteSteps = []step{
		{"release", (*pass).leaveHelmRelease},
		{"last checkpoint", (*pass).readCheckpoint},
		{"defaults", (*pass).recallDefaults},
		{"successor", (*pass).findSuccessor},
		{"resource", (*pass).removeResource},
		{"secret", (*pass).removeSecrets},
		{"checkpoint", (*pass).removeOwnerlessCheckpoint},
		{"finalizer", (*pass).removeFinalizer},
	}
	radiusSteps = []step{{"radius", (*pass).leaveToRadius}}
)

func stepsFor(recipe *radapp.Recipe) []step {
	switch {
	case radius.Provisioned(recipe):
		return radiusSteps
	case !recipe.DeletionTimestamp.IsZero():
		return deleteSteps
	}
	return provisionSteps
}

// leaveToRadius neither provisions nor deletes anything for a Recipe of Radius. It only lets a deleted one disappear.
func (p *pass) leaveToRadius(ctx context.Context) error {
	if p.recipe.DeletionTimestamp.IsZero() {
		p.record.Operation = nil // Radius' operation has no start time, without which it cannot be written again.
		return &stalledError{radapp.ReasonProvisionedByRadius, radius.RecipeCause + "; " + radius.RecipeNextStep}
	}
	if err := p.removeFinalizer(ctx); err != nil {
		return err
	}
	p.reportVerdict(deletion.Decide(deletion.Candidate{Cause: deletion.OwnerDeleted}), "the Recipe's resource")
	return nil
}

// reportVerdict logs what happened to an object of the Recipe. One that is left also gets an event.
func (p *pass) reportVerdict(verdict deletion.Verdict, object string) {
	p.log.Info(verdict.Describe(object))
	if verdict.Action == deletion.Leave {
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeNormal, "NotDeleted", "Delete", "%s", verdict.Describe(object))
	}
}

// trackedIDs returns the ids whose changes requeue the Recipe.
func (p *pass) trackedIDs() []core.ID {
	ref := reference(p.recipe, p.r.Cluster)
	ids := append(ref.Candidates(), providerID(p.recipe.Spec.Type))
	return append(ids, p.record.IDs(p.resourceID())...)
}

// plannedReads returns the requests that confirm a Ready Recipe, and none for a Recipe that is known to need work.
func (p *pass) plannedReads() []arm.BatchRead {
	spec, ref := p.recipe.Spec, reference(p.recipe, p.r.Cluster)
	id := p.resourceID()
	if !p.wasReady() || p.record.Operation != nil || len(p.record.Previous) > 0 || id.IsZero() || radius.Provisioned(p.recipe) {
		return nil
	}
	if connected, _ := p.r.Waker.Connected(); !connected && hasSources(spec) {
		return nil // A batch would wait for the server, and nothing would notice a new password.
	}

	namespace := core.Namespace{Cluster: p.r.Cluster, Name: p.recipe.Namespace}
	reads := append(ref.Reads(), client.TypeRead(spec.Type), client.GetRead(namespace, id, p.record.APIVersion))
	if spec.SecretName != "" {
		reads = append(reads, client.SecretsRead(namespace, id, p.record.APIVersion))
	}
	return reads
}

func hasFinalizer(r *radapp.Recipe) bool {
	return slices.Contains(r.Finalizers, radapp.RecipeFinalizer)
}

// addFinalizer runs first, so that everything created later is cleaned up on deletion.
func (p *pass) addFinalizer(ctx context.Context) error {
	if hasFinalizer(p.recipe) || !needsFinalizer(p.recipe) {
		return nil
	}
	return p.patchMetadata(ctx, "finalizers", append(slices.Clone(p.recipe.Finalizers), radapp.RecipeFinalizer))
}

func otherFinalizers(r *radapp.Recipe) []string {
	return slices.DeleteFunc(slices.Clone(r.Finalizers), func(f string) bool { return f == radapp.RecipeFinalizer })
}

func (p *pass) removeFinalizer(ctx context.Context) error {
	err := p.patchMetadata(ctx, "finalizers", otherFinalizers(p.recipe))
	p.finalized = err == nil || apierrors.IsNotFound(err)
	return kube.IgnoreNotFound(err)
}

// patchMetadata patches a field of the metadata. It fails with a conflict if the Recipe has changed since it was
// read.
func (p *pass) patchMetadata(ctx context.Context, field string, value any) error {
	raw, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"resourceVersion": p.recipe.ResourceVersion, field: value}})
	if err != nil {
		return err
	}
	patched := &radapp.Recipe{ObjectMeta: *p.recipe.ObjectMeta.DeepCopy()}
	if err := p.r.cache.Patch(ctx, patched, kube.RawPatch("application/merge-patch+json", raw), kube.FieldOwner(fieldManager)); err != nil {
		return err
	}
	p.r.recordWrite(patched.UID, patched.ResourceVersion)
	p.recipe.ObjectMeta, p.before.ObjectMeta = patched.ObjectMeta, *patched.ObjectMeta.DeepCopy()
	return nil
}

// resolveParents resolves the environment, the application and the group.
func (p *pass) resolveParents(ctx context.Context) error {
	parents, err := pairing.FindParents(ctx, p.r.Server, reference(p.recipe, p.r.Cluster))
	if p.record.Resource == "" {
		err = p.namespace.ExplainRefusal(ctx, reference(p.recipe, p.r.Cluster), err)
	}
	if err == nil && p.recipe.Status.ContinuedResource != "" {
		if parents, err = p.continuedParents(ctx, parents); err != nil {
			return err
		}
	}
	if err == nil {
		err = p.checkFixedEnvironment(ctx, parents)
	}
	switch core.CodeOf(err) {
	case "":
	case core.CodeNotFound:
		return &waitingError{reason: radapp.ReasonEnvironmentNotFound, message: err.Error(), failed: true}
	case core.CodeConflict:
		return &stalledError{radapp.ReasonEnvironmentAmbiguous, err.Error()}
	case core.CodeBadRequest:
		return &stalledError{radapp.ReasonInvalidSpec, err.Error()}
	case core.CodeForbidden:
		return &waitingError{reason: radapp.ReasonEnvironmentRefused, message: err.Error(), after: p.r.MaxRetry, failed: true}
	default:
		return err
	}
	p.parents = parents
	s := &p.recipe.Status
	s.Environment, s.Application, s.Scope = parents.Environment.String(), parents.Application.String(), parents.Group.String()
	return nil
}

// checkFixedEnvironment asks the namespace about parents that the status does not have yet.
func (p *pass) checkFixedEnvironment(ctx context.Context, parents pairing.Parents) error {
	s, from := p.recipe.Status, p.record.Resource
	if strings.EqualFold(s.Environment, parents.Environment.String()) && strings.EqualFold(s.Application, parents.Application.String()) {
		return nil
	}
	if s.Environment == "" || p.moves { // A status that has lost its parents does not show a move.
		from = ""
	}
	return p.namespace.CheckFixedEnvironment(ctx, parents, from)
}

func (p *pass) resourceType(ctx context.Context) (client.Type, error) {
	t, err := p.r.Server.Type(ctx, p.recipe.Spec.Type)
	if core.IsCode(err, core.CodeInvalidResourceType) || core.IsCode(err, core.CodeInvalidAPIVersion) {
		// Not every registration of a type appears in the change stream, so retry on a timer too.
		return t, &waitingError{reason: radapp.ReasonTypeNotFound, message: err.Error(), after: p.r.MaxRetry, failed: true}
	}
	return t, err
}

// computeDesiredState builds the resource that the Recipe requests.
func (p *pass) computeDesiredState(ctx context.Context) error {
	t, err := p.resourceType(ctx)
	if err != nil {
		return err
	}
	if t, err = p.keepRecipeParameters(ctx, t); err != nil {
		return err
	}
	if p.desired, err = desiredState(p.recipe, p.r.Cluster, p.parents, t); err != nil {
		return &stalledError{radapp.ReasonInvalidSpec, err.Error()}
	}
	p.desired.MustExist = p.isTakingOver() && !p.predecessorReturns
	if err := p.addExistingValues(ctx, t); err != nil {
		return err
	}
	return p.addSecretParameters(ctx, t)
}

// keepRecipeParameters returns t with the properties that this Recipe may set. It lacks the composed properties that the existing
// resource passes to its recipe as parameters. The first release sent them there, and moving one would run the recipe again with its
// default instead. It has the common properties that are no parameters of the recipe.
func (p *pass) keepRecipeParameters(ctx context.Context, t client.Type) (client.Type, error) {
	common := recipespec.CommonProperties(p.recipe, t)
	if len(t.Composed)+len(common) == 0 {
		return t, nil
	}
	live, _, err := p.r.Server.Get(ctx, p.resourceID(), t.APIVersion)
	if core.IsCode(err, core.CodeNotFound) {
		live = &arm.Resource{}
	} else if err != nil {
		return t, err
	}

	t.Declared = maps.Clone(t.Declared)
	for _, name := range t.Composed {
		if passesParameter(live, name) {
			delete(t.Declared, name)
		}
	}
	for _, name := range common {
		if p.isCommonProperty(ctx, t, live, name) {
			t.Declared[name] = true
		}
	}
	return t, nil
}

func passesParameter(live *arm.Resource, name string) bool {
	chosen, _ := live.Properties["recipe"].(map[string]any)
	passed, _ := chosen["parameters"].(map[string]any)
	_, ok := passed[name]
	return ok
}

// isCommonProperty decides between a common property and the recipe's parameter of that name. A value that works stays where it is.
func (p *pass) isCommonProperty(ctx context.Context, t client.Type, live *arm.Resource, name string) bool {
	wasProperty := live.Properties[name] != nil
	switch {
	case passesParameter(live, name) && client.State(live) != core.StateFailed:
		return false
	case wasProperty && p.wasReady():
		return true
	}

	env := recipespec.Environment{ID: p.parents.Environment, APIVersion: pairing.EnvironmentVersion(p.parents.Environment)}
	isParameter, err := recipespec.TakesParameter(ctx, p.r.Server, env, p.recipe.Spec, t, name)
	if err != nil { // The run reports a recipe that cannot be read, and its retry asks again.
		return wasProperty
	}
	return !isParameter
}

// recordIntent stores the resource's id in the status before its first PUT, so that the resource cannot leak.
func (p *pass) recordIntent(ctx context.Context) error {
	if !pairing.RecordIntent(p.desired, &p.record) {
		return nil
	}
	p.copyRecordToStatus()
	p.setConditions(&waitingError{reason: radapp.ReasonProvisioning, message: beingProvisioned})
	return p.writeStatus(ctx)
}

// applyResource advances the paired resource towards the desired state.
func (p *pass) applyResource(ctx context.Context) error {
	known := p.remembered()
	p.record.Unverified = !known.isVerified || known.verifiedHash != p.record.LiveHash
	out, err := p.r.runner.Apply(ctx, p.desired, &p.record)
	p.outcome = out
	p.reportDrift(ctx, out.Resource)
	p.reportAbandonment(ctx, out.Resource)
	p.reportNoVolume(ctx, out.Resource)
	p.reportReturnedData(out.Resource)
	p.reportTerminatingClaim(ctx, out.Resource)
	p.reportRecipeWarning(ctx, out.Resource)
	p.reportRefusal(ctx, out.Resource)
	p.reportBackups(ctx, out.Resource)
	if out.Diverged {
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, "ResourceDiverged", "Provision",
			"the resource changed while the controller was stopped, or a backup was restored; the recipe runs again to match the cluster")
	}
	if err != nil {
		if !p.hasReturnedToReadySpec() {
			p.recipe.Status.ReadySpecHash = "" // The server may have accepted a change without answering.
		}
		return err
	}
	switch out.State {
	case pairing.Done:
		meta.RemoveStatusCondition(&p.recipe.Status.Conditions, radapp.ConditionPasswordUnconfirmed)
		meta.RemoveStatusCondition(&p.recipe.Status.Conditions, radapp.ConditionValuesPending)
		return nil
	case pairing.InProgress:
		if f := p.record.Failure; f != nil && f.Hash == p.desired.Hash() && f.Code != core.CodeDeletionProtected {
			// The failure of this spec is reported until a retry succeeds.
			return p.provisioningError(&core.Error{Code: f.Code, Message: f.Message}, out)
		}
		return p.waitForRun(ctx, out)
	}
	if isPeer(out.Conflict, p.recipe, p.r.Cluster) {
		return p.waitForHandover(out.Conflict.Name)
	}
	if out.Conflict != nil {
		return &stalledError{radapp.ReasonNameConflict, out.Err.Message}
	}
	return p.provisioningError(out.Err, out)
}

func (p *pass) provisioningError(err *core.Error, out pairing.Outcome) error {
	if wait := waitForPlan(out); wait != nil {
		return wait
	}
	if err.HasInfo(arm.InfoEmptyStart) && p.undeclared {
		message := "its Helm release no longer declares it. If Helm has left it behind, delete it and the workloads that it holds. Otherwise "
		return &waitingError{reason: radapp.ReasonDataLossRefused, message: message + err.Message, after: out.RetryAfter}
	}
	reason := radapp.ReasonProvisioningFailed
	switch err.Code {
	case core.CodeForbidden:
		reason = radapp.ReasonEnvironmentRefused
	case core.CodeUndeletionRefused:
		reason = radapp.ReasonUndeletionRefused
	case core.CodeDataLossRefused:
		reason = radapp.ReasonDataLossRefused
	case core.CodeRecipeNotFound:
		reason = radapp.ReasonRecipeNotFound
	case core.CodeInvalidResourceType:
		reason = radapp.ReasonTypeNotFound
	case core.CodeDeletionProtected:
		return &stalledError{radapp.ReasonDeletionProtected, p.describeProtection(err)}
	}

	message := err.Message
	if reason != radapp.ReasonDataLossRefused { // That is also the code, and readers print the reason beside the message.
		message = string(err.Code) + ": " + message
	}
	return &waitingError{reason: reason, message: message, after: out.RetryAfter, failed: true}
}

// describeProtection adds to the refusal of a cloud how the Recipe goes on.
func (p *pass) describeProtection(refusal *core.Error) string {
	return refusal.Message + ". " + radapp.RepeatAdvice("recipes.radapp.io", p.recipe.Namespace, p.recipe.Name)
}

// remover returns the runner for deletions. It passes on the Recipe's current policy, which the resource lacks if
// the policy was set together with a replacement, or just before the deletion.
func (p *pass) remover() *pairing.Runner {
	runner := p.r.runner
	deleted := !p.recipe.DeletionTimestamp.IsZero()
	leavesOwn := !deleted && p.recipe.Status.ContinuedResource != "" // Continuing one resource does not ask to delete another.
	runner.Retain = recipespec.HasPolicyRetain(p.recipe) || recipespec.IsProtected(p.recipe) || p.successor != nil || leavesOwn
	runner.Forget = deleted && hasPolicyForget(p.recipe) && !recipespec.IsProtected(p.recipe) &&
		!isRetainedHook(p.recipe) && p.successor == nil
	runner.Interrupt = !runner.Retain
	runner.RequestedAt = p.recipe.Annotations[radapp.AnnotationRequestedAt]
	return &runner
}

// removeResource advances the deletion of the Recipe's current and previous resources.
func (p *pass) removeResource(ctx context.Context) error {
	id := p.resourceID()
	version := p.record.APIVersion
	if version == "" {
		t, err := p.r.Server.Type(ctx, p.recipe.Spec.Type)
		switch {
		case core.IsCode(err, core.CodeInvalidResourceType), core.IsCode(err, core.CodeInvalidAPIVersion):
			if p.record.Resource == "" && len(p.record.Previous) == 0 {
				return nil // An unknown type has no resources.
			}
		case err != nil:
			return err
		}
		version = t.APIVersion
	}
	out, err := p.requestRemoval(ctx, id, version)
	if err != nil {
		return err
	}
	switch out.State {
	case pairing.Done:
		return nil
	case pairing.InProgress:
		last := condition(p.before, radapp.ConditionReady)
		if p.record.Failure != nil && last != nil && last.Reason == radapp.ReasonDeletionFailed { // It is reported until a retry succeeds.
			return &waitingError{reason: last.Reason, message: last.Message, after: out.RetryAfter, failed: true}
		}
		return &waitingError{reason: radapp.ReasonDeleting, message: "the control plane is deleting " + id.String(), after: out.RetryAfter}
	}
	if wait := waitForPlan(out); wait != nil {
		if lost := pairing.DescribeLostNamespace(ctx, p.r.live, p.recipe.Namespace, out.Err); lost != "" {
			wait.message = lost
		} else if !p.remover().Retain {
			wait.message += ". To keep the data, keep the namespace and set spec.deletionPolicy to Retain; " +
				"a new Recipe of this name then takes it over"
		}
		return wait
	}
	if out.Err.Code == core.CodeDeletionProtected {
		return &stalledError{radapp.ReasonDeletionProtected, p.describeProtection(out.Err) + ". To keep it, set spec.deletionPolicy to Forget"}
	}
	return &waitingError{
		reason: radapp.ReasonDeletionFailed, message: fmt.Sprintf("%s: %s", out.Err.Code, out.Err.Message), after: out.RetryAfter, failed: true,
	}
}
