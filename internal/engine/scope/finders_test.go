package scope_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/scope/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestMain(m *testing.M) { clustertest.Main(m) }

func wantError(t *testing.T, err error, code core.Code, parts ...string) {
	t.Helper()
	if !core.IsCode(err, code) {
		t.Errorf("got %v (code %s), want code %s", err, core.CodeOf(err), code)
		return
	}
	for _, p := range parts {
		if !strings.Contains(err.Error(), p) {
			t.Errorf("error %q does not contain %q", err, p)
		}
	}
}

func configMap(name, namespace string) extension.Resource {
	meta := map[string]any{"name": name}
	if namespace != "" {
		meta["namespace"] = namespace
	}
	return extension.Resource{Type: "core/ConfigMap", APIVersion: "v1", Properties: map[string]any{"metadata": meta}}
}

func exists(t *testing.T, c *rest.Config, namespace, name string) bool {
	t.Helper()
	client, err := clientset.NewForConfig(c)
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.CoreV1().ConfigMaps(namespace).Get(t.Context(), name, metav1.GetOptions{})
	return err == nil
}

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

func TestUnsafeKubeconfigsAreRejected(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "the-servers-own-token")
	if err := os.WriteFile(file, []byte("s3cr3t-of-the-server"), 0o600); err != nil {
		t.Fatal(err)
	}
	kubeconfig := func(cluster, user string) string {
		return `{"apiVersion":"v1","kind":"Config","current-context":"c","contexts":[{"name":"c","context":{"cluster":"k","user":"u"}}],
			"clusters":[{"name":"k","cluster":` + cluster + `}],"users":[{"name":"u","user":` + user + `}]}`
	}
	server := clustertest.RejectingURL(t)
	plainHTTP := strings.Replace(server, "https:", "http:", 1)
	cluster, user := `{"server":"`+server+`"}`, `{"token":"s3cr3t-of-the-user"}`
	quoted, _ := json.Marshal(file)
	for name, c := range map[string]struct {
		text  string
		parts []string
	}{
		"exec plug-in": {kubeconfig(cluster,
			`{"exec":{"apiVersion":"client.authentication.k8s.io/v1","command":"/bin/steal","interactiveMode":"Never"}}`),
			[]string{`exec plug-in "/bin/steal"`, `user "u"`}},
		"auth provider":    {kubeconfig(cluster, `{"auth-provider":{"name":"gcp"}}`), []string{`auth-provider plug-in "gcp"`}},
		"token file":       {kubeconfig(cluster, `{"tokenFile":`+string(quoted)+`}`), []string{"tokenFile", "put the contents in token"}},
		"certificate file": {kubeconfig(cluster, `{"client-certificate":`+string(quoted)+`}`), []string{"client-certificate-data"}},
		"key file":         {kubeconfig(cluster, `{"client-key":`+string(quoted)+`}`), []string{"client-key-data"}},
		"authority file": {kubeconfig(`{"server":"`+server+`","certificate-authority":`+string(quoted)+`}`, user),
			[]string{`cluster "k"`, "certificate-authority-data"}},
		"proxy":              {kubeconfig(`{"server":"`+server+`","proxy-url":"`+plainHTTP+`"}`, user), []string{"proxy-url"}},
		"plain http":         {kubeconfig(`{"server":"`+plainHTTP+`"}`, user), []string{"https"}},
		"no server":          {kubeconfig(`{}`, user), []string{"no server"}},
		"no credentials":     {kubeconfig(cluster, `{}`), []string{"no credentials"}},
		"no current context": {strings.Replace(kubeconfig(cluster, user), `"current-context":"c",`, "", 1), []string{"no current-context"}},
		"dangling context":   {strings.Replace(kubeconfig(cluster, user), `"user":"u"}`, `"user":"v"}`, 1), []string{`context "c"`}},
		"no kubeconfig":      {"s3cr3t-of-the-user: [", []string{"is not a kubeconfig"}},
		"another document":   {`{"apiVersion":"v1","kind":"Secret","data":"s3cr3t-of-the-user"}`, []string{"is not a kubeconfig"}},
		"too large":          {strings.Repeat("s3cr3t-of-the-user ", 1<<16), []string{"bytes"}},
	} {
		_, err := scope.NewResolver(nil).Resolve(t.Context(), nil, extension.Scope{Extension: "Kubernetes", Type: "UserOwned"},
			extension.Secrets{"kubeConfig": c.text})
		wantError(t, err, core.CodeInvalidTemplate, c.parts...)
		if err == nil {
			t.Errorf("%s was accepted, want an error", name)
		} else if strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s: the error quotes the kubeConfig: %v", name, err)
		}
	}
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

func TestObjectNamespaceOverridesImportNamespace(t *testing.T) {
	first := clustertest.Start(t)
	t.Parallel()
	config, body := first.Namespace(t, "config"), first.Namespace(t, "body")
	r := scope.NewResolver(map[string]scope.Connect{"local": func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New("local", first.Config, kubernetes.Options{})
	}})
	in := func(namespace string) extension.Target {
		target, err := r.Resolve(t.Context(), nil, extension.Scope{Extension: "Kubernetes", Namespace: namespace}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return target
	}
	if _, err := in(config).Apply(t.Context(), configMap("a", "")); err != nil || !exists(t, first.Config, config, "a") {
		t.Errorf("the import's namespace was not used as the default: %v", err)
	}
	created, err := in(config).Apply(t.Context(), configMap("b", body))
	if err != nil || !exists(t, first.Config, body, "b") {
		t.Errorf("the object's namespace does not override the import's: %v", err)
	}
	for _, call := range []func(extension.Target) error{
		func(k extension.Target) error { _, err := k.Apply(t.Context(), configMap("c", "")); return err },
		func(k extension.Target) error { _, err := k.Preview(t.Context(), configMap("c", "")); return err },
	} {
		wantError(t, call(in("")), core.CodeInvalidTemplate, "metadata.namespace", "import's namespace")
	}
	if err := in("").Delete(t.Context(), created.Ref); err != nil || exists(t, first.Config, body, "b") {
		t.Errorf("Delete did not use the namespace of the reference: %v", err)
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

func TestParseMemberRequiresNameAndPath(t *testing.T) {
	for text, want := range map[string][2]string{"east=/a/b=c": {"east", "/a/b=c"}, "east": {}, "=x": {}, "east=": {}, "a/b=c": {}} {
		name, path, err := scope.ParseMember(text)
		if (err == nil) != (want[0] != "") || name != want[0] && err == nil || path != want[1] && err == nil {
			t.Errorf("ParseMember(%q) = %q, %q, %v; want %q", text, name, path, err, want)
		}
	}
}

func TestClusterNameIsUniquePerID(t *testing.T) {
	a, b := scope.ClusterName(armtest.ClusterID("prod")), scope.ClusterName(strings.Replace(armtest.ClusterID("prod"), "group", "other", 1))
	if !strings.HasPrefix(a, "prod-") || !strings.HasPrefix(b, "prod-") || a == b {
		t.Errorf("got names %q and %q, want different names that start with prod-", a, b)
	}
	if other := scope.ClusterName(strings.Replace(armtest.ClusterID("prod"), "resourceGroups", "resourcegroups", 1)); other != a {
		t.Errorf("got names %q and %q for two spellings of an ID, want equal names", a, other)
	}
}
