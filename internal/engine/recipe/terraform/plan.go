package terraform

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Plan is the plan of a run.
type Plan struct {
	// JSON has the format of `tofu show -json`, and contains secrets.
	JSON []byte
	// Result converts the values of the plan's outputs to a result, with the checks of an apply.
	Result func(outputs map[string]any) (recipe.Result, error)
}

// Plan returns the plan of a run. It changes nothing.
func (d *Driver) Plan(ctx context.Context, run recipe.Run) (Plan, error) {
	j, plan, err := d.plan(ctx, run)
	if err != nil {
		return Plan{}, err
	}
	result := func(values object) (recipe.Result, error) { return plannedResult(values, j.module, run.Definition) }
	return Plan{JSON: plan, Result: result}, nil
}

// Preview implements [recipe.Driver].
func (d *Driver) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	j, raw, err := d.plan(ctx, run)
	if err != nil {
		return recipe.Preview{}, err
	}
	plan, err := readPlan(raw, run.Scope.Cluster, retention(run))
	if err != nil {
		return recipe.Preview{}, err
	}
	preview, err := j.state.Preview(ctx, plan)
	if err != nil {
		return recipe.Preview{}, err
	}

	generation, err := j.state.Generation(ctx)
	if err != nil {
		return recipe.Preview{}, err
	}
	rule := run.DataRule()
	noteLosses(preview.Changes, readDataChanges(raw, rule, j.state.DataObjects(rule), generation).losses, rule)
	preview.Drift = readDrift(raw, run.Scope.Cluster)
	if err = previewOutputs(&preview, raw, j.module, run.Definition); preview.Result != nil {
		state, _ := tfstate.Parse(j.state.State()) // A resource that is not deployed yet has none.
		j.noteIndependent(ctx, *preview.Result, state)
	}
	return preview, err
}

// PreviewDelete implements [recipe.Driver].
func (d *Driver) PreviewDelete(ctx context.Context, q recipe.Deletion) ([]change.Change, error) {
	changes, err := d.o.State.PreviewDelete(ctx, q)
	for i := range changes {
		changes[i].Address = strings.TrimPrefix(changes[i].Address, modulePrefix)
	}
	return changes, err
}

func (d *Driver) plan(ctx context.Context, run recipe.Run) (j *job, plan []byte, err error) {
	leave, err := d.plans.Enter(ctx, nil)
	if err != nil {
		return nil, nil, err
	}
	defer leave()
	if j, err = d.prepare(ctx, run); err != nil {
		return nil, nil, err
	}
	j.readOnly, j.batch = true, run.Batch()
	if j.state, err = d.o.State.OpenReadOnly(ctx, run); err != nil {
		return nil, nil, err
	}
	err = d.inWorkspace(ctx, j, func(w *workspace) (err error) {
		plan, err = w.plan(ctx)
		return err
	})
	return j, plan, err
}

// plan writes planFile, and returns it as JSON.
func (w *workspace) plan(ctx context.Context) ([]byte, error) {
	if w.observes() {
		return w.planWithObserved(ctx)
	}
	return w.planOnce(ctx, core.CodeRecipeDeployment)
}

func (w *workspace) planOnce(ctx context.Context, code core.Code, flags ...string) ([]byte, error) {
	if err := w.run(ctx, code, append([]string{"plan", "-out=" + planFile}, flags...)...); err != nil {
		return nil, err
	}
	var plan bytes.Buffer
	if stderr, err := w.exec(ctx, &plan, "show", planFile); ctx.Err() != nil {
		return nil, context.Cause(ctx)
	} else if err != nil {
		return nil, core.Errorf(code, "%s: cannot read the plan: %w %s", w.Recipe, err, w.clean(ctx, stderr))
	}
	return plan.Bytes(), nil
}

func retention(run recipe.Run) string {
	if run.Request == nil {
		return ""
	}
	return run.Request.Retention
}

// resourceChange is an entry of a plan.
type resourceChange struct {
	Address, Mode, Type string
	Name                string
	Index               any
	Module              string `json:"module_address"`
	Reason              string `json:"action_reason"`
	Moved               string `json:"previous_address"`
	Change              struct {
		Actions       []string
		Before, After object
		ReplacePaths  [][]any `json:"replace_paths"`
		// Importing is not nil if the run takes over an existing resource.
		Importing *struct{}
		// These trees have true for the values that are unknown or sensitive.
		AfterUnknown    any `json:"after_unknown"`
		BeforeSensitive any `json:"before_sensitive"`
		AfterSensitive  any `json:"after_sensitive"`
	}
}

var actions = map[string]change.Action{
	"no-op": change.None, "create": change.Create, "update": change.Update, "delete": change.Delete,
	"delete,create": change.Replace, "create,delete": change.Replace, "forget": change.Retain,
}

// readPlan returns the changes in a plan. If there is a reason for retention, a plan that loses data is an error.
// So is a plan that replaces what it imports.
func readPlan(raw []byte, cluster, retention string) (tfstate.Plan, error) {
	var plan struct {
		Changes []resourceChange `json:"resource_changes"`
	}
	if json.Unmarshal(raw, &plan) != nil {
		return tfstate.Plan{}, core.Errorf(core.CodeRecipeDeployment, "the program printed a plan in an unknown format")
	}
	p := tfstate.Plan{Uninstalls: map[tfstate.HelmRelease]change.Action{}}
	for _, r := range plan.Changes {
		if r.Mode != "managed" {
			continue
		}
		c := r.change(cluster)
		deletes := c.Action.Destroys()
		switch {
		case deletes && r.Change.Importing != nil:
			return tfstate.Plan{}, core.Errorf(core.CodeRecipeDeployment, "the recipe would import %s and then destroy it, because it "+
				"differs in %s: make the module or its parameters match the existing resource", c.Address, strings.Join(c.Paths, ", ")).
				WithTarget(c.Address)
		case retention == "" || !deletes || dataloss.IsDisposable(r.Type):
		case c.Action == change.Delete && !c.ID.IsZero(): // The proxy does not pass on the deletion.
			c.Set(change.Retain, change.Kept, retention)
		case c.Action == change.Delete || r.Reason != replacedAsTainted:
			return tfstate.Plan{}, core.Errorf(core.CodeRecipeDeployment, "the recipe would %s %s, but %s: keep it in the module, "+
				"or change the deletion policy", strings.ToLower(string(c.Action)), c.Address, retention).WithTarget(c.Address)
		}
		if r.Type == tfstate.HelmReleaseType && deletes {
			release := tfstate.HelmRelease{Namespace: fmt.Sprint(r.Change.Before["namespace"]), Name: fmt.Sprint(r.Change.Before["name"])}
			p.Uninstalls[release] = c.Action
		}
		writes := c.Action != change.None && r.Change.After != nil
		p.CreatesUnnamed = p.CreatesUnnamed || (writes && c.ID.IsZero() && dataloss.IsInCluster(c.Address))
		before, after := asManifest(r.Change.Before), asManifest(r.Change.After)
		if err := dataloss.Refuse(dataloss.Consequences(c.ID, before, after, nil), retention); err != nil && c.Action == change.Update {
			return tfstate.Plan{}, err
		}
		p.Changes = append(p.Changes, c.WithConsequences(c.ID, before, after)...)
	}
	return p, nil
}

const replacedAsTainted = "replace_because_tainted"

func (r resourceChange) change(cluster string) change.Change {
	action, known := actions[strings.Join(r.Change.Actions, ",")]
	c := change.Change{ID: r.id(cluster), Address: strings.TrimPrefix(r.Address, modulePrefix), Action: action, Paths: r.paths(action)}
	switch {
	case !known:
		c.Set(change.Unknown, change.NoPreview, "")
	case r.Change.Importing != nil:
		if c.Reason, c.Detail = change.Imported, "it exists and is imported"; action == change.None {
			c.Action = change.Update
		}
	case r.Reason == replacedAsTainted:
		c.Detail = "its creation failed in an earlier run"
	case action == change.Update && dataloss.KindOf(c.ID, "") == dataloss.StatefulSet && r.changes("/spec/0/template"):
		c.Detail = "its pods restart"
	case action == change.Retain:
		c.Reason, c.Detail = change.Released, string(deletion.Released)
	case action == change.Update && r.Type == tfstate.HelmReleaseType:
		c.Set(change.Unknown, change.NoPreview, "only the upgrade shows which objects of the release Helm changes or deletes")
	}
	return c
}

// changes reports whether the attribute at a JSON pointer gets another value.
func (r resourceChange) changes(pointer string) bool {
	before, _, _ := core.LookupPointer(r.Change.Before, pointer)
	after, _, _ := core.LookupPointer(r.Change.After, pointer)
	return !reflect.DeepEqual(before, after)
}

// paths names the attributes that force a replacement, or the top-level attributes that an update changes.
func (r resourceChange) paths(action change.Action) (paths []string) {
	for _, steps := range r.Change.ReplacePaths {
		path := ""
		for _, step := range steps {
			switch step.(type) { // Other steps are the elements of a set, and therefore values.
			case string:
				path += fmt.Sprint(".", step)
			case float64:
				path += fmt.Sprintf("[%v]", step)
			}
		}
		paths = append(paths, strings.TrimPrefix(path, "."))
	}
	for _, name := range slices.Sorted(maps.Keys(r.Change.Before)) {
		if action == change.Update && !reflect.DeepEqual(r.Change.Before[name], r.Change.After[name]) {
			paths = append(paths, name)
		}
	}
	return paths
}

// asManifest returns the attributes of a resource as a Kubernetes object, as far as [change.Change.WithConsequences] reads them.
// The kubernetes provider has whole manifests, and typed resources whose blocks are lists and whose names are in snake case.
func asManifest(attributes object) object {
	if manifest, ok := attributes["manifest"].(object); ok {
		return manifest
	}
	at := func(v any, pointer string) any {
		value, _, _ := core.LookupPointer(v, pointer)
		return value
	}
	blocks, _ := at(attributes, "/spec/0/volume_claim_template").([]any)
	var templates []any
	for _, block := range blocks {
		templates = append(templates, object{"metadata": at(block, "/metadata/0")})
	}
	policy := object{"whenScaled": at(attributes, "/spec/0/persistent_volume_claim_retention_policy/0/when_scaled")}
	return object{"metadata": at(attributes, "/metadata/0"), "spec": object{
		"template": object{"spec": object{"containers": at(attributes, "/spec/0/template/0/spec/0/container")}},
		"replicas": at(attributes, "/spec/0/replicas"), "volumeClaimTemplates": templates, "persistentVolumeClaimRetentionPolicy": policy,
	}}
}

// typedResource matches a resource type of the kubernetes provider, and captures its kind in snake case.
var typedResource = lazyregexp.New(`^kubernetes_(\w+?)(_v\d\w*)?$`)

// id returns the ID of a Kubernetes object, and zero for other resources and unknown names.
func (r resourceChange) id(cluster string) core.ID {
	m, attributes := typedResource().FindStringSubmatch(r.Type), r.Change.Before
	if m == nil {
		return core.ID{}
	}
	if attributes == nil {
		attributes = r.Change.After
	}
	var kind schema.GroupKind
	if manifest, ok := attributes["manifest"].(object); ok {
		attributes, kind = manifest, schema.FromAPIVersionAndKind(fmt.Sprint(manifest["apiVersion"]), fmt.Sprint(manifest["kind"])).GroupKind()
	}
	for known := range scheme.Scheme.AllKnownTypes() {
		if known.Group != "extensions" && strings.EqualFold(known.Kind, strings.ReplaceAll(m[1], "_", "")) {
			kind = known.GroupKind()
		}
	}
	metadata, _ := attributes["metadata"].(object)
	if blocks, _ := attributes["metadata"].([]any); len(blocks) == 1 {
		metadata, _ = blocks[0].(object)
	}
	name, _ := metadata["name"].(string)
	namespace, _ := metadata["namespace"].(string)
	if name == "" || kind.Kind == "" {
		return core.ID{}
	}
	return core.KubernetesID(cluster, namespace, kind.Group, kind.Kind, name)
}
