//go:build integration && slow

package deploymenttemplate

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/metadata"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestController(t *testing.T) {
	s := newSystem(t, "crd-templates.yaml")
	stop := s.start(t)
	n := s.tenant(t, auth.Contributor)
	wait.Until(t, "the start without CRDs", func() bool { return strings.Contains(s.log.String(), "until their CRDs") })
	crdtest.Schemaless(t, s.Config, radapp.GroupVersion.Group, radapp.GroupVersion.Version, Kind) // Radius leaves such a CRD behind.
	kinds := newKindWatcher(metadata.NewForConfigOrDie(s.Config), discovery.NewDiscoveryClientForConfigOrDie(s.Config), nil)
	wait.For(t, "the refusal of a foreign CRD", func() error {
		err := kinds.checkOwnKind(t.Context(), ownKinds[0])
		return wait.Unless(isAbsent(err) && strings.Contains(err.Error(), "not Radial's"), "%v", err)
	})
	s.install(t)
	n.template("app", fromApp)
	n.await("app", radapp.ReasonSourceNotFound, "install Flux")
	crdtest.Schemaless(t, s.Config, "source.toolkit.fluxcd.io", "v1", "GitRepository")
	n.publish(files{"main.bicep": configMaps("a")})
	n.await("app", radapp.ReasonReady, "")

	// Neither a restart nor a revision that changes only other files applies the template again.
	stop()
	puts := s.plane.Requests("PUT", n.ns)
	_, revision := n.publish(files{"main.bicep": configMaps("a"), "README.md": "Read me."})
	s.start(t)
	applied := n.await("app", radapp.ReasonReady, revision).Status.LastAppliedRevision
	if more := s.plane.Requests("PUT", n.ns) - puts; applied != revision || more > 0 {
		t.Errorf("the applied revision is %s after %d more PUTs, want %s and none", applied, more, revision)
	}

	t.Run("it", func(t *testing.T) {
		for name, test := range map[string]func(*tenant){
			"follows a source": testSource, "reads Secrets": testSecrets, "suspends and repeats": testSuspension,
			"keeps protected resources": testProtection, "has the rights of its namespace": testRights,
			"follows a configuration": testConfiguration, "keeps two repositories apart": testTwoRepositories,
			"leaves the templates of Radius alone": testRadiusLeftover, "waits for approval": testApproval,
			"withdraws its plans": testWithdrawal, "gets a plan for a hidden environment": testHiddenEnvironment,
			"shows a broken rule": testRule, "reports drift": testDrift, "takes a deletion back": testRestoredEntry,
			"hands over in one commit": testMoveInOneCommit, "hands over to a new name": testRename,
			"follows a source of an older Flux": testOlderSource, "stops at a cloud's protection": testCloudProtection,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(s.tenant(t, auth.Contributor))
			})
		}
	})
}

// testOlderSource has the OCIRepository of source-controller 1.5, which has no version v1.
func testOlderSource(n *tenant) {
	n.template("app", "sourceRef: {kind: OCIRepository, name: app}")
	n.await("app", radapp.ReasonSourceNotFound, "")
	crdtest.Schemaless(n.t, n.Config, "source.toolkit.fluxcd.io", "v1beta2", "OCIRepository")
	for _, name := range []string{"a", "b"} {
		_, revision := n.publishAs("v1beta2", "OCIRepository", files{"main.bicep": configMaps(name)})
		n.await("app", radapp.ReasonReady, revision)
	}
}

// awaitResources waits until the namespace has a number of DeploymentResources, and returns them.
func (n *tenant) awaitResources(want int) []radapp.DeploymentResource {
	n.t.Helper()
	var list radapp.DeploymentResourceList
	wait.For(n.t, "the DeploymentResources", func() error {
		must(n.t, n.admin.List(n.t.Context(), &list, kube.InNamespace(n.ns)))
		return wait.Unless(len(list.Items) == want, "there are %d, want %d", len(list.Items), want)
	})
	return list.Items
}

func testSource(n *tenant) {
	ctx := n.t.Context()
	repository, first := n.publish(files{"main.bicep": configMaps("a", "b")})
	object := n.template("app", fromApp+", parameters: {size: '2'}")
	got := n.await("app", radapp.ReasonReady, first).Status
	if got.Phrase != "Ready" || len(got.OutputResources) != 2 || len(got.Conditions) != 1 {
		n.t.Errorf("the status is %+v, want the phrase Ready, two resources and one condition", got)
	}
	shown := n.awaitResources(2)
	must(n.t, n.admin.Delete(ctx, &shown[0]))
	n.awaitResources(2)
	forged := n.apply("{apiVersion: radapp.io/v1alpha3, kind: DeploymentResource, metadata: {name: forged}, spec: {id: %q}}", shown[1].Spec.ID)
	must(n.t, n.admin.Delete(ctx, forged))

	n.publish(files{"main.bicep": configMaps("a") + "output o int = nothing"})
	got = n.await("app", radapp.ReasonBuildFailed, "main.bicep:4:16: error BCP057").Status
	if !meta.IsStatusConditionTrue(got.Conditions, radapp.ConditionStalled) || got.LastAppliedRevision != first || got.Phrase != "Failed" {
		n.t.Errorf("the status is %+v, want it stalled and failed at the revision %s", got, first)
	}
	must(n.t, n.admin.Delete(ctx, repository))
	n.await("app", radapp.ReasonSourceNotFound, "")
	n.wantMaps("a=2 b=2")

	_, next := n.publish(files{"main.bicep": configMaps("a")})
	n.await("app", radapp.ReasonReady, next)
	n.wantMaps("a=2")
	n.awaitResources(1)
	n.template("app", fromApp+", providerConfig: %q", providerConfigFor("elsewhere"))
	n.await("app", radapp.ReasonInvalidSpec, "cannot move to elsewhere")
	must(n.t, n.admin.Delete(ctx, object))
	n.awaitGone("app")
	n.wantMaps("")
}

func testSecrets(n *tenant) {
	bicep := withKubernetes + "@secure()\nparam password string\n"
	n.publish(files{"main.bicep": bicep + "resource s 'core/Secret@v1' = {metadata: {name: 'copy'}, stringData: {password: password}}"})
	n.template("app", fromApp+", parametersFrom: [{secretName: db}]")
	n.await("app", radapp.ReasonParametersUnavailable, "Secret db does not exist")
	for _, password := range []string{"Hunter2_first", "Hunter2_second"} {
		n.apply("{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: %s, unused: copy}}", password)
		wait.Until(n.t, "the new password", func() bool {
			var copied corev1.Secret
			_ = n.admin.Get(n.t.Context(), kube.ObjectKey{Namespace: n.ns, Name: "copy"}, &copied)
			return string(copied.Data["password"]) == password
		})
	}
	if id := n.awaitResources(1)[0].Spec.ID; !strings.HasSuffix(id, "/core/Secret/copy") {
		n.t.Errorf("the id is %s, want that of the graph, in which a key that sets no parameter hides nothing", id)
	}
	// The API server quotes an invalid name.
	n.publish(files{"main.bicep": bicep + "resource s 'core/ConfigMap@v1' = {metadata: {name: password}}"})
	var shown []byte
	wait.For(n.t, "the failure", func() (err error) {
		var t radapp.DeploymentTemplate
		must(n.t, n.admin.Get(n.t.Context(), kube.ObjectKey{Namespace: n.ns, Name: "app"}, &t))
		shown, _ = json.Marshal(t)
		return wait.Unless(t.Status.Failure != nil, "%s", shown)
	})
	if all := string(shown) + n.events() + n.log.String(); strings.Contains(strings.ToLower(all), "hunter2") {
		n.t.Errorf("a password is shown: %s", all)
	}
}

func testSuspension(n *tenant) {
	ctx := n.t.Context()
	object := n.template("app", "%s", inline(""))
	n.await("app", radapp.ReasonReady, "")
	for spec, want := range []bool{true, false} {
		n.template("app", "%s, suspend: true"+strings.Repeat(", parameters: {size: '2'}", spec), inline(""))
		if got := n.await("app", radapp.ReasonSuspended, "").Status.Conditions; meta.IsStatusConditionTrue(got, radapp.ConditionReady) != want {
			n.t.Errorf("the conditions are %v, want Ready only while the spec is what was applied", got)
		}
	}
	n.wantMaps("a=1")
	n.template("app", "%s, interval: 10s, parameters: {size: '2'}", inline(""))
	n.await("app", radapp.ReasonReady, "")
	configMap := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: n.ns, Name: "a"}}
	must(n.t, n.admin.Delete(ctx, configMap))
	wait.For(n.t, "the next interval", func() error { return n.admin.Get(ctx, kube.ObjectKeyFromObject(configMap), configMap) })
	n.template("app", "%s, suspend: true", inline(""))
	must(n.t, n.admin.Delete(ctx, object))
	n.awaitGone("app")
	n.wantMaps("a=2")
}

func testProtection(n *tenant) {
	const database = "extension radius\nresource db 'Applications.Datastores/redisCaches@2023-10-01-preview' = " +
		"{name: 'db', tags: {'radapp.io/protect': 'true'}, properties: {environment: '%s'}}"
	config := "config: [{name: db.bicep, namespace: " + n.ns + ", resourceGroup: " + n.ns + "}]"
	id := core.GroupID(n.ns).Resource("Applications.Datastores/redisCaches", "db")
	n.publish(files{configName: config, "db.bicep": fmt.Sprintf(database, servertest.EnvironmentID("default"))})
	n.await("db.bicep", radapp.ReasonReady, "")
	n.publish(files{configName: config, "db.bicep": configMaps("a")})
	if got := n.await("db.bicep", radapp.ReasonDeletionRefused, "protected").Status.Phrase; got != radapp.TemplatePhraseReadyPendingCleanup {
		n.t.Errorf("the phrase is %s, want ReadyPendingCleanup", got)
	}
	n.publish(files{configName: "config: []"})
	wait.Until(n.t, "the deletion", func() bool {
		return n.await("db.bicep", radapp.ReasonDeletionRefused, "protected").Status.Phrase == radapp.TemplatePhraseDeleting
	})
	object := n.await("db.bicep", radapp.ReasonDeletionRefused, "Retain")
	must(n.t, n.admin.Patch(n.t.Context(), object, kube.RawPatch(types.MergePatchType, []byte(`{"spec": {"deletionPolicy": "Retain"}}`))))
	n.awaitGone("db.bicep")
	if _, _, err := n.root.Get(n.t.Context(), id, apiVersion); err != nil || n.plane.Recipes.Deletes(id.String()) > 0 {
		n.t.Errorf("the protected resource was deleted: %v", err)
	}
}

func testCloudProtection(n *tenant) {
	const database = "extension radius\nresource db 'Applications.Datastores/redisCaches@2023-10-01-preview' = " +
		"{name: 'db', properties: {environment: '%s'}}"
	id := core.GroupID(n.ns).Resource("Applications.Datastores/redisCaches", "db")
	var lifted atomic.Bool
	n.plane.Recipes.OnDelete(func(_ context.Context, r recipe.Request) error {
		if r.Resource.ID.Equal(id) && !lifted.Load() {
			return core.Errorf(core.CodeDeletionProtected, "AWS protects it")
		}
		return nil
	})
	config := "config: [{name: db.bicep, namespace: " + n.ns + ", resourceGroup: " + n.ns + "}]"
	n.publish(files{configName: config, "db.bicep": fmt.Sprintf(database, servertest.EnvironmentID("default"))})
	n.await("db.bicep", radapp.ReasonReady, "")

	n.publish(files{configName: config, "db.bicep": configMaps("a")})
	object := n.await("db.bicep", radapp.ReasonDeletionProtected, "AWS protects it. Radial does not try again until")
	later := pass{r: &reconciler{Options: Options{Now: func() time.Time { return time.Now().Add(time.Hour) }}}}
	later.template, later.inputs = object, object.Status.Failure.Hash
	if s, deletes := later.pendingFailure(), n.plane.Recipes.Deletes(id.String()); s == nil || s.state != stalled || deletes != 1 {
		n.t.Errorf("got %+v after %d deletions, want a stall without a retry after one", s, deletes)
	}

	lifted.Store(true)
	n.annotate(object, radapp.AnnotationRequestedAt, "1")
	n.await("db.bicep", radapp.ReasonReady, "")
}

func testRights(victim *tenant) {
	n := victim.tenant(victim.t, "")
	repository, _ := victim.publish(files{"main.bicep": configMaps("theirs")})
	object := n.template("app", "%s", inline(victim.ns))
	n.await("app", radapp.ReasonAccessDenied, "radial role assign namespace:"+n.ns+" Contributor")
	must(n.t, n.admin.Delete(n.t.Context(), object))
	n.awaitGone("app")
	n.assign(auth.Contributor, n.ns)
	n.template("group", "%s, providerConfig: %q", inline(""), providerConfigFor(victim.ns))
	n.template("namespace", "%s", inline(victim.ns))
	n.template("source", "sourceRef: {kind: GitRepository, name: app, namespace: %s}", victim.ns)
	n.await("group", radapp.ReasonAccessDenied, "has no role")
	n.await("namespace", radapp.ReasonAccessDenied, "may not use namespace "+victim.ns)
	n.await("source", radapp.ReasonSourceRefused, radapp.AnnotationTemplateNamespaces)
	victim.wantMaps("")
	n.wantMaps("")
	victim.annotate(repository, radapp.AnnotationTemplateNamespaces, "other, "+n.ns)
	n.await("source", radapp.ReasonReady, "")
	n.wantMaps("theirs=1")
}

func (n *tenant) entry(name string) string {
	return fmt.Sprintf("\n- {name: %s.bicep, namespace: %s, resourceGroup: %[2]s}", name, n.ns)
}

func testConfiguration(n *tenant) {
	all := files{"a.bicep": configMaps("a"), "b.bicep": configMaps("b"), "a.bicepparam": "using 'a.bicep'\nparam size = 3"}
	entryOfA := strings.Replace(n.entry("a"), "}", ", params: a.bicepparam}", 1)
	all[configName] = "config:" + entryOfA + n.entry("b")
	repository, _ := n.publish(all)
	n.await("a.bicep", radapp.ReasonReady, "")
	n.await("b.bicep", radapp.ReasonReady, "")
	for config, want := range map[string]string{"config:" + n.entry("typo"): "typo.bicep", "": `no list "config"`, "-": "does not exist"} {
		if all[configName] = config; config == "-" {
			delete(all, configName)
		}
		n.publish(all)
		n.await("b.bicep", radapp.ReasonInvalidConfig, want)
	}
	n.awaitEvent(`"typo.bicep" is not a regular file`)

	all[configName] = "config:" + entryOfA + "\nconfg:" + n.entry("b")
	n.publish(all)
	n.awaitEvent("b.bicep is neither deployed nor deleted")

	// The file is renamed, and its new entry is not read.
	all["c.bicep"], all[configName] = all["b.bicep"], "config:"+entryOfA+"\nconfg:"+n.entry("c")
	n.publish(all)
	n.await("b.bicep", radapp.ReasonWaitingForSuccessor, "c.bicep may declare")

	all[configName] = "config: ["
	n.publish(all)
	must(n.t, n.admin.Delete(n.t.Context(), n.await("a.bicep", radapp.ReasonInvalidConfig, "")))
	n.await("a.bicep", radapp.ReasonInvalidConfig, "The deletion waits")
	n.wantMaps("a=3 b=1")
	all[configName] = "config:" + entryOfA + n.entry("b")
	n.publish(all)
	n.await("a.bicep", radapp.ReasonReady, "")
	n.await("b.bicep", radapp.ReasonReady, "")

	must(n.t, n.admin.Delete(n.t.Context(), repository))
	n.await("b.bicep", radapp.ReasonSourceNotFound, "")
	n.wantMaps("a=3 b=1")
	all[configName] = "config:" + entryOfA
	_, revision := n.publish(all)
	n.awaitGone("b.bicep")
	n.await("a.bicep", radapp.ReasonReady, revision)
	n.wantMaps("a=3")
}

func testTwoRepositories(n *tenant) {
	other := n.tenant(n.t, auth.Contributor)
	n.publish(files{configName: "config:" + n.entry("a"), "a.bicep": configMaps("a")})
	n.await("a.bicep", radapp.ReasonReady, "")
	config := "config:" + other.entry("b") + n.entry("a") + n.entry("b")
	theirs := files{configName: config, "a.bicep": configMaps("c"), "b.bicep": configMaps("b")}
	other.publish(theirs)
	other.await("b.bicep", radapp.ReasonReady, "")
	other.awaitEvent("kubectl annotate namespace " + n.ns)
	n.wantMaps("a=1")

	n.annotate(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: n.ns}}, radapp.AnnotationRepositories, other.ns+"/app")
	theirs["README.md"] = "A new revision is tried at once."
	other.publish(theirs)
	n.await("b.bicep", radapp.ReasonReady, other.ns+"/app")
	other.awaitEvent("a.bicep exists and does not belong to")
	other.publish(files{configName: "config: []"})
	other.awaitGone("b.bicep")
	n.awaitGone("b.bicep")
	if n.wantMaps("a=1"); !n.await("a.bicep", radapp.ReasonReady, "").DeletionTimestamp.IsZero() {
		n.t.Error("a repository deleted the template of its namesake")
	}
}

func testRadiusLeftover(n *tenant) {
	object := n.template("app", "%s, suspend: true", inline(""))
	n.await("app", radapp.ReasonSuspended, "")
	status := kube.RawPatch(types.JSONPatchType, []byte(`[{"op": "replace", "path": "/status", "value": {"phrase": "Ready"}}]`))
	must(n.t, n.admin.Status().Patch(n.t.Context(), object, status))
	n.template("app", "%s", inline(""))
	n.await("app", radapp.ReasonProvisionedByRadius, "")
	n.wantMaps("")
}
