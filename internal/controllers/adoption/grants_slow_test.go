//go:build integration && slow

package adoption

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	resourcetypes "github.com/radial-project/radial/internal/controlplane/model/manifest"
	renderer "github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	armrecipe "github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/granttest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// grantSystem is a system whose control plane runs real recipes in a stand-in for Azure, and reaches no cluster.
type grantSystem struct {
	*system
	azure *granttest.Azure
}

func prepareGrants(t *testing.T, roles ...string) *grantSystem {
	t.Parallel()
	w, azure := cluster(t), granttest.Start(t)
	plane := servertest.StartWith(t, func(o *server.Options) {
		resolver, store := scope.NewResolver(nil), o.Store
		o.Types, o.Loopback = resourcetypes.NewRegistry(resourcetypes.Builtin()...), true
		o.Recipes = recipe.NewEngine(authority.Unconfined, recipe.Options{
			Drivers: map[string]recipe.Driver{"template": armrecipe.New(armrecipe.Options{
				Fetcher: oci.New(oci.Options{AllowFiles: true}), Resolver: resolver, Now: time.Now, NewGUID: uuid.NewString,
			})},
			BuiltIn: renderer.Drivers(renderer.NewRenderer(renderer.RendererOptions{Resolver: resolver})),
			Clouds:  azure.Clouds, Canonical: o.Types.Canonical,
			Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
				r, _, err := store.Get(ctx, id)
				return r, err
			},
		})
	})
	s := &grantSystem{&system{
		testCluster: w, ns: w.Namespace(t, "grants"), server: plane, api: client.New(plane.URL, client.Options{}), now: time.Now,
	}, azure}
	s.allow(roles...)
	return s
}

func (s *grantSystem) allow(roles ...string) {
	s.server.Put(servertest.EnvironmentID("default"), servertest.APIVersion,
		string(marshal(map[string]any{"properties": s.azure.Environment("default", roles...)})))
}

func newAccount(ns, name string, annotations map[string]string) *corev1.ServiceAccount {
	return &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: name, Annotations: annotations}}
}

func (s *grantSystem) annotationsOf(t *testing.T, name string) map[string]string {
	t.Helper()
	account := newAccount(s.ns, name, nil)
	must(t, s.user.Get(t.Context(), kube.ObjectKeyFromObject(account), account))
	return account.Annotations
}

// clientID returns the identity that the pods of a Deployment select.
func (s *grantSystem) clientID(t *testing.T, d *appsv1.Deployment) string {
	t.Helper()
	return s.env(t, d.Spec.Template.Spec.Containers[0])[identity.ClientIDVariable]
}

// awaitHeld waits until a Deployment is held for a reason whose message has a text.
func (s *grantSystem) awaitHeld(t *testing.T, d *appsv1.Deployment, reason, text string) {
	t.Helper()
	s.awaitDeployment(t, d, "held with "+reason+": "+text, func(d *appsv1.Deployment) bool {
		c := parseStatus(d).ready()
		return d.Spec.Paused && statusIsCurrent(d) && c.Reason == reason && strings.Contains(c.Message, text)
	})
}

func (s *grantSystem) awaitNothingInAzure(t *testing.T) {
	t.Helper()
	wait.Until(t, "the identities and roles are deleted", func() bool { return len(s.azure.Leftovers()) == 0 })
}

func TestAdoptedDeploymentGetsAndLosesItsRoles(t *testing.T) {
	s := prepareGrants(t)
	tenant := s.Namespace(t, "tenant")
	s.startControllers(t, tenant)
	d := s.deployment(connect("files", "files"), runAs("web"))
	s.create(t, newAccount(s.ns, "web", map[string]string{"owner": "helm"}), s.recipe("files"), d)
	s.awaitHeld(t, d, radapp.ReasonGrantRefused, "radial env update default --allow-role '"+granttest.Stated+"'")

	assigning := make(chan struct{})
	assign := sync.OnceFunc(func() { close(assigning) })
	t.Cleanup(assign)
	s.azure.Before(func(c armtest.Call) {
		if c.Method == http.MethodPut && strings.Contains(c.Path, "/roleAssignments/") {
			<-assigning
		}
	})
	s.allow(granttest.Stated, granttest.Other)
	s.awaitHeld(t, d, radapp.ReasonGrantPending, granttest.Stated)
	s.startControllers(t, tenant) // A restart changes nothing.
	assign()
	s.awaitReady(t, d)
	d = s.awaitRolledOut(t, d)
	clientID, files := s.clientID(t, d), granttest.Account("files")
	if !s.azure.HasRole(clientID, granttest.Stated, files) || !hasLabel(&d.Spec.Template) || len(s.replicaSets(t, d)) != 1 ||
		s.annotationsOf(t, "web")[identity.AzureClientID] != clientID {
		t.Fatalf("want one rollout with the label, a bound ServiceAccount and the role; got %s\n%v", show(d), s.annotationsOf(t, "web"))
	}

	// The scope of the role Other includes this storage account, which is not the other tenant's.
	other := inNamespace(tenant, deployment(connect("x", files), set(radapp.AnnotationIAM+"x", granttest.Other), runAs("web")))
	s.create(t, newAccount(tenant, "web", nil), other)
	s.awaitHeld(t, other, radapp.ReasonGrantRefused, "belongs to another resource")

	// Old pods keep their role until the rollout has replaced them.
	slowly := func(seconds int32) change { return func(d *appsv1.Deployment) { d.Spec.MinReadySeconds = seconds } }
	s.update(t, d, unset(radapp.AnnotationConnection+"files"), connect("vault", s.azure.Vault),
		set(radapp.AnnotationIAM+"vault", granttest.Other), slowly(300))
	s.awaitReady(t, d)
	if s.reconcile(t, d); !s.azure.HasRole(clientID, granttest.Stated, files) || !s.azure.HasRole(clientID, granttest.Other, s.azure.Vault) ||
		len(identity.StatusOf(s.container(t, "web")).Replaced) != 1 {
		t.Errorf("Azure has %v during the rollout, want the old and the new role", s.azure.Leftovers())
	}
	s.update(t, d, slowly(0))
	wait.Until(t, "the old role is deleted", func() bool { return !s.azure.HasRole(clientID, granttest.Stated, files) })

	s.allow(granttest.Stated)
	s.awaitReason(t, d, radapp.ReasonGrantRefused)
	if s.azure.HasRole(clientID, granttest.Other, s.azure.Vault) {
		t.Error("the workload still has a role that the Owner has withdrawn")
	}
	s.allow(granttest.Other)
	if s.awaitReady(t, d); !s.azure.HasRole(clientID, granttest.Other, s.azure.Vault) {
		t.Error("the role has not returned after it was allowed again")
	}

	s.update(t, d, unset(radapp.AnnotationIAM+"vault"))
	s.awaitNothingInAzure(t)
	if d = s.awaitReady(t, d); hasLabel(&d.Spec.Template) || s.clientID(t, d) != "" || len(s.annotationsOf(t, "web")) != 1 {
		t.Errorf("want nothing of the identity, and the chart's annotation; got %s\n%v", show(d), s.annotationsOf(t, "web"))
	}
}

func TestUnusableServiceAccountsGetNoIdentity(t *testing.T) {
	s := prepareGrants(t, granttest.Other)
	s.startControllers(t)
	d := s.deployment(connect("vault", s.azure.Vault), set(radapp.AnnotationIAM+"vault", granttest.Other))
	s.create(t, d)
	s.awaitHeld(t, d, radapp.ReasonServiceAccountUnusable, "ServiceAccount default")
	s.awaitHeld(t, s.update(t, d, runAs("web")), radapp.ReasonServiceAccountUnusable, "does not exist")
	s.create(t, newAccount(s.ns, "web", map[string]string{identity.AzureClientID: "mine"}))
	s.awaitHeld(t, d, radapp.ReasonServiceAccountUnusable, "already has another identity")
	if left := s.azure.Leftovers(); len(left) > 0 || s.annotationsOf(t, "web")[identity.AzureClientID] != "mine" {
		t.Errorf("got %v in Azure and %v, want nothing and the user's identity", left, s.annotationsOf(t, "web"))
	}
}

func TestWorkloadsThatShareAServiceAccountKeepTheirOwnIdentities(t *testing.T) {
	s := prepareGrants(t, granttest.Other)
	s.startControllers(t)
	asks := []change{connect("vault", s.azure.Vault), set(radapp.AnnotationIAM+"vault", granttest.Other), runAs("app")}
	web, worker := s.deployment(asks...), s.deployment(asks...)
	worker.Name, worker.Spec.Selector.MatchLabels = "worker", map[string]string{"app": "worker"}
	worker.Spec.Template.Labels = worker.Spec.Selector.MatchLabels
	s.create(t, newAccount(s.ns, "app", nil), web)
	first := s.clientID(t, s.awaitReady(t, web))
	s.create(t, worker)
	worker = s.awaitReady(t, worker)
	second := s.clientID(t, worker)
	if first == second || s.annotationsOf(t, "app")[identity.AzureClientID] != first ||
		!meta.IsStatusConditionTrue(parseStatus(worker).Conditions, radapp.ConditionSharedServiceAccount) {
		t.Fatalf("want two identities, the account bound to the first, and a warning; got %s", show(worker))
	}
	must(t, s.user.Delete(t.Context(), web))
	wait.Until(t, "the first identity is deleted", func() bool { return len(s.azure.Leftovers()) == 3 })
	if !s.azure.HasRole(second, granttest.Other, s.azure.Vault) {
		t.Error("the remaining workload has lost its role")
	}
	s.update(t, worker, set(radapp.AnnotationEnabled, "false"))
	s.awaitNothingInAzure(t)
	s.awaitDeployment(t, worker, "without the label", func(d *appsv1.Deployment) bool { return !hasLabel(&d.Spec.Template) })
	if left := s.annotationsOf(t, "app"); len(left) > 0 {
		t.Errorf("the ServiceAccount still has %v", left)
	}
}

func TestJobHasItsRoleUntilItFinishes(t *testing.T) {
	s := prepareGrants(t, granttest.Other)
	s.startControllers(t)
	job := jobKind.parse(t, s.ns, "", plainPod).(*batchv1.Job)
	job.Annotations = map[string]string{radapp.AnnotationConnection + "vault": s.azure.Vault, radapp.AnnotationIAM + "vault": granttest.Other}
	job.Spec.Template.Spec.ServiceAccountName = "migrate"
	s.create(t, newAccount(s.ns, "migrate", nil), job)
	job = await(t, s.user, &batchv1.JobList{}, kube.ObjectKeyFromObject(job), "released", func(j *batchv1.Job) bool {
		return observe(j).pause == notPaused
	})
	if !hasLabel(&job.Spec.Template) {
		t.Errorf("the Job was released with the labels %v", job.Spec.Template.Labels)
	}
	must(t, s.user.Patch(t.Context(), job, kube.RawPatch(types.MergePatchType, []byte(`{"spec":{"activeDeadlineSeconds":1}}`))))
	s.awaitNothingInAzure(t)
	wait.Until(t, "the ServiceAccount is free for the next Job", func() bool { return len(s.annotationsOf(t, "migrate")) == 0 })
}

func runAs(account string) change {
	return func(d *appsv1.Deployment) { d.Spec.Template.Spec.ServiceAccountName = account }
}

func TestWorkloadKeepsItsIdentityButGainsNoRoleWhileTheServerIsDown(t *testing.T) {
	s := prepareGrants(t, granttest.Stated, granttest.Other)
	s.startControllers(t)
	d := s.deployment(connect("files", "files"), runAs("web"))
	s.create(t, newAccount(s.ns, "web", nil), s.recipe("files"), d)
	before := observe(s.awaitReady(t, d))

	s.server.Stop()
	s.startControllers(t)
	if after := observe(s.awaitReady(t, s.update(t, d, image("2")))); after.dataHash != before.dataHash || !hasLabel(after.template) {
		t.Errorf("the new image lacks the earlier data or identity: %s", marshal(after.template))
	}

	s.update(t, d, set(radapp.AnnotationIAM+"files", granttest.Other))
	s.awaitHeld(t, d, radapp.ReasonServerUnavailable, "cannot reach")
}
