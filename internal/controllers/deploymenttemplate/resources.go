package deploymenttemplate

import (
	"context"
	"path"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

// showResources gives each resource of a finished stack one DeploymentResource. They are only written here and never acted
// on, so they need no finalizer, and Kubernetes deletes them with their owner.
func (p *pass) showResources(ctx context.Context) error {
	if p.stack == nil || p.template.Status.Operation != nil || isRunning(p.stack) || p.isLeaving() {
		return nil
	}
	var list radapp.DeploymentResourceList
	if err := p.r.cache.List(ctx, &list, kube.InNamespace(p.template.Namespace)); err != nil {
		return err
	}
	wanted := p.wantedResources()
	var writes errgroup.Group
	writes.SetLimit(4)
	for i := range list.Items {
		have := &list.Items[i]
		want := wanted[have.Name]
		switch delete(wanted, have.Name); {
		case !metav1.IsControlledBy(have, p.template):
		case want == nil:
			writes.Go(func() error {
				return kube.IgnoreNotFound(p.r.cache.Delete(ctx, have, kube.Preconditions{UID: &have.UID}))
			})
		case have.Spec != want.Spec || have.Status != want.Status:
			patch := kube.MergeFrom(have.DeepCopy())
			have.Spec, have.Status = want.Spec, want.Status
			writes.Go(func() error {
				return kube.IgnoreNotFound(p.r.cache.Patch(ctx, have, patch, kube.FieldOwner(fieldManager)))
			})
		}
	}
	for _, want := range wanted {
		writes.Go(func() error {
			return kube.IgnoreAlreadyExists(p.r.cache.Create(ctx, want, kube.FieldOwner(fieldManager)))
		})
	}
	return writes.Wait()
}

// wantedResources returns the DeploymentResources of the stack, by name.
func (p *pass) wantedResources() map[string]*radapp.DeploymentResource {
	t, wanted := p.template, map[string]*radapp.DeploymentResource{}
	owner := metav1.OwnerReference{APIVersion: radapp.GroupVersion.String(), Kind: Kind, Name: t.Name, UID: t.UID, Controller: new(true)}
	for i, id := range p.outputsOf(p.stack) {
		r := &radapp.DeploymentResource{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: t.Namespace, Name: uniqueName(path.Base(id), t.UID, id), OwnerReferences: []metav1.OwnerReference{owner},
			},
			Spec: radapp.DeploymentResourceSpec{ID: id}, Status: radapp.DeploymentResourceStatus{ID: id, Phrase: radapp.TemplatePhraseReady},
		}
		if p.stack.Properties.Resources[i].Error != nil {
			r.Status.Phrase = radapp.TemplatePhraseFailed
		}
		wanted[r.Name] = r
	}
	return wanted
}
