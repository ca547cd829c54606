package validation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/core"
)

// Release is what the input will replace.
type Release struct {
	// Name is that of a Helm release, of an Application of Argo CD, or of a HelmRelease or Kustomization of Flux.
	Name string
	// Namespace is that of the objects that name none.
	Namespace string
	// List returns the Recipes of a namespace.
	List func(ctx context.Context, namespace string) ([]radapp.Recipe, error)
}

// Comparison is what a report says about a release.
type Comparison struct {
	Name       string   `json:"name"`
	Namespaces []string `json:"namespaces"`
	// Recipes counts those that the release has deployed, and Changes the warnings about them.
	Recipes int `json:"recipes"`
	Changes int `json:"changes"`
}

// releasesOf returns the names by which the tools that have deployed a Recipe know its release.
func releasesOf(r *radapp.Recipe) []string {
	application, _, _ := strings.Cut(r.Annotations[argoPrefix+"tracking-id"], ":")
	names := []string{
		r.Annotations["meta.helm.sh/release-name"],
		application[strings.LastIndex(application, "_")+1:], // An Application outside Argo CD's namespace has its own as a prefix.
		r.Labels[argoPrefix+"instance"], r.Labels["helm.toolkit.fluxcd.io/name"], r.Labels["kustomize.toolkit.fluxcd.io/name"],
	}
	if cmp.Or(names...) == "" { // Hooks of Helm, and Argo CD's tracking by label, have no other mark.
		names = []string{r.Labels["app.kubernetes.io/instance"]}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// declared is a Recipe of the input.
type declared struct {
	object Object
	spec   radapp.RecipeSpec
}

// compareRelease warns of each deployed Recipe that the input drops, renames or points at another database.
func (c *checker) compareRelease(ctx context.Context) error {
	namespaces := map[string]bool{c.Release.Namespace: true}
	for _, o := range c.objects {
		namespaces[cmp.Or(o.GetNamespace(), c.Release.Namespace)] = true
	}
	c.report.Release = &Comparison{Name: c.Release.Name, Namespaces: slices.Sorted(maps.Keys(namespaces))}

	before := len(c.report.Warnings)
	for _, namespace := range c.report.Release.Namespaces {
		deployed, err := c.Release.List(ctx, namespace)
		if err == nil {
			err = c.compareNamespace(ctx, namespace, deployed)
		}
		if err != nil {
			return err
		}
	}
	c.report.Release.Changes = len(c.report.Warnings) - before
	return nil
}

func (c *checker) declaredIn(namespace string) (all []declared) {
	for _, o := range c.objects {
		if o.isRecipe() && cmp.Or(o.GetNamespace(), c.Release.Namespace) == namespace {
			var recipe radapp.Recipe
			_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &recipe) // Its check has reported the mistake.
			all = append(all, declared{o, recipe.Spec})
		}
	}
	return all
}

func (c *checker) compareNamespace(ctx context.Context, namespace string, deployed []radapp.Recipe) error {
	deployed = slices.DeleteFunc(deployed, func(r radapp.Recipe) bool { return r.DeletionTimestamp != nil })
	input := c.declaredIn(namespace)
	added := slices.DeleteFunc(slices.Clone(input), func(d declared) bool {
		return d.spec.Continues != "" || slices.ContainsFunc(deployed, func(r radapp.Recipe) bool { return r.Name == d.object.GetName() })
	})

	for _, recipe := range deployed {
		releases := releasesOf(&recipe)
		isOwn := slices.Contains(releases, c.Release.Name)
		if isOwn {
			c.report.Release.Recipes++
		}
		namesake := slices.IndexFunc(input, func(d declared) bool { return d.object.GetName() == recipe.Name })
		successor := c.successorOf(&recipe, added)
		// A hook of Helm may have no mark of its release. An added hook of its type is then taken for its new name.
		isRenamedHook := len(releases) == 0 && radapp.IsHook(recipe.Annotations) && successor >= 0 &&
			radapp.IsHook(added[successor].object.GetAnnotations())
		if recipe.Status.Resource == "" || (!isOwn && namesake < 0 && !isRenamedHook) {
			continue
		}
		env, err := c.Server.environment(ctx, recipe.Status.Environment)
		if err != nil && !core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, core.CodeForbidden) {
			return err
		}

		r := replaced{&recipe, env.Resource}
		heir := slices.IndexFunc(input, func(d declared) bool { return continues(d.spec, &recipe) })
		switch {
		case !isOwn && len(releases) > 0:
			c.warn(input[namesake].object, "metadata.name", fmt.Sprintf("release %q has deployed this Recipe, and not %q: "+
				"correct the name of the release, or of the Recipe", releases[0], c.Release.Name))
		case namesake >= 0 && r.isDeletedForHook(input[namesake]):
			c.warn(input[namesake].object, "metadata.annotations", "make the deployed Recipe a hook, so it would first be deleted with its "+
				`data: deploy "deletionPolicy: Retain" before, on its own. `+r.approval(arm.ApprovalDestructive, arm.ApprovalAll))
		case namesake >= 0:
			c.warnOfOtherDatabase(r, input[namesake])
		case heir >= 0:
			c.warnOfOtherDatabase(r, input[heir])
		case successor >= 0:
			c.warnOfRenamed(r, added[successor])
			added = slices.Delete(added, successor, successor+1)
		default:
			c.warnOfDropped(r)
		}
	}
	return nil
}

func continues(spec radapp.RecipeSpec, r *radapp.Recipe) bool {
	name := spec.Continues
	return name != "" && (name == r.Name || strings.EqualFold(name, r.Status.Resource) || name == path.Base(r.Status.Resource))
}

// otherDatabase returns the fields of a spec that would lead a deployed Recipe to another database.
func (c *checker) otherDatabase(r *radapp.Recipe, next radapp.RecipeSpec) (fields []string) {
	meaning := func(spec radapp.RecipeSpec) recipespec.Meaning {
		defaults := r.Status.Defaults.In(r.Namespace)
		spec.Type = strings.ToLower(spec.Type)
		spec.Environment = path.Base(cmp.Or(spec.Environment, defaults.Environment, "default"))
		spec.Application = path.Base(cmp.Or(spec.Application, defaults.Application, r.Namespace))
		flat := recipespec.Flatten(map[string]any{"parameters": c.defaults[spec.Type]})
		maps.Copy(flat, recipespec.Flatten(spec))
		return recipespec.MeaningOf(flat, r.Namespace)
	}
	if next.Continues == "" || continues(next, r) { // The Recipe keeps its resource, or hands it over.
		next.Continues = r.Spec.Continues
	}

	before, after := meaning(r.Spec), meaning(next)
	if !before.Target.SameAt("/type", after.Target) { // The other fields then have other meanings.
		return []string{"spec.type"}
	}
	for _, pointer := range before.Target.Differences(after.Target) {
		fields = append(fields, "spec"+strings.ReplaceAll(pointer, "/", "."))
	}
	if before.Recipe != after.Recipe {
		fields = append(fields, "spec.recipe")
	}
	slices.Sort(fields)
	return fields
}

// replaced is a deployed Recipe that has a resource.
type replaced struct {
	*radapp.Recipe
	// environment is nil if the user may not read it.
	environment *arm.Resource
}

// approval says whether the environment holds a change that the given levels of approval apply to.
func (r replaced) approval(levels ...string) string {
	switch {
	case r.environment == nil:
		return "Whether that needs approval is unknown, because the control plane shows you no environment " + path.Base(r.Status.Environment)
	case slices.Contains(levels, core.StringAt(r.environment.Properties, "approval")):
		return "In environment " + r.environment.Name + ", that will wait for approval"
	}
	return "In environment " + r.environment.Name + ", that needs no approval"
}

// approvalOfEmptyStart is [replaced.approval] for an empty database in the place of the Recipe's.
func (r replaced) approvalOfEmptyStart() string {
	if r.environment == nil || core.StringAt(r.environment.Properties, "approval") != arm.ApprovalDestructive {
		return r.approval(arm.ApprovalAll)
	}
	if on, _ := envsettings.KeepsData(*r.environment); on {
		return r.approval(arm.ApprovalDestructive) + " if workloads have used the data"
	}
	return "In environment " + r.environment.Name + ", only a deletion is sure to wait for approval: without --keep-data, " +
		"the empty database may start at once"
}

func (r replaced) isDeletedForHook(next declared) bool {
	becomesHook := !radapp.IsHook(r.Annotations) && radapp.IsHook(next.object.GetAnnotations())
	return becomesHook && !r.isRetained() && !recipespec.HasValues(r.Spec)
}

// isLeftBehind reports whether the release's tool leaves the Recipe when it is dropped.
func (r replaced) isLeftBehind() bool {
	return r.Annotations[annotationHelmHook] != "" || r.Annotations["helm.sh/resource-policy"] == "keep" ||
		strings.Contains(r.Annotations[argoPrefix+"sync-options"], "Prune=false") ||
		r.Annotations["kustomize.toolkit.fluxcd.io/prune"] == "disabled"
}

func (r replaced) isRetained() bool {
	return recipespec.HasPolicyRetain(r.Recipe) ||
		(r.environment != nil && core.StringAt(r.environment.Properties, "deletionPolicy") == radapp.DeletionPolicyRetain)
}

func (c *checker) warnOfOtherDatabase(r replaced, next declared) {
	fields := c.otherDatabase(r.Recipe, next.spec)
	if len(fields) == 0 {
		return
	}

	effect, approval := "another database, which starts empty", r.approvalOfEmptyStart()
	if recipespec.HasValues(next.spec) || slices.Contains(fields, "spec.continues") {
		effect, approval = "another database", r.approval(arm.ApprovalDestructive, arm.ApprovalAll)
	}
	if recipespec.HasValues(r.Spec) && recipespec.HasValues(next.spec) {
		approval = r.approval(arm.ApprovalAll)
	}
	c.warn(next.object, strings.Join(fields, ", "),
		fmt.Sprintf("differs from the deployed Recipe %s, so its workloads would get %s. %s", r.Name, effect, approval))
}

// successorOf returns the index of the added Recipe that looks like a new name of a deployed one, or -1.
func (c *checker) successorOf(r *radapp.Recipe, added []declared) int {
	same := slices.IndexFunc(added, func(d declared) bool { return len(c.otherDatabase(r, d.spec)) == 0 })
	if same >= 0 || recipespec.HasValues(r.Spec) {
		return same
	}
	return slices.IndexFunc(added, func(d declared) bool {
		return strings.EqualFold(d.spec.Type, r.Spec.Type) && !recipespec.HasValues(d.spec)
	})
}

func (c *checker) warnOfRenamed(r replaced, next declared) {
	if recipespec.HasValues(r.Spec) { // Both describe the same server.
		return
	}
	c.warn(next.object, "metadata.name", fmt.Sprintf(`takes the place of the deployed Recipe %s, and would start empty: `+
		`to keep the data, add "continues: %[1]s" to its spec. %s`, r.Name, r.approvalOfEmptyStart()))
}

func (c *checker) warnOfDropped(r replaced) {
	var effect string
	switch {
	case r.isLeftBehind():
		effect = "it would be left behind, because its annotations keep it: delete it once nothing needs its data"
	case r.isRetained():
		effect = "its resource would be retained without a Recipe. " + r.approval()
	case recipespec.IsProtected(r.Recipe):
		effect = "it would be deleted, which its protection refuses"
	case recipespec.HasValues(r.Spec):
		effect = "it would be deleted, while the server that it describes stays. " + r.approval(arm.ApprovalAll)
	default:
		effect = "it would be deleted with its data. " + r.approval(arm.ApprovalDestructive, arm.ApprovalAll)
	}

	var o Object
	o.SetKind("Recipe")
	o.SetName(r.Name)
	c.warn(o, "release "+c.Release.Name, fmt.Sprintf("has deployed it in namespace %s, but the input lacks it, so %s", r.Namespace, effect))
}
