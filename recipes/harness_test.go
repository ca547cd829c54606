package recipes_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/template"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/recipes"
)

func TestMain(m *testing.M) { clustertest.Main(m) }

// The languages of a recipe, by their template kinds.
const (
	arm       = "template"
	terraform = "terraform"
)

// input describes the resource that a recipe runs for. Name defaults to "db".
type input struct {
	Name                   string
	Properties, Parameters map[string]any
	Connections            map[string]core.Resource
}

// fixture runs one recipe for one resource of the application "shop", in a namespace of its own.
type fixture struct {
	*testing.T
	language, path, resourceType string

	namespace string
	cluster   *clustertest.Cluster
	client    clientset.Interface
	engine    *recipe.Engine

	last      input
	recorded  *recipe.Definition
	inventory []core.Output
	snapshots []snapshot // one for each call of deploy
	masked    []string
}

func newFixture(t *testing.T, language, dir, resourceType string) *fixture {
	t.Helper()
	c := clustertest.Start(t)
	f := &fixture{
		T: t, language: language, resourceType: resourceType,
		cluster: c, client: clientset.NewForConfigOrDie(c.Config), namespace: c.Namespace(t, "recipe"),
	}
	var err error
	f.path, err = filepath.Abs(dir)
	f.must(err)
	if language == arm {
		f.path = filepath.Join(f.path, recipes.TemplateFile)
	}
	f.engine = recipe.NewEngine(recipe.Options{Drivers: map[string]recipe.Driver{language: f.driver()}})
	f.bindClaims()
	return f
}

func (f *fixture) driver() recipe.Driver {
	resolver := scope.NewResolver(map[string]scope.Connect{core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New(core.LocalCluster, f.cluster.Config, kubernetes.Options{})
	}})
	if f.language == terraform {
		return plainTofu{f: f, dir: f.TempDir()}
	}
	return template.New(template.Options{
		Fetcher: oci.New(oci.Options{AllowFiles: true}), Resolver: resolver, Now: time.Now, NewGUID: uuid.NewString,
	})
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) record(_ context.Context, put []core.Output, drop []core.ID) error {
	for _, o := range put {
		f.inventory = append(slices.DeleteFunc(f.inventory, func(k core.Output) bool { return k.ID.Equal(o.ID) }), o)
	}
	f.inventory = slices.DeleteFunc(f.inventory, func(k core.Output) bool { return slices.ContainsFunc(drop, k.ID.Equal) })
	return nil
}

func (f *fixture) request(in input) recipe.Request {
	env, err := json.Marshal(map[string]any{
		"compute": map[string]any{"kind": "kubernetes", "namespace": f.namespace},
		"recipes": map[string]any{f.resourceType: map[string]any{"default": map[string]any{
			"templateKind": f.language, "templatePath": "file://" + f.path, "parameters": in.Parameters,
		}}},
	})
	f.must(err)
	group := core.GroupID("g")
	return recipe.Request{
		Resource:    core.Resource{ID: group.Resource(f.resourceType, cmp.Or(in.Name, "db"))},
		Environment: core.Resource{ID: group.Resource("Applications.Core/environments", "dev"), Properties: env},
		Application: &core.Resource{ID: group.Resource("Applications.Core/applications", "shop"), Properties: []byte("{}")},
		Properties:  in.Properties, Connections: in.Connections,
		Previous: slices.Clone(f.inventory), Record: f.record, Recorded: f.recorded,
	}
}

// try runs the recipe and returns its error.
func (f *fixture) try(in input) (recipe.Result, error) {
	f.last = in
	result, err := f.engine.Execute(f.Context(), f.request(in))
	if err == nil {
		f.recorded = &result.Definition
	}
	return result, err
}

// deploy runs the recipe, which must succeed, and takes a snapshot for inBothLanguages.
func (f *fixture) deploy(in input) recipe.Result {
	f.Helper()
	result, err := f.try(in)
	if err != nil {
		f.Fatal(describe(err))
	}
	f.snapshots = append(f.snapshots, snapshot{f.objects(), result.Values, result.Secrets})
	return result
}

// describe returns an error's message with its details.
func describe(err error) string {
	details, _ := json.Marshal(err) // An error that cannot be encoded has no details.
	return fmt.Sprintf("%v %s", err, details)
}

// delete deletes the resource and checks that none of the recipe's objects remains.
func (f *fixture) delete() {
	f.Helper()
	f.must(f.engine.Delete(f.Context(), f.request(f.last)))
	for name := range f.objects() {
		f.Errorf("%s remains after the deletion", name)
	}
	if len(f.inventory) > 0 {
		f.Errorf("got the inventory %v after the deletion, want none", f.inventory)
	}
}

// plainTofu runs a module with OpenTofu and a local state file.
type plainTofu struct {
	recipe.Driver
	f   *fixture
	dir string
}

func (p plainTofu) run(args ...string) ([]byte, error) {
	cmd := exec.Command(tofutest.Program(p.f.T), append(args, "-no-color")...)
	cmd.Dir, cmd.Env = p.dir, []string{"CHECKPOINT_DISABLE=1", "KUBE_CONFIG_PATH=" + p.dir + "/kubeconfig", "HOME=" + p.dir}
	out, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, out[max(0, len(out)-3000):])
	}
	return out, nil
}

func (p plainTofu) Execute(ctx context.Context, run recipe.Run) (recipe.Result, error) {
	if len(run.Previous) == 0 {
		p.f.must(os.CopyFS(p.dir, os.DirFS(p.f.path)))
		clustertest.WriteKubeconfig(p.f.T, p.dir+"/kubeconfig", p.f.cluster.Config)
		_, err := p.run("init", "-plugin-dir="+tofutest.Mirror(p.f.T))
		p.f.must(err)
	}
	state := []core.Output{{ID: run.Owner, Managed: true}}
	p.f.must(run.Record(ctx, state, nil))
	variables := map[string]any{"context": run.Context}
	for name, value := range run.Parameters {
		variables[name] = value
	}
	encoded, err := json.Marshal(variables)
	p.f.must(err)
	p.f.must(os.WriteFile(p.dir+"/next.json", encoded, 0o600))
	if _, err := p.run("apply", "-auto-approve", "-var-file=next.json"); err != nil {
		return recipe.Result{}, err
	}
	p.f.must(os.Rename(p.dir+"/next.json", p.dir+"/applied.json"))
	out, err := os.ReadFile(p.dir + "/terraform.tfstate")
	p.f.must(err)
	var file struct {
		Outputs map[string]struct{ Value recipe.Result }
	}
	p.f.must(json.Unmarshal(out, &file))
	result := file.Outputs["result"].Value
	result.Outputs, result.Definition = state, run.Definition
	return result, nil
}

func (p plainTofu) Delete(context.Context, recipe.Deletion) error {
	p.f.inventory = nil
	_, err := p.run("destroy", "-auto-approve", "-var-file=applied.json")
	return err
}
