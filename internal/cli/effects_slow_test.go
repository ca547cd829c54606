//go:build integration && slow

package cli_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/diff"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/cli"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	effectsTemplate = `extension radius
param environment string
param name string = 'shop'
param cache string = 'db'
param size string = 'S'
resource app 'Applications.Core/applications@2023-10-01-preview' = {
  name: name
  properties: { environment: environment }
}
resource db 'Applications.Datastores/redisCaches@2023-10-01-preview' = {
  name: cache
  properties: { environment: environment, application: app.id, recipe: { name: 'marker', parameters: { a: size } } }
}
resource packed 'Applications.Core/extenders@2023-10-01-preview' = { name: '${name}-packed', properties: { environment: environment } }
`
	thingsManifest = `namespace: Example.Things
types: {things: {apiVersions: {"2025-01-01": {schema: {type: object, properties: {environment: {type: string}}}}}}}
`
	markerRecipe = `param context object
param a string = 'a'
param keepsData bool = false
extension kubernetes with { namespace: context.runtime.kubernetes.environmentNamespace, kubeConfig: '' }
resource marker 'core/ConfigMap@v1' = { metadata: { name: context.resource.name }, data: { a: a } }
resource data 'core/PersistentVolumeClaim@v1' = if (keepsData) {
  metadata: { name: context.resource.name }
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
}
output result object = { values: { host: 'h', port: 1 } }
`
)

// neighbors is a server with a cluster and the environments east and west, which have the same names and share a recipe pack.
type neighbors struct {
	*session
	api     *client.Client
	cluster kubernetes.Interface
	cli     *walker
}

func newNeighbors(t *testing.T) neighbors {
	t.Parallel()
	cluster, s := clustertest.Dedicated(t, 1)[0], &session{t: t, dir: t.TempDir()}
	kubeconfig, nowhere := filepath.Join(s.dir, "kubeconfig"), clustertest.RejectingURL(t)
	clustertest.WriteKubeconfig(t, kubeconfig, cluster.Config)
	s.configure = append(s.configure, func(server *exec.Cmd) {
		server.Args = append(server.Args, "--kubeconfig", kubeconfig)
		server.Env = append(os.Environ(), "HTTPS_PROXY="+nowhere, "HTTP_PROXY="+nowhere) // Commands register credentials of clouds.
	})
	s.startServer()
	t.Cleanup(s.stopServer)
	n := neighbors{s, client.New(s.url, client.Options{}), kubernetes.NewForConfigOrDie(cluster.Config), &walker{t: t, dir: s.dir, url: s.url}}

	for name, text := range map[string]string{"app": effectsTemplate, "marker": markerRecipe} {
		s.write(name+".bicep", text)
		s.write(name+".json", s.run("bicep build "+name+".bicep --stdout"))
	}
	n.must("group create default")
	n.must("env create default")
	n.must("recipe-pack create shared --recipe extenders=file://DIR/marker.json")
	for _, name := range []string{"east", "west"} {
		namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
		if _, err := n.cluster.CoreV1().Namespaces().Create(t.Context(), namespace, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		n.must("group create " + name)
		n.must("env create " + name + " --default-group " + name)
		n.furnish(name)
		n.loseVolume(name)
	}
	n.must("stack apply solo -f DIR/app.json -e west -p name=solo -p cache=solodb")
	return n
}

func (n neighbors) must(line string) string {
	n.t.Helper()
	code, stdout, stderr := n.cli.radial("", strings.Fields(strings.ReplaceAll(line, "DIR", n.dir))...)
	if code != 0 {
		n.t.Fatalf("radial %s: %s", line, stderr)
	}
	return stdout
}

// furnish gives an environment its recipes and its stack, or restores them.
func (n neighbors) furnish(name string) {
	n.must("env update " + name + " --recipe-pack shared --deletion-policy Delete")
	n.must("recipe register marker --resource-type " + cacheType + " --template-path file://DIR/marker.json -e " + name)
	n.must("stack apply shop -f DIR/app.json -p size=M --move -e " + name)
}

// loseVolume gives an environment a recovery entry.
func (n neighbors) loseVolume(name string) {
	n.must("resource create extenders lost --set recipe.name=default --set recipe.parameters.keepsData=true -e " + name)
	wait.Until(n.t, "the volume", func() bool {
		claim, err := n.cluster.CoreV1().PersistentVolumeClaims(name).Get(n.t.Context(), "lost", metav1.GetOptions{})
		return err == nil && claim.Status.Phase == corev1.ClaimBound
	})
	n.must("resource delete lost --yes -e " + name)
	wait.Until(n.t, "the recovery entry", func() bool { return n.must("recovery list -o name -e "+name) != "" })
}

// state returns what the store and the cluster have of an environment, once no operation is running.
func (n neighbors) state(name string) map[string]string {
	wait.Until(n.t, "the end of all operations", func() bool { return n.must("operation list --live -o name") == "" })
	state := map[string]string{}
	for _, line := range []string{
		"env show %s -o json", "recipe list -e %s -o json", "resource list extenders -e %s -o json", "resource list redisCaches -e %s -o json",
		"app list -e %s -o json", "stack list -e %s -o json", "operation list -g %s -o name", "plan list --all -g %s -o json",
		"recovery list -e %s -o name", "team list -e %s -o json",
	} {
		line = fmt.Sprintf(line, name)
		state[line] = n.must(line)
	}
	members, err := n.api.Members(n.t.Context(), core.GroupID(name), core.ID{}, core.ID{})
	if err != nil {
		n.t.Fatal(err)
	}
	for _, r := range members {
		state[r.ID] = "exists"
	}

	for kind, api := range map[string]string{
		"configmaps": "/api/v1", "secrets": "/api/v1", "pods": "/api/v1", "persistentvolumeclaims": "/api/v1", "jobs": "/apis/batch/v1",
	} {
		var list metav1.PartialObjectMetadataList
		raw, err := n.cluster.CoreV1().RESTClient().Get().AbsPath(api, "namespaces", name, kind).
			SetHeader("Accept", "application/json").DoRaw(n.t.Context())
		if err = cmp.Or(err, json.Unmarshal(raw, &list)); err != nil {
			n.t.Fatal(err)
		}
		for _, o := range list.Items {
			state[kind+"/"+o.Name] = o.ResourceVersion
		}
	}
	return state
}

// try runs a use with a current environment. The command may fail.
func (n neighbors) try(use cli.Use, current, name, flags string) (line string) {
	if code, _, stderr := n.cli.radial(current, "env", "switch", current); code != 0 {
		n.t.Fatal(stderr)
	}
	if c := use.Command(); c.Flag("kubeconfig") != nil && c.Flag("local") == nil {
		flags += " --kubeconfig " + filepath.Join(n.dir, "kubeconfig")
	}
	if use.Command().Name() == "wait" || strings.HasPrefix(use.Line, "backup") { // They wait for what never comes.
		flags += " --timeout 1s"
	}

	line = strings.NewReplacer("NAME", name, "FILE", filepath.Join(n.dir, "app.json")).Replace(use.Line)
	command, program, runs := strings.Cut(line, " -- ")
	line = command + " " + flags
	if runs {
		line += " -- " + program
	}
	n.cli.radial(current, strings.Fields(line)...)
	return line
}

func TestNoCommandChangesAnotherEnvironment(t *testing.T) {
	n := newNeighbors(t)
	names := map[cli.Subject][2]string{ // Only west has the second.
		cli.AResource: {"db", "solodb"}, cli.AnApplication: {"app/shop", "app/solo"}, cli.AStack: {"stack/shop", "stack/solo"},
		cli.AnEnvironment: {"east"},
	}
	west, east := n.state("west"), n.state("east")
	effective := map[string]bool{}

	for _, use := range cli.Uses {
		own, foreign := names[use.Subject][0], names[use.Subject][1]
		lines := []string{n.try(use, "east", own, "")}
		if use.Command().Flag("environment") != nil {
			lines = append(lines, n.try(use, "west", own, "-e east"))
		}
		if foreign != "" && use.Command().Flag("file") == nil {
			lines = append(lines, n.try(use, "east", foreign, ""), n.try(use, "west", foreign, "-e east"))
		}

		after := n.state("west")
		if !maps.Equal(west, after) {
			t.Errorf("one of %q has changed west:\n%s", lines, diff.Diff(west, after))
		}
		west = after
		if !maps.Equal(east, n.state("east")) {
			effective[use.Command().CommandPath()] = true
			n.furnish("east")
			east = n.state("east")
		}
	}

	for _, command := range []string{"env update", "recipe register", "recovery purge", "resource reconcile", "stack apply", "stack delete"} {
		if !effective["radial "+command] {
			t.Errorf("radial %s has not changed east, so the comparison proves nothing about it", command)
		}
	}
}

func TestNoCommandWithoutNamesChangesAnotherEnvironment(t *testing.T) {
	n := newNeighbors(t)
	kubeconfig := " --kubeconfig " + filepath.Join(n.dir, "kubeconfig")
	first := func(line string) string { return strings.Fields(n.must(line))[0] }
	n.write("things.yaml", thingsManifest)
	n.must("team create pay -e west -n pay-west --member user:ann" + kubeconfig)
	n.must("env switch east")
	words := strings.NewReplacer(
		"FILE", filepath.Join(n.dir, "marker.json"), "MANIFEST", filepath.Join(n.dir, "things.yaml"),
		"PLAN", first("stack what-if shop -f DIR/app.json --save-plan -o name -e east"),
		"WESTERN", first("stack what-if shop -f DIR/app.json --save-plan -o name -e west"),
		"OPERATION", first("operation list -g east -o name"))
	west := n.state("west")

	for _, line := range cli.OtherUses {
		mustSucceed := strings.HasPrefix(line, "team") || line == "plan apply PLAN"
		if (cli.Use{Line: line}).Command().Flag("kubeconfig") != nil {
			line += kubeconfig
		}
		code, _, stderr := n.cli.radial("", strings.Fields(words.Replace(line))...)
		if code == exit.Usage || (mustSucceed && code != exit.OK) {
			t.Errorf("radial %s has failed, so the comparison proves nothing about it: %s", line, stderr)
		}

		after := n.state("west")
		if !maps.Equal(west, after) {
			t.Errorf("radial %s has changed west:\n%s", line, diff.Diff(west, after))
		}
		west = after
	}
}
