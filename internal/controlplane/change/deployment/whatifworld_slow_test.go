//go:build integration && slow

package deployment_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/controlplane/model/evaluator"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	registrations "github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/constraint"
	"github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	typeExtender = "Applications.Core/extenders"
	recipeHead   = `extension kubernetes with { namespace: context.runtime.kubernetes.namespace, kubeConfig: '' }
param context object
param suffix string = 'a'
param note string = ''
param keep bool = false
var name = context.resource.name
var annotations = keep ? { 'helm.sh/resource-policy': 'keep' } : {}
resource fixed 'core/ConfigMap@v1' = { metadata: { name: '${name}-fixed' }, data: { note: note } }
output result object = { values: { host: '${name}-${suffix}' } }
`
)

// worldRecipes are the recipes of a [world], by their path. They share one object, and differ in the other.
var worldRecipes = map[string]string{
	"map": recipeHead + `resource data 'core/ConfigMap@v1' = { metadata: { name: '${name}-${suffix}', annotations: annotations } }`,
	"secret": recipeHead +
		`resource data 'core/Secret@v1' = { metadata: { name: '${name}-${suffix}', annotations: annotations }, stringData: { a: 'b' } }`,
	"reader": recipeHead + `resource data 'core/ConfigMap@v1' existing = { metadata: { name: '${name}-${suffix}' } }`,
	"linked": recipeHead + `var host = context.resource.?connections.c.properties.?host ?? 'none'
resource data 'core/ConfigMap@v1' = { metadata: { name: '${name}-to-${host}' } }`,
	"shards":    recipeHead + "param value int\n" + fmt.Sprintf(shards, "value"),
	"migration": recipeHead + "param value int\n" + fmt.Sprintf(migration, "value"),
	"claim": recipeHead + `param value int
resource data 'core/PersistentVolumeClaim@v1' = {
  metadata: { name: 'claim-${value}', annotations: { 'radapp.io/ready-timeout': '0', note: note } }
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
}`,
	"nested": "extension radius\n" + recipeHead + `resource child 'Applications.Core/extenders@2023-10-01-preview' = {
  name: '${name}-child${suffix}'
  properties: { environment: context.environment.id, recipe: { name: 'leaf', parameters: { note: note, keep: keep } } }
}`,
	"relayed": "extension radius\n" + recipeHead + `resource child 'Applications.Core/extenders@2023-10-01-preview' = {
  name: '${name}-of-${context.resource.connections.c.properties.host}'
  properties: { environment: context.environment.id, recipe: { name: 'leaf' } }
}`,
}

// compiledRecipes serves compiled templates by the last segment of their path.
type compiledRecipes map[string][]byte

func (c compiledRecipes) Fetch(_ context.Context, r oci.Reference) (oci.Content, error) {
	name := strings.TrimSuffix(filepath.Base(r.Path), ":1")
	return oci.Content{Data: c[name], Digest: "sha256:" + name}, nil
}

func recipePath(name string) string { return "registry.invalid/" + name + ":1" }

func compileBicep(t *testing.T, files map[string]string) string {
	t.Helper()
	host := &bicep.MemoryHost{Files: files, Extensions: map[string]*typeindex.Extension{}}
	for _, name := range []string{"radius", "kubernetes"} {
		host.Extensions[name], _ = biceptypes.Builtin(name) // It never fails.
	}
	result := bicep.Compile(host, "main.bicep")
	if !json.Valid(result.Template) {
		t.Fatalf("cannot compile: %v\n%v", result.Diagnostics, files)
	}
	return string(result.Template)
}

// world is a control plane with real recipes and containers, and two namespaces.
type world struct {
	*plane
	namespaces [2]string
	objects    dynamic.Interface
	// observer finds the refreshes that are due.
	observer *provision.Controller
	// moved holds the digests of the recipes whose tags have moved.
	moved *sync.Map
}

func newWorld(t *testing.T, change ...func(*plane)) *world {
	t.Helper()
	recipes := retagged{compiledRecipes{}, &sync.Map{}}
	for name, text := range worldRecipes {
		recipes.compiledRecipes[name] = []byte(compileBicep(t, map[string]string{"main.bicep": text}))
	}
	p := newPlane(t, append(change, func(p *plane) {
		load := func(ctx context.Context, id core.ID) (core.Resource, error) {
			r, _, err := p.db.Get(ctx, id)
			return r, err
		}
		p.resolver.(*scope.Resolver).Type(scope.TypeRadial, scope.ClusterFinder{Load: load})
		o := recipe.Options{
			Drivers: map[string]recipe.Driver{"template": arm.New(arm.Options{Fetcher: recipes, Resolver: p.resolver, Now: time.Now})},
			BuiltIn: container.Drivers(container.NewRenderer(container.RendererOptions{Resolver: p.resolver})), Load: load,
		}
		policy := authority.Unconfined
		if p.confine != nil {
			policy = p.confine
		}
		engine := recipe.NewEngine(policy, o)
		if p.engine = engine; p.wrap != nil {
			p.engine = p.wrap(engine)
		}
	})...)
	cluster := clustertest.Start(t)
	w := &world{plane: p, moved: recipes.moved, namespaces: [2]string{p.namespace, cluster.Namespace(t, "other")}}
	w.objects = dynamic.NewForConfigOrDie(cluster.Config)
	key, err := seal.LoadOrCreateKey(filepath.Join(p.dir, "key"))
	w.check(err)
	sealer, err := seal.Open(t.Context(), p.db, key)
	w.check(err)
	types := manifest.NewRegistry(manifest.Builtin()...)
	var newProvider func(resource.Store) *resource.Provider
	newProvider = func(s resource.Store) *resource.Provider {
		return resource.New(resource.Options{
			Store: s, Types: types, Sealer: sealer, Members: application.New(s, types), Kinds: container.New(s, "").Kinds(), ForDraft: newProvider,
			NewRules:           func(p *resource.Provider) resource.Rules { return constraint.New(p, evaluator.New()) },
			CheckRegistrations: registrations.CheckWrite, Gate: admission.Open,
		})
	}
	w.observer = provision.NewController(newProvider(p.db), p.engine, nil)
	return w
}

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// resources returns the stored resources of the types that tests write.
func (w *world) resources() (all []core.Resource) {
	w.Helper()
	for _, kind := range []string{
		typeExtender, container.Type, "Applications.Core/applications", "Applications.Core/environments", "Radius.Core/environments",
		"Radius.Core/recipePacks",
	} {
		page, err := w.db.List(w.Context(), store.Query{Scope: core.MustParseID(group), Type: kind})
		w.check(err)
		all = append(all, page.Resources...)
	}
	return all
}

// registration is a recipe of an environment.
type registration struct {
	template   string
	parameters map[string]any
}

// environment returns the properties of an environment.
func (w *world) environment(namespace int, retains bool, r registration) string {
	entry := func(r registration) any {
		return map[string]any{"templateKind": "template", "templatePath": recipePath(r.template), "parameters": r.parameters}
	}
	none := map[string]any{}
	return encodeJSON(map[string]any{
		"approval": wire.ApprovalNone,
		"compute":  map[string]any{"kind": "kubernetes", "namespace": w.namespaces[namespace]}, "allowedNamespaces": []string{"*"},
		"deletionPolicy": map[bool]string{true: "Retain", false: "Delete"}[retains],
		"recipes": map[string]any{typeExtender: map[string]any{
			"default": entry(r), "leaf": entry(registration{"secret", none}), "nested": entry(registration{"nested", none}),
			"linked": entry(registration{"linked", none}), "relayed": entry(registration{"relayed", none}),
		}},
	})
}

// settle waits until no operation runs and no refresh is due.
func (w *world) settle() {
	w.Helper()
	sameVersion := func(a, b core.Resource) bool { return a.ETag == b.ETag && a.State == b.State }
	wait.For(w, "the control plane is idle", func() error {
		before := w.resources()
		for _, r := range before {
			due, err := preview.NewDraft(w.observer, nil).Refresh(w.Context(), r.ID)
			if err != nil || due || !r.State.Terminal() {
				return fmt.Errorf("%s is %s; a refresh is due: %t, %v", r.ID, r.State, due, err)
			}
		}
		return wait.Unless(slices.EqualFunc(before, w.resources(), sameVersion), "resources are changing")
	})
}

// instance is one object or resource at one time.
type instance struct{ uid, content string }

// snapshot returns all objects and resources by [objectKey].
func (w *world) snapshot() map[string]instance {
	w.Helper()
	all := map[string]instance{}
	for _, r := range w.resources() {
		tags := maps.Clone(r.Tags)
		maps.DeleteFunc(tags, func(name, _ string) bool { return name == resource.OwnerTag })
		all[objectKey(r.ID.String())] = instance{r.SystemData.CreatedAt.String(), fmt.Sprint(string(r.Properties), tags)}
	}
	for _, kind := range []schema.GroupResource{
		{Resource: "configmaps"}, {Resource: "secrets"}, {Resource: "services"}, {Group: "apps", Resource: "deployments"},
	} {
		for _, namespace := range w.namespaces {
			list, err := w.objects.Resource(kind.WithVersion("v1")).Namespace(namespace).List(w.Context(), metav1.ListOptions{})
			w.check(err)
			for _, o := range list.Items {
				if o.GetName() != "kube-root-ca.crt" {
					all[strings.ToLower(o.GetKind())+" "+namespace+"/"+o.GetName()] = instance{string(o.GetUID()), contentOf(o)}
				}
			}
		}
	}
	return all
}

// contentOf returns what a template can set in an object.
func contentOf(o unstructured.Unstructured) string {
	annotations := o.GetAnnotations()
	delete(annotations, "deployment.kubernetes.io/revision")
	o.Object["metadata"], o.Object["status"] = []any{annotations, o.GetLabels()}, nil
	return encodeJSON(o.Object)
}

func encodeJSON(v any) string {
	raw, _ := json.Marshal(v) // Tests pass only values of JSON.
	return string(raw)
}

// objectKey converts any id of a what-if to the form "configmap namespace/name", or "extenders /name".
func objectKey(id string) string {
	kind, namespace, name := "", "", ""
	if x, err := extensionid.Parse(id); err == nil && x.Get(extensionid.KeyType) != "" {
		kind = x.Get(extensionid.KeyType)
		namespace = x.Get(extensionid.KeyNamespace)
		name = x.Get(extensionid.KeyName)
		if name == "" {
			name = id[strings.LastIndexByte(id, '/')+1:]
		}
	} else if parsed, err := core.ParseID(id); err == nil {
		if kind, name = parsed.Type(), parsed.Name(); parsed.Plane.Type != "radius" && len(parsed.Scopes) > 0 {
			namespace = parsed.Scopes[0].Name
		}
	}
	return strings.ToLower(kind[strings.LastIndexByte(kind, '/')+1:]) + " " + namespace + "/" + name
}

// The fates of an object. One that stays as it is has none.
const (
	created  = "created"
	modified = "modified"
	deleted  = "deleted"
	replaced = "replaced"
	// left is predicted for an object that stays, and may lose the mark of its owner.
	left = "left"
	// rewritten is predicted for a resource that is written as it is, and has effects.
	rewritten = "rewritten"
	refused   = "refused"
	unknown   = "unknown"
)

var fates = map[string]string{
	"create": created, "modify": modified, "update": modified, "delete": deleted, "replace": replaced, "detach": left, "retain": left,
	"deploy": unknown, "unsupported": unknown, "unknown": unknown,
}

// forecast holds predicted fates by [objectKey]. A resource whose whole effect is unknown has the key "within NAME", and
// one that gets an object whose name is not known has "unnamed in NAME".
type forecast map[string]string

func (f forecast) add(id, kind string, diff wire.ResourceDiff) {
	fate := fates[strings.ToLower(kind)]
	if (fate == modified || kind == "Deploy") && len(diff.Delta) == 0 && len(diff.Effects) > 0 {
		fate = rewritten
	}
	if fate != "" {
		f[objectKey(id)] = fate
	}
	f.addEffects(diff.Effects)
}

func (f forecast) addEffects(effects []wire.ResourceForecast) {
	for _, e := range effects {
		if e.Effect == wire.EffectFail || e.Reason != "" && e.Effect != wire.EffectSkip && e.Effect != wire.EffectNone {
			f["within "+filepath.Base(e.ID)] = unknown
		}
		f.addEffects(e.Dependents)
		for _, o := range e.Objects {
			if fate := fates[strings.ToLower(o.Action)]; fate != "" && o.ID != "" {
				f[objectKey(o.ID)] = fate
			} else if fate == created {
				f["unnamed in "+filepath.Base(e.ID)] = created
			} else if fate != "" {
				f["within "+filepath.Base(e.ID)] = unknown
			}
		}
	}
}

// whatIf previews a stack or, if path is that of deployments, a deployment. It may move resources.
func (w *world) whatIf(path, request string) (forecast, response) {
	w.Helper()
	a := w.send("POST", path+"/shop/whatIf"+version+"&move=true", request)
	if a.status != 200 {
		return nil, a
	}
	var result struct {
		Properties struct{ Changes json.RawMessage }
	}
	w.check(json.Unmarshal([]byte(a.raw), &result))
	f := forecast{}
	if path == deployments {
		var changes []wire.WhatIfChange
		w.check(json.Unmarshal(result.Properties.Changes, &changes))
		for _, c := range changes {
			f.add(c.ResourceID, c.ChangeType, c.ResourceDiff)
		}
		return f, a
	}
	var changes wire.StackChanges
	w.check(json.Unmarshal(result.Properties.Changes, &changes))
	for _, c := range changes.ResourceChanges {
		if f.add(c.ID, c.ChangeType, c.ResourceDiff); c.ChangeType == "unsupported" && c.Certainty == "definite" {
			f[objectKey(c.ID)] = refused
		} else if c.ChangeType == "noChange" && c.Management == "managed" {
			f[objectKey(c.ID)] = left
		}
	}
	return f, a
}

// run applies a stack or a deployment, waits for all that follows, and returns why it failed, or "".
func (w *world) run(path, request string) (failure string) {
	w.Helper()
	a := w.send("PUT", path+"/shop"+version+"&move=true", request)
	if a.status >= 300 {
		return a.raw
	}
	if end := w.await(a.header.Get("Azure-AsyncOperation")); end.body["status"] != "Succeeded" {
		failure = end.raw
	}
	w.settle()
	return failure
}

// outcome returns the fates of the objects between two snapshots.
func outcome(before, after map[string]instance) forecast {
	f := forecast{}
	for key, was := range before {
		switch is, exists := after[key]; {
		case !exists:
			f[key] = deleted
		case is.uid != was.uid:
			f[key] = replaced
		case is.content != was.content:
			f[key] = modified
		}
	}
	for key := range after {
		if _, existed := before[key]; !existed {
			f[key] = created
		}
	}
	return f
}

// ownerOf returns the name of the resource with which the name of an object begins.
func ownerOf(key string) string {
	owner, _, _ := strings.Cut(key[strings.LastIndexByte(key, '/')+1:], "-")
	return owner
}

// mismatches compares a forecast with the outcome, object for object.
func (f forecast) mismatches(actual forecast) (wrong []string) {
	all := maps.Clone(actual)
	for key, fate := range all {
		if unnamed := "unnamed in " + ownerOf(key); fate == created && f[key] == "" && f[unnamed] != "" && actual[unnamed] == "" {
			actual[unnamed], actual[key] = created, ""
		}
	}
	maps.Copy(all, f)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		switch want, got := f[key], actual[key]; {
		case want == got, want == unknown, want == "" && f["within "+ownerOf(key)] == unknown:
		case want == left && (got == "" || got == modified), (want == rewritten || want == refused) && got == "":
		default:
			wrong = append(wrong, fmt.Sprintf("%s: predicted %q, but it was %q", key, want, got))
		}
	}
	return wrong
}
