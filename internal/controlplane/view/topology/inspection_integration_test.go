//go:build integration

package topology_test

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// inspector is the default ServiceAccount of a namespace, as the caller of a server that confines and audits it.
type inspector struct {
	*client.Client
	f   *fixture
	c   cluster
	url string
	// audited holds "VERB ID ALLOWED" for each record.
	audited sync.Map
}

type bearer string

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+string(b))
	return http.DefaultTransport.RoundTrip(r)
}

func newInspector(f *fixture, c cluster) *inspector {
	i, o := &inspector{f: f, c: c}, f.options
	authenticator, err := auth.NewAuthenticator(auth.AuthenticatorOptions{Cluster: c.kube})
	f.must(err)
	o.Auth = auth.NewAuthorizer(auth.Options{
		Authenticator: authenticator, Assignments: auth.NewAssignments(o.Store, o.Feed, nil), Root: auth.NamedRoots(nil), Store: o.Store,
		Audit:     func(r audit.Record) { i.audited.Store(fmt.Sprint(r.Verb, " ", r.ID, " ", r.Allowed), true) },
		Canonical: manifest.NewRegistry(manifest.Builtin()...).Canonical,
	})
	o.Deployments.Confine = &confine.Policy{Store: o.Store, May: o.Auth.May, Cluster: core.LocalCluster}
	s, err := newServer(f.t, o)
	f.must(err)
	i.url = f.serve(s)
	i.Client = client.New(i.url, client.Options{Transport: bearer(c.token())})
	return i
}

func (i *inspector) assign(role, scope string) {
	i.f.Put(assignment, servertest.APIVersion, fmt.Sprintf(
		`{"properties":{"principal":{"kind":"serviceAccount","name":"%s/default"},"role":%q,"scope":%q}}`, i.c.namespace, role, scope))
}

// read gets the YAML or the log of an object. options holds pairs of name and value.
func (i *inspector) read(path, resource, object string, out any, options ...string) error {
	query := url.Values{"resource": {resource}, "object": {object}}
	for pair := range slices.Chunk(options, 2) {
		query.Set(pair[0], pair[1])
	}
	return i.CallJSON(i.f.t.Context(), http.MethodGet, path, query, nil, out)
}

// refused waits until both the YAML and the log of an object are refused with a text.
func (i *inspector) refused(resource, object, text string) {
	i.f.t.Helper()
	for _, path := range []string{arm.ObjectYAMLPath, arm.PodLogPath} {
		wait.For(i.f.t, "a refusal", func() error {
			err := i.read(path, resource, object, nil)
			if err == nil {
				i.f.t.Fatalf("%s of %s is allowed, want a refusal with %q", path, object, text)
			}
			return wait.Unless(strings.Contains(err.Error(), text), "got %v, want %q", err, text)
		})
	}
}

// pod waits for a pod of a resource that has started.
func (i *inspector) pod(resource string) (pod arm.ClusterObject) {
	i.f.t.Helper()
	wait.For(i.f.t, "a pod", func() error {
		list, err := i.Objects(i.f.t.Context(), core.MustParseID(resource))
		at := slices.IndexFunc(list.Objects, func(o arm.ClusterObject) bool { return o.Pod != nil && o.Pod.Phase == "Running" })
		if at >= 0 {
			pod = list.Objects[at]
		}
		return cmp.Or(err, wait.Unless(at >= 0, "got %+v", list))
	})
	return pod
}

func TestLogsAndYAMLNeedThePermissionTheObjectAndTheNamespace(t *testing.T) {
	f, c := startWithCluster(t)
	const web, vault, lister = shop + containers + "web", bank + containers + "vault", shop + extenders + "lister"
	f.put(web, manual(), c.deploy("web", "crash", map[string]string{"note": "hunter2"}))
	f.put(vault, manual(), c.deploy("web-vault", "", nil))
	f.put(lister, object{"resourceProvisioning": "manual", "resources": []object{{"id": c.id("local", "apps", "Deployment", "web-vault")}}})
	i := newInspector(f, c)
	i.assign("Reader", plane)
	own, foreign := i.pod(shopApp), i.pod(vault)
	if own.Resource != web || !strings.Contains(own.Denied, "Contributor") || !strings.Contains(own.Pod.Problem, "main") {
		t.Errorf("a Reader got %+v with %+v, want the crashing pod of web and the missing role", own, own.Pod)
	}
	i.refused(web, own.ID, "role Contributor")

	i.assign("Contributor", shop)
	i.refused(web, own.ID, "is not granted to resource group shop")
	c.kubectl("", "annotate", "namespace", c.namespace, confine.GroupsAnnotation+"=shop")
	var text arm.ObjectYAML
	f.must(i.read(arm.ObjectYAMLPath, web, own.Pod.Workload, &text))
	if !strings.Contains(text.YAML, "image: registry.invalid/web") || strings.Contains(text.YAML, "hunter2") || i.pod(web).Denied != "" {
		t.Errorf("a Contributor got the YAML:\n%s", text.YAML)
	}
	i.refused(vault, foreign.ID, "role Contributor")
	i.refused(web, foreign.ID, "does not belong to")
	i.refused(lister, foreign.ID, "does not belong to")
	for _, record := range []string{own.Pod.Workload + " true", own.ID + " false", foreign.ID + " false"} {
		if _, ok := i.audited.Load("inspect " + record); !ok {
			t.Errorf("the audit log lacks %q", record)
		}
	}

	c.kubectl("", "delete", "deployment", "web")
	c.deploy("web", "", nil)
	if err := i.read(arm.ObjectYAMLPath, web, own.Pod.Workload, nil); !core.IsCode(err, core.CodeNotFound) {
		t.Errorf("got %v for a namesake of the owner, want NotFound", err)
	}
}

func TestPodLogIsBoundedResumableAndOnlyText(t *testing.T) {
	f, c := startWithCluster(t)
	const web = shop + containers + "web"
	f.put(web, manual(), c.deploy("web", "", nil))
	i := newInspector(f, c)
	i.assign("Owner", plane)
	pod := i.pod(web)
	var first, next, previous arm.PodLog
	f.must(i.read(arm.PodLogPath, web, pod.ID, &first, "tail", "1"))
	f.must(i.read(arm.PodLogPath, web, pod.ID, &previous, "previous", "true"))
	if len(first.Lines) != 1 || !first.Truncated || first.Container != "main" || !strings.Contains(previous.Notice, "no previous log") {
		t.Errorf("got %+v and %+v, want the last line and a notice", first, previous)
	}
	f.must(i.read(arm.PodLogPath, web, pod.ID, &first))
	c.kubectl("", "annotate", "pod", pod.Name, "fakenode/log=<b>\x1b[2J")
	wait.For(t, "the new line", func() error {
		return cmp.Or(i.read(arm.PodLogPath, web, pod.ID, &next, "after", first.Next), wait.Unless(len(next.Lines) > 0, "got none"))
	})
	if len(next.Lines) != 1 || next.Lines[0].Text != `<b>\u001b[2J` {
		t.Errorf("got %+v, want only the new line, without its escape", next)
	}
	for _, bad := range [][]string{{"tail", "5001"}, {"tail", "0"}, {"after", "x"}, {"previous", "maybe"}, {"container", "../x"}} {
		if err := i.read(arm.PodLogPath, web, pod.ID, nil, bad...); err == nil || core.AsError(err).Target != bad[0] {
			t.Errorf("got %v for %q, want an error about that parameter", err, bad)
		}
	}

	f.connect("east", c.WithRules(t, rbacv1.PolicyRule{
		APIGroups: []string{"", "apps"}, Resources: []string{"pods", "deployments"}, Verbs: []string{"get", "list", "watch"},
	}))
	owner := c.deploy("api", "", nil)
	owner.Cluster = "east"
	f.put(shop+containers+"api", manual(), owner)
	pod = i.pod(shop + containers + "api")
	if err := i.read(arm.PodLogPath, pod.Resource, pod.ID, nil); err == nil || !strings.Contains(err.Error(), "podLogs.enabled") {
		t.Errorf("got %v from a server without the right to logs, want the name of the chart's value", err)
	}
}

// No controller runs here, so the second workload of the chart stays unregistered.
func TestHealthNamesTheWorkloadsThatAnApplicationStillLacks(t *testing.T) {
	f, c := startWithCluster(t)
	group := core.GroupID(core.ImplicitGroup("local", "default", c.namespace))
	application := group.Resource("Applications.Core/applications", c.namespace)
	f.Put(group.String(), servertest.APIVersion, `{}`)
	f.Put(application.String(), servertest.APIVersion, `{"properties":{"environment":"`+servertest.EnvironmentID("default")+`"}}`)
	f.put(group.String()+containers+"web", object{"resourceProvisioning": "manual", "application": application.String()},
		c.deploy("web", "", nil))
	i := newInspector(f, c)
	await := func(q client.HealthQuery, pending string) {
		t.Helper()
		for list, err := (arm.HealthList{}), error(nil); ; {
			if list, err = i.Health(wait.Context(t), q, list.Revision); err != nil {
				t.Fatalf("waiting for the pending objects %q: %v", pending, err)
			}
			if got := strings.Join(list.Pending, ""); list.Value[0].Health == arm.HealthReady && strings.HasPrefix(got, pending) {
				if pending == "" && got != "" || len(list.Pending) > 1 {
					t.Errorf("got the pending objects %q, want %q", list.Pending, pending)
				}
				return
			}
		}
	}
	i.assign("Reader", plane)
	c.deploy("other", "", map[string]string{radapp.AnnotationEnabled: "true", radapp.AnnotationEnvironment: "production"})
	await(client.HealthQuery{ID: application}, "")
	c.deploy("api", "", map[string]string{radapp.AnnotationEnabled: "true"})
	if list, err := i.Health(t.Context(), client.HealthQuery{ID: application}, ""); err != nil || len(list.Pending) == 0 {
		t.Fatalf("got %+v and %v right after a workload was created, want it to be pending", list, err)
	}
	await(client.HealthQuery{ID: application}, "Deployment/api in namespace "+c.namespace)
	i.assign("Reader", group.String())
	await(client.HealthQuery{ID: application}, "a workload or a Recipe names the application")
}
