//go:build integration

package deploy

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// requestCounter is a transport that counts the requests for objects in namespaces, as "list", "get", "dry run" and "write".
type requestCounter struct {
	next http.RoundTripper
	// beforeDryRun, if set, is called with the name of the object.
	beforeDryRun func(name string)

	mu     sync.Mutex
	counts map[string]int
}

func (c *requestCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	_, inNamespace, _ := strings.Cut(r.URL.Path, "/namespaces/")
	verb := "write"
	switch depth := strings.Count(inNamespace, "/"); {
	case depth == 0:
		return c.next.RoundTrip(r)
	case depth == 1:
		verb = "list"
	case r.Method == http.MethodGet:
		verb = "get"
	case r.URL.Query().Has("dryRun"):
		if verb = "dry run"; c.beforeDryRun != nil {
			c.beforeDryRun(path.Base(inNamespace))
		}
	}
	c.mu.Lock()
	c.counts[verb]++
	c.mu.Unlock()
	return c.next.RoundTrip(r)
}

// take returns the counts and resets them.
func (c *requestCounter) take() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	counts := c.counts
	c.counts = map[string]int{}
	return counts
}

// alwaysDryRun is a resolver whose targets dry-run each object, and leave it to the engine to read the object afterwards.
type alwaysDryRun struct{ extension.Resolver }

func (a alwaysDryRun) Resolve(
	ctx context.Context, cache *extension.RunCache, s extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	target, err := a.Resolver.Resolve(ctx, cache, s, secrets)
	return dryRunTarget{target}, err
}

type dryRunTarget struct{ extension.Target }

func (d dryRunTarget) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	r.Mode = extension.DryRun
	s, err := d.Target.Preview(ctx, r)
	s.Before = nil
	return s, err
}

// previewFixture previews templates as a caller whose requests are counted.
type previewFixture struct {
	*clusterFixture
	owner    core.ID
	resolver extension.Resolver
	requests *requestCounter
}

// forEachCaller runs a test for a deployment and for a stack, each with and without the permission to list.
func forEachCaller(t *testing.T, test func(f *previewFixture, mayList bool)) {
	clustertest.Start(t)
	t.Parallel()
	for name, owner := range map[string]core.ID{
		"deployment": {}, "stack": core.GroupID("g").Resource("Microsoft.Resources/deploymentStacks", "s"),
	} {
		for _, mayList := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, may list %t", name, mayList), func(t *testing.T) {
				f := &previewFixture{clusterFixture: newClusterFixture(t), owner: owner, requests: &requestCounter{counts: map[string]int{}}}
				config := rest.CopyConfig(clustertest.Start(t).Config)
				if !mayList {
					f.restrict(config, "get", "create", "patch")
				}
				config.Wrap(func(next http.RoundTripper) http.RoundTripper {
					f.requests.next = next
					return f.requests
				})
				f.resolver = scope.NewResolver(map[string]scope.Connect{"local": connectTo(&clustertest.Cluster{Config: config}, "local")})
				test(f, mayList)
			})
		}
	}
}

// restrict makes config that of a user who has only the given verbs in the namespace.
func (f *previewFixture) restrict(config *rest.Config, verbs ...string) {
	f.Helper()
	user, roles := metav1.ObjectMeta{Name: f.namespace}, f.client.RbacV1()
	role := &rbacv1.Role{ObjectMeta: user, Rules: []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: verbs}}}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: user, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: user.Name}, Subjects: []rbacv1.Subject{{Kind: "User", Name: user.Name}},
	}
	_, err := roles.Roles(f.namespace).Create(f.Context(), role, metav1.CreateOptions{})
	f.check(err)
	_, err = roles.RoleBindings(f.namespace).Create(f.Context(), binding, metav1.CreateOptions{})
	f.check(err)
	config.Impersonate.UserName = user.Name
	client := clientset.NewForConfigOrDie(config)
	wait.For(f, "the authorizer sees the binding", func() error {
		_, err := client.RbacV1().Roles(f.namespace).Get(f.Context(), user.Name, metav1.GetOptions{})
		return err
	})
}

func (f *previewFixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// requestFor returns a request for a template of the given resources. more holds other members of the template.
func (f *previewFixture) requestFor(resources map[string]string, more string) Request {
	var members []string
	for _, symbol := range slices.Sorted(maps.Keys(resources)) {
		members = append(members, resources[symbol])
	}
	q := f.request(templateJSON(`"resources":{` + strings.Join(members, ",") + `}` + more))
	q.Owner = f.owner
	return q
}

func (f *previewFixture) preview(q Request) ([]change.Change, error) {
	return f.previewWith(f.resolver, q)
}

func (f *previewFixture) previewWith(resolver extension.Resolver, q Request) ([]change.Change, error) {
	predicted, err := New(execution.Local, EngineOptions{Resolver: resolver}).Preview(f.Context(), q)
	if err != nil {
		return nil, err
	}
	return predicted.Changes, nil
}

// agreedPreview returns the result of a preview, and fails the test if it differs from the result of full dry runs.
func (f *previewFixture) agreedPreview(q Request) ([]change.Change, error) {
	f.Helper()
	want, wantErr := f.previewWith(alwaysDryRun{f.resolver}, q)
	f.requests.take()
	got, err := f.preview(q)
	if diff := cmp.Diff(want, got); diff != "" {
		f.Errorf("the changes differ from those of full dry runs (-dry runs +got):\n%s", diff)
	}
	if err != nil && wantErr != nil {
		if diff := cmp.Diff(string(mustJSON(core.AsError(wantErr))), string(mustJSON(core.AsError(err)))); diff != "" {
			f.Errorf("the error differs from that of full dry runs (-dry runs +got):\n%s", diff)
		}
	} else if err != wantErr {
		f.Errorf("got the error %v, want that of full dry runs: %v", err, wantErr)
	}
	return got, err
}

// objectKind describes the objects of one kind in [TestPreviewAgreesWithFullDryRuns].
type objectKind struct {
	typ, collection string
	// body holds the members of an object besides its metadata.
	body string
	// edits replace a text of the body with another one.
	edits [][2]string
	// drifts are strategic merge patches by another field manager.
	drifts []string
}

const secretCanary = "canary-value"

var objectKinds = []objectKind{{
	typ: "core/ConfigMap", collection: "/api/v1/namespaces/%s/configmaps", body: `"data":{"a":"1","b":"2"}`,
	edits: [][2]string{
		{`"1"`, `"3"`}, {`,"b":"2"`, ``}, {`"2"`, `"2","c":""`}, {`"2"`, `null`}, {`"2"`, `2`}, {`{"a":"1","b":"2"}`, `{}`},
		{`"data"`, `"immutable":false,"data"`}, {`"data"`, `"unknown"`},
	},
	drifts: []string{`{"data":{"a":"3"}}`, `{"data":{"b":null}}`, `{"data":{"c":"4"}}`, `{"data":null}`, `{"immutable":true}`},
}, {
	typ: "core/Secret", collection: "/api/v1/namespaces/%s/secrets", body: `"stringData":{"a":"` + secretCanary + `-1","b":"2"}`,
	edits:  [][2]string{{`-1"`, `-2"`}, {`"a":`, `"c":`}, {`"stringData"`, `"type":"Opaque","stringData"`}},
	drifts: []string{`{"stringData":{"a":"` + secretCanary + `-3"}}`, `{"stringData":{"c":"` + secretCanary + `-4"}}`, `{"data":{"a":null}}`},
}, {
	typ: "core/Service", collection: "/api/v1/namespaces/%s/services",
	body: `"spec":{"clusterIP":"None","selector":{"a":"b"},"ports":[{"name":"x","port":80},{"name":"y","port":81,"targetPort":8081}]}`,
	edits: [][2]string{
		{`80}`, `80,"protocol":"TCP"}`}, {`80}`, `80,"protocol":"UDP"}`}, {`80}`, `0}`}, {`,"targetPort":8081`, ``},
		{`{"name":"x","port":80},`, ``}, {`"selector":{"a":"b"},`, ``},
	},
	drifts: []string{
		`{"spec":{"ports":[{"name":"z","port":82}]}}`, `{"spec":{"ports":[{"port":80,"targetPort":90}]}}`, `{"spec":{"selector":{"c":"d"}}}`,
		`{"spec":{"ports":[{"port":80,"protocol":"UDP"}]}}`, `{"spec":{"publishNotReadyAddresses":true}}`,
	},
}, {
	// The controller changes only the status of a paused Deployment.
	typ: "apps/Deployment", collection: "/apis/apps/v1/namespaces/%s/deployments",
	body: `"spec":{"paused":true,"replicas":0,"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":{"a":"b"}},
		"spec":{"containers":[{"name":"c","image":"example.invalid/x:1","imagePullPolicy":"Always","ports":[{"containerPort":80}],
		"env":[{"name":"A","value":"1"},{"name":"B","value":"2"}],"resources":{"limits":{"cpu":"1"}}}]}}}`,
	edits: [][2]string{
		{`x:1`, `x:2`}, {`"replicas":0,`, ``}, {`"imagePullPolicy":"Always",`, ``}, {`"cpu":"1"`, `"cpu":"1000m"`},
		{`"replicas":0`, `"replicas":0,"revisionHistoryLimit":10`}, {`,{"name":"B","value":"2"}`, ``}, {`Labels":{"a":"b"`, `Labels":{"a":"c"`},
		{`{"name":"A","value":"1"},{"name":"B","value":"2"}`, `{"name":"B","value":"2"},{"name":"A","value":"1"}`},
	},
	drifts: []string{
		`{"spec":{"replicas":2}}`, `{"spec":{"minReadySeconds":5}}`,
		`{"spec":{"template":{"spec":{"containers":[{"name":"sidecar","image":"example.invalid/y:1"}]}}}}`,
		`{"spec":{"template":{"spec":{"containers":[{"name":"c","env":[{"name":"A","$patch":"delete"}]}]}}}}`,
	},
}}

// declare returns the resource of a template for an object. more holds additional resource fields.
func (k objectKind) declare(name, body, more string) string {
	return fmt.Sprintf(`%[1]q:{"import":"k","type":"%[2]s@v1",%[3]s"properties":{
		"metadata":{"name":%[1]q,"labels":{"l":"1"},"annotations":{"radapp.io/ready-timeout":"0"}},%[4]s}}`, name, k.typ, more, body)
}

// send sends a request for an object as another field manager.
func (f *previewFixture) send(r *rest.Request, k objectKind, name, body string) {
	f.Helper()
	f.check(r.AbsPath(fmt.Sprintf(k.collection, f.namespace), name).Param("fieldManager", "other").Body([]byte(body)).Do(f.Context()).Error())
}

// configMapsInModules returns nested deployments of two ConfigMaps each. The first ConfigMaps, as many as changed, get
// another value.
func configMapsInModules(count, changed int) map[string]string {
	one := func(i int) string { return cm(fmt.Sprint("c", i), fmt.Sprintf(`{"changed":"%t"}`, i < changed), "") }
	resources := map[string]string{}
	for i := 0; i < count; i += 2 {
		name := fmt.Sprint("m", i)
		resources[name] = module(name, `{}`, templateJSON(`"resources":{`+one(i)+","+one(i+1)+`}`), "")
	}
	return resources
}

func countKinds(changes []change.Change) map[string]int {
	kinds := map[string]int{}
	for _, c := range changes {
		kinds[c.ChangeType()]++
	}
	return kinds
}

func TestPreviewListsOnceAndDryRunsOnlyDifferences(t *testing.T) {
	const many = 20
	forEachCaller(t, func(f *previewFixture, mayList bool) {
		expect := func(changed int, wantKinds map[string]int, dryRuns int) {
			f.Helper()
			changes, err := f.agreedPreview(f.requestFor(configMapsInModules(many, changed), ""))
			f.check(err)
			want := map[string]int{"list": 1, "dry run": dryRuns}
			if !mayList {
				if want["get"] = many; !f.owner.IsZero() {
					want["dry run"] = many // The stack's update would write them all.
				}
			}
			maps.DeleteFunc(want, func(_ string, n int) bool { return n == 0 })
			if kinds, requests := countKinds(changes), f.requests.take(); !maps.Equal(kinds, wantKinds) || !maps.Equal(requests, want) {
				f.Errorf("got changes %v from requests %v, want %v from %v", kinds, requests, wantKinds, want)
			}
		}
		expect(0, map[string]int{"Create": many}, many)
		f.mustDeploy(f.requestFor(configMapsInModules(many, 0), ""))
		expect(0, map[string]int{"NoChange": many}, 0)
		expect(3, map[string]int{"Modify": 3, "NoChange": many - 3}, 3)
	})
}

func TestPreviewDoesNotReportWhatOthersChangedMeanwhile(t *testing.T) {
	forEachCaller(t, func(f *previewFixture, _ bool) {
		f.mustDeploy(f.requestFor(configMapsInModules(10, 0), ""))
		f.requests.beforeDryRun = func(name string) {
			if name == "c0" {
				f.send(f.client.CoreV1().RESTClient().Patch(types.MergePatchType), objectKinds[0], name, `{"data":{"other":"1"}}`)
			}
		}
		changes, err := f.preview(f.requestFor(configMapsInModules(10, 1), ""))
		f.check(err)
		want := []PropertyChange{{Path: "data.changed", Kind: "Modify", Before: "false", After: "true"}}
		if diff := cmp.Diff(want, changes[0].Delta); diff != "" {
			f.Errorf("want only the template's change (-want +got):\n%s", diff)
		}
	})
}

func TestPreviewOfObjectsWhoseNamespaceAndKindTheTemplateCreates(t *testing.T) {
	forEachCaller(t, func(f *previewFixture, mayList bool) {
		if !mayList {
			return // That caller has no permissions outside the namespace.
		}
		namespace, group := f.namespace+"-new", f.namespace+".example.com"
		objects := func(symbol, typ string) string {
			return fmt.Sprintf(`%[1]q:{"copy":{"name":%[1]q,"count":10},"import":"k","type":%[2]q,
				"properties":{"metadata":{"name":"[format('o{0}', copyIndex())]","namespace":%[3]q}}}`, symbol, typ, namespace)
		}
		changes, err := f.agreedPreview(f.requestFor(map[string]string{
			"maps": objects("maps", "core/ConfigMap@v1"), "things": objects("things", group+"/Thing@v1"),
			"ns": `"ns":{"import":"k","type":"core/Namespace@v1","properties":{"metadata":{"name":"` + namespace + `"}}}`,
			"def": `"def":{"import":"k","type":"apiextensions.k8s.io/CustomResourceDefinition@v1","properties":{
				"metadata":{"name":"things.` + group + `"},"spec":{"group":"` + group + `","scope":"Namespaced",
				"names":{"plural":"things","kind":"Thing"},
				"versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object"}}}]}}}`,
		}, ""))
		f.check(err)
		kinds, requests := countKinds(changes), f.requests.take()
		if kinds["Create"] != 22 || !maps.Equal(requests, map[string]int{"list": 1, "dry run": 10}) {
			f.Errorf("got changes %v from requests %v, want 22 creations from one list and the dry runs of the ConfigMaps", kinds, requests)
		}
	})
}
