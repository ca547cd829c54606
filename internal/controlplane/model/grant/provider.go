package grant

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/text/document"
)

const typeRequest = v1alpha1.Group + "/" + v1alpha1.CloudResourceKind

// fromProvider asks the installation's cloud provider for an identity, and then for its access to secrets. The engine waits
// until each request is Ready.
func (j *job) fromProvider(ctx context.Context) error {
	subject, err := j.providerSubject()
	if err != nil {
		return err
	}
	access := j.requestID(subject, v1alpha1.SuffixSecretAccess)
	for _, r := range j.desired.roles {
		j.out.Identity.Grants = append(j.out.Identity.Grants, r.granted(access))
	}
	if j.preview {
		j.predictRequests(j.requestID(subject, v1alpha1.SuffixIdentity), access)
		return nil
	}
	uid, err := j.workload(ctx)
	if err != nil {
		return err
	}
	parameters, err := v1alpha1.IdentityAsk{ServiceAccount: j.desired.account}.Parameters()
	if err != nil {
		return err
	}
	outputs, err := j.request(ctx, subject, uid, v1alpha1.KindIdentity, parameters)
	if err != nil {
		return err
	}
	answer, err := v1alpha1.ParseIdentityAnswer(outputs)
	if err != nil {
		return err
	}
	id := j.out.Identity
	if id.ID, id.Annotations = answer.Identity, answer.ServiceAccountAnnotations; len(j.out.Outputs) > 0 {
		id.Output = j.out.Outputs[0].ID.String()
	}
	parameters, err = v1alpha1.SecretAccessAsk{
		Identity: answer.Identity, Own: []string{v1alpha1.ServiceSecretPrefix(subject.Project, subject.Service)},
		Read: []string{v1alpha1.ProjectSecretPrefix(subject.Project)},
	}.Parameters()
	if err == nil {
		_, err = j.request(ctx, subject, uid, v1alpha1.KindSecretAccess, parameters)
	}
	return err
}

// providerSubject returns the subject of the workload's requests, or why a provider would not serve it.
func (j *job) providerSubject() (v1alpha1.Subject, error) {
	scope, owner := j.run.Scope, j.run.Request.Resource.Owner
	project, inProject := strings.CutPrefix(scope.Namespace, v1alpha1.NamespacePrefix)
	subject := v1alpha1.Subject{Project: project, Service: strings.ToLower(j.run.Owner.Name())}
	const role = "the role " + identity.SecretAccess
	switch {
	case j.Provider == "" || !strings.EqualFold(scope.Cluster, cmp.Or(j.Cluster, core.LocalCluster)):
		return subject, refused("%s needs the installation's cloud provider, and cluster %s has none: remove the role", role, scope.Cluster)
	case !inProject:
		return subject, refused("%s is available only in a project's namespace, %s<project>: move the workload there", role,
			v1alpha1.NamespacePrefix)
	case !owner.IsZero() && owner.Kind != "Deployment":
		return subject, refused("%s is available only for a Deployment, because a cloud provider serves no %s", role, owner.Kind)
	}
	if err := subject.Validate(); err != nil {
		return subject, refused("%s needs another name for the workload or its namespace: %w", role, err)
	}
	return subject, nil
}

func (j *job) requestID(s v1alpha1.Subject, suffix string) core.ID {
	return core.KubernetesID(j.run.Scope.Cluster, j.run.Scope.Namespace, v1alpha1.Group, v1alpha1.CloudResourceKind,
		v1alpha1.ServiceRequestName(s.Service, suffix))
}

// predictRequests adds the changes of requests, whose owner may not exist yet.
func (j *job) predictRequests(ids ...core.ID) {
	for _, id := range ids {
		c := change.Change{ID: id, Action: change.Create}
		if slices.ContainsFunc(j.run.Previous, func(o core.Output) bool { return o.ID.Equal(id) }) {
			c.Action = change.None
		}
		j.out.Changes = append(j.out.Changes, c)
	}
}

// request writes one request of the Deployment with a UID, and returns the outputs of the provider's answer.
func (j *job) request(ctx context.Context, s v1alpha1.Subject, uid, kind string, parameters map[string]string) (map[string]string, error) {
	name, err := v1alpha1.RequestName(s, kind, "")
	if err != nil {
		return nil, err
	}
	if existing, err := j.operatorsRequest(ctx, name); err != nil {
		return nil, err
	} else if existing != nil {
		return answerOf(existing, uid, parameters)
	}
	body, err := document.ToObject(object{
		"metadata": object{"name": name, "namespace": j.run.Scope.Namespace, "ownerReferences": []object{{
			"apiVersion": "apps/v1", "kind": "Deployment", "name": s.Service, "uid": uid, "controller": true,
		}}},
		"spec": object{"provider": j.Provider, "kind": kind, "subject": s, "parameters": parameters},
	})
	if err != nil {
		return nil, err
	}
	state, err := j.apply(ctx, applier.Object{Name: "Request-" + kind, Type: typeRequest, APIVersion: "v1alpha1", Body: body, Read: true})
	var written v1alpha1.CloudResource
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(object{"status": state["status"]}, &written)
	}
	return written.Status.Outputs, err
}

// operatorsRequest returns the request with a name if it exists and the control plane has not written it. The operator writes one for
// a service, and for a Deployment with the annotation radapp.io/identity.
func (j *job) operatorsRequest(ctx context.Context, name string) (*v1alpha1.CloudResource, error) {
	target, err := j.run.Execution.Resolver(j.Resolver).Resolve(ctx, nil, j.run.Scope, nil)
	if err != nil {
		return nil, err
	}
	identifiers, _ := json.Marshal(object{"metadata": object{"name": name, "namespace": j.run.Scope.Namespace}}) // It holds only strings.
	live, err := target.Get(ctx, extension.Ref{Type: typeRequest, APIVersion: "v1alpha1", Identifiers: identifiers})
	if core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	}
	var r v1alpha1.CloudResource
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(live.Properties, &r)
	}
	if err != nil || r.Labels[v1alpha1.LabelManagedBy] != v1alpha1.ManagedBy || r.Annotations[radapp.AnnotationOwner] != "" {
		return nil, err
	}
	return &r, nil
}

// answerOf returns the outputs of a cloud request that the operator has written. It fails unless the request belongs to the Deployment with
// the given UID, names the ServiceAccount in parameters, and has been fulfilled.
func answerOf(r *v1alpha1.CloudResource, uid string, parameters map[string]string) (map[string]string, error) {
	switch owner := metav1.GetControllerOf(r); {
	case owner == nil || string(owner.UID) != uid:
		return nil, refused("the cloud request %s belongs to a service or to another workload: rename the workload", r.Name)
	case r.Spec.Parameters[v1alpha1.ParamServiceAccount] != parameters[v1alpha1.ParamServiceAccount] ||
		r.Status.ObservedGeneration != r.Generation || !r.Status.Phase.Done():
		return nil, core.Errorf(core.CodeConflict, "the operator's request %s is not Ready (%s): try again when it is", r.Name,
			cmp.Or(v1alpha1.Clean(r.Status.Detail), "the provider has not answered"))
	}
	return r.Status.Outputs, nil
}
