//go:build integration

package operator

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	radial "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	renderer "github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// controlPlane is a server that renders containers into a fixture's namespace, using the shipped RBAC
// permissions.
type controlPlane struct {
	*fixture
	api *radial.Client
	env string
}

func (s *fixture) startControlPlane() *controlPlane {
	s.t.Helper()
	config := s.w.ConfigFor(s.t, ankkatest.ControlPlane)
	resolver := scope.NewResolver(map[string]scope.Connect{core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New(core.LocalCluster, config, kubernetes.Options{ReadyTimeout: wait.Timeout})
	}})
	p := servertest.StartWith(s.t, func(o *server.Options) {
		o.Types = manifest.NewRegistry(manifest.Builtin()...)
		o.Recipes = recipe.NewEngine(authority.Unconfined, recipe.Options{
			Canonical: o.Types.Canonical,
			BuiltIn:   renderer.Drivers(renderer.NewRenderer(renderer.RendererOptions{Resolver: resolver, Provider: s.settings.Provider})),
		})
	})
	r := &controlPlane{
		s, radial.New(p.URL, radial.Options{}), core.GroupID("default").Resource("Applications.Core/environments", "project").String(),
	}
	p.Put(r.env, servertest.APIVersion,
		`{"properties":{"compute":{"kind":"kubernetes","namespace":"`+s.ns+`"},"allowedNamespaces":["elsewhere-`+s.project+`"]}}`)
	p.Put(r.application(), servertest.APIVersion, `{"properties":{"environment":"`+r.env+`"}}`)
	return r
}

func (r *controlPlane) application() string {
	return core.GroupID("default").Resource("Applications.Core/applications", "shop").String()
}

func (r *controlPlane) id(name string) core.ID {
	return core.GroupID("default").Resource(renderer.Type, name)
}

// put writes a container with extra JSON properties and returns the operation's warnings.
func (r *controlPlane) put(name, more string) string {
	r.t.Helper()
	properties := map[string]any{"application": r.application(), "container": map[string]any{"image": "registry.example.com/web:1"}}
	var given map[string]any
	if err := json.Unmarshal([]byte(more), &given); err != nil {
		r.t.Fatal(err)
	}
	maps.Copy(properties, given)
	a, err := r.api.Put(r.t.Context(), r.id(name), servertest.APIVersion, arm.Put{Resource: arm.Resource{Properties: properties}})
	if err == nil {
		err = r.api.Wait(r.t.Context(), a.Token)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	reported, err := r.api.Messages(r.t.Context(), radial.OperationName(a.Token), 0, false)
	if err != nil {
		r.t.Fatal(err)
	}
	var warnings []string
	for _, m := range reported {
		if strings.HasPrefix(m.Text, "warning: ") {
			warnings = append(warnings, m.Text)
		}
	}
	return strings.Join(warnings, "\n")
}

// The identity property of a rendered container has the same effect as the annotation of an adopted Deployment:
// the operator requests an identity and binds the ServiceAccount.
func TestRenderedContainerGetsAnIdentity(t *testing.T) {
	s := newFixture(t, nil)
	s.prepareProvider()()
	s.startOperator()
	r := s.startControlPlane()
	r.put("web", `{"identity":{"kind":"systemAssigned"}}`)

	report, d := s.waitReport("web", reasonReady)
	request := s.waitRequest("web-identity")
	diff := cmp.Diff(map[string]string{"serviceAccount": "web"}, request.Spec.Parameters)
	if diff != "" || request.Spec.Subject != (v1alpha1.Subject{Project: s.project, Service: "web"}) {
		t.Errorf("subject = %+v, want service web; parameters (-want +got):\n%s", request.Spec.Subject, diff)
	}
	if o := metav1.GetControllerOf(request); o == nil || o.Kind != "Deployment" || o.UID != d.UID {
		t.Errorf("request owner = %+v, want the Deployment", o)
	}
	if d.Spec.Template.Spec.ServiceAccountName != "web" || d.Annotations["radapp.io/enabled"] != "" ||
		report.Identity != request.Status.Outputs["identity"] {
		t.Errorf("got ServiceAccount %q, annotations %v, report %+v; want web, not adopted, with the provider's identity",
			d.Spec.Template.Spec.ServiceAccountName, d.Annotations, report)
	}
	bound := get(s, "web", &corev1.ServiceAccount{})
	if got := bound.Annotations["scripted.example/identity"]; got != "web" {
		t.Errorf("ServiceAccount annotations = %v, want the identity binding", bound.Annotations)
	}
	t.Run("an update preserves the binding", func(t *testing.T) {
		r.put("web", `{"identity":{"kind":"systemAssigned"},"container":{"image":"registry.example.com/web:2"}}`)
		if got := get(s, "web", &corev1.ServiceAccount{}); got.UID != bound.UID || got.Annotations["scripted.example/identity"] != "web" {
			t.Errorf("ServiceAccount annotations = %v, want the same object with its binding", got.Annotations)
		}
	})
	t.Run("removing the identity deletes the ServiceAccount", func(t *testing.T) {
		r.put("web", `{}`)
		s.waitDeleted(&corev1.ServiceAccountList{}, "web")
		s.waitDeployment("web", "not reported", func(d *appsv1.Deployment) bool {
			return d.Annotations[identity.AnnotationStatus] == "" && d.Spec.Template.Spec.ServiceAccountName == identity.DefaultAccount
		})
	})
}
