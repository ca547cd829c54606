//go:build integration

package deployment_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

const environments = group + "/providers/Applications.Core/environments/"

// tenants is a control plane with a caller in each role. It runs as cluster administrator, so only its own
// checks can reject a request. Root has created the environment "default", which names p.namespace.
type tenants struct {
	*plane
	tokens map[string]string
	// accounts is the namespace of the callers, foreign that of another tenant, and
	// platform one in which Radial is installed.
	accounts, foreign, platform string
	serial                      int
	// careless runs the recipes of the kind bicep.
	careless carelessDriver
}

func newTenants(t *testing.T) *tenants {
	t.Helper()
	cluster := clustertest.Start(t)
	w := &tenants{tokens: map[string]string{}, foreign: cluster.Namespace(t, "foreign"), platform: cluster.Namespace(t, "platform")}
	newPlane(t, func(p *plane) {
		w.plane, w.accounts = p, p.namespace
		for _, name := range []string{"root", "plane-owner", "owner", "contributor", "reader", "controller"} {
			w.tokens[name] = p.account(name)
		}
		p.namespace = w.platform
		p.account("radial-controller")
		p.namespace, p.token, p.authOptions = cluster.Namespace(t, "own"), w.tokens["root"], w.roles
		p.confine = &confine.Policy{Cluster: "local", Accounts: []string{p.namespace + "/admin"}}
		load := func(ctx context.Context, id core.ID) (core.Resource, error) {
			r, _, err := p.db.Get(ctx, id)
			return r, err
		}
		clusters := p.resolver.(*scope.Resolver)
		clusters.Type(scope.TypeRadial, scope.ClusterFinder{Load: load})
		clusters.Member("east", scope.Member{Connect: func(context.Context) (*kubernetes.Cluster, error) {
			return kubernetes.New("east", cluster.Config, kubernetes.Options{})
		}})
		w.careless.clusters = clusters
		p.engine = recipe.NewEngine(p.confine, recipe.Options{
			Drivers: map[string]recipe.Driver{
				"template": arm.New(arm.Options{Fetcher: fixedRecipes{}, Resolver: clusters, Now: time.Now}),
				"bicep":    &w.careless,
			},
			BuiltIn: container.Drivers(container.NewRenderer(container.RendererOptions{Resolver: clusters})),
			Load:    load,
		})
	})
	return w
}

func (w *tenants) identity(name string) *auth.Identity {
	return &auth.Identity{Name: "system:serviceaccount:" + w.accounts + ":" + name, Method: auth.MethodToken}
}

func (w *tenants) roles(db *sqlite.Store, broker *changefeed.Broker) auth.Options {
	authn, err := auth.NewAuthenticator(auth.AuthenticatorOptions{Cluster: w.client})
	if err != nil {
		w.Fatal(err)
	}
	assign := func(name string, role auth.Role, at string) auth.Assignment {
		return auth.Assignment{Principal: w.identity(name).Principal(), Role: role, Scope: core.MustParseID(at), Cluster: "local"}
	}
	return auth.Options{
		Authenticator: authn, Store: db, Audit: func(audit.Record) {}, Root: auth.NamedRoots([]auth.Principal{w.identity("root").Principal()}),
		Assignments: auth.NewAssignments(db, broker, nil,
			assign("plane-owner", auth.Owner, "/planes/radius/local"), assign("controller", auth.Controller, "/planes/radius/local"),
			assign("owner", auth.Owner, group), assign("contributor", auth.Contributor, group), assign("reader", auth.Reader, group)),
	}
}

// expect creates a resource as the given caller. The write must fail with a message that contains refusal, or
// succeed if refusal is empty.
func (w *tenants) expect(who, resourceType, body, refusal string) {
	w.Helper()
	w.serial++
	query := ucp
	if strings.HasPrefix(resourceType, "Microsoft.") {
		query = version
	}
	w.token = w.tokens[who]
	got := w.send("PUT", fmt.Sprintf("%s/providers/%s/r%d%s", group, resourceType, w.serial, query), body)
	if got.status < 300 {
		got = w.await(got.header.Get("Azure-AsyncOperation"))
	}
	if (got.body["status"] == "Succeeded") != (refusal == "") || !strings.Contains(got.raw, refusal) {
		w.Errorf("as %s, want the refusal %q, got %s\nfor %s", who, refusal, got.raw, body)
	}
}

func (w *tenants) setMetadata(namespace, field, key, value string) {
	w.Helper()
	patch := fmt.Appendf(nil, `{"metadata":{%q:{%q:%q}}}`, field, key, value)
	if _, err := w.client.CoreV1().Namespaces().Patch(w.Context(), namespace, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
		w.Fatal(err)
	}
}

func (w *tenants) environment(who, name, namespace string) {
	w.Helper()
	w.token = w.tokens[who]
	w.must(200, "PUT", environments+name+ucp,
		`{"properties":{"compute":{"kind":"kubernetes","namespace":"`+namespace+`"},"allowedNamespaces":["*"],
	 "recipes":{"Applications.Datastores/redisCaches":{"default":{"templateKind":"template","templatePath":"recipes.invalid/map:1"},
	  "outer":{"templateKind":"template","templatePath":"recipes.invalid/outer:1"}}}}}`)
}

// fixedRecipes serves a recipe that creates a ConfigMap in the namespace of its parameter, and the recipe
// "outer", which creates a resource that runs the first.
type fixedRecipes struct{}

func (fixedRecipes) Fetch(_ context.Context, r oci.Reference) (oci.Content, error) {
	resource := `{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"[parameters('context').resource.name]",
		"namespace":"[parameters('namespace')]"}}}`
	if strings.Contains(r.Path, "outer") {
		resource = `{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview",
			"name":"[concat(parameters('context').resource.name, '-inner')]",
		 "properties":{"environment":"[parameters('context').environment.id]",
		 	"recipe":{"name":"default","parameters":{"namespace":"[parameters('namespace')]"}}}}`
	}
	return oci.Content{Data: []byte(`{` + head + `,"parameters":{"context":{"type":"object"},"namespace":{"type":"string","defaultValue":""}},
	 "imports":{"k":{"provider":"Kubernetes","version":"1.0.0"}},"resources":{"r":` + resource + `}}`)}, nil
}

// objectIn returns a template of one object named x with the given additional fields.
func objectIn(namespace, kind, fields string) string {
	return `{` + head + `,"imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"` + namespace + `"}}},
	 "resources":{"r":{"import":"k","type":"` + kind + `@v1","properties":{"metadata":{"name":"x"}` + fields + `}}}}`
}

func asExisting(template string) string {
	template = strings.Replace(template, `"import":"k"`, `"import":"k","existing":true`, 1)
	return strings.Replace(template, `"resources"`, `"outputs":{"o":{"type":"object","value":"[reference('r')]"}},"resources"`, 1)
}

func TestEveryKindOfClusterObjectIsConfinedForEveryRole(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	lists, err := w.client.Discovery().ServerPreferredResources()
	if len(lists) < 15 {
		t.Fatalf("the cluster serves only %d API groups: %v", len(lists), err)
	}
	service := deployment.New(deployment.Options{Resolver: w.resolver, Authorize: w.authz, Confine: w.confine})
	for role := range w.tokens {
		target, err := service.Resolver(deployment.Actor{Caller: w.identity(role), Group: core.GroupID("default")}).
			Resolve(t.Context(), nil, extension.Scope{Extension: "Kubernetes"}, nil)
		if role != "root" && role != "plane-owner" && role != "owner" {
			if !core.IsCode(err, core.CodeForbidden) {
				t.Errorf("Resolve as %s = %v, want Forbidden", role, err)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		granted := map[string]bool{
			w.namespace: true, w.foreign: role == "plane-owner", w.platform: false, "kube-system": false, "ankka-cloud-provider": false,
		}
		for _, list := range lists {
			for _, r := range list.APIResources {
				gvk := schema.FromAPIVersionAndKind(list.GroupVersion, r.Kind)
				if !r.Namespaced {
					checkCalls(t, role, target, gvk, "", role == "root")
					continue
				}
				for namespace, ok := range granted {
					checkCalls(t, role, target, gvk, namespace, ok || role == "root")
				}
			}
		}
	}
}

// checkCalls tries the calls of a target on an object that does not exist. Apply is
// tried only where it must be refused; the dry run of Preview covers the rest.
func checkCalls(t *testing.T, role string, target extension.Target, gvk schema.GroupVersionKind, namespace string, allowed bool) {
	t.Helper()
	ctx, kind := t.Context(), gvk.Group+"/"+strings.ToLower(gvk.Kind)
	r := extension.Resource{
		Type: kind, APIVersion: gvk.Version, Properties: map[string]any{"metadata": map[string]any{"name": "kube-none", "namespace": namespace}},
	}
	ref := extension.Ref{
		Type: kind, APIVersion: gvk.Version, Identifiers: fmt.Appendf(nil, `{"metadata":{"name":"kube-none","namespace":%q}}`, namespace),
	}
	calls := map[string]error{"delete": target.Delete(ctx, ref), "release": target.Detach(ctx, ref)}
	_, calls["get"] = target.Get(ctx, ref)
	_, calls["preview"] = target.Preview(ctx, r)
	if !allowed {
		_, calls["apply"] = target.Apply(ctx, r)
	}
	for call, err := range calls {
		want := !allowed || role != "root" && call == "preview" && gvk.Group == "rbac.authorization.k8s.io"
		if refused := core.IsCode(err, core.CodeForbidden) && strings.Contains(err.Error(), "cannot use "); refused != want {
			t.Errorf("%s: %s of %s in namespace %q: refused = %v, want %v: %v", role, call, kind, namespace, refused, want, err)
		}
	}
}

func TestOwnerReachesOnlyGrantedNamespaces(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	const grant = "radapp.io/resource-groups=default"
	deploy := func(template, refusal string) {
		t.Helper()
		w.expect("owner", deployment.Type, body(template), refusal)
	}
	scoped := func(template, id string) string {
		return strings.Replace(template, `"config":{`, `"config":{"scope":{"type":"Radial","id":"`+id+`"},`, 1)
	}
	own, foreign := objectIn(w.namespace, "core/ConfigMap", ""), objectIn(w.foreign, "core/ConfigMap", "")
	w.environment("owner", "default", w.namespace) // The namespace stays approved.
	deploy(own, "")
	deploy(scoped(own, environments+"default"), "")
	deploy(objectIn("default", "core/Secret", ""), "") // It is named like the group.
	deploy(objectIn(w.accounts, "core/ConfigMap", ""), "")
	deploy(objectIn(w.accounts, "core/Secret", ""), grant)

	// Naming a namespace grants nothing, however the environment is written.
	w.environment("owner", "claim", w.foreign)
	w.environment("owner", "claim", w.foreign)
	w.environment("root", "claim", w.foreign)
	deploy(templateWith(`"e":{"type":"Applications.Core/environments","apiVersion":"2023-10-01-preview","name":"east","properties":{
	 "compute":{"kind":"kubernetes","cluster":"east","namespace":"`+w.namespace+`"},"allowedNamespaces":["`+w.foreign+`"]}}`), "")
	deploy(foreign, grant)
	deploy(asExisting(foreign), grant)
	deploy(scoped(foreign, environments+"claim"), grant)
	deploy(scoped(own, environments+"east"), grant)
	deploy(templateWith(`"n":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"n",
		"properties":{"mode":"Incremental",
	 "expressionEvaluationOptions":{"scope":"inner"},"template":`+foreign+`}}`), grant)
	for _, path := range []string{deployments + "/look/whatIf", deployments + "/look/validate", stacks + "/look/validate"} {
		request := body(foreign)
		if strings.HasPrefix(path, stacks) {
			request = stackBody(foreign, "")
		}
		if got := w.send("POST", path+version, request); !strings.Contains(got.raw, grant) {
			t.Errorf("%s = %s, want an error that explains how to grant the namespace", path, got.raw)
		}
	}

	w.setMetadata(w.foreign, "annotations", confine.GroupsAnnotation, "other, default")
	deploy(foreign, "")
	w.setMetadata(w.platform, "annotations", confine.GroupsAnnotation, "default")
	deploy(objectIn(w.platform, "core/ConfigMap", ""), "belongs to the platform")
}

func TestObjectsThatLeadOutOfTheirNamespaceAreRefused(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	const label = "pod-security.kubernetes.io/enforce"
	deploy := func(who, kind, fields, refusal string) {
		t.Helper()
		w.expect(who, deployment.Type, body(objectIn(w.namespace, kind, fields)), refusal)
	}
	pod := func(more string) string {
		return `"spec":{"containers":[{"name":"c","image":"example.invalid/x"}],` + more + `}`
	}
	hostPath := pod(`"volumes":[{"name":"v","hostPath":{"path":"/data"}}]`)
	for spec, refusal := range map[string]string{
		hostPath:                              label,
		pod(`"hostPID":true,"hostpid":false`): label,
		pod(`"initContainers":[{"name":"i","securityContext":{"privileged":true}}]`): label,
		pod(`"serviceAccount":"admin"`):                                              "only root",
	} {
		deploy("owner", "core/Pod", ","+spec, refusal)
		deploy("owner", "batch/CronJob", `,"spec":{"jobTemplate":{"spec":{"template":{`+spec+`}}}}`, refusal)
		for _, kind := range []string{
			"apps/Deployment", "apps/StatefulSet", "apps/DaemonSet", "apps/ReplicaSet", "batch/Job", "core/ReplicationController",
		} {
			deploy("owner", kind, `,"spec":{"template":{`+spec+`}}`, refusal)
		}
	}
	deploy("owner", "core/Service", `,"spec":{"externalIPs":["192.0.2.1"]}`, label)
	w.must(200, "PUT", group+"/providers/Applications.Core/applications/a"+ucp, `{"properties":{"environment":"`+environments+`default"}}`)
	w.expect("contributor", container.Type, `{"properties":{"application":"`+group+`/providers/Applications.Core/applications/a",
	 "container":{"image":"example.invalid/x"},"runtimes":{"kubernetes":{"pod":{"hostNetwork":true}}}}}`, label)
	deploy("root", "core/PodTemplate", `,"template":{`+hostPath+`}`, "")
	deploy("owner", "core/PodTemplate", `,"template":{`+hostPath+`}`, label)
	w.setMetadata(w.namespace, "labels", label, "privileged")
	deploy("owner", "core/PodTemplate", `,"template":{`+hostPath+`}`, "")

	// A token cannot be created, read, or returned by an apply that omits the type.
	deploy("plane-owner", "core/Secret", `,"type":"kubernetes.io/service-account-token"`, "only root")
	w.account("app")
	token := &corev1.Secret{
		Type:       corev1.SecretTypeServiceAccountToken,
		ObjectMeta: metav1.ObjectMeta{Name: "x", Annotations: map[string]string{corev1.ServiceAccountNameKey: "app"}},
	}
	if _, err := w.client.CoreV1().Secrets(w.namespace).Create(t.Context(), token, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	deploy("owner", "core/Secret", "", "only root")
	w.expect("owner", deployment.Type, body(asExisting(objectIn(w.namespace, "core/Secret", ""))), "only root")
}

func TestRecipesStayInTheNamespacesOfTheirEnvironment(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	const caches = "Applications.Datastores/redisCaches"
	cache := func(environment, recipe, namespace string) string {
		return `{"properties":{"environment":"` + environments + environment + `","recipe":{"name":"` + recipe +
			`","parameters":{"namespace":"` + namespace + `"}}}}`
	}
	owned := func(body string) string {
		return fmt.Sprintf(`{"owner":{"cluster":"local","namespace":%q,"kind":"Recipe","name":"r%[2]d","uid":"u%[2]d"},`,
			w.accounts, w.serial) + body[1:]
	}
	w.environment("root", "default", w.namespace)
	w.environment("owner", "claim", w.foreign)
	for _, recipe := range []string{"default", "outer"} {
		w.expect("contributor", caches, cache("default", recipe, ""), "")
		w.expect("contributor", caches, cache("default", recipe, w.foreign), "--allow-namespace "+w.foreign)
		w.expect("owner", caches, cache("claim", recipe, ""), confine.GroupsAnnotation)
		w.expect("root", caches, cache("default", recipe, w.platform), "")
		w.expect("root", caches, cache("claim", recipe, w.platform), "belongs to the platform")
		w.expect("root", caches, owned(cache("default", recipe, w.accounts)), "")
		w.expect("root", caches, owned(cache("default", recipe, w.foreign)), "is not allowed for this resource")
	}
	application := group + "/providers/Applications.Core/applications/a"
	w.token = w.tokens["contributor"]
	w.must(200, "PUT", application+ucp, `{"properties":{"environment":"`+environments+
		`default","extensions":[{"kind":"kubernetesNamespace","namespace":"`+w.foreign+`"}]}}`)
	for _, who := range []string{"contributor", "root"} {
		w.expect(who, caches, `{"properties":{"environment":"`+environments+`default","application":"`+application+`"}}`,
			"--allow-namespace "+w.foreign)
	}

	// An environment that was stored without authorship keeps its namespace.
	policy := w.confine
	restart := func(p *confine.Policy) { w.stop(); w.confine = p; w.start() }
	restart(nil)
	w.environment("owner", "earlier", w.foreign)
	restart(policy)
	w.expect("contributor", caches, cache("earlier", "default", ""), "")
}

func TestOwnersStackHasDenySettingsButNoOtherClusterObjects(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	const deny = `"denySettings":{"mode":"denyDelete"}`
	name := "guarded-" + w.namespace
	w.apply("of-root", stackBody(objectIn(w.platform, "core/ConfigMap", ""), ""), "succeeded")
	w.token = w.tokens["owner"]
	if got := w.remove("of-root", "", ""); !strings.Contains(got.raw, "belongs to the platform") {
		t.Errorf("an Owner's deletion of root's stack = %s, want a refusal", got.raw)
	}
	for _, template := range []string{
		objectIn(w.foreign, "core/ConfigMap", ""), objectIn(w.namespace, "admissionregistration.k8s.io/ValidatingAdmissionPolicy", ""),
	} {
		if got := w.apply(name, stackBody(template, deny), "failed"); !strings.Contains(got.raw, "cannot use ") || w.policies() != 0 {
			t.Errorf("got %d policies and stack %s, want none and a refusal", w.policies(), got.raw)
		}
	}
	w.apply(name, stackBody(w.configMapTemplate("", "a"), deny), "succeeded")
	w.waitDeleteDenied(impersonate(t, "other-user"), "a", true)
	if got := w.remove(name, "", ""); got.body["status"] != "Succeeded" || w.policies() != 0 {
		t.Errorf("got %d policies and deletion %s, want none and Succeeded", w.policies(), got.raw)
	}
}
