package diagnose

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// maxEvents limits the events of an explanation.
const maxEvents = 20

// These patterns match the parts of Kubernetes' messages that contain only names and quantities.
const (
	missingObject  = `(?:secret|configmap) "[a-z0-9.-]+" not found`
	exceededQuota  = `exceeded quota: [a-z0-9.-]+, requested: \S+ used: \S+ limited: \S+|failed quota: [a-z0-9.-]+: must specify [a-z.,-]+`
	missingAccount = `serviceaccount "[a-z0-9.-]+" not found`
	podSecurity    = `violates PodSecurity "[a-z0-9.:]+"`
)

// refusals are the known reasons for which the API server rejects a pod.
var refusals = []struct {
	pattern          func() *regexp.Regexp
	reason, nextStep string
}{
	{lazyregexp.New(`failed quota: `), "QuotaExceeded",
		"set the requests and limits that the ResourceQuota names (for a bundled database, in the parameter resources), or add a LimitRange"},
	{lazyregexp.New(exceededQuota), "QuotaExceeded", "raise the namespace's ResourceQuota, or set resource requests that fit it"},
	{lazyregexp.New(missingAccount), "ServiceAccountNotFound", "create the ServiceAccount, or correct serviceAccountName"},
	{lazyregexp.New(podSecurity), "PodSecurityViolation", "give the pod template a securityContext that meets this standard"},
}

var wholeMessage = lazyregexp.New(`(?s).+`)

// quotable maps the reasons of events and containers to the part of their message that may be quoted. Other messages
// can contain a program's output, a probe's response or a rejected value.
var quotable = map[string]func() *regexp.Regexp{
	"Scheduled": wholeMessage, "FailedScheduling": wholeMessage, "Preempted": wholeMessage, "NodeNotReady": wholeMessage,
	"Pulling": wholeMessage, "Pulled": wholeMessage, "Created": wholeMessage, "Started": wholeMessage, "BackOff": wholeMessage,
	"ScalingReplicaSet": wholeMessage, "SuccessfulCreate": wholeMessage, "SuccessfulDelete": wholeMessage,
	"Completed": wholeMessage, "SawCompletedJob": wholeMessage, "BackoffLimitExceeded": wholeMessage, "DeadlineExceeded": wholeMessage,
	"FailedBinding": wholeMessage, "WaitForFirstConsumer": wholeMessage, "ExternalProvisioning": wholeMessage,
	radapp.EventHoldBypassed: wholeMessage, radapp.EventApprovalSkipped: wholeMessage,
	"Killing":            lazyregexp.New(`^(?:Stopping container [a-z0-9-]+|Container [a-z0-9-]+ failed \w+ probe)`),
	"Unhealthy":          lazyregexp.New(`^(?:Readiness|Liveness|Startup) probe (?:failed|errored)`),
	"Evicted":            lazyregexp.New(`^The node was low on resource: [a-z-]+`),
	"FailedMount":        lazyregexp.New(missingObject + `$`),
	"FailedCreate":       lazyregexp.New(exceededQuota + "|" + missingAccount + "|" + podSecurity),
	"ProvisioningFailed": lazyregexp.New(`^storageclass\.storage\.k8s\.io "[a-z0-9.-]+" not found`),
	"CreateContainerConfigError": lazyregexp.New(`^(?:` + missingObject +
		`|couldn't find key [\w.-]+ in (?:Secret|ConfigMap) [a-z0-9./-]+|container has runAsNonRoot and image will run as root)`),
}

// quote returns the part of a message that cannot contain a secret, which may be empty.
func quote(reason, message string) string {
	if pattern := quotable[reason]; pattern != nil {
		return bound(pattern().FindString(message))
	}
	return ""
}

// eventLink returns the link of an event about o.
func eventLink(o *object) link {
	return link{Cause: arm.Cause{Kind: "Event", Namespace: o.GetNamespace(), Name: strings.ToLower(o.GetKind()) + "/" + o.GetName()}}
}

// events returns the events of an object, newest first.
func (q *inquiry) events(ctx context.Context, o *object) (all []arm.Event) {
	if o.GetNamespace() == "" {
		return nil // Finding them would take a list of all namespaces.
	}
	options := metav1.ListOptions{FieldSelector: fields.OneTermEqualSelector("involvedObject.uid", string(o.GetUID())).String()}
	// The names of an object's events end in their creation time, which orders the events of one second.
	for _, item := range slices.Backward(q.list(ctx, o, "", "Event", options)) {
		e, err := decode[corev1.Event](item)
		if err != nil {
			continue
		}
		at, count := cmp.Or(e.LastTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time), e.Count
		if e.Series != nil {
			at, count = e.Series.LastObservedTime.Time, e.Series.Count
		}
		all = append(all, arm.Event{Time: at.UTC(), Type: bound(e.Type), Reason: bound(e.Reason), Object: o.GetKind() + "/" + o.GetName(),
			Message: quote(e.Reason, e.Message), Count: int(count)})
	}
	slices.SortStableFunc(all, newestFirst)
	return all
}

func newestFirst(a, b arm.Event) int { return b.Time.Compare(a.Time) }

// latestEvent returns the newest event of an object that has one of the reasons, or nil.
func (q *inquiry) latestEvent(ctx context.Context, o *object, reasons ...string) *arm.Event {
	for _, e := range q.events(ctx, o) {
		if slices.Contains(reasons, e.Reason) {
			return &e
		}
	}
	return nil
}

// chainEvents returns the newest events of the objects in a chain.
func (q *inquiry) chainEvents(ctx context.Context, first *link) []arm.Event {
	var links []*link
	for l := first; l != nil; l = l.cause {
		links = append(links, l)
	}
	all := slices.Concat(each(q, links, func(l *link) []arm.Event {
		if l.object == nil {
			return l.events
		}
		return q.events(ctx, l.object)
	})...)
	slices.SortStableFunc(all, newestFirst)
	return all[:min(len(all), maxEvents)]
}
