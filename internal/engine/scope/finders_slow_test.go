//go:build integration && slow

package scope_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func secrets(kubeconfig []byte) extension.Secrets {
	return extension.Secrets{"kubeConfig": string(kubeconfig)}
}

func TestUserOwnedScopeRequiresMatchingKubeconfig(t *testing.T) {
	first, second := clustertest.Start(t), clustertest.Second(t)
	t.Parallel()
	ns := first.Namespace(t, "user")
	r := scope.NewResolver(nil)
	s := extension.Scope{Extension: "Kubernetes", Type: "UserOwned", Namespace: ns}
	kubeconfig := armtest.Kubeconfig(t, first.Config)

	target, err := r.Resolve(t.Context(), nil, s, secrets(kubeconfig))
	if err != nil {
		t.Fatal(err)
	}
	created, err := target.Apply(t.Context(), configMap("a", ""))
	if err != nil || !exists(t, first.Config, ns, "a") {
		t.Fatalf("the resource is not in the user's cluster: %v", err)
	}
	configID, err := target.ConfigID(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if name := created.Ref.ID.Plane.Name; name != "user-"+configID[:8] {
		t.Errorf("got cluster name %q, want one derived from the config ID %q", name, configID)
	}
	s.Fingerprint = configID

	t.Run("credentials are required with every request", func(t *testing.T) {
		for _, none := range []extension.Secrets{nil, {}, {"kubeConfig": ""}} {
			_, err := r.Resolve(t.Context(), nil, s, none)
			wantError(t, err, extension.CodeCredentialsNeeded, configID, "never stored", "nothing was changed")
		}
	})
	t.Run("credentials for another cluster are rejected", func(t *testing.T) {
		_, err := r.Resolve(t.Context(), nil, s, secrets(armtest.Kubeconfig(t, second.Config)))
		wantError(t, err, extension.CodeWrongTarget, configID, "nothing was changed")
		if !exists(t, first.Config, ns, "a") {
			t.Error("the object is gone")
		}
	})
	t.Run("new credentials for the same cluster are accepted", func(t *testing.T) {
		other := []byte(base64.StdEncoding.EncodeToString(armtest.Kubeconfig(t, first.Config)))
		target, err := r.Resolve(t.Context(), nil, s, secrets(other))
		if err != nil {
			t.Fatal(err)
		}
		if err := target.Delete(t.Context(), created.Ref); err != nil || exists(t, first.Config, ns, "a") {
			t.Errorf("Delete with a new base64 kubeconfig returned %v, want the object deleted", err)
		}
	})
	t.Run("credentials are redacted and not stored", func(t *testing.T) {
		ctx, _ := redact.With(t.Context())
		if _, err := r.Resolve(ctx, nil, s, secrets(kubeconfig)); err != nil {
			t.Fatal(err)
		}
		config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
		if err != nil {
			t.Fatal(err)
		}
		if text := redact.Text(ctx, "the token is "+config.BearerToken); strings.Contains(text, config.BearerToken) {
			t.Error("the token was not redacted")
		}
		stored, err := json.Marshal(s)
		if err != nil || strings.Contains(string(stored), "token") || strings.Contains(string(stored), "kube") &&
			strings.Contains(string(stored), config.BearerToken) {
			t.Errorf("got stored scope %s, %v; want no credentials in it", stored, err)
		}
	})
}

func TestUserOwnedScopeSelectsContext(t *testing.T) {
	first, second := clustertest.Start(t), clustertest.Second(t)
	t.Parallel()
	k, err := clientcmd.Load(armtest.Kubeconfig(t, first.Config))
	if err != nil {
		t.Fatal(err)
	}
	other, err := clientcmd.Load(armtest.Kubeconfig(t, second.Config))
	if err != nil {
		t.Fatal(err)
	}
	k.Clusters["second"], k.AuthInfos["second"], k.Contexts["second"] = other.Clusters["aks"], other.AuthInfos["admin"],
		other.Contexts["aks-admin"].DeepCopy()
	k.Contexts["second"].Cluster, k.Contexts["second"].AuthInfo = "second", "second"
	text, err := clientcmd.Write(*k)
	if err != nil {
		t.Fatal(err)
	}
	r := scope.NewResolver(nil)
	ids := map[string]bool{}
	run := &extension.RunCache{} // One run uses one kubeconfig for two clusters.
	for _, config := range []string{"", `{"context":"second"}`} {
		target, err := r.Resolve(t.Context(), run, extension.Scope{Extension: "Kubernetes", Type: "UserOwned", Config: config}, secrets(text))
		if err != nil {
			t.Fatal(err)
		}
		id, err := target.ConfigID(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		ids[id] = true
	}
	if len(ids) != 2 {
		t.Errorf("two contexts resolved to %d clusters, want 2", len(ids))
	}
	_, err = r.Resolve(t.Context(), run, extension.Scope{Extension: "Kubernetes", Type: "UserOwned", Config: `{"context":"third"}`},
		secrets(text))
	wantError(t, err, core.CodeInvalidTemplate, `no context "third"`, "aks-admin, second")
}

func TestRadialScopeResolvesEnvironmentsAndClusters(t *testing.T) {
	first, second := clustertest.Start(t), clustertest.Second(t)
	t.Parallel()
	nsFirst, nsSecond := first.Namespace(t, "radial"), second.Namespace(t, "radial")
	connect := func(name string, c *rest.Config) scope.Connect {
		return func(context.Context) (*kubernetes.Cluster, error) {
			return kubernetes.New(name, c, kubernetes.Options{})
		}
	}
	r := scope.NewResolver(map[string]scope.Connect{"local": connect("local", first.Config), "east": connect("east", second.Config)})
	environments := map[string]string{
		"core":      `{"compute":{"kind":"kubernetes","namespace":"` + nsFirst + `"}}`,
		"far":       `{"providers":{"kubernetes":{"namespace":"` + nsSecond + `","cluster":"east"}}}`,
		"moving":    `{"compute":{"namespace":"` + nsFirst + `"}}`,
		"simulated": `{"simulated":true,"compute":{"namespace":"x"}}`,
	}
	r.Type(scope.TypeRadial, scope.ClusterFinder{Load: func(_ context.Context, id core.ID) (core.Resource, error) {
		props, ok := environments[id.Name()]
		if !ok {
			return core.Resource{}, core.Errorf(core.CodeNotFound, "no such environment")
		}
		return core.Resource{ID: id, Properties: json.RawMessage(props)}, nil
	}})
	env := func(typ, name string) extension.Scope {
		return extension.Scope{Extension: "Kubernetes", Type: "Radial", ID: "/planes/radius/local/resourceGroups/g/providers/" + typ + "/" + name}
	}
	apply := func(s extension.Scope, name string) extension.State {
		t.Helper()
		target, err := r.Resolve(t.Context(), nil, s, nil)
		if err != nil {
			t.Fatal(err)
		}
		state, err := target.Apply(t.Context(), configMap(name, ""))
		if err != nil {
			t.Fatal(err)
		}
		return state
	}
	apply(env("Applications.Core/environments", "core"), "a")
	if !exists(t, first.Config, nsFirst, "a") {
		t.Error("an environment's resources are not in its namespace")
	}
	created := apply(env("Radius.Core/environments", "far"), "b")
	if !exists(t, second.Config, nsSecond, "b") || created.Ref.ID.Plane.Name != "east" {
		t.Errorf("an environment's resources are not in its cluster: %s", created.Ref.ID)
	}
	apply(extension.Scope{Extension: "Kubernetes", Type: "Radial", ID: "/planes/kubernetes/East", Namespace: nsSecond}, "c")
	if !exists(t, second.Config, nsSecond, "c") {
		t.Error("a registered cluster's resources are not in it")
	}
	own := env("Applications.Core/environments", "core")
	own.Namespace = first.Namespace(t, "own")
	apply(own, "d")
	if !exists(t, first.Config, own.Namespace, "d") {
		t.Error("the import's namespace does not override the environment's")
	}
	apply(env("Applications.Core/environments", "moving"), "e")
	environments["moving"] = `{"compute":{"namespace":"` + nsSecond + `","cluster":"east"}}`
	apply(env("Applications.Core/environments", "moving"), "e")
	if !exists(t, second.Config, nsSecond, "e") {
		t.Error("a changed environment was not resolved again")
	}
	for name, c := range map[string]struct {
		s     extension.Scope
		code  core.Code
		parts []string
	}{
		"gone": {env("Applications.Core/environments", "none"), core.CodeTarget,
			[]string{"environments/none", "does not exist", "nothing was changed"}},
		"simulated": {env("Applications.Core/environments", "simulated"), core.CodeTarget, []string{"simulated"}},
		"no environment": {env("Applications.Core/containers", "c"), core.CodeInvalidTemplate,
			[]string{"environment", "/planes/kubernetes/<name>"}},
		"no id": {extension.Scope{Extension: "Kubernetes", Type: "Radial", ID: "env"}, core.CodeInvalidTemplate, []string{"env"}},
		"no cluster": {extension.Scope{Extension: "Kubernetes", Type: "Radial", ID: "/planes/kubernetes/west"},
			core.CodeTarget, []string{`no cluster "west"`, "east, local"}},
		"unknown type": {extension.Scope{Extension: "Kubernetes", Type: "Galactic", ID: "x"}, core.CodeTarget,
			[]string{`"Galactic"`, "Radial, UserOwned"}},
		"turned off": {extension.Scope{Extension: "Kubernetes", Type: "AzureResourceManager", ID: armtest.ClusterID("c")},
			core.CodeTarget, []string{"AzureResourceManager", "--azure-scopes"}},
	} {
		_, err := r.Resolve(t.Context(), nil, c.s, nil)
		if wantError(t, err, c.code, c.parts...); err == nil {
			t.Errorf("%s: Resolve succeeded, want an error", name)
		}
	}
}

func TestMemberKubeconfigIsReloadedOnChange(t *testing.T) {
	first, second := clustertest.Start(t), clustertest.Second(t)
	t.Parallel()
	ns := first.Namespace(t, "member")
	path := filepath.Join(t.TempDir(), "kubeconfig")
	write := func(kubeconfig []byte) {
		t.Helper()
		next := path + ".next"
		if err := os.WriteFile(next, kubeconfig, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(next, path); err != nil {
			t.Fatal(err)
		}
	}
	tuned := 0
	r := scope.NewResolver(nil)
	r.Member("East", scope.File("east", path, kubernetes.Options{}, func(*rest.Config) { tuned++ }))
	s := extension.Scope{Extension: "Kubernetes", Cluster: "east", Namespace: ns}
	_, err := r.Resolve(t.Context(), nil, s, nil)
	wantError(t, err, core.CodeTarget, `cluster "east"`, path)

	write(armtest.Kubeconfig(t, first.Config))
	target, err := r.Resolve(t.Context(), nil, s, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := target.Apply(t.Context(), configMap("a", "")); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Resolve(t.Context(), nil, s, nil); err != nil || tuned != 1 {
		t.Errorf("unchanged file: got %d reads and error %v, want 1 read", tuned, err)
	}
	write([]byte(strings.Replace(string(armtest.Kubeconfig(t, first.Config)), "token: ", "token: x", 1)))
	target, err = r.Resolve(t.Context(), nil, s, nil)
	if err != nil || tuned != 2 {
		t.Fatalf("changed file: got %d reads and error %v, want 2 reads", tuned, err)
	}
	// The loaded credentials are rejected, but the file now has valid ones.
	write(armtest.Kubeconfig(t, first.Config))
	if _, err := target.Get(t.Context(), extension.Ref{
		Type: "core/ConfigMap", APIVersion: "v1", Identifiers: []byte(`{"metadata":{"name":"a","namespace":"` + ns + `"}}`),
	}); err != nil {
		t.Errorf("rejected credentials were not reloaded: %v", err)
	}
	before, err := target.ConfigID(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	write(armtest.Kubeconfig(t, second.Config))
	target, err = r.Resolve(t.Context(), nil, s, nil)
	if err != nil {
		t.Fatal(err)
	}
	if now, err := target.ConfigID(t.Context()); err != nil || now == before {
		t.Errorf("ConfigID = %q, %v; want the ID of the second cluster", now, err)
	}
}
