//go:build integration

package ankka_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// createService creates a service to own requests, as the control plane would.
func createService(t *testing.T, w *ankkatest.Env, name string) *v1alpha1.AnkkaService {
	t.Helper()
	s := &v1alpha1.AnkkaService{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: v1alpha1.Namespace(project)},
		Spec:       v1alpha1.AnkkaServiceSpec{ProjectID: project, ServiceName: name, Generation: 1, Image: "registry.test/" + name},
	}
	if err := w.Admin.Create(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	return s
}

func newRequest(s *v1alpha1.AnkkaService, kind string) *unstructured.Unstructured {
	name, err := v1alpha1.RequestName(v1alpha1.Subject{Project: project, Service: s.Name}, kind, "")
	if err != nil {
		name = s.Name + "-" + kind
	}
	u := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.CloudResourceKind,
		"metadata": map[string]any{
			"name": name, "namespace": s.Namespace,
			"ownerReferences": []any{map[string]any{"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.AnkkaServiceKind,
				"name": s.Name, "uid": string(s.UID), "controller": true, "blockOwnerDeletion": true}},
		},
		"spec": map[string]any{
			"provider": "scripted", "kind": kind,
			"subject":    map[string]any{"project": project, "service": s.Name},
			"parameters": map[string]any{"serviceAccount": s.Name},
		},
	}}
	if kind == v1alpha1.KindBucketCredential {
		u.Object["spec"].(map[string]any)["credentialGeneration"] = int64(1)
	}
	return u
}

func apply(ctx context.Context, k client.Client, u *unstructured.Unstructured, opts ...client.ApplyOption) error {
	u = u.DeepCopy()
	return k.Apply(ctx, client.ApplyConfigurationFromUnstructured(u),
		append([]client.ApplyOption{client.FieldOwner(v1alpha1.FieldManagerOperator), client.ForceOwnership}, opts...)...)
}

// The API server rejects malformed requests, but leaves unknown kinds and parameters to the provider.
func TestSchemaRejectsMalformedRequests(t *testing.T) {
	w := cluster(t)
	operator := ankkatest.Connect(t, w.ConfigFor(t, operatorUser))
	s := createService(t, w, "schema")
	set := func(kind string, at string, v any) *unstructured.Unstructured {
		u := newRequest(s, kind)
		if v == nil {
			unstructured.RemoveNestedField(u.Object, strings.Split(at, ".")...)
		} else if err := unstructured.SetNestedField(u.Object, v, strings.Split(at, ".")...); err != nil {
			t.Fatal(err)
		}
		return u
	}
	for _, c := range []struct {
		name string
		u    *unstructured.Unstructured
		want string // This is part of the error, or empty if the request is accepted.
	}{
		{"identity", newRequest(s, v1alpha1.KindIdentity), ""},
		{"credential", newRequest(s, v1alpha1.KindBucketCredential), ""},
		{"unknown kind", newRequest(s, "a-kind-of-tomorrow"), ""},
		{"unknown parameter", set(v1alpha1.KindIdentity, "spec.parameters.colour", "blue"), ""},
		{"numeric parameter", set(v1alpha1.KindIdentity, "spec.parameters.n", int64(1)), "string"},
		{"boolean parameter", set(v1alpha1.KindIdentity, "spec.parameters.b", true), "string"},
		{"list parameter", set(v1alpha1.KindIdentity, "spec.parameters.l", []any{"a"}), "string"},
		{"unknown field", set(v1alpha1.KindIdentity, "spec.colour", "blue"), "colour"},
		{"no provider", set(v1alpha1.KindIdentity, "spec.provider", nil), "provider"},
		{"no kind", set(v1alpha1.KindIdentity, "spec.kind", nil), "kind"},
		{"no subject", set(v1alpha1.KindIdentity, "spec.subject", nil), "subject"},
		{"generation on an identity", set(v1alpha1.KindIdentity, "spec.credentialGeneration", int64(1)),
			"only allowed for kind bucket-credential"},
		{"no generation", set(v1alpha1.KindBucketCredential, "spec.credentialGeneration", nil), "needs a credentialGeneration"},
		{"generation as a string", set(v1alpha1.KindBucketCredential, "spec.credentialGeneration", "1"), "numeric"},
		{"service request with a dot", set(v1alpha1.KindIdentity, "metadata.name", "schema.identity"), "without a dot"},
		{"project request without a dot", set(v1alpha1.KindIdentity, "spec.subject.service", nil), "without a dot"},
	} {
		err := apply(t.Context(), operator, c.u, client.DryRunAll)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
	// The kind and subject are immutable, and the generation cannot decrease.
	u := newRequest(s, v1alpha1.KindBucketCredential)
	u.Object["spec"].(map[string]any)["credentialGeneration"] = int64(3)
	if err := apply(t.Context(), operator, u); err != nil {
		t.Fatal(err)
	}
	for want, change := range map[string]func(map[string]any){
		"kind is immutable":    func(m map[string]any) { m["kind"] = "identity"; delete(m, "credentialGeneration") },
		"subject is immutable": func(m map[string]any) { m["subject"] = map[string]any{"project": project, "service": "other"} },
		"cannot decrease":      func(m map[string]any) { m["credentialGeneration"] = int64(2) },
	} {
		c := u.DeepCopy()
		change(c.Object["spec"].(map[string]any))
		if err := apply(t.Context(), operator, c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	u.Object["spec"].(map[string]any)["provider"] = "other"
	if err := apply(t.Context(), operator, u); err != nil {
		t.Errorf("changing the provider: %v", err)
	}
}

// The operator writes only the spec and the provider only the status, which does not raise the generation.
func TestSpecAndStatusHaveSeparateWriters(t *testing.T) {
	w := cluster(t)
	operator, provider := ankkatest.Connect(t, w.ConfigFor(t, operatorUser)), ankkatest.Connect(t, w.ConfigFor(t, providerUser))
	s := createService(t, w, "halves")
	u := newRequest(s, v1alpha1.KindBucketCredential)
	if err := apply(t.Context(), operator, u); err != nil {
		t.Fatal(err)
	}
	r := &v1alpha1.CloudResource{}
	key := client.ObjectKeyFromObject(u)
	if err := provider.Get(t.Context(), key, r); err != nil {
		t.Fatal(err)
	}
	at := v1alpha1.ReportTime(time.Now())
	full := v1alpha1.CloudResourceStatus{
		ObservedGeneration: 1, Phase: v1alpha1.PhaseReady, Detail: "done", Recovered: true, Account: "acme", Location: "Here",
		ProviderVersion:      "scripted 0.1.0",
		CredentialGeneration: 1, CredentialReportedAt: &at, Outputs: map[string]string{"secretName": "halves-cloud-storage"},
		ReportedAt: &at, CheckedAt: &at,
		Credentials: []v1alpha1.CredentialEntry{
			{ID: "k0", Generation: 1, State: v1alpha1.CredentialUnused, Since: at},
			{ID: "k1", Generation: 1, State: v1alpha1.CredentialInPlace, Since: at},
			{ID: "k2", State: v1alpha1.CredentialOffered, Since: at}, {ID: "k3", State: v1alpha1.CredentialRetiring, Since: at}},
	}
	for _, phase := range []v1alpha1.Phase{v1alpha1.PhaseWaiting, v1alpha1.PhaseRecovered, v1alpha1.PhaseFailed, v1alpha1.PhaseReady} {
		r.Status = *full.DeepCopy()
		r.Status.Phase = phase
		if err := provider.Status().Update(t.Context(), r); err != nil {
			t.Fatalf("writing phase %s: %v", phase, err)
		}
	}
	if r.Generation != 1 || r.Status.Phase != v1alpha1.PhaseReady {
		t.Errorf("got generation %d and phase %s, want 1 and Ready", r.Generation, r.Status.Phase)
	}
	if err := operator.Get(t.Context(), key, r); err != nil || !equality.Semantic.DeepEqual(r.Status, full) {
		t.Errorf("read back %+v, %v; want %+v", r.Status, err, full)
	}
	for _, phase := range []v1alpha1.Phase{"Done", "ready", "Provisioned"} {
		c := r.DeepCopy()
		c.Status.Phase = phase
		if err := provider.Status().Update(t.Context(), c); !apierrors.IsInvalid(err) {
			t.Errorf("phase %q: got %v, want Invalid", phase, err)
		}
	}
	// Claiming a request relies on stale writes being rejected.
	old := r.DeepCopy()
	r.Status.Detail = "newer"
	if err := provider.Status().Update(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	if err := provider.Status().Update(t.Context(), old); !apierrors.IsConflict(err) {
		t.Errorf("stale status write: got %v, want Conflict", err)
	}
	for what, err := range map[string]error{
		"the operator writes a status": operator.Status().Patch(t.Context(), r.DeepCopy(),
			client.RawPatch("application/merge-patch+json", []byte(`{"status":{"phase":"Ready"}}`))),
		"the operator deletes a request": operator.Delete(t.Context(), r.DeepCopy()),
		"the provider writes a spec": provider.Patch(t.Context(), r.DeepCopy(),
			client.RawPatch("application/merge-patch+json", []byte(`{"spec":{"provider":"x"}}`))),
		"the provider deletes a request": provider.Delete(t.Context(), r.DeepCopy()),
		"the provider creates a request": provider.Create(t.Context(),
			&v1alpha1.CloudResource{ObjectMeta: metav1.ObjectMeta{Name: "x-bucket", Namespace: r.Namespace}}),
	} {
		if !apierrors.IsForbidden(err) {
			t.Errorf("%s: got %v, want Forbidden", what, err)
		}
	}
	// The operator cannot set the status through the main resource.
	c := u.DeepCopy()
	c.Object["status"] = map[string]any{"phase": "Failed"}
	if err := apply(t.Context(), operator, c); err != nil && !apierrors.IsInvalid(err) && !strings.Contains(err.Error(), "status") {
		t.Errorf("applying a status: got %v, want it ignored or rejected as invalid", err)
	}
	if err := operator.Get(t.Context(), key, r); err != nil || r.Status.Phase != v1alpha1.PhaseReady {
		t.Errorf("the operator wrote phase %s, %v", r.Status.Phase, err)
	}
}

// A request is deleted with its owner, but its Secret is not.
func TestRequestIsDeletedWithOwner(t *testing.T) {
	w := cluster(t)
	operator, provider := ankkatest.Connect(t, w.ConfigFor(t, operatorUser)), ankkatest.Connect(t, w.ConfigFor(t, providerUser))
	s := createService(t, w, "owned")
	u := newRequest(s, v1alpha1.KindBucketCredential)
	if err := apply(t.Context(), operator, u); err != nil {
		t.Fatalf("applying a request with blockOwnerDeletion: %v", err)
	}
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: "owned-cloud-storage", Namespace: s.Namespace},
		StringData: map[string]string{v1alpha1.EntryAccessKey: "a"},
	}
	if err := provider.Create(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	watch, err := w.Admin.Watch(t.Context(), &v1alpha1.CloudResourceList{}, client.InNamespace(s.Namespace),
		client.MatchingFields{"metadata.name": u.GetName()})
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Stop()
	if err := w.Admin.Delete(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	for end := time.After(wait.Timeout); ; {
		select {
		case e := <-watch.ResultChan():
			if e.Type == "DELETED" {
				if err := w.Admin.Get(t.Context(), client.ObjectKeyFromObject(secret), secret); err != nil {
					t.Errorf("the Secret was deleted with the request: %v", err)
				}
				return
			}
		case <-end:
			t.Fatal("the request outlives its owner")
		}
	}
}

// A project member sets the credential generation, and the control plane's applies leave it unchanged.
func TestApplyPreservesCredentialGeneration(t *testing.T) {
	w := cluster(t)
	spec := map[string]any{"projectId": project, "serviceName": "rotated", "generation": int64(1), "image": "registry.test/a"}
	u := &unstructured.Unstructured{Object: map[string]any{"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.AnkkaServiceKind,
		"metadata": map[string]any{"name": "rotated", "namespace": v1alpha1.Namespace(project)}, "spec": spec}}
	project := func(generation int64) {
		t.Helper()
		spec["generation"] = generation
		err := w.Admin.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(u.DeepCopy()),
			client.FieldOwner(v1alpha1.FieldManagerControlPlane), client.ForceOwnership)
		if err != nil {
			t.Fatal(err)
		}
	}
	patch := func(n int) error {
		return w.Admin.Patch(t.Context(), u.DeepCopy(),
			client.RawPatch("application/merge-patch+json", fmt.Appendf(nil, `{"spec":{"storageCredentialGeneration":%d}}`, n)))
	}
	project(1)
	s := &v1alpha1.AnkkaService{}
	get := func() int64 {
		t.Helper()
		if err := w.Admin.Get(t.Context(), client.ObjectKeyFromObject(u), s); err != nil {
			t.Fatal(err)
		}
		return s.Spec.CredentialGeneration()
	}
	if got := get(); got != 1 || s.Spec.StorageCredentialGeneration != nil {
		t.Errorf("got default generation %d, want 1", got)
	}
	if err := patch(2); err != nil {
		t.Fatal(err)
	}
	for n := range int64(3) {
		project(n + 2)
		if got := get(); got != 2 || s.Spec.Generation != n+2 {
			t.Errorf("after apply %d the credential generation is %d, want 2", s.Spec.Generation, got)
		}
	}
	if err := patch(1); !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), "cannot decrease") {
		t.Errorf("lowering the generation: got %v, want Invalid", err)
	}
}

func TestSchemaRejectsInvalidServicesAndProjects(t *testing.T) {
	w := cluster(t)
	ns := v1alpha1.Namespace(project)
	service := func(change map[string]any) *unstructured.Unstructured {
		spec := map[string]any{"projectId": project, "serviceName": "good", "generation": int64(1), "image": "i"}
		maps.Copy(spec, change)
		return &unstructured.Unstructured{Object: map[string]any{"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.AnkkaServiceKind,
			"metadata": map[string]any{"name": "good", "namespace": ns}, "spec": spec}}
	}
	proj := func(id string, change map[string]any) *unstructured.Unstructured {
		spec := map[string]any{"projectId": id}
		maps.Copy(spec, change)
		return &unstructured.Unstructured{Object: map[string]any{"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.AnkkaProjectKind,
			"metadata": map[string]any{"name": id, "namespace": ns}, "spec": spec}}
	}
	env := func(e map[string]any) map[string]any { return map[string]any{"env": []any{e}} }
	for _, c := range []struct {
		u    *unstructured.Unstructured
		want string
	}{
		{service(nil), ""},
		{service(map[string]any{"http": true, "port": int64(8080), "paused": true, "database": "none", "provisionObjectStorage": true,
			"exposeObjectStorage":  true,
			"objectStorageOrigins": []any{"https://a.test"}, "objectStorageVersionAgeDays": int64(30), "objectStorageVersioning": true,
			"objectStorageSoftDeleteDays": int64(7),
			"storageCredentialGeneration": int64(2), "resources": map[string]any{
				"cpu": "100m", "memory": "128Mi", "autoscaling": map[string]any{"minInstances": int64(1), "maxInstances": int64(3)},
			},
			"env": []any{map[string]any{"name": "A", "value": ""}, map[string]any{"name": "B", "secretName": "s", "secretKey": "k"}}}), ""},
		{service(map[string]any{"serviceName": "other"}), "must equal spec.serviceName"},
		{service(map[string]any{"exposeObjectStorage": true}), "needs provisionObjectStorage"},
		{service(map[string]any{"account": "x"}), "account"},
		{service(map[string]any{"storageCredentialGeneration": int64(0)}), "greater than or equal to 1"},
		{service(env(map[string]any{"name": "A", "value": "v", "secretName": "s", "secretKey": "k"})), "must have either a value"},
		{service(env(map[string]any{"name": "A", "secretName": "s"})), "must have either a value"},
		{service(map[string]any{
			"resources": map[string]any{"autoscaling": map[string]any{"minInstances": int64(3), "maxInstances": int64(2)}},
		}), "at least minInstances"},
		{proj("good", map[string]any{"organization": "acme", "displayName": "Good", "backups": true, "keyring": true,
			"backupCredentialGeneration": int64(1),
			"secrets":                    []any{map[string]any{"name": "stripe", "entries": []any{"KEY"}, "entryGeneration": int64(1)}}}), ""},
		{proj("cloud-provider", nil), "is reserved"},
		{proj("platform", nil), "is reserved"},
		{proj(strings.Repeat("p", 58), nil), "57"},
		{proj("good", map[string]any{"secrets": []any{map[string]any{"name": "x-storage"}}}), "are reserved"},
		{proj("good", map[string]any{"cloudAccount": "x"}), "cloudAccount"},
	} {
		err := w.Admin.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(c.u), client.FieldOwner("test"), client.DryRunAll)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%v: %v; want %q", c.u.Object["spec"], err, c.want)
		}
	}
}

// The policy restricts the provider's Secret writes and does not affect other users.
func TestPolicyRestrictsProviderSecrets(t *testing.T) {
	w := cluster(t)
	ns := v1alpha1.Namespace(project)
	c := w.ConfigFor(t, providerUser)
	provider := ankkatest.Connect(t, c)
	both := map[string][]byte{v1alpha1.EntryAccessKey: []byte("a"), v1alpha1.EntrySecretKey: []byte("canary-value")}
	secret := func(namespace, name string, change func(*corev1.Secret)) *corev1.Secret {
		s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: namespace}, Data: maps.Clone(both)}
		if change != nil {
			change(s)
		}
		return s
	}
	always := true
	for _, tc := range []struct {
		name string
		s    *corev1.Secret
		ok   bool
	}{
		{"a storage credential", secret(ns, "reports-cloud-storage", nil), true},
		{"a backup's credential", secret(ns, "shop.backup-cloud-storage", nil), true},
		{"a synced secret", secret(ns, "stripe-cloud-secret", func(s *corev1.Secret) { s.Data["ANY"] = nil }), true},
		{"annotated with the credential's id", secret(ns, "a-cloud-storage", func(s *corev1.Secret) {
			s.Annotations = map[string]string{v1alpha1.AnnotationCredentialID: "k"}
		}), true},
		{"any other name", secret(ns, "reports", nil), false},
		{"a project secret stored in the cluster", secret(ns, "stripe", nil), false},
		{"the suffix in the middle of the name", secret(ns, "x-cloud-storage-x", nil), false},
		{"a generated name", secret(ns, "", func(s *corev1.Secret) { s.GenerateName = "x-cloud-storage" }), false},
		{"in the platform's namespace", secret(v1alpha1.PlatformNamespace, "x-cloud-storage", nil), false},
		{"in its own namespace", secret(v1alpha1.ProviderNamespace, "x-cloud-storage", nil), false},
		{"in a system namespace", secret("kube-system", "x-cloud-storage", nil), false},
		{"in the default namespace", secret("default", "x-cloud-storage", nil), false},
		{"a ServiceAccount's token", secret(ns, "x-cloud-storage", func(s *corev1.Secret) {
			s.Type, s.Annotations = corev1.SecretTypeServiceAccountToken, map[string]string{corev1.ServiceAccountNameKey: "default"}
		}), false},
		{"another type", secret(ns, "x-cloud-storage", func(s *corev1.Secret) { s.Type = "example.test/other" }), false},
		{"another entry", secret(ns, "x-cloud-storage", func(s *corev1.Secret) { s.Data["OTHER"] = []byte("x") }), false},
		{"owned", secret(ns, "x-cloud-storage", func(s *corev1.Secret) {
			s.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: "x", UID: "x"}}
		}), false},
		{"with a finalizer", secret(ns, "x-cloud-storage", func(s *corev1.Secret) { s.Finalizers = []string{"example.test/x"} }), false},
		{"immutable", secret(ns, "x-cloud-storage", func(s *corev1.Secret) { s.Immutable = &always }), false},
	} {
		err := provider.Create(t.Context(), tc.s.DeepCopy(), client.DryRunAll)
		if tc.ok && err != nil || !tc.ok && (!apierrors.IsForbidden(err) || strings.Contains(err.Error(), "canary")) {
			t.Errorf("%s: got %v, want allowed: %v", tc.name, err, tc.ok)
		}
		if !tc.ok && tc.s.Name != "" && tc.s.Type == "" && tc.s.OwnerReferences == nil {
			if err := w.Admin.Create(t.Context(), tc.s.DeepCopy(), client.DryRunAll); err != nil {
				t.Errorf("%s is refused to an administrator too: %v", tc.name, err)
			}
		}
	}

	// An existing Secret has an entry that the provider does not own.
	existing := secret(ns, "there-cloud-storage", func(s *corev1.Secret) {
		s.Data = map[string][]byte{v1alpha1.EntryAccessKey: []byte("old"), "FOREIGN": []byte("canary-foreign")}
		s.Labels = map[string]string{"foreign": "yes"}
	})
	other := secret(ns, "database", nil)
	for _, s := range []*corev1.Secret{existing, other} {
		if err := w.Admin.Create(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	for name, tc := range map[string]struct {
		secret, patch string
		ok            bool
	}{
		"both entries": {"there-cloud-storage", `{"data":{"ANKKA_S3_ACCESS_KEY":"Yg==","ANKKA_S3_SECRET_KEY":"Yw=="}}`, true},
		"an entry and the id": {"there-cloud-storage", `{"metadata":{"annotations":{"ankka.thinkmorestupidless.com/credential-id":"k2"}},` +
			`"data":{"ANKKA_S3_ACCESS_KEY":"Yg=="}}`, true},
		"change a foreign entry": {"there-cloud-storage", `{"data":{"FOREIGN":"Yg=="}}`, false},
		"remove a foreign entry": {"there-cloud-storage", `{"data":{"FOREIGN":null}}`, false},
		"remove all entries":     {"there-cloud-storage", `{"data":null}`, false},
		"add an entry":           {"there-cloud-storage", `{"data":{"MORE":"Yg=="}}`, false},
		"add stringData":         {"there-cloud-storage", `{"stringData":{"MORE":"x"}}`, false},
		"an owner": {"there-cloud-storage",
			`{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"ConfigMap","name":"x","uid":"x"}]}}`, false},
		"a finalizer":             {"there-cloud-storage", `{"metadata":{"finalizers":["example.test/x"]}}`, false},
		"immutable":               {"there-cloud-storage", `{"immutable":true}`, false},
		"unrelated Secret":        {"database", `{"data":{"ANKKA_S3_ACCESS_KEY":"Yg=="}}`, false},
		"unrelated Secret, no-op": {"database", `{}`, false},
	} {
		code, text := request(t, c, http.MethodPatch, "/api/v1/namespaces/"+ns+"/secrets/"+tc.secret+"?dryRun=All",
			"application/merge-patch+json",
			"application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1", tc.patch)
		if tc.ok && code != http.StatusOK || !tc.ok && code != http.StatusForbidden || strings.Contains(text, "canary") {
			t.Errorf("patch %s: got %d %s, want allowed: %v", name, code, text, tc.ok)
		}
	}
	// An apply that creates a Secret is subject to the same policy.
	code, text := request(t, c, http.MethodPatch, "/api/v1/namespaces/"+ns+"/secrets/applied?fieldManager=x",
		"application/apply-patch+yaml", "", `{"apiVersion":"v1","kind":"Secret","metadata":{"name":"applied"}}`)
	if code != http.StatusForbidden {
		t.Errorf("apply: got %d %s, want 403", code, text)
	}
}

// Readers truncate the detail. The schema has no limit, so that a long message cannot block a status write.
func TestSchemaAcceptsLongDetail(t *testing.T) {
	w := cluster(t)
	operator, provider := ankkatest.Connect(t, w.ConfigFor(t, operatorUser)), ankkatest.Connect(t, w.ConfigFor(t, providerUser))
	u := newRequest(createService(t, w, "long"), v1alpha1.KindIdentity)
	if err := apply(t.Context(), operator, u); err != nil {
		t.Fatal(err)
	}
	r := &v1alpha1.CloudResource{}
	if err := provider.Get(t.Context(), client.ObjectKeyFromObject(u), r); err != nil {
		t.Fatal(err)
	}
	r.Status = v1alpha1.CloudResourceStatus{
		ObservedGeneration: 1, Phase: v1alpha1.PhaseFailed, Detail: "\x1b[2J\u202e" + strings.Repeat("x", 1<<20),
	}
	if err := provider.Status().Update(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	if got := v1alpha1.Clean(r.Status.Detail); len(got) > v1alpha1.MaxDetail || strings.ContainsAny(got, "\x1b\u202e") {
		t.Errorf("got %d bytes, want at most MaxDetail and no control characters", len(got))
	}
}

// AskedAt changes with a new generation, but not with a no-op apply, an annotation or a status write.
func TestAskedAtChangesOnlyWithSpec(t *testing.T) {
	w := cluster(t)
	operator, provider := ankkatest.Connect(t, w.ConfigFor(t, operatorUser)), ankkatest.Connect(t, w.ConfigFor(t, providerUser))
	u := newRequest(createService(t, w, "asked"), v1alpha1.KindBucketCredential)
	r := &v1alpha1.CloudResource{}
	get := func() time.Time {
		t.Helper()
		if err := provider.Get(t.Context(), client.ObjectKeyFromObject(u), r); err != nil {
			t.Fatal(err)
		}
		return v1alpha1.AskedAt(r)
	}
	// Managed-field timestamps have whole seconds.
	nextSecond := func() { <-time.After(time.Until(time.Now().Truncate(time.Second).Add(1100 * time.Millisecond))) }
	if err := apply(t.Context(), operator, u); err != nil {
		t.Fatal(err)
	}
	first := get()
	if !first.Equal(r.CreationTimestamp.Time) || !v1alpha1.SaidAt(r).IsZero() {
		t.Errorf("AskedAt = %v, want %v; SaidAt = %v, want zero", first, r.CreationTimestamp, v1alpha1.SaidAt(r))
	}
	nextSecond()
	if err := apply(t.Context(), operator, u); err != nil {
		t.Fatal(err)
	}
	err := w.Admin.Patch(t.Context(), u.DeepCopy(),
		client.RawPatch("application/merge-patch+json", []byte(`{"metadata":{"annotations":{"a":"b"}}}`)))
	if err != nil {
		t.Fatal(err)
	}
	get()
	r.Status = v1alpha1.CloudResourceStatus{ObservedGeneration: 1, Phase: v1alpha1.PhaseWaiting, Detail: "working"}
	if err := provider.Status().Update(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	if again := get(); !again.Equal(first) {
		t.Errorf("AskedAt = %v, want it unchanged at %v", again, first)
	}
	if reported := v1alpha1.SaidAt(r); !reported.After(first) {
		t.Errorf("SaidAt = %v, want after %v", reported, first)
	}
	u.Object["spec"].(map[string]any)["credentialGeneration"] = int64(2)
	if err := apply(t.Context(), operator, u); err != nil {
		t.Fatal(err)
	}
	if second := get(); !second.After(first) || r.Generation != 2 {
		t.Errorf("generation %d: AskedAt = %v, want after %v", r.Generation, second, first)
	}
}
