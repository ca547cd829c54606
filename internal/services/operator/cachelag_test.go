package operator

import (
	"context"
	"encoding/json"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
)

// snapshot is a client that reads fixed objects. It counts the reads and the deletions, and records the applied objects.
type snapshot struct {
	client.Client
	objects []client.Object
	reads   int
	applied []string
	deleted int
}

func (s *snapshot) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	s.reads++
	for _, o := range s.objects {
		if o.GetName() == key.Name && reflect.TypeOf(o) == reflect.TypeOf(into) {
			reflect.ValueOf(into).Elem().Set(reflect.ValueOf(o.DeepCopyObject()).Elem())
			return nil
		}
	}
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

func (s *snapshot) Apply(_ context.Context, o runtime.ApplyConfiguration, _ ...client.ApplyOption) error {
	raw, err := json.Marshal(o)
	if err != nil {
		return err
	}
	var u unstructured.Unstructured
	err = u.UnmarshalJSON(raw)
	s.applied = append(s.applied, u.GetKind()+"/"+u.GetName())
	return err
}

func (s *snapshot) Delete(context.Context, client.Object, ...client.DeleteOption) error {
	s.deleted++
	return nil
}

// laggingBase returns the dependencies of an operator whose cache has not yet seen the objects in unseen.
func laggingBase(settings cloud.Settings, cached []client.Object, unseen ...client.Object) (k *base, cache, live *snapshot) {
	cache, live = &snapshot{objects: cached}, &snapshot{objects: slices.Concat(cached, unseen)}
	log := slog.New(slog.DiscardHandler)
	return &base{Client: cache, live: live, applier: &applier{client: cache}, settings: settings, now: time.Now, log: log}, cache, live
}

func named(name string, o client.Object) client.Object {
	o.SetName(name)
	return o
}

// ownedBy returns o as an object of the service.
func ownedBy(s *v1alpha1.AnkkaService, o client.Object) client.Object {
	o.SetOwnerReferences(renderInput{Service: s}.serviceAccount(nil).GetOwnerReferences())
	return named(s.Name, o)
}

func syncService(t *testing.T, k *base, s *v1alpha1.AnkkaService) serviceSummary {
	t.Helper()
	p := &reconcileState{service: s, key: client.ObjectKeyFromObject(s), owner: ownerOf(v1alpha1.AnkkaServiceKind, s.ObjectMeta)}
	if err := (&serviceReconciler{k}).sync(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	return p.summary
}

var storageSettings = cloud.Settings{Provider: "scripted", Location: "Nowhere-1", ObjectStorage: true, Backups: true, NamePrefix: "acme"}

func TestServiceFindsNameConflictThatTheCacheHasNotSeen(t *testing.T) {
	stored := sampleService(withStorage)
	scaled := sampleService(withAllFields)
	account, deployment := ownedBy(scaled, &corev1.ServiceAccount{}), ownedBy(scaled, &appsv1.Deployment{})
	kubeService, autoscaler := ownedBy(scaled, &corev1.Service{}), ownedBy(scaled, &autoscalingv2.HorizontalPodAutoscaler{})
	for name, c := range map[string]struct {
		service *v1alpha1.AnkkaService
		cached  []client.Object
		foreign client.Object
	}{
		"a new service and a request":        {stored, nil, named("reports-bucket", &v1alpha1.CloudResource{})},
		"a new service and a Deployment":     {stored, nil, named("reports", &appsv1.Deployment{})},
		"a new service and a ServiceAccount": {scaled, nil, named("reports", &corev1.ServiceAccount{})},
		"a first identity and a request":     {stored, []client.Object{account, deployment}, named("reports-bucket", &v1alpha1.CloudResource{})},
		"a missing Deployment":               {scaled, []client.Object{account, kubeService, autoscaler}, named("reports", &appsv1.Deployment{})},
		"a missing Service":                  {scaled, []client.Object{account, deployment, autoscaler}, named("reports", &corev1.Service{})},
		"a missing autoscaler": {
			scaled, []client.Object{account, deployment, kubeService}, named("reports", &autoscalingv2.HorizontalPodAutoscaler{}),
		},
	} {
		t.Run(name, func(t *testing.T) {
			k, cache, _ := laggingBase(storageSettings, c.cached, c.foreign)
			if got := syncService(t, k, c.service); got.Gate != gateFailed || !strings.Contains(got.Detail, "already exists") {
				t.Errorf("gate = %v (%q), want a name conflict", got.Gate, got.Detail)
			}
			if len(c.cached) > 0 { // The service's own ServiceAccount may be applied again.
				cache.applied = slices.DeleteFunc(cache.applied, func(s string) bool { return s == "ServiceAccount/reports" })
			}
			if len(cache.applied) > 0 {
				t.Errorf("applied %v, want nothing", cache.applied)
			}
		})
	}
	t.Run("a service that has all its objects reads only the cache", func(t *testing.T) {
		k, _, live := laggingBase(storageSettings, []client.Object{account, deployment, kubeService, autoscaler})
		if got := syncService(t, k, scaled); got.Gate != gateOpen || live.reads > 0 {
			t.Errorf("gate = %v after %d reads from the API server, want an open gate and none", got.Gate, live.reads)
		}
	})
}

func TestObsoleteObjectIsDeletedUnlessItIsKept(t *testing.T) {
	for policy, want := range map[string]int{"": 1, "keep": 0} {
		s := sampleService(nil)
		autoscaler := ownedBy(s, &autoscalingv2.HorizontalPodAutoscaler{})
		autoscaler.SetAnnotations(map[string]string{"helm.sh/resource-policy": policy})
		k, cache, _ := laggingBase(storageSettings, []client.Object{autoscaler})
		if syncService(t, k, s); cache.deleted != want {
			t.Errorf("policy %q: got %d deletions, want %d", policy, cache.deleted, want)
		}
	}
}

// Services, projects and adopted Deployments all write their requests through a requester.
func TestRequestOfAnotherOwnerThatTheCacheHasNotSeenIsNotTakenOver(t *testing.T) {
	k, cache, _ := laggingBase(storageSettings, nil, named("reports-identity", &v1alpha1.CloudResource{}))
	s := sampleService(nil)
	q := requester{base: k, ctx: t.Context(), owner: ownerOf(v1alpha1.AnkkaServiceKind, s.ObjectMeta)}
	if got := q.ensure(identityRequest(subjectOf(&s.Spec), "reports")); got.Phase != v1alpha1.PhaseFailed || len(cache.applied) > 0 {
		t.Errorf("phase = %s after applying %v, want Failed and nothing applied", got.Phase, cache.applied)
	}
}

func TestProjectDoesNotTakeOverServiceAccountThatTheCacheHasNotSeen(t *testing.T) {
	project := &v1alpha1.AnkkaProject{Spec: v1alpha1.AnkkaProjectSpec{ProjectID: "shop"}}
	k, cache, _ := laggingBase(storageSettings, nil,
		named(v1alpha1.ServiceAccountName(v1alpha1.Subject{Project: "shop"}), &corev1.ServiceAccount{}))
	var got projectSummary
	err := (&projectReconciler{k}).applyAccount(t.Context(), client.ObjectKey{Namespace: "ankka-shop", Name: "shop"}, project, true, &got)
	if err != nil || got.Lifecycle != v1alpha1.LifecycleFailed || len(cache.applied) > 0 {
		t.Errorf("lifecycle = %q (%v) after applying %v, want Failed and nothing applied", got.Lifecycle, err, cache.applied)
	}
}
