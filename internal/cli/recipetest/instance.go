package recipetest

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/engine/recipe/helm"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	// namespaceVariable is replaced with the namespace in every string of a case.
	namespaceVariable = "${namespace}"
	offlineNamespace  = "recipe-test"
)

var group = core.GroupID("test")

// instance is one resource that a case provisions, in a namespace of its own.
type instance struct {
	*caseRun
	// test is the case with the namespace filled in.
	test      testCase
	namespace string
	offline   kubernetes.Offline
	driver    recipe.Driver
	state     recipe.StateStore
	runs      int
	// invalid is why the server would refuse the resource, and warnings has the violations that do not fail the case.
	invalid  error
	warnings []string
	// existingSecrets holds the data of the Secrets that the case creates before the recipe runs.
	existingSecrets []any

	mu        sync.Mutex
	inventory map[string]core.Output
	// created holds every Kubernetes object that has been in the inventory.
	created map[string]core.ID
}

// prepare creates the driver, the namespace and the objects that the recipe expects to exist.
func (in *instance) prepare(ctx context.Context) (err error) {
	var resolver extension.Resolver = &in.offline
	if in.Cluster != nil {
		resolver = in.Cluster.resolver
	}
	in.driver = arm.New(arm.Options{Fetcher: in.Fetcher, Resolver: resolver, Now: time.Now, NewGUID: uuid.NewString})
	switch in.file.Kind {
	case kindTerraform:
		in.driver = newModuleDriver(in.Options)
	case helm.Kind:
		o := helm.Options{Resolver: resolver, OCI: in.Fetcher, AllowFiles: true}
		o.Sandbox.BestEffort = true // Users render their own charts here, also on systems that have no sandbox.
		in.driver = helm.New(o)
	}
	if in.namespace = offlineNamespace; in.Cluster != nil {
		if in.namespace, err = in.Cluster.createNamespace(ctx); err != nil {
			return err
		}
	}
	if err := document.Unmarshal([]byte(strings.ReplaceAll(compact(in.caseRun.test), namespaceVariable, in.namespace)), &in.test); err != nil {
		return err
	}
	in.warnings, in.invalid = in.applyTypes()
	target, err := resolver.Resolve(ctx, new(extension.RunCache), extension.Scope{Extension: "Kubernetes", Cluster: core.LocalCluster}, nil)
	if err != nil {
		return err
	}
	for _, fields := range in.test.Existing {
		o := &object{Object: fields}
		o.SetNamespace(in.namespace) // This makes the target refuse cluster-scoped objects, which nothing would delete.
		gvk := o.GroupVersionKind()
		state, err := target.Apply(ctx,
			extension.Resource{Type: cmp.Or(gvk.Group, "core") + "/" + gvk.Kind, APIVersion: gvk.Version, Properties: fields})
		if err != nil {
			return err
		}
		if o.Object = state.Properties; isSecret(o) {
			decodeSecret(o)
			in.existingSecrets = append(in.existingSecrets, o.Object["data"])
		}
	}
	return nil
}

func (in *instance) record(_ context.Context, put []core.Output, drop []core.ID) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, o := range put {
		in.inventory[o.ID.Key()] = o
		if strings.EqualFold(o.ID.Plane.Type, "kubernetes") && o.Managed {
			in.created[o.ID.Key()] = o.ID
		}
	}
	for _, id := range drop {
		delete(in.inventory, id.Key())
	}
	return nil
}

func newResource(resourceType, name string, properties map[string]any) core.Resource {
	return core.Resource{ID: group.Resource(resourceType, name), Properties: json.RawMessage(compact(properties))}
}

// engine returns an engine whose only recipe pack registers source.
func (in *instance) engine(source string, parameters map[string]any) *recipe.Engine {
	f := in.file
	pack := newResource("Radius.Core/recipePacks", "test", map[string]any{"recipes": map[string]any{f.Type: map[string]any{
		"kind": f.Kind, "source": source, "parameters": parameters, "plainHttp": f.PlainHTTP, "outputs": f.Outputs,
	}}})
	return recipe.NewEngine(authority.Unconfined, recipe.Options{
		Drivers: map[string]recipe.Driver{f.Kind: in.driver},
		Config:  &recipeconfig.Reader{},
		Load:    func(context.Context, core.ID) (core.Resource, error) { return pack, nil },
	})
}

// request returns the request for the next run. Offline, the time and the seed depend only on the number of the run,
// so that snapshots are reproducible and a second run still generates other values.
func (in *instance) request() recipe.Request {
	c := in.test.Context
	in.runs++
	application := newResource("Radius.Core/applications", cmp.Or(c.Application, "app"), nil)
	r := recipe.Request{
		Execution: execution.Local,
		Resource:  newResource(in.file.Type, cmp.Or(c.Name, "example"), c.Properties), Properties: c.Properties, Application: &application,
		Environment: newResource("Radius.Core/environments", cmp.Or(c.Environment, "test"), map[string]any{
			"recipePacks": []string{"test"}, "providers": map[string]any{"kubernetes": map[string]any{"namespace": in.namespace}},
			"recipeConfig": map[string]any{"env": in.Env, "terraform": map[string]any{"providers": in.file.Providers}},
		}),
		Connections: map[string]core.Resource{}, Record: in.record, State: in.state, RunID: fmt.Sprint("run-", in.runs),
		Seed: fmt.Append(nil, in.runs), Started: time.Date(2000, time.January, in.runs, 0, 0, 0, 0, time.UTC),
		SecretProperties: in.secretProperties(),
	}
	if in.Cluster != nil {
		r.Seed, r.Started = []byte(rand.Text()), time.Now()
	}
	for name, connection := range c.Connections {
		r.Connections[name] = newResource(cmp.Or(connection.Type, defaultType), name, connection.Properties)
	}
	for _, key := range slices.Sorted(maps.Keys(in.inventory)) {
		r.Previous = append(r.Previous, in.inventory[key])
	}
	return r
}

// withSecrets returns the context for one run, with the secrets that are known before it starts.
func (in *instance) withSecrets(ctx context.Context) (context.Context, *redact.Values) {
	ctx, secrets := redact.With(ctx)
	secrets.Add([]any{in.existingSecrets, in.Env})
	return ctx, secrets
}

// deploy runs a version of the recipe and reads the objects that it created.
func (in *instance) deploy(ctx context.Context, source string, parameters map[string]any) (outcome, error) {
	ctx, secrets := in.withSecrets(ctx)
	o, err := in.execute(ctx, source, parameters)
	o.masker = newMasker(o, secrets)
	return o, err
}

func (in *instance) execute(ctx context.Context, source string, parameters map[string]any) (outcome, error) {
	result, err := in.engine(source, parameters).Execute(ctx, in.request())
	if err != nil {
		return outcome{}, err
	}
	if d, ok := in.driver.(*moduleDriver); ok && in.planOnly() {
		return readPlan(d.plan.JSON, d.plan.Result, redact.From(ctx))
	}
	o := outcome{
		Values: result.Values, Secrets: result.Secrets, Objects: map[string]*object{},
		appliedModule: in.file.Kind == kindTerraform, warnings: result.Warnings,
	}
	if err := in.record(ctx, result.Outputs, nil); err != nil {
		return o, err
	}
	for _, key := range slices.Sorted(maps.Keys(in.created)) {
		if _, current := in.inventory[key]; !current {
			continue
		}
		x, err := in.read(ctx, in.created[key])
		if err != nil {
			return o, err
		}
		if x != nil {
			if isSecret(x) {
				decodeSecret(x)
			}
			o.add(x)
		}
	}
	return o, nil
}

// read returns an object of the recipe when it is valid and ready, or nil if it does not exist.
func (in *instance) read(ctx context.Context, id core.ID) (*object, error) {
	if in.Cluster != nil {
		return in.Cluster.get(ctx, id, in.file.Kind == kindTerraform) // The driver for templates has already waited.
	}
	if o := in.offline.Object(id); o != nil {
		return o, checkSchema(o)
	}
	return nil, nil
}
