//go:build integration

package kubernetes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestReapplyListsOnceAndWritesOnlyChanges(t *testing.T) {
	b := newFixture(t, Options{})
	const many = 20
	target, w := b.recordedTarget(Options{})
	maps := "/api/v1/namespaces/" + b.namespace + "/configmaps"
	config := func(i int, value string) extension.Resource {
		return configMap(fmt.Sprintf("c%d", i), map[string]any{"value": value})
	}
	uids := make([]string, many)
	for i := range many {
		uids[i] = b.apply(config(i, "1")).Ref.UID
		b.apply(withOwner(ownerB, configMap(fmt.Sprintf("other%d", i), nil)))
	}
	// reapply previews and then applies all objects in one run, and returns the requests of the applies.
	reapply := func(target *Target, w *recorder, value func(i int) extension.Resource) []string {
		t.Helper()
		ctx := t.Context()
		target = target.ForRun(&extension.RunCache{}, extension.Unrestricted)
		resources := make([]extension.Resource, many)
		for i := range many {
			resources[i] = value(i)
			if _, err := target.Identify(ctx, resources[i]); err != nil {
				t.Fatal(err)
			}
		}
		mark := w.mark()
		for i, r := range resources {
			r.UID = uids[i]
			s, err := target.Apply(ctx, r)
			if err != nil {
				t.Fatal(err)
			}
			if s.Ref.UID == "" || versionOf(s) == nil ||
				s.Properties["data"].(map[string]any)["value"] != r.Properties["data"].(map[string]any)["value"] {
				t.Errorf("resource %d: got %v, want a UID, a version and the applied value", i, s)
			}
			uids[i] = s.Ref.UID
		}
		return w.since(mark)
	}
	_ = reapply(target, w, func(i int) extension.Resource { return config(i, "1") }) // Fill the discovery cache.
	if got, want := reapply(target, w, func(i int) extension.Resource { return config(i, "1") }),
		[]string{"GET " + maps}; !slices.Equal(got, want) {
		t.Errorf("reapplying unchanged objects sent %v, want %v", got, want)
	}
	if got := b.data("c3")["value"]; got != "1" {
		t.Errorf("c3 has value %q, want 1", got)
	}
	got := reapply(target, w, func(i int) extension.Resource { return config(i, map[bool]string{true: "2", false: "1"}[i%10 == 3]) })
	if want := []string{"GET " + maps, "PATCH " + maps + "/c3", "PATCH " + maps + "/c13"}; !slices.Equal(got, want) {
		t.Errorf("reapplying with two changes sent %v, want %v", got, want)
	}
	// Objects that another client changed or deleted are restored.
	b.patch("c5", `{"data":{"value":null,"more":"x"}}`)
	for _, name := range []string{"c7", "c8"} {
		if err := b.client.CoreV1().ConfigMaps(b.namespace).Delete(t.Context(), name, metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	before := uids[7]
	got = reapply(target, w, func(i int) extension.Resource { return config(i, "1") })
	if calls := strings.Join(got, ";"); !strings.Contains(calls, "/c5;") || strings.Contains(calls, "/c6") {
		t.Errorf("reapplying after drift sent %v, want a write to c5 and none to c6", got)
	}
	if v := b.data("c5")["value"]; v != "1" {
		t.Errorf("the drifted value is %q, want 1", v)
	}
	if b.data("c7")["value"] != "1" || b.data("c8")["value"] != "1" || uids[7] == before {
		t.Error("the deleted objects were not recreated")
	}

	t.Run("without an owner", func(t *testing.T) {
		for i := range many {
			s := b.apply(withoutOwner(configMap(fmt.Sprintf("p%d", i), map[string]any{"value": "1"})))
			uids[i] = s.Ref.UID
		}
		unowned := func(value string) func(i int) extension.Resource {
			return func(i int) extension.Resource {
				return withoutOwner(configMap(fmt.Sprintf("p%d", i), map[string]any{"value": value}))
			}
		}
		if got, want := reapply(target, w, unowned("1")), []string{"GET " + maps}; !slices.Equal(got, want) {
			t.Errorf("reapplying unchanged objects sent %v, want %v", got, want)
		}
		if got := reapply(target, w, unowned("2")); len(got) != 1+many {
			t.Errorf("applying changed objects sent %v, want one list and %d writes", got, many)
		}
	})

	t.Run("when listing is forbidden", func(t *testing.T) {
		for i := range many {
			uids[i] = b.apply(config(i, "1")).Ref.UID
		}
		target, w := b.restrictedTarget("get", "create", "patch")
		got := reapply(target, w, func(i int) extension.Resource { return config(i, "1") })
		if len(got) < 2 || slices.IndexFunc(got, func(c string) bool { return c == "GET "+maps }) < 0 ||
			len(got)-slices.IndexFunc(got, func(c string) bool { return c == "GET "+maps }) != 1+many {
			t.Errorf("sent %v, want one rejected list and %d writes", got, many)
		}
	})
}

func (b *fixture) patch(name, patch string) {
	b.Helper()
	_, err := b.client.CoreV1().ConfigMaps(b.namespace).Patch(b.Context(), name, "application/merge-patch+json",
		[]byte(patch), metav1.PatchOptions{FieldManager: "other-manager"})
	if err != nil {
		b.Fatal(err)
	}
}

// restrictedTarget returns a target for a user who has only the given verbs on ConfigMaps.
func (b *fixture) restrictedTarget(verbs ...string) (*Target, *recorder) {
	b.Helper()
	user := b.namespace + "-limited"
	role := &rbacv1.Role{
		ObjectMeta: metav1.ObjectMeta{Name: user},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: verbs}},
	}
	binding := &rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Name: user},
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: user},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: user}}}
	if _, err := b.client.RbacV1().Roles(b.namespace).Create(b.Context(), role, metav1.CreateOptions{}); err != nil {
		b.Fatal(err)
	}
	if _, err := b.client.RbacV1().RoleBindings(b.namespace).Create(b.Context(), binding, metav1.CreateOptions{}); err != nil {
		b.Fatal(err)
	}
	config := rest.CopyConfig(clustertest.Start(b.T).Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: user}
	target, w := b.recordedTargetFor(config, Options{})
	wait.For(b, "the authorizer sees the binding", func() error {
		_, err := target.c.dynamic.Resource(configMaps).Namespace(b.namespace).Get(b.Context(), "c0", metav1.GetOptions{})
		return err
	})
	return target, w
}

var configMaps = schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}
