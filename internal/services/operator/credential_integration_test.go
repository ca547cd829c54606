//go:build integration

package operator

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/internal/services/rotation"
)

func (s *fixture) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// recipeCredential creates the requests that the template of a Recipe named pictures would create, and returns
// the name of the credential request.
func (s *fixture) recipeCredential() string {
	recipe := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "radapp.io/v1alpha3", "kind": "Recipe",
		"metadata": map[string]any{"name": "pictures", "namespace": s.ns}, "spec": map[string]any{"type": "Applications.Core/extenders"}}}
	s.must(s.admin.Create(s.t.Context(), recipe))
	s.must(s.admin.Create(s.t.Context(), &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "pictures"}}))
	owner := ownerRef{APIVersion: recipe.GetAPIVersion(), Kind: "Recipe", Name: "pictures", UID: string(recipe.GetUID())}
	subject := v1alpha1.Subject{Project: s.project, Service: "pictures"}
	createAndWait := func(a requestSpec, err error) *v1alpha1.CloudResource {
		s.must(err)
		o, err := requestObject(a, s.settings.Provider, owner)
		s.must(err)
		s.must(s.admin.Create(s.t.Context(), o))
		return waitFor(s, &v1alpha1.CloudResourceList{}, o.GetName(), "answered",
			func(r *v1alpha1.CloudResource) bool { return r.Status.Phase.Done() })
	}
	identity := createAndWait(identityRequest(subject, "pictures")).Status.Outputs["identity"]
	spec, err := backupBucketRequest(s.project, s.settings)
	spec.Subject, spec.Parameters["purpose"] = subject, "service"
	bucket := createAndWait(spec, err).Status.Outputs["bucket"]
	return createAndWait(credentialRequest(subject, bucket, identity, 1)).Name
}

func TestStandaloneCredentialStaysValidWhilePodUsesIt(t *testing.T) {
	for name, backup := range map[string]bool{"backup credential": true, "recipe credential rotated while the operator is down": false} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, func(c *cloud.Settings) { c.Backups = true })
			name, account := s.project+".backup-credential", s.project+".database"
			await := func(what string, ok func(*v1alpha1.CloudResource) bool) *v1alpha1.CloudResource {
				t.Helper()
				return waitFor(s, &v1alpha1.CloudResourceList{}, name, what, ok)
			}
			s.prepareProvider()()
			s.startOperator()
			if backup {
				s.applyProject(func(p *v1alpha1.AnkkaProjectSpec) { p.Backups = true })
			} else {
				name, account = s.recipeCredential(), "pictures"
			}
			request := await("protected", func(r *v1alpha1.CloudResource) bool { return rotation.InUse(r) == 1 })
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "database"}}
			s.must(yaml.Unmarshal([]byte(`{serviceAccountName: `+account+`, containers: [{name: db, image: db,
  envFrom: [{secretRef: {name: `+request.Spec.Parameters[v1alpha1.ParamSecretName]+`}}]}]}`), &pod.Spec))
			s.must(s.admin.Create(t.Context(), pod))
			if backup {
				s.applyProject(func(p *v1alpha1.AnkkaProjectSpec) { p.Backups, p.BackupCredentialGeneration = true, new(int64(2)) })
			} else {
				s.stop()
				patch := `{"spec":{"credentialGeneration":2}}`
				s.must(s.admin.Patch(t.Context(), request, client.RawPatch(types.MergePatchType, []byte(patch))))
			}
			await("checked after the grace", func(r *v1alpha1.CloudResource) bool {
				st := r.Status
				return st.CredentialGeneration == 2 && st.CheckedAt.After(st.CredentialReportedAt.Add(2*s.settings.RotationGrace))
			})
			if live := s.account.Live(s.project); len(live) != 2 {
				t.Fatalf("live credentials are %v, want the old and the new one", live)
			}
			if !backup {
				s.startOperator()
			}
			s.waitEvent("CredentialInUse")
			s.must(s.admin.Delete(t.Context(), pod, client.GracePeriodSeconds(0)))
			await("without the old credential", func(r *v1alpha1.CloudResource) bool { return len(r.Status.Credentials) == 1 })
		})
	}
}
