// Package diagnose explains why a workload, a resource or a Kubernetes object is not ready. It follows connections,
// operations, outputs, pods and events to one root cause, for radial why and for the dashboard. radial doctor lists
// the workloads itself, and asks a [Survey] about each.
//
// The package changes nothing and reads no Secrets or logs. It never quotes text that a container can write, such as
// termination messages and the output of probes.
package diagnose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/runtime/budget"
)

const (
	// readTimeout limits each request, so that a server that does not respond costs only its part of the answer.
	readTimeout = 5 * time.Second
	// parallelReads limits the concurrent requests of one explanation.
	parallelReads = 16
	// maxVisits limits the resources and objects that one explanation examines.
	maxVisits = 500
	// maxReferences limits the connections and outputs that it follows.
	maxReferences = 2 * maxVisits
	// maxGoroutines limits the goroutines that it starts.
	maxGoroutines = 2 * parallelReads
	// maxSkipped limits the entries of [arm.Explanation.Skipped].
	maxSkipped = 10
)

// Plane reads the control plane.
type Plane interface {
	Resource(ctx context.Context, id core.ID) (*arm.Resource, error)
	// Operations returns the latest operations of a resource, newest first.
	Operations(ctx context.Context, id core.ID, limit int) ([]arm.Operation, error)
	// Log returns the lines of an operation's log.
	Log(ctx context.Context, operation string) ([]step.Line, error)
}

// Cluster reads the objects of a cluster. The Target of the Kubernetes extension implements it.
type Cluster interface {
	Inspect(ctx context.Context, gk schema.GroupKind, namespace, name string) (*unstructured.Unstructured, error)
	InspectAll(ctx context.Context, gk schema.GroupKind, namespace string, options metav1.ListOptions) ([]unstructured.Unstructured, error)
}

// Sources are what an explanation reads. Plane is required. A source that fails is listed in [arm.Explanation.Skipped].
type Sources struct {
	Plane Plane
	// Cluster connects to a cluster by its name in resource ids.
	Cluster func(ctx context.Context, name string) (Cluster, error)
	// Kubeconfig connects to the cluster that the user has selected, whose name in ids is unknown. It replaces
	// Cluster once it is found to contain the owner of a resource, because equal names in two clusters are common.
	Kubeconfig func() (Cluster, error)
	// Delegate explains the objects that neither Cluster nor Kubeconfig can read.
	Delegate func(ctx context.Context, id core.ID) (arm.Explanation, error)
	// MayRead reports whether the caller may see a resource or an object. It is asked for the subject and for everything
	// that is reached by a reference, but not for the pods, claims and events of an allowed object. Nil allows everything.
	MayRead func(ctx context.Context, id core.ID) (bool, error)
	// Health returns the server's health of an application or an environment, and its reason. Without it, Delegate
	// explains them.
	Health func(ctx context.Context, id core.ID) (health, reason string, err error)
	// WorstMember, if set, returns the id of the member that decides that health, or "".
	WorstMember func(ctx context.Context, id core.ID) (string, error)
	// PossibleCauses returns the failed targets of the informing edges of a workload's resource. Without it, Delegate is asked.
	PossibleCauses func(ctx context.Context, id core.ID) ([]arm.Cause, error)
	// Rollout returns the unfinished rollout that has changed a resource, or nil. Without it, Delegate is asked.
	Rollout func(ctx context.Context, id core.ID) (*arm.RolloutRef, error)
	// Findings, if set, returns the findings of some subjects. Unless source is empty, it asks only that one.
	Findings func(ctx context.Context, source string, subjects ...core.ID) (arm.FindingList, error)
	// ServiceCluster is the name of the cluster that runs services. It defaults to [core.LocalCluster].
	ServiceCluster string
}

// link is the state of one resource or object, and leads to the cause of that state.
type link struct {
	arm.Cause
	ready bool
	// err is set if the state is unknown. The link then says why.
	err error
	// hidden means that the caller may not see the subject of the link.
	hidden bool
	// broken means that the subject is a workload that has failed, or whose pods the API server rejects.
	broken bool
	// stopped means that the subject, or its server, is scaled to zero.
	stopped bool
	// unscheduled is when the subject, a pod that fits no node, began to wait.
	unscheduled time.Time
	// nextStep matters only in the last link of a chain.
	nextStep advice
	// plans and rollout are what the next step already tells of, if the delegate has written it.
	plans     []string
	rollout   *arm.RolloutRef
	operation *arm.Operation
	// object is the source of the link's events. events are those that the delegate has returned.
	object *object
	events []arm.Event
	cause  *link
	// resource is the subject, or the resource that it is paired with. It may be nil.
	resource *arm.Resource
	// possibleCauses are what the delegate has returned.
	possibleCauses []arm.Cause
	// unexplained means that the subject is a workload with a symptom for which no radapp.io/connection- accounts. used then has the
	// states of the targets of its radapp.io/uses-.
	unexplained bool
	used        []*link
}

// failing reports whether the link is known not to be ready.
func (l *link) failing() bool { return l != nil && !l.ready && l.err == nil }

// root returns the last link of the chain.
func (l *link) root() *link {
	for l.cause != nil {
		l = l.cause
	}
	return l
}

// isReady returns a copy of l that is ready.
func (l link) isReady(message string) *link {
	l.ready, l.Reason, l.Message = true, arm.HealthReady, message
	return &l
}

// messageStopped also identifies a stopped subject in the explanation of a delegate, whose reason stays Ready for scripts.
const messageStopped = "it is stopped, because it is scaled to zero"

// isStopped returns a copy of l that is ready, and scaled to zero.
func (l link) isStopped() *link {
	l.stopped = true
	return l.isReady(messageStopped)
}

// fails returns a copy of l that is a root cause.
func (l link) fails(reason, message, nextStep string) *link {
	return l.failsWith(reason, message, advice{text: nextStep})
}

// failsWith is [link.fails] for a next step with a command.
func (l link) failsWith(reason, message string, nextStep advice) *link {
	l.Reason, l.Message, l.nextStep = reason, message, nextStep
	return &l
}

// because returns a copy of l whose problem follows from cause.
func (l link) because(reason, message string, cause *link) *link {
	l.Reason, l.Message, l.cause = reason, message, cause
	return &l
}

// firstFailing returns the first link that is known not to be ready, or nil.
func firstFailing(links ...*link) *link {
	if i := slices.IndexFunc(links, (*link).failing); i >= 0 {
		return links[i]
	}
	return nil
}

// allStopped reports whether there are links, and all of them are known to be stopped.
func allStopped(links ...*link) bool {
	return len(links) > 0 && !slices.ContainsFunc(links, func(l *link) bool { return l == nil || !l.stopped })
}

// inquiry is the state of one explanation.
type inquiry struct {
	Sources
	// timeout limits each request.
	timeout time.Duration
	slots   chan struct{}
	// budget is the part of the request's budget that references and reads are charged to.
	budget     *budget.Budget
	goroutines atomic.Int32

	mu sync.Mutex // guards the fields below
	// reads holds a function that returns the result of each request, so that no request is sent twice.
	reads    map[string]func() (any, error)
	skipped  []string
	warnings []arm.Cause
	backups  []arm.ResourceBackups
	// subjects holds the examined resources by key, and delegated the findings that the delegate has returned.
	subjects  map[string]core.ID
	delegated []arm.Finding
	// visits holds the examinations by key, and visited counts them.
	visits  map[string][]*visit
	visited int
	// kubeconfigCluster is the name of the cluster of Kubeconfig, once it is known.
	kubeconfigCluster string
}

func newInquiry(ctx context.Context, s Sources, timeout time.Duration) *inquiry {
	return &inquiry{
		Sources: s, timeout: timeout, slots: make(chan struct{}, parallelReads), budget: budget.Part(ctx, budget.Limits{Items: maxReferences}),
		reads: map[string]func() (any, error){}, visits: map[string][]*visit{}, subjects: map[string]core.ID{},
	}
}

// Explain explains a resource, the recipe of a resource or a Kubernetes object. The id of an object in the cluster of
// [Sources.Kubeconfig] has an empty cluster name. Explain fails only if the subject cannot be read, or is a resource
// that does not exist. A missing object has [ReasonNotFound], because a resource may still list it.
func Explain(ctx context.Context, s Sources, subject core.ID) (arm.Explanation, error) {
	q := newInquiry(ctx, s, readTimeout)
	if n := len(subject.Types); n > 1 && strings.EqualFold(subject.Types[n-1].Type, "recipes") {
		subject.Types = subject.Types[:n-1] // A recipe has the state of its resource.
	}
	first := q.follow(ctx, nil, subject)
	if first.ready && hasMembers(subject) {
		first = q.examineMembers(ctx, *first, subject)
	}
	switch {
	case ctx.Err() != nil:
		return arm.Explanation{}, ctx.Err()
	case first.err != nil:
		return arm.Explanation{}, first.err
	case first.Reason == ReasonNotFound && !isObject(subject):
		return arm.Explanation{}, core.Errorf(core.CodeNotFound, "%s does not exist", Describe(first.Cause))
	}
	q.checkLink(ctx, first)
	q.noteBypasses(ctx, first)
	root := first.root()
	out := arm.Explanation{Ready: first.ready, Events: q.chainEvents(ctx, first), NextStep: bound(root.nextStep.text), Plans: root.plans}
	for l := first; l != nil; l = l.cause {
		out.Chain, out.Operation = append(out.Chain, boundCause(l.Cause)), cmp.Or(l.operation, out.Operation)
	}
	for _, command := range root.nextStep.commands {
		out.Commands = append(out.Commands, bound(command))
	}
	for _, fact := range cloudFacts(first.resource) {
		out.Cloud = append(out.Cloud, boundCause(fact))
	}
	q.addRollout(ctx, &out, first)
	out.PossibleCauses = q.possibleCauses(ctx, first)
	out.Findings = q.gatherFindings(ctx)
	out.Warnings, out.Backups = q.warningsBeside(out.Findings), q.backups
	slices.Sort(q.skipped)
	out.Skipped = q.skipped
	if more := len(out.Skipped) - maxSkipped; more > 0 {
		out.Skipped = append(out.Skipped[:maxSkipped], fmt.Sprintf("and %d more", more))
	}
	return out, nil
}

// mayRead reports whether the caller may see a resource or an object.
func (q *inquiry) mayRead(ctx context.Context, id core.ID) (bool, error) {
	if q.MayRead == nil {
		return true, nil
	}
	return read(ctx, q, "authorize "+id.Key(), func(ctx context.Context) (bool, error) { return q.MayRead(ctx, id) })
}

// follow examines what a reference leads to, if the caller may see it.
func (q *inquiry) follow(ctx context.Context, p path, id core.ID) *link {
	allowed, err := q.mayRead(ctx, id)
	if allowed && err == nil {
		return q.examine(ctx, p, id)
	}
	l := q.linkTo(id)
	l.ID, l.hidden = "", true
	if err == nil {
		err = core.Errorf(core.CodeForbidden, "you do not have permission to read %s", Describe(l.Cause))
	}
	return q.unknown(l, err)
}

// examine returns the state of a resource or an object. A reference back into the path counts as ready, because the
// examination in progress reports its problems.
func (q *inquiry) examine(ctx context.Context, p path, id core.ID) *link {
	l := q.linkTo(id)
	if result := q.once(ctx, p, q.key(id), func(p path) *link { return q.examineAnew(ctx, p, l, id) }); result != nil {
		return result
	}
	return l.isReady("")
}

func (q *inquiry) examineAnew(ctx context.Context, p path, l link, id core.ID) *link {
	switch {
	case isObject(id):
		return q.examineObject(ctx, p, l, id)
	case strings.EqualFold(id.Plane.Type, "radius"):
		return q.examineResource(ctx, p, l, id)
	}
	return q.unknown(l, core.Errorf(core.CodeBadRequest, "Radial does not know the state of objects in the plane %s", id.Plane.Type))
}

// afford charges references to the budget before work on them starts, and returns as many of them as the budget allows.
func afford[T any](q *inquiry, references []T) []T {
	n := q.budget.Take(len(references))
	if n < len(references) {
		q.skip(fmt.Sprintf("everything after the first %d connections and outputs", maxReferences))
	}
	return references[:n]
}

// linkTo returns a link that names a resource or an object.
func (q *inquiry) linkTo(id core.ID) link {
	if !isObject(id) {
		return link{Cause: arm.Cause{ID: id.String(), Kind: id.Type(), Name: id.Name()}}
	}
	l := link{Cause: arm.Cause{Kind: id.Types[0].Type, Namespace: namespaceOf(id), Name: id.Name()}}
	if id.Plane.Name = q.clusterName(id); id.Plane.Name != "" {
		l.ID = id.String()
	}
	return l
}

// unknown records that the subject of a link could not be examined, and returns the link that says so.
func (q *inquiry) unknown(l link, err error) *link {
	l.err = err
	if isForbidden(err) {
		q.skip(Describe(l.Cause) + ": permission to read it is missing")
		return l.fails("Forbidden", "permission to read it is missing", "ask someone who may read it to run radial why")
	}
	if core.IsCode(err, core.CodeUnavailable) && !l.hidden { // One entry covers all resources of an unreachable server.
		q.skip("the control plane: " + err.Error())
	} else {
		q.skip(Describe(l.Cause) + ": " + err.Error())
	}
	return l.failsWith("NotExamined", err.Error(), askDoctor)
}

func (q *inquiry) skip(what string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if what = bound(what); !slices.Contains(q.skipped, what) {
		q.skipped = append(q.skipped, what)
	}
}

// errNoResponse is the error of a request that takes too long.
var errNoResponse = errors.New("there was no response")

// read sends a request unless one with the same key has been sent, and returns its result. Callers must not change it.
func read[T any](ctx context.Context, q *inquiry, key string, request func(context.Context) (T, error)) (T, error) {
	return readWithin(ctx, q, q.timeout, key, request)
}

func readWithin[T any](
	ctx context.Context, q *inquiry, timeout time.Duration, key string, request func(context.Context) (T, error),
) (T, error) {
	q.mu.Lock()
	result := q.reads[key]
	if result == nil {
		result = sync.OnceValues(func() (any, error) {
			q.slots <- struct{}{}
			defer func() { <-q.slots }()
			if err := cmp.Or(ctx.Err(), q.budget.Charge(budget.SmallAnswer)); err != nil {
				return nil, err
			}
			ctx, cancel := context.WithTimeoutCause(ctx, timeout, errNoResponse)
			defer cancel()
			value, err := request(ctx)
			if err != nil && context.Cause(ctx) == errNoResponse {
				err = fmt.Errorf("%w within %s", errNoResponse, timeout)
			}
			return value, err
		})
		q.reads[key] = result
	}
	q.mu.Unlock()
	value, err := result()
	typed, _ := value.(T) // A nil interface has no type.
	return typed, err
}
