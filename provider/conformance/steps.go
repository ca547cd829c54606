package conformance

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/provider/scripted"
)

// T is the state of a running scenario.
type T struct {
	*World
	ctx context.Context

	mu              sync.Mutex
	failures, skips []string
	// steps counts the successful waits for the provider.
	steps int
	// secrets lists values that must not appear in any status.
	secrets []string
	// forged contains the requests whose status was written by the scenario.
	forged     map[string]bool
	namespaces []*history
}

type abort struct{}

func (t *T) do(f func(*T)) {
	defer func() {
		if p := recover(); p != nil {
			if _, ok := p.(abort); !ok {
				panic(p)
			}
		}
	}()
	f(t)
}

// errorf records a failed check.
func (t *T) errorf(format string, args ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if f := fmt.Sprintf(format, args...); !slices.Contains(t.failures, f) {
		t.failures = append(t.failures, f)
	}
}

func (t *T) fatalf(format string, args ...any) {
	t.errorf(format, args...)
	panic(abort{})
}

// must aborts the scenario if one of its own operations failed.
func (t *T) must(err error) {
	if err != nil {
		t.fatalf("cannot run the scenario: %v", err)
	}
}

// scriptedOrSkip returns the scripted provider. If there is none, it records the step as skipped.
func (t *T) scriptedOrSkip(step string) (*Scripted, bool) {
	if t.Scripted == nil {
		t.skips = append(t.skips, step)
		return nil, false
	}
	return t.Scripted, true
}

// project creates a project with a unique id.
func (t *T) project() string {
	id := "c" + strings.ToLower(rand.Text()[:9])
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.Namespace(id)}}
	t.must(t.Client.Create(t.ctx, ns))
	t.namespaces = append(t.namespaces, t.observe(ns.Name))
	t.must(t.Client.Create(t.ctx, &v1alpha1.AnkkaProject{
		ObjectMeta: metav1.ObjectMeta{Name: id, Namespace: ns.Name}, Spec: v1alpha1.AnkkaProjectSpec{ProjectID: id},
	}))
	return id
}

// subject is the subject of requests, with the reference to their owner.
type subject struct {
	v1alpha1.Subject
	owner metav1.OwnerReference
}

func (s subject) namespace() string { return v1alpha1.Namespace(s.Project) }

func reference(apiVersion, kind, name string, uid types.UID) metav1.OwnerReference {
	yes := true
	return metav1.OwnerReference{APIVersion: apiVersion, Kind: kind, Name: name, UID: uid, Controller: &yes, BlockOwnerDeletion: &yes}
}

// service creates a service in a project.
func (t *T) service(project, name string) subject {
	s := &v1alpha1.AnkkaService{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: v1alpha1.Namespace(project)},
		Spec: v1alpha1.AnkkaServiceSpec{ProjectID: project, ServiceName: name, Generation: 1, Image: "registry.invalid/none"}}
	t.must(t.Client.Create(t.ctx, s))
	return subject{
		v1alpha1.Subject{Project: project, Service: name}, reference(v1alpha1.GroupVersion.String(), v1alpha1.AnkkaServiceKind, name, s.UID),
	}
}

// workload creates a Deployment without replicas to represent an adopted workload. It must exist, or its
// requests would be garbage-collected.
func (t *T) workload(project, name string) subject {
	labels := map[string]any{"app": name}
	d := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "apps/v1", "kind": "Deployment", "metadata": map[string]any{"name": name, "namespace": v1alpha1.Namespace(project)},
		"spec": map[string]any{"replicas": int64(0), "selector": map[string]any{"matchLabels": labels}, "template": map[string]any{
			"metadata": map[string]any{"labels": labels},
			"spec":     map[string]any{"containers": []any{map[string]any{"name": "c", "image": "registry.invalid/none"}}}}},
	}}
	t.must(t.Client.Create(t.ctx, d))
	return subject{v1alpha1.Subject{Project: project, Service: name}, reference("apps/v1", "Deployment", name, d.GetUID())}
}

// projectSubject returns the subject for a project's own requests.
func (t *T) projectSubject(project string) subject {
	p := &v1alpha1.AnkkaProject{}
	t.must(t.Client.Get(t.ctx, client.ObjectKey{Namespace: v1alpha1.Namespace(project), Name: project}, p))
	return subject{v1alpha1.Subject{Project: project}, reference(v1alpha1.GroupVersion.String(), v1alpha1.AnkkaProjectKind, project, p.UID)}
}

// request describes a CloudResource as the operator would write it.
type request struct {
	subject
	name, provider, kind string
	parameters           map[string]string
	generation           int64
	annotations          map[string]string
	// otherNamespace, if set, is used instead of the namespace of the subject's project.
	otherNamespace string
}

func (r *request) namespace() string { return cmp.Or(r.otherNamespace, r.subject.namespace()) }

func (t *T) request(s subject, kind string, parameters map[string]string) *request {
	secret := ""
	if kind == v1alpha1.KindSecretSync {
		secret, _ = strings.CutSuffix(parameters[v1alpha1.ParamSecretName], v1alpha1.SyncedSecretEnding)
	}
	name, err := v1alpha1.RequestName(s.Subject, kind, secret)
	if err != nil {
		name = v1alpha1.ServiceRequestName(s.Service, kind)
	}
	r := &request{subject: s, name: name, provider: t.Settings.Provider, kind: kind, parameters: parameters}
	if kind == v1alpha1.KindBucketCredential {
		r.generation = 1
	}
	return r
}

// apply writes the request as the operator does.
func (t *T) apply(r *request) {
	o := &v1alpha1.CloudResource{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.CloudResourceKind},
		ObjectMeta: metav1.ObjectMeta{Name: r.name, Namespace: r.namespace(), Annotations: r.annotations},
		Spec: v1alpha1.CloudResourceSpec{
			Provider: r.provider, Kind: r.kind, Subject: r.Subject, Parameters: r.parameters, CredentialGeneration: r.generation,
		},
	}
	if r.owner.Kind != "" {
		o.OwnerReferences = []metav1.OwnerReference{r.owner}
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	t.must(err)
	delete(fields, "status")
	config := client.ApplyConfigurationFromUnstructured(&unstructured.Unstructured{Object: fields})
	t.must(t.Client.Apply(t.ctx, config, client.FieldOwner(v1alpha1.FieldManagerOperator), client.ForceOwnership))
}

func (t *T) history(namespace string) *history {
	for _, h := range t.namespaces {
		if h.namespace == namespace {
			return h
		}
	}
	t.fatalf("namespace %s was not created by this scenario", namespace)
	return nil
}

// await waits until a request satisfies cond, and returns it.
func (t *T) await(r *request, what string, cond func(*v1alpha1.CloudResource) bool) *v1alpha1.CloudResource {
	h := t.history(r.namespace())
	timer := time.NewTimer(t.Limit)
	defer timer.Stop()
	for {
		h.mu.Lock()
		changed := h.changed
		var last *v1alpha1.CloudResource
		if s := h.states[r.name]; len(s) > 0 {
			last = s[len(s)-1]
		}
		h.mu.Unlock()
		if last != nil && cond(last) {
			t.steps++
			return last
		}
		select {
		case <-changed:
		case <-t.ctx.Done():
			t.fatalf("cancelled while waiting for the request to be %s", what)
		case <-timer.C:
			reported := "nothing"
			if last != nil {
				reported = fmt.Sprintf("%s at generation %d of %d: %s", last.Status.Phase, last.Status.ObservedGeneration,
					last.Generation, last.Status.Detail)
			}
			t.fatalf("after %s, request %s is not %s; last observed: %s", t.Limit, r.name, what, reported)
		}
	}
}

// awaitResult waits until the request's current generation is fulfilled or Failed.
func (t *T) awaitResult(r *request) *v1alpha1.CloudResource {
	var live v1alpha1.CloudResource
	t.must(t.Client.Get(t.ctx, client.ObjectKey{Namespace: r.namespace(), Name: r.name}, &live))
	return t.await(r, "fulfilled or Failed", func(o *v1alpha1.CloudResource) bool {
		return o.UID == live.UID && o.Generation >= live.Generation && o.Status.ObservedGeneration == o.Generation &&
			o.Status.Phase != "" && o.Status.Phase != v1alpha1.PhaseWaiting
	})
}

// expectReady applies a request and checks that it is fulfilled.
func (t *T) expectReady(r *request) *v1alpha1.CloudResource {
	t.apply(r)
	o := t.awaitResult(r)
	if !o.Status.Phase.Done() {
		t.fatalf("request %s is %s: %s", r.name, o.Status.Phase, o.Status.Detail)
	}
	return o
}

// expectFailed applies a request and checks that it fails with a detail that contains want. External providers
// are tested against these phrases, so they must not change.
func (t *T) expectFailed(r *request, want string) *v1alpha1.CloudResource {
	t.apply(r)
	o := t.awaitResult(r)
	switch {
	case o.Status.Phase != v1alpha1.PhaseFailed:
		t.errorf("request %s is %s, not Failed", r.name, o.Status.Phase)
	case !strings.Contains(o.Status.Detail, want):
		t.errorf("request %s is Failed with %q, which does not contain %q", r.name, o.Status.Detail, want)
	}
	return o
}

// identity returns the subject's identity request.
func (t *T) identity(s subject) *request {
	return t.request(s, v1alpha1.KindIdentity, map[string]string{v1alpha1.ParamServiceAccount: v1alpha1.ServiceAccountName(s.Subject)})
}

func (t *T) bucket(s subject) *request {
	purpose := cloud.BucketPurpose(s.Subject)
	p, err := v1alpha1.BucketAsk{Purpose: purpose, Location: t.Settings.Location, NamePrefix: t.NamePrefix}.Parameters()
	t.must(err)
	return t.request(s, v1alpha1.KindBucket, p)
}

func (t *T) credential(s subject, identity, bucket string) *request {
	return t.request(s, v1alpha1.KindBucketCredential, map[string]string{
		v1alpha1.ParamIdentity: identity, v1alpha1.ParamBucket: bucket, v1alpha1.ParamSecretName: v1alpha1.StorageSecretName(s.Subject)})
}

// prepareCredential provisions the identity and bucket, and returns the credential request without applying it.
func (t *T) prepareCredential(s subject) *request {
	i, b := t.identity(s), t.bucket(s)
	t.apply(i)
	t.apply(b)
	io, bo := t.awaitResult(i), t.awaitResult(b)
	if !io.Status.Phase.Done() || !bo.Status.Phase.Done() {
		t.fatalf("identity is %s (%s), bucket %s (%s)", io.Status.Phase, io.Status.Detail, bo.Status.Phase, bo.Status.Detail)
	}
	return t.credential(s, io.Status.Outputs[v1alpha1.OutputIdentity], bo.Status.Outputs[v1alpha1.OutputBucket])
}

// secret reads a Secret with the suite's permissions and records its values, which must not appear in any
// status.
func (t *T) secret(namespace, name string) *corev1.Secret {
	s := &corev1.Secret{}
	if err := t.Client.Get(t.ctx, client.ObjectKey{Namespace: namespace, Name: name}, s); apierrors.IsNotFound(err) {
		return nil
	} else if err != nil {
		t.must(err)
	}
	for _, v := range s.Data {
		if len(v) >= 8 {
			t.secrets = append(t.secrets, string(v), base64.StdEncoding.EncodeToString(v))
		}
	}
	return s
}

// keyPair returns the credential in a Secret.
func keyPair(s *corev1.Secret) (access, secret string) {
	if s == nil {
		return "", ""
	}
	return string(s.Data[v1alpha1.EntryAccessKey]), string(s.Data[v1alpha1.EntrySecretKey])
}

// records returns a project's events of one type from the scripted account.
func (s *Scripted) records(project, event string) []scripted.Record {
	var out []scripted.Record
	for _, r := range s.Account.Records() {
		if r.Subject.Project == project && r.Event == event {
			out = append(out, r)
		}
	}
	return out
}

// finish checks every observed request state and the provider's output and API calls, and then cleans up.
func (t *T) finish() {
	for _, h := range t.namespaces {
		h.stop()
		h.mu.Lock()
		for name, states := range h.states {
			var before *v1alpha1.CloudResource
			for _, o := range states {
				t.checkInvariants(name, before, o)
				before = o
			}
		}
		h.mu.Unlock()
	}
	if s := t.Scripted; s != nil {
		text := s.Output()
		for _, v := range t.secrets {
			if strings.Contains(text, v) {
				t.errorf("the provider's logs or metrics contain a secret value")
			}
		}
		for _, h := range t.namespaces {
			for _, c := range s.Audit.Calls("/namespaces/" + h.namespace + "/") {
				if !isPermitted(c) {
					t.errorf("the provider sent %s %s, which it is not permitted to send", c.Method, c.Path)
				}
			}
		}
	}
	if t.Keep {
		return
	}
	for _, h := range t.namespaces {
		_ = t.Client.Delete(t.ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: h.namespace}})
	}
}

// isPermitted reports whether a provider may make the call.
func isPermitted(c APICall) bool {
	parts := strings.Split(strings.Trim(c.Path, "/"), "/")
	resource, last := "", parts[len(parts)-1]
	for i, p := range parts {
		if p == "namespaces" && i+2 < len(parts) {
			resource = parts[i+2]
		}
	}
	switch resource {
	case "cloudresources":
		return c.Method == "GET" || last == "status" && (c.Method == "PUT" || c.Method == "PATCH")
	case "secrets":
		return c.Method == "POST" && last == "secrets" || c.Method == "PATCH" && last != "secrets"
	}
	return false
}

// checkInvariants checks the rules that apply to every state of every request.
func (t *T) checkInvariants(name string, before, o *v1alpha1.CloudResource) {
	st := o.Status
	// The journal is not part of the result and may be written at any time.
	answer := func(st v1alpha1.CloudResourceStatus) v1alpha1.CloudResourceStatus {
		st.Credentials, st.CheckedAt = nil, nil
		return st
	}
	reported := before == nil && st.Phase != "" ||
		before != nil && before.UID == o.UID && !equality.Semantic.DeepEqual(answer(before.Status), answer(st))
	if reported && st.ObservedGeneration < o.Generation {
		t.errorf("request %s has phase %s at observedGeneration %d, written while the generation is %d", name, st.Phase,
			st.ObservedGeneration, o.Generation)
	}
	if st.Phase == "" || o.Spec.Provider != t.Settings.Provider {
		return
	}
	if len(st.Detail) > v1alpha1.MaxDetail || v1alpha1.Clean(st.Detail) != st.Detail {
		t.errorf("request %s has a detail of %d bytes that is too long or contains unprintable characters", name, len(st.Detail))
	}
	if st.ProviderVersion == "" {
		t.errorf("request %s has no providerVersion in its status", name)
	}
	if st.Phase.Done() {
		if !t.forged[name] && (st.Account != t.Settings.Account || st.Location != t.Settings.Location) {
			t.errorf("request %s is %s in account %q and location %q", name, st.Phase, st.Account, st.Location)
		}
		if err := v1alpha1.CheckOutputs(o.Spec.Kind, st.Outputs); err != nil {
			t.errorf("request %s: %v", name, err)
		}
		if st.Recovered != (st.Phase == v1alpha1.PhaseRecovered) {
			t.errorf("request %s is %s with recovered %v", name, st.Phase, st.Recovered)
		}
	}
	if st.Phase == v1alpha1.PhaseFailed && st.Detail == "" {
		t.errorf("request %s is Failed without a detail", name)
	}
	for _, v := range t.secrets {
		if strings.Contains(fmt.Sprintf("%+v", st), v) {
			t.errorf("request %s has a secret value in its status", name)
		}
	}
}
