package diagnose

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/reference"
	steps "github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
)

// TypeService is the resource type of services.
const TypeService = "Radial.Services/services"

const (
	typeProject    = "Radial.Services/projects"
	typeBucket     = "Radial.Services/buckets"
	typeCredential = "Radial.Services/credentials"
)

func hasType(id core.ID, types ...string) bool {
	return slices.ContainsFunc(types, func(t string) bool { return strings.EqualFold(id.Type(), t) })
}

// parts are the states of what a resource consists of and uses.
type parts struct {
	// outputs are in the order of the inventory. byName has them by their symbolic names in the template.
	outputs []*link
	byName  map[string]*link
	// dependencies begin with the link of the connection, if it has a name.
	dependencies []*link
	owner        *link
}

// isRetried reports whether the controller is certain to repeat an operation that fails. A workload does not wait for a deletion.
func (all parts) isRetried(op arm.Operation) bool {
	return all.owner != nil && all.owner.Reason != ReasonNotFound && (op.Verb != string(core.VerbDelete) || all.owner.Kind == "Recipe")
}

func (q *inquiry) examineResource(ctx context.Context, p path, l link, id core.ID) *link {
	var r *arm.Resource
	var operations []arm.Operation
	var err, operationsErr error
	q.parallel(func() {
		r, err = read(ctx, q, "get "+id.Key(), func(ctx context.Context) (*arm.Resource, error) { return q.Plane.Resource(ctx, id) })
	}, func() {
		operations, operationsErr = read(ctx, q, "operations "+id.Key(), func(ctx context.Context) ([]arm.Operation, error) {
			return q.Plane.Operations(ctx, id, 2)
		})
	})
	switch {
	case isNotFound(err) || core.IsCode(err, core.CodeInvalidResourceType):
		return missing(l)
	case err != nil:
		return q.unknown(l, err)
	case operationsErr != nil:
		q.skip("the operations of " + Describe(l.Cause) + ": " + operationsErr.Error())
	case len(operations) > 0:
		l.operation = &operations[0]
	}
	l.Cause, l.resource = causeOf(r), r
	q.noteSubject(id)
	q.noteBackups(arm.ResourceBackups{ResourceID: r.ID, Status: arm.BackupStatusOf(r)})
	state := core.State(core.StringAt(r.Properties, "provisioningState"))
	if state != core.StateSucceeded && hasType(id, typeBucket, typeCredential) {
		return q.examineStorage(ctx, p, l, id, r)
	}
	all := q.examineParts(ctx, p, id, r)
	all.outputs = q.withoutSideWork(r, all.outputs, state == core.StateSucceeded)
	if state != core.StateSucceeded && state != "" {
		return q.explainState(ctx, l, r, operations, all)
	}
	if lost := q.findMissingData(ctx, id, all); lost != nil {
		return l.failsWith(lost.Reason, lost.Summary, adviceOf(*lost))
	}
	return explainProvisioned(l, id, r, all)
}

func (q *inquiry) examineParts(ctx context.Context, p path, id core.ID, r *arm.Resource) (all parts) {
	if r.Owner != nil {
		q.identifyKubeconfig(ctx, *r.Owner)
	}
	q.parallel(func() { all.outputs, all.byName = q.examineOutputs(ctx, p, r) }, func() {
		// The properties were validated when they were written.
		edges, _ := reference.Edges(id, r.Properties, func(id core.ID) core.ID { return id })
		edges = slices.DeleteFunc(edges, func(e core.Edge) bool { return !isObject(e.To) && !strings.EqualFold(e.To.Plane.Type, "radius") })
		edges = afford(q, firstToEachTarget(edges))
		all.dependencies = each(q, edges, func(e core.Edge) *link { return connection(e.Name, q.follow(ctx, p, e.To)) })
		all.dependencies = append(all.dependencies, q.examineURLs(ctx, p, id, r)...)
	}, func() {
		if r.Owner != nil && r.Tags[radapp.TagPendingDeletion] == "" { // The Recipe of a pending deletion has gone.
			all.owner = q.follow(ctx, p, workload.OwnerID(core.Owner(*r.Owner)))
		}
	})
	return all
}

// firstToEachTarget removes the edges that lead where an earlier one does.
func firstToEachTarget(edges []core.Edge) []core.Edge {
	seen := map[string]bool{}
	return slices.DeleteFunc(edges, func(e core.Edge) bool {
		repeated := seen[e.To.Key()]
		seen[e.To.Key()] = true
		return repeated
	})
}

func (q *inquiry) examineOutputs(ctx context.Context, p path, r *arm.Resource) ([]*link, map[string]*link) {
	field, _, _ := unstructured.NestedFieldNoCopy(r.Properties, "status", "outputResources")
	outputs, _ := field.([]any)
	outputs = afford(q, outputs)
	links := each(q, outputs, func(output any) *link {
		fields, _ := output.(map[string]any)
		id, err := core.ParseID(core.StringAt(fields, "id"))
		if err != nil || !id.IsResource() || !isObject(id) && !strings.EqualFold(id.Plane.Type, "radius") || isKind(id, "", "Secret") {
			return nil
		}
		l := q.follow(ctx, p, id)
		if l.Reason == ReasonNotFound && (runsToCompletion(id) || isKind(id, "", "Pod")) {
			return nil // The cluster may delete these when they have finished.
		}
		return l
	})
	byName := map[string]*link{}
	for i, output := range outputs {
		fields, _ := output.(map[string]any)
		byName[core.StringAt(fields, "localID")] = links[i]
	}
	return links, byName
}

func runsToCompletion(id core.ID) bool {
	k := workload.KindOf(id.Provider, id.Types[0].Type)
	return isObject(id) && k != nil && k.Runs == workload.ToCompletion
}

// connection puts the link of a named connection before the link of its target, unless the target is ready.
func connection(name string, target *link) *link {
	if name == "" || target.ready {
		return target
	}
	l := link{Cause: arm.Cause{Kind: kindConnection, Name: name}, err: target.err}
	return l.because("ConnectionNotReady", "it needs "+Describe(target.Cause), target)
}

const reasonOwnerNotReady = "OwnerNotReady"

// explainProvisioned explains a resource whose latest operation has succeeded.
func explainProvisioned(l link, id core.ID, r *arm.Resource, all parts) *link {
	output, dependency := firstFailing(all.outputs...), firstFailing(all.dependencies...)
	switch {
	case output != nil && output.Reason == reasonStateUnknown:
		return l.because(reasonStateUnknown, "it was provisioned, but its objects cannot be examined", output.cause)
	case output != nil && (dependency == nil || !symptoms[output.root().Reason]):
		if output.Reason == ReasonNotFound {
			output.nextStep = restoreStep(id, all)
		}
		return l.because("OutputNotReady", "it is provisioned, but one of its objects is not ready", output)
	case all.owner.failing() && r.Owner.Kind != "Recipe":
		return l.because(reasonOwnerNotReady, "its "+r.Owner.Kind+" is not ready", all.owner)
	case dependency != nil:
		return l.because(reasonDependencyNotReady, "something that it uses is not ready", dependency)
	case all.owner.failing():
		return l.because(reasonOwnerNotReady, "its Recipe is not ready", all.owner)
	}
	if hasType(id, TypeService, typeProject) && !slices.ContainsFunc(all.outputs, isOperated) {
		// The resource has a copy of the status that could not be read from the cluster.
		field, _, _ := unstructured.NestedFieldNoCopy(r.Properties, "status", "computedValues", "observed")
		observed, _ := field.(map[string]any)
		return lifecycle(l, observed)
	}
	if all.owner != nil {
		l.object = all.owner.object
	}
	if all.areStopped() {
		return l.isStopped()
	}
	return l.isReady("it is provisioned")
}

// areStopped reports whether the owner of a resource is scaled to zero, or all its StatefulSets, or else all its Deployments.
func (all parts) areStopped() bool {
	for _, kind := range []*workload.Kind{workload.StatefulSet, workload.Deployment} {
		servers := slices.DeleteFunc(slices.Clone(all.outputs), func(l *link) bool { return l == nil || l.Kind != kind.Name })
		if len(servers) > 0 {
			return allStopped(servers...)
		}
	}
	return allStopped(all.owner)
}

func isOperated(l *link) bool { return l != nil && l.ready && strings.HasPrefix(l.Kind, "Ankka") }

// explainState explains a resource that is being changed or has failed, by its two latest operations.
func (q *inquiry) explainState(ctx context.Context, l link, r *arm.Resource, operations []arm.Operation, all parts) *link {
	state := core.StringAt(r.Properties, "provisioningState")
	message := "its state is " + state
	if len(operations) == 0 {
		return l.fails(state, message+", and its operation is not available", "send the request for the resource again")
	}
	op := operations[0]
	outdated := op.Verb != string(core.VerbDelete) && op.Attempts > 0 && q.environmentChanged(ctx, r, op)
	if op.Error != nil {
		return l.because(state, message, failedOperation(op, all, outdated && all.owner == nil))
	}
	running := operationLink(op)
	progress := q.describeProgress(ctx, op)
	if outdated {
		progress += "; its environment has changed since it started, and to use that change, " + restartStep(op, all.isRetried(op))
	}
	outputs := existing(all.outputs)
	if op.Verb == string(core.VerbDelete) { // A deletion does not wait for objects to become ready.
		outputs = slices.DeleteFunc(outputs, func(l *link) bool { return l.Reason != ReasonFinalizerStuck })
	}
	if output := firstFailing(outputs...); output != nil {
		return l.because(state, message, running.because("OperationRunning", progress, output))
	}
	if len(operations) > 1 && core.State(operations[1].Status) == core.StateFailed && operations[1].Error != nil &&
		!q.environmentChanged(ctx, r, operations[1]) { // The change may have removed the cause of that failure.
		return l.because(state, "it is being tried again after a failure", failedOperation(operations[1], all, false))
	}
	if op.Attempts == 0 && !op.Parked && op.EndTime == nil {
		return l.because(state, message, running.fails("OperationQueued", progress,
			"if this lasts, check that the server's workers run and are not overloaded (docs/concepts/overview.md#when-an-operation-stays-queued)"))
	}
	wait, cancel := "radial wait operation/"+op.Name, "radial operation cancel "+op.Name
	next := advice{"wait for it with " + wait + ", or stop it with " + cancel, []string{wait, cancel}}
	return l.because(state, message, running.failsWith("OperationRunning", progress, next))
}

// environmentChanged reports whether the environment of a resource is known to have been written after an operation started.
func (q *inquiry) environmentChanged(ctx context.Context, r *arm.Resource, op arm.Operation) bool {
	id, err := core.ParseID(core.StringAt(r.Properties, "environment"))
	if err != nil {
		return false
	}
	if q.MayRead != nil {
		if allowed, err := q.MayRead(ctx, id); err != nil || !allowed {
			return false
		}
	}
	env, err := read(ctx, q, "get "+id.Key(), func(ctx context.Context) (*arm.Resource, error) { return q.Plane.Resource(ctx, id) })
	var written core.SystemData
	return err == nil && json.Unmarshal(env.SystemData, &written) == nil && written.LastModifiedAt.After(op.StartTime)
}

// retryStep returns what to do about a failed operation whose cause is gone.
func retryStep(op arm.Operation, managed bool) advice {
	if managed {
		return advice{text: "wait for Radial to retry"}
	}
	if strings.Contains(strings.ToLower(op.ResourceID), "/providers/microsoft.resources/deployment") { // Their inputs are not retained.
		return advice{text: "repeat the command"}
	}
	return suggest("run ", "radial operation retry "+op.Name)
}

// restartStep returns how to make a running operation start again.
func restartStep(op arm.Operation, managed bool) string {
	return "run radial operation cancel " + op.Name + " and then " + retryStep(op, managed).text
}

// existing omits the outputs that are planned but not yet created.
func existing(outputs []*link) []*link {
	return slices.DeleteFunc(slices.Clone(outputs), func(l *link) bool { return l == nil || l.Reason == ReasonNotFound })
}

func operationLink(op arm.Operation) link {
	return link{Cause: arm.Cause{Kind: "Operation", Name: op.Name}, operation: &op}
}

func (q *inquiry) describeProgress(ctx context.Context, op arm.Operation) string {
	switch {
	case op.Parked:
		return fmt.Sprintf("after %s, it is waiting for %d other operations", age(op.StartTime), op.Children)
	case op.Attempts == 0 && op.EndTime == nil:
		return fmt.Sprintf("it has waited %s for a worker", age(op.StartTime))
	}
	progress := fmt.Sprintf("it has run for %s", age(op.StartTime))
	log, err := read(ctx, q, "log "+op.Name, func(ctx context.Context) ([]steps.Line, error) { return q.Plane.Log(ctx, op.Name) })
	if err != nil {
		q.skip("the log of operation " + op.Name + ": " + err.Error())
	} else if wait := steps.CurrentWait(log); wait != "" {
		progress += ", and last reported: " + wait
	}
	return progress
}

// failedOperation leads from an operation to its innermost error, and on to the object or dependency that caused it.
// outdated means that the environment has changed since, and that nothing retries by itself.
func failedOperation(op arm.Operation, all parts, outdated bool) *link {
	inner, step := op.Error, ""
	if code := core.Code(inner.Code); len(inner.Details) > 0 && (code == core.CodeRecipeDeployment || code == applier.CodeFailed) {
		step = inner.Details[0].Target // The details of these errors are those of a template's resources.
	}
	for len(inner.Details) > 0 && azureSubject(inner) == "" { // The details of Azure's refusal only have its codes.
		inner = &inner.Details[0]
	}
	l := operationLink(op)
	root := l.failsWith(inner.Code, inner.Message, errorStep(core.Code(inner.Code), op, all.isRetried(op)))
	has := func(info string) bool {
		return slices.ContainsFunc(inner.AdditionalInfo, func(i arm.ErrorInfo) bool { return i.Type == info })
	}
	switch object := all.byName[step]; {
	case has(extension.InfoFieldConflict): // A retry would fail in the same way.
		root.nextStep = suggest("see the manual change with ", "radial drift").
			followedBy("; then put it into your files, or overwrite it as the message says")
	case has(extension.InfoImmutable) && object != nil && object.Reason == ReasonNotFound:
		root.Message = "it could not change an immutable field of " + Describe(object.Cause) + ", which has been deleted since"
		root.nextStep = retryStep(op, all.isRetried(op))
	case outdated:
		root.nextStep = retryStep(op, false).after("the environment has changed since, so ").
			followedBy("; if it fails again, " + cmp.Or(errorSteps[core.Code(inner.Code)], otherErrorStep))
	}
	first := root
	if step != "" {
		root.Kind, root.Name = "Template resource", step
		first = l.because(op.Error.Code, describeFailure(op), root)
	}
	if id := azureSubject(inner); id != "" {
		subject := azureCause(id)
		root.ID, root.Kind, root.Name = subject.ID, subject.Kind, subject.Name
		root.nextStep = afterStep("do what the message says", op, all.isRetried(op))
		first = l.because(op.Error.Code, describeFailure(op), root)
	}
	if core.Code(inner.Code) == extension.CodeNotReady {
		if root.cause = firstFailing(existing(append([]*link{all.byName[step]}, all.outputs...))...); root.cause != nil {
			root.Message = "its object did not become ready" // The error repeats what the following links say.
			if outdated {
				root.Message += "; the environment has changed since, and to use that change, " + retryStep(op, false).text
			}
		}
	}
	for _, d := range all.dependencies {
		if d.Kind == kindConnection && inner.Target == reference.ConnectionPath(d.Name) {
			root.cause = d
		}
	}
	return first
}

func describeFailure(op arm.Operation) string {
	if op.Verb == string(core.VerbDelete) {
		return "the deletion has failed"
	}
	return "provisioning has failed"
}

// errorSteps maps the codes of operations' errors to what the user should do.
var errorSteps = map[core.Code]string{
	core.CodeRecipeNotFound:   "register a recipe for the type with radial recipe register",
	core.CodeRecipeDownload:   "correct the path with radial recipe rollout, or add credentials with radial env update --registry-secret",
	core.CodeRecipeInvalid:    "correct the recipe or its parameters (radial recipe test checks them)",
	core.CodeRecipeDeployment: "correct the recipe or its parameters (radial recipe test checks them)",
	core.CodeInvalidTemplate:  "correct the template or its parameters",
	core.CodeRecipeOutputs:    "correct the outputs of the recipe (docs/guides/offer-a-type.md)",
	core.CodeForbidden:        "grant the permission or change the policy that the message names",
	core.CodeTarget:           "restore the connection to the cluster or service that the message names",
	core.CodeCanceled:         "check why it was canceled",
	arm.CodeGrantRefused:      allowGrant,
	arm.CodeGrantFailed:       "correct the role or the cloud account as the message says",
}

const otherErrorStep = "remove the cause that the message names"

// errorStep returns what to do about an error of an operation. The controller retries for the objects that it manages.
func errorStep(code core.Code, op arm.Operation, managed bool) advice {
	return afterStep(cmp.Or(errorSteps[code], otherErrorStep), op, managed)
}

// afterStep appends to the advice in step how the operation is tried again: by Radial if it is managed, and otherwise by the user.
func afterStep(step string, op arm.Operation, managed bool) advice {
	if managed {
		return advice{text: step + "; Radial then retries"}
	}
	return retryStep(op, false).after(step + ", and ")
}
