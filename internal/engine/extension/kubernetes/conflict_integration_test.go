//go:build integration

package kubernetes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// sharedObject is an object that Radial releases, and that others change in between.
type sharedObject struct {
	*fixture
	r    extension.Resource
	last extension.State
}

func (b *fixture) sharedObject(kind, body string) *sharedObject {
	o := &sharedObject{fixture: b, r: extension.Resource{Type: kind, APIVersion: "v1", Owner: ownerA, NoWait: true, HashKey: []byte("key")}}
	o.r.Conflicts.LastApplied = func(core.ID) string { return o.last.Ref.Applied }
	o.must(o.release(body))
	return o
}

func (o *sharedObject) must(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

// release applies a body, and checks that its preview has predicted the outcome.
func (o *sharedObject) release(body string) error {
	o.Helper()
	o.r.Properties, o.r.UID = nil, o.last.Ref.UID
	o.must(utiljson.Unmarshal([]byte(body), &o.r.Properties))
	preview, refusal := o.target.Preview(o.Context(), o.r)
	s, err := o.target.Apply(o.Context(), o.r)
	if (refusal == nil) != (err == nil) && !core.IsCode(err, extension.CodeNotReady) {
		o.Errorf("the preview ended with %v, and the apply with %v", refusal, err)
	}
	if err == nil && preview.Before != nil && !sameValue(preview.Properties["spec"], s.Properties["spec"]) {
		o.Errorf("the preview has %v, and the result %v", preview.Properties["spec"], s.Properties["spec"])
	}
	if err == nil && preview.Note != s.Note {
		o.Errorf("the preview warns of %q, and the apply of %q", preview.Note, s.Note)
	}
	if s.Ref.UID != "" {
		o.last = s
	}
	return err
}

func (o *sharedObject) handle() objectHandle {
	a, err := o.target.handleForRef(o.Context(), o.last.Ref, extension.Access{})
	o.must(err)
	return a
}

// change patches the object as a manager. A list is a JSON patch, and an object a merge patch.
func (o *sharedObject) change(manager, patch string, subresources ...string) {
	o.Helper()
	a, kind := o.handle(), map[byte]types.PatchType{'[': types.JSONPatchType, '{': types.MergePatchType}[patch[0]]
	_, err := a.client.Patch(o.Context(), a.object.GetName(), kind, []byte(patch), metav1.PatchOptions{FieldManager: manager}, subresources...)
	o.must(err)
}

func (o *sharedObject) live() *unstructured.Unstructured {
	live, err := o.target.getLive(o.Context(), o.handle())
	o.must(err)
	return live
}

func (o *sharedObject) want(pointer, want string) {
	o.Helper()
	if v, _, _ := core.LookupPointer(o.live().Object, pointer); fmt.Sprint(v) != want {
		o.Errorf("%s is %v, want %s", pointer, v, want)
	}
}

func (o *sharedObject) compare() (*Comparison, string) {
	o.Helper()
	live, err := o.target.ReadLive(o.Context(), o.last.Ref)
	o.must(err)
	c, err := live.Compare(o.Context(), o.r, func(extension.Difference) bool { return false })
	o.must(err)
	return c, fmt.Sprintf("%+v", c.Differences)
}

const podOfWeb, webContainer = "/spec/template/spec", podOfWeb + "/containers/0"

// webWith returns a Deployment with further fields of its container and of its pod.
func webWith(image, container, pod string) string {
	return `{"metadata":{"name":"web"},"spec":{"replicas":2,"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":{"a":"b"}},
		"spec":{"containers":[{"name":"web","image":"` + image + `"` + container + `}]` + pod + `}}}}`
}

func setImage(image string) string {
	return `[{"op":"replace","path":"` + webContainer + `/image","value":"` + image + `"}]`
}

func TestHotfixConflictsUntilItIsUndoneOrForced(t *testing.T) {
	o := newFixture(t, Options{}).sharedObject("apps/Deployment", webWith("web:1", "", ""))
	o.change("kubectl-set", setImage("web:hot"))
	wantError(t, o.release(webWith("web:2", "", "")), core.CodeConflict, `[name="web"].image`, `"kubectl-set"`, "--force-conflicts")
	o.change("kubectl", setImage("web:1"))
	o.must(o.release(webWith("web:1", "", ""))) // Both now manage the field.
	o.must(o.release(webWith("web:2", "", "")))
	o.change("kubectl-set", setImage("web:hot"))
	o.r.Conflicts.Force = true
	o.must(o.release(webWith("web:2", "", "")))
	o.want(webContainer+"/image", "web:2")
	o.r.Owner, o.last = ownerB, extension.State{}
	wantError(t, o.release(webWith("web:3", "", "")), core.CodeConflict, "belongs to")
}

func TestRollbackOfAReleaseThatWasNotReadyIsNoConflict(t *testing.T) {
	o := newFixture(t, Options{ReadyTimeout: time.Nanosecond}).sharedObject("apps/Deployment", webWith("web:1", "", ""))
	o.r.NoWait = false
	if err := o.release(webWith("web:broken", "", "")); err == nil {
		t.Fatal("the release has succeeded, want it not to become ready")
	}
	o.change("kubectl", setImage("web:1"))
	o.r.NoWait = true
	o.must(o.release(webWith("web:2", "", "")))
}

func TestRestoredObjectTakesTheNextReleaseWhole(t *testing.T) {
	const before = `,"env":[{"name":"OLD","value":"1"},{"name":"KEPT","value":"1"}],"livenessProbe":{"httpGet":{"port":80}}`
	for name, next := range map[string]string{
		"at once": `,"env":[{"name":"KEPT","value":"2"}],"livenessProbe":{"tcpSocket":{"port":80}}`,
		"later":   `,"env":[{"name":"KEPT","value":"1"}]`,
	} {
		t.Run(name, func(t *testing.T) {
			o := newFixture(t, Options{}).sharedObject("apps/Deployment", webWith("web:1", before, ""))
			manifest, client := o.live(), o.handle().client
			o.must(client.Delete(t.Context(), "web", metav1.DeleteOptions{}))
			manifest.SetResourceVersion("")
			manifest.SetManagedFields(nil)
			_, err := client.Create(t.Context(), manifest, metav1.CreateOptions{FieldManager: "kubectl-client-side-apply"})
			o.must(err)
			o.change("kubectl-label", `{"metadata":{"labels":{"added":"stays"}}}`)
			if name == "later" {
				o.must(o.release(webWith("web:1", before, "")))
			}
			o.must(o.release(webWith("web:1", next, "")))
			o.want(webContainer+"/env/0/name", "KEPT")
			o.want(webContainer+"/env/1", "<nil>")
			o.want(webContainer+"/livenessProbe/httpGet", "<nil>")
			o.want("/metadata/labels/added", "stays")
		})
	}
}

func TestFieldThatWasReplacedByItsAlternativeIsDriftAndAConflict(t *testing.T) {
	swap := func(at, old, next, value string) string {
		return fmt.Sprintf(`[{"op":"remove","path":"%[1]s/%s"},{"op":"add","path":"%[1]s/%[3]s","value":%s},
			{"op":"add","path":"%s/workingDir","value":"/added"}]`, at, old, next, value, webContainer)
	}
	for name, c := range map[string]struct{ container, pod, at, old, next, value string }{
		"a variable": {container: `,"env":[{"name":"P","valueFrom":{"secretKeyRef":{"name":"s","key":"k"}}}]`,
			at: webContainer + "/env/0", old: "valueFrom", next: "value", value: `"typed"`},
		"a probe": {container: `,"livenessProbe":{"httpGet":{"port":80}}`,
			at: webContainer + "/livenessProbe", old: "httpGet", next: "tcpSocket", value: `{"port":80}`},
		"a volume": {pod: `,"volumes":[{"name":"v","emptyDir":{}}]`,
			at: podOfWeb + "/volumes/0", old: "emptyDir", next: "hostPath", value: `{"path":"/tmp"}`},
		"a port": {container: `,"ports":[{"name":"http","containerPort":80}]`,
			at: webContainer + "/ports", old: "0", next: "0", value: `{"name":"http","containerPort":81}`},
	} {
		t.Run(name, func(t *testing.T) {
			body := webWith("web:1", c.container, c.pod)
			o := newFixture(t, Options{}).sharedObject("apps/Deployment", body)
			declared, _, _ := core.LookupPointer(o.live().Object, c.at)
			o.change("kubectl-edit", swap(c.at, c.old, c.next, c.value))
			wantError(t, o.release(body), core.CodeConflict, `"kubectl-edit"`, "--force-conflicts")
			comparison, found := o.compare()
			if !strings.Contains(found, c.at+"/"+c.next) || !strings.Contains(found, "kubectl-edit") || strings.Contains(found, "workingDir") {
				t.Errorf("got the differences %s, want the replacement with its manager, and not the added field", found)
			}
			_, err := comparison.Repair(t.Context(), nil)
			o.must(err)
			o.want(c.at, fmt.Sprint(declared))

			o.change("kubectl-edit", swap(c.at, c.old, c.next, c.value))
			replaced, _, _ := core.LookupPointer(o.live().Object, c.at)
			o.r.Conflicts.Ignored = func(_ core.ID, pointer string) bool { return strings.HasPrefix(pointer, c.at) }
			o.must(o.release(body))
			o.want(c.at, fmt.Sprint(replaced))
			o.r.Conflicts.Ignored, o.r.Conflicts.Force = nil, true
			o.must(o.release(body))
			o.want(c.at, fmt.Sprint(declared))
			o.want(webContainer+"/workingDir", "/added")
		})
	}
}

func TestRemovedFieldIsDriftWhereTheClusterRefusesTheRepair(t *testing.T) {
	o := newFixture(t, Options{}).sharedObject("core/ConfigMap", `{"metadata":{"name":"m"},"data":{"a":"1","b":"2"}}`)
	o.change("kubectl-edit", `{"immutable":true,"data":{"b":null}}`)
	if _, found := o.compare(); !strings.Contains(found, "/data/b") || strings.Contains(found, "/data/a") {
		t.Errorf("got the differences %s, want only the removed key", found)
	}
}

func TestReleaseGoesPastIgnoredFieldsAndScaledReplicas(t *testing.T) {
	o := newFixture(t, Options{}).sharedObject("apps/Deployment", webWith("web:1", "", ""))
	release := func(image, directory, replicas, warning string) {
		t.Helper()
		o.must(o.release(webWith(image, `,"workingDir":"`+directory+`"`, "")))
		o.want(webContainer+"/workingDir", directory)
		o.want(replicasPointer, replicas)
		if (warning == "") != (o.last.Note == "") || !strings.Contains(o.last.Note, warning) {
			t.Errorf("got the warning %q, want one with %q", o.last.Note, warning)
		}
	}
	o.change("kubectl", `{"spec":{"replicas":3}}`, "scale")
	release("web:1", "/a", "3", ".spec.replicas")
	o.change("kube-controller-manager", `{"spec":{"replicas":1}}`, "scale")
	o.r.Conflicts.Force = true
	release("web:1", "/b", "1", "")
	o.change("keda", `{"spec":{"replicas":0}}`, "scale")
	o.r.Conflicts.Scaled = []string{o.last.Ref.ID.Key()}
	release("web:1", "/c", "0", "")
	o.change("updater", setImage("web:updated"))
	o.r.Conflicts.Ignored = func(_ core.ID, pointer string) bool { return pointer == webContainer+"/image" }
	release("web:1", "/d", "0", "")
	release("web:2", "/e", "0", ".image")
	o.want(webContainer+"/image", "web:updated")
}

func TestSelectorThatAPlatformHasRewrittenIsNoDriftAndNoConflict(t *testing.T) {
	b := newFixture(t, Options{})
	body := func(team string) string {
		return fmt.Sprintf(`{"metadata":{"name":%q},"webhooks":[{"name":"a.example.test","sideEffects":"None","admissionReviewVersions":["v1"],
			"clientConfig":{"url":"https://127.0.0.1:1"},"namespaceSelector":{"matchLabels":{"team":%q}}}]}`, b.namespace, team)
	}
	const selector = "/webhooks/0/namespaceSelector"
	exempt := `[{"op":"add","path":"` + selector + `/matchExpressions","value":[{"key":"control-plane","operator":"DoesNotExist"}]}]`
	o := b.sharedObject("admissionregistration.k8s.io/ValidatingWebhookConfiguration", body("a")) // Without rules, it is never called.
	o.change("admissionsenforcer", exempt)
	if c, found := o.compare(); len(c.Differences) > 0 {
		t.Errorf("got the differences %s, want none", found)
	}
	o.must(o.release(body("a")))
	o.want(selector+"/matchExpressions/0/key", "control-plane")
	o.must(o.release(body("b")))
	o.want(selector+"/matchLabels/team", "b")
	o.change("kubectl-edit", exempt)
	if _, found := o.compare(); !strings.Contains(found, selector) {
		t.Errorf("got the differences %s, want the change of a person", found)
	}
}

func TestSecretHasNoFingerprintWithoutAKey(t *testing.T) {
	fingerprints := map[string]bool{}
	o := newFixture(t, Options{}).sharedObject("core/Secret", `{"metadata":{"name":"s"},"stringData":{"password":"first"}}`)
	for _, password := range []string{"second", "third"} {
		o.r.HashKey = nil
		o.must(o.release(`{"metadata":{"name":"s"},"stringData":{"password":"` + password + `"}}`))
		fingerprints[o.last.Ref.Applied] = true
	}
	if len(fingerprints) != 1 {
		t.Errorf("got the fingerprints %v, want them independent of the password", fingerprints)
	}
}
