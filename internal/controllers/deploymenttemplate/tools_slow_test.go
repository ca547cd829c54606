//go:build integration && slow

package deploymenttemplate

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/gitopstest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func manifestOf(spec string) string {
	return "{apiVersion: radapp.io/v1alpha3, kind: DeploymentTemplate, metadata: {name: app}, spec: {" + spec + "}}\n"
}

func TestFlux(t *testing.T) {
	if !gitopstest.Isolated(t, gitopstest.SourcesTool) {
		return
	}
	s := newSystem(t)
	s.start(t)
	flux := gitopstest.StartSources(t, s.Cluster)
	t.Run("with", func(t *testing.T) {
		for name, test := range map[string]func(*tenant, *gitopstest.Sources){
			"a Kustomization that waits": testKustomization, "OCI and a bucket": testOtherSources, "the files of Radius": testFilesOfRadius,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(s.tenant(t, auth.Contributor), flux)
			})
		}
	})
}

func testKustomization(n *tenant, flux *gitopstest.Sources) {
	all := files{
		"deploy/app.yaml": manifestOf(fromApp), "deploy/kustomization.yaml": "resources: [app.yaml]",
		"main.bicep": configMaps("a") + "module m 'link.bicep' = {name: 'm'}", "link.bicep": "-> real.bicep", "real.bicep": configMaps("b"),
	}
	repository := flux.Git(n.t, n.ns, "app", all)
	kustomization := flux.Kustomization(n.t, n.ns, "app", "deploy")
	awaitKustomization := func(text string) {
		wait.For(n.t, "the Kustomization to report "+text, func() error {
			must(n.t, n.admin.Get(n.t.Context(), kube.ObjectKeyFromObject(kustomization), kustomization))
			status := fmt.Sprint(kustomization.Object["status"])
			return wait.Unless(strings.Contains(status, text), "%s", status)
		})
	}
	n.await("app", radapp.ReasonBuildFailed, "link.bicep")
	awaitKustomization("failed early due to stalled resources")
	all["link.bicep"] = configMaps("b")
	revision := repository.Commit(n.t, all)
	n.await("app", radapp.ReasonReady, revision)
	awaitKustomization("lastAppliedRevision:" + revision)
	n.wantMaps("a=1 b=1")
	all["deploy/kustomization.yaml"] = "resources: []"
	repository.Commit(n.t, all)
	n.awaitGone("app")
	n.wantMaps("")
}

func testOtherSources(n *tenant, flux *gitopstest.Sources) {
	flux.OCI(n.t, n.ns, "app", files{"main.bicep": configMaps("oci")})
	flux.Bucket(n.t, n.ns, "app", files{"app/main.bicep": configMaps("bucket"), "prod.bicepparam": "using 'app/main.bicep'\nparam size = 2"})
	n.template("oci", "sourceRef: {kind: OCIRepository, name: app}")
	n.template("bucket", "sourceRef: {kind: Bucket, name: app}, path: prod.bicepparam")
	n.await("oci", radapp.ReasonReady, "latest@sha256:")
	n.await("bucket", radapp.ReasonReady, "sha256:")
	n.wantMaps("bucket=2 oci=1")
}

// testFilesOfRadius deploys the manifest with which Radius tests rad bicep generate-kubernetes-manifest, and the steps of its
// own test with Flux.
func testFilesOfRadius(n *tenant, flux *gitopstest.Sources) {
	checkout, ctx := os.Getenv("RADIUS_CHECKOUT"), n.t.Context()
	if checkout == "" {
		n.t.Skip("set RADIUS_CHECKOUT to a checkout of radius-project/radius")
	}
	read := func(dir string) files {
		entries, err := os.ReadDir(filepath.Join(checkout, dir))
		must(n.t, err)
		all := files{}
		for _, e := range entries {
			content, err := os.ReadFile(filepath.Join(checkout, dir, e.Name()))
			must(n.t, err)
			all[e.Name()] = string(content)
		}
		return all
	}
	n.assign(auth.Owner, "default")
	n.apply("%s", read("pkg/cli/cmd/bicep/generatekubernetesmanifest/testdata/deploymenttemplate")["deploymenttemplate.yaml"])
	n.await("deploymenttemplate.bicep", radapp.ReasonReady, "")
	environment, _, err := n.root.Get(ctx, core.MustParseID(servertest.EnvironmentID("parameters")), apiVersion)
	if err != nil || !strings.Contains(fmt.Sprint(environment.Properties), "myregistry:v1.0.0") {
		n.t.Errorf("the environment is %v, %v; want one with the tag from the manifest", environment, err)
	}

	const steps = "test/functional-portable/kubernetes/noncloud/testdata/gitops/complex/step"
	target := &tenant{n.system, n.t, "flux-complex"}
	must(n.t, n.admin.Create(ctx, &corev1.Namespace{
		ObjectMeta: metav1.ObjectMeta{Name: target.ns, Annotations: map[string]string{radapp.AnnotationRepositories: n.ns + "/app"}},
	}))
	target.assign(auth.Owner, target.ns)
	repository := flux.Git(n.t, n.ns, "app", read(steps+"1"))
	target.await("flux-complex.bicep", radapp.ReasonReady, "")
	target.await("flux-complex.bicep", radapp.ReasonReady, repository.Commit(n.t, read(steps+"2")))
	target.awaitResources(3)
	emptied := read(steps + "3") // It has only "config:", as a truncated file would.
	repository.Commit(n.t, emptied)
	target.await("flux-complex.bicep", radapp.ReasonInvalidConfig, "")
	target.awaitResources(3)
	emptied[configName] = "config: []"
	repository.Commit(n.t, emptied)
	target.awaitGone("flux-complex.bicep")
}

func TestArgoCD(t *testing.T) {
	if !gitopstest.Isolated(t, gitopstest.ArgoCDTool) {
		return
	}
	s := newSystem(t)
	s.start(t)
	argo, n := gitopstest.StartArgoCD(t, s.Cluster), s.tenant(t, auth.Contributor)
	argo.AddHealthChecks(t)
	app := argo.Application(t, n.ns, false)
	for _, step := range []struct{ spec, health, message string }{
		{inline(""), "Healthy", "deployed"},
		{inline("") + ", parameters: {size: many}", "Degraded", "spec.parameters.size"},
		{inline("") + ", suspend: true", "Suspended", "suspended"},
	} {
		app.StartSync(t, []string{manifestOf(step.spec)})
		app.AwaitSync(t)
		wait.For(t, "the health "+step.health, func() error {
			all := app.Refresh(t).Resources
			if len(all) != 1 || all[0].Health == nil {
				return fmt.Errorf("%+v", all)
			}
			health := all[0].Health
			return wait.Unless(all[0].Status == "Synced" && health.Status == step.health && strings.Contains(health.Message, step.message),
				"%s, %+v", all[0].Status, *health)
		})
	}
	n.wantMaps("a=1")
}
