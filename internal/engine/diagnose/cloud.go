package diagnose

import (
	"cmp"
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

const readProviderLog = "check that the provider runs, and read its log: kubectl -n " + v1alpha1.ProviderNamespace + " get pods"

// examineCloudRequest leads from a request that is not fulfilled to its provider.
func (q *inquiry) examineCloudRequest(l link) *link {
	r, err := decode[v1alpha1.CloudResource](l.object)
	if err != nil {
		return q.unknown(l, err)
	}
	provider := link{Cause: arm.Cause{Kind: "Provider", Name: r.Spec.Provider}}
	switch {
	case r.Status.ObservedGeneration != r.Generation:
		return l.because("RequestWaiting", "it has waited "+age(v1alpha1.AskedAt(r)).String()+" for its provider",
			provider.fails("ProviderInactive", "it has not read the request", readProviderLog))
	case r.Status.Phase.Done():
		return l.isReady("the provider has fulfilled it")
	case r.Status.Phase == v1alpha1.PhaseFailed:
		return l.because("RequestFailed", "the provider cannot fulfil it", provider.fails("ProviderFailed",
			cmp.Or(r.Status.Detail, v1alpha1.DetailNoReason), "correct the request or the cloud account as the message says; the provider retries"))
	}
	return l.because("RequestWaiting", "the provider is working on it", provider.fails("ProviderWaiting",
		cmp.Or(r.Status.Detail, "it has read the request"), "wait; if the message does not change, "+readProviderLog))
}

// examineOperated examines an AnkkaService or an AnkkaProject: first its cloud requests, and then a service's Recipe and pods.
func (q *inquiry) examineOperated(ctx context.Context, p path, l link) *link {
	o := l.object
	observed, _, _ := unstructured.NestedMap(o.Object, "status")
	if generation, _, _ := unstructured.NestedInt64(observed, "observedGeneration"); generation != o.GetGeneration() {
		operator := link{Cause: arm.Cause{Kind: "Operator", Name: "radial-operator"}}
		return l.because(ReasonNotReconciled, "the operator has not processed its latest change", operator.failsWith("OperatorInactive",
			"it has not reported on the change", suggest("if this lasts longer than a few seconds, check that the operator runs: ",
				"kubectl -n "+v1alpha1.PlatformNamespace+" get pods")))
	}
	own := lifecycle(l, observed)
	if own.ready || own.Reason == string(v1alpha1.LifecyclePaused) {
		return own
	}
	var causes []*link
	var bucket, instances *link
	q.parallel(func() {
		requests := q.list(ctx, o, v1alpha1.Group, v1alpha1.CloudResourceKind, metav1.ListOptions{})
		for _, r := range slices.DeleteFunc(requests, func(r *object) bool { return !metav1.IsControlledBy(r, o) }) {
			request := q.linkTo(r.id)
			request.object = r
			causes = append(causes, q.examineCloudRequest(request))
		}
	}, func() {
		if o.GetKind() != v1alpha1.AnkkaServiceKind {
			return
		}
		if r, err := q.get(ctx, o.sibling(radapp.GroupVersion.Group, "Recipe", o.GetName())); err == nil && metav1.IsControlledBy(r, o) {
			bucket = q.examine(ctx, p, r.id)
		}
		if d, err := q.get(ctx, o.sibling("apps", "Deployment", o.GetName())); err == nil && metav1.IsControlledBy(d, o) {
			instances = q.examine(ctx, p, d.id)
		}
	})
	// A failed request is often the reason why the others wait.
	failed := slices.DeleteFunc(slices.Clone(causes), func(c *link) bool { return c.Reason != "RequestFailed" })
	own.cause = firstFailing(slices.Concat(failed, causes, []*link{bucket, instances})...)
	return own
}

// lifecycle describes a service or a project by the status that the operator has reported.
func lifecycle(l link, observed map[string]any) *link {
	state, detail := core.StringAt(observed, "lifecycle"), core.StringAt(observed, "detail")
	switch v1alpha1.Lifecycle(state) {
	case v1alpha1.LifecycleReady:
		return l.isReady(cmp.Or(detail, "the operator reports it as ready"))
	case v1alpha1.LifecyclePaused:
		return l.fails(state, "it is paused", "resume it with radial services resume")
	}
	state = cmp.Or(state, string(v1alpha1.LifecycleUpdateInProgress))
	return l.fails(state, cmp.Or(detail, "its state is "+state), "remove the cause that the message names; the operator retries")
}

// examineStorage examines the bucket or the credential of a service or a project. These resources have no operations,
// and their state is that of a cloud request.
func (q *inquiry) examineStorage(ctx context.Context, p path, l link, id core.ID, r *arm.Resource) *link {
	service, project := v1alpha1.SuffixBucket, v1alpha1.SuffixBackupBucket
	if strings.EqualFold(id.Type(), typeCredential) {
		service, project = v1alpha1.SuffixStorageCredential, v1alpha1.SuffixBackupCredential
	}
	name := v1alpha1.ServiceRequestName(id.Name(), service)
	if owner, ok := strings.CutSuffix(id.Name(), ".backup"); ok {
		name = v1alpha1.ProjectRequestName(owner, project)
	}
	own := l.fails("Request"+cmp.Or(core.StringAt(r.Properties, "phase"), string(v1alpha1.PhaseWaiting)),
		cmp.Or(core.StringAt(r.Properties, "detail"), "its cloud request is not fulfilled"), "run radial why for its service or project")
	cluster := cmp.Or(q.ServiceCluster, core.LocalCluster)
	request := q.follow(ctx, p, core.KubernetesID(cluster, id.Group(), v1alpha1.Group, v1alpha1.CloudResourceKind, name))
	if request.failing() && request.Reason != ReasonNotFound { // A request is created only after those that it needs.
		own.cause = request
	}
	return own
}
