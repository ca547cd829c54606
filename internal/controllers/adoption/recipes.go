package adoption

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	radial "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/core/workload"
)

// recipeView is a connection with the state of its Recipe.
type recipeView struct {
	workload.Connection
	// recipe is the cached Recipe, or nil if it is not found.
	recipe *radapp.Recipe
	// id identifies the Recipe's resource and is zero until the resource has been requested. reported is the id
	// in the Recipe's status, which has the canonical type name; it is used only to requeue the workload.
	id, reported core.ID
	version      string
	// key names the Recipe. etag, if not empty, is the version of the resource that its status describes.
	key  types.NamespacedName
	etag string
	// reason and cause explain why the connection has no data yet. They are empty when the Recipe is Ready.
	reason string
	cause  string
	// why is the Recipe's own explanation, if it has one.
	why string
}

// explain returns why the connection has no data, without repeating the explanation of an earlier one.
func (v recipeView) explain(earlier []recipeView) string {
	i := slices.IndexFunc(earlier, func(other recipeView) bool { return other.why == v.why })
	switch {
	case v.why == "":
		return v.cause
	case i >= 0:
		return v.cause + ", for the same reason as " + earlier[i].Recipe
	}
	return v.cause + ": " + v.why
}

// findRecipes looks up the Recipes of all connections.
func (p *pass) findRecipes(ctx context.Context) error {
	for _, c := range p.intent.Connections {
		v, err := p.r.findRecipe(ctx, p.key.Namespace, c)
		if err != nil {
			return err
		}
		p.recipes = append(p.recipes, v)
	}
	p.track()
	return p.findUses(ctx)
}

// connectionData is what the control plane says about the resources of a workload's Recipes, by the name of the connection.
type connectionData struct {
	// complete is false while a Recipe is not Ready, or if reading the connection named failed has returned err.
	complete bool
	failed   string
	err      error
	values   map[string]map[string]any
	stated   map[string][]arm.Grant
}

// readConnections reads the data of all connections, if their Recipes are Ready. planInjection reports what is missing.
func (p *pass) readConnections(ctx context.Context) error {
	if slices.ContainsFunc(p.recipes, func(v recipeView) bool { return v.cause != "" }) {
		return nil
	}
	p.data.values, p.data.stated = map[string]map[string]any{}, map[string][]arm.Grant{}
	for _, v := range p.recipes {
		if p.data.values[v.Name], p.data.stated[v.Name], p.data.err = p.r.readConnection(ctx, v); p.data.err != nil {
			p.data.failed = v.Name
			return nil
		}
	}
	p.data.complete = true
	return nil
}

// planInjection plans the variables. Missing data blocks the rollout.
func (p *pass) planInjection(ctx context.Context) error {
	switch err := p.data.err; {
	case !p.intent.Connected() || !p.report.recipesReady(p.recipes):
		return nil
	case core.IsCode(err, core.CodeUnavailable):
		p.retryLater(radapp.ReasonServerUnavailable, unavailableMessage(err))
		return nil
	case err != nil:
		p.retryLater(radapp.ReasonConnectionFailed, fmt.Sprintf("connection %s: %s", p.data.failed, core.AsError(err).Message))
		return nil
	}
	key, err := p.r.hashKey(ctx)
	if err != nil {
		p.retryLater(radapp.ReasonConnectionFailed, core.AsError(err).Message)
		return nil
	}
	variables, collisions := connection.Merge(p.data.values)
	for _, c := range collisions {
		p.report.warn(radapp.ConditionVariableCollision, c.String())
	}
	p.variables = variables
	scope := p.key.String()
	if p.r.kind != deploymentKind { // Workloads of different kinds may have the same name, but must not share a Secret.
		scope += "/" + p.r.kind.Kind
	}
	id := p.access.identity
	if id != nil {
		scope += "/" + id.ID // Some clouds bind an identity only when a pod starts.
	}
	azure := id != nil && id.Kind == arm.GrantAzure
	if azure { // The variable selects this workload's identity even if its ServiceAccount is bound to another's.
		variables[identity.ClientIDVariable] = id.ClientID
	}
	p.injection = planVariables(p.key.Name, p.intent, p.current.template, variables, connection.Hash(key, scope, variables))
	p.injection.Label = azure
	p.report.addInjectionProblems(p.injection)
	return nil
}

// readConnection reads the data of a connection, and the grants that its recipe states, from the control plane.
func (r *Reconciler) readConnection(ctx context.Context, v recipeView) (map[string]any, []arm.Grant, error) {
	res, etag, err := r.API.Get(ctx, v.id, v.version)
	if err != nil {
		return nil, nil, err
	}
	if s := radial.State(res); s != "" && s != core.StateSucceeded { // A failed resource may have no values.
		return nil, nil, core.Errorf(core.CodeConflict, "%s is %s", v.id, s)
	}
	if v.etag != "" && v.etag != pairing.ETagBeforeDrift(res, etag) { // After a restore, the values may not match the cluster.
		r.requeueRecipe(v.key)
		return nil, nil, core.Errorf(core.CodeConflict, "%s has changed; waiting for Recipe %s to report it", v.id, v.key)
	}
	values, err := pairing.Values(ctx, r.API, res, v.id, v.version)
	return values, identity.StatusOf(res).Grants, err
}

// findRecipe looks up the Recipe of a connection that is declared in namespace from.
func (r *Reconciler) findRecipe(ctx context.Context, from string, c workload.Connection) (recipeView, error) {
	key := c.Key(from)
	v := recipeView{Connection: c, key: key}
	if c.Recipe == "" || len(key.Name) > 253 || !plainName(key.Name) || !plainName(key.Namespace) {
		v.reason = radapp.ReasonInvalidAnnotation
		v.cause = fmt.Sprintf("%s%s is %q, which is neither the name of a Recipe in namespace %s nor <namespace>/<recipe>",
			radapp.AnnotationConnection, c.Name, c.Recipe, from)
		return v, nil
	}
	recipe := new(radapp.Recipe)
	err := r.Client.Get(ctx, key, recipe)
	if err != nil && !apierrors.IsNotFound(err) {
		return v, err
	}
	// A Recipe that does not allow the namespace is reported as missing, so that its existence is not revealed.
	if missing := err != nil; missing || !allows(recipe, from) {
		v.reason = radapp.ReasonRecipeNotFound
		v.cause = fmt.Sprintf("connection %s: Recipe %s not found in namespace %s; create it, or correct the annotation %s%s",
			c.Name, key.Name, key.Namespace, radapp.AnnotationConnection, c.Name)
		if key.Namespace != from {
			v.cause = fmt.Sprintf("connection %s: Recipe %s not found in namespace %s, or it does not allow connections from namespace %s; "+
				"its owner can allow them by adding %s to the Recipe's spec.allowedNamespaces",
				c.Name, key.Name, key.Namespace, from, from)
		}
		return v, nil
	}
	v.recipe, v.etag = recipe, recipeETag(recipe)
	v.id, v.reported = r.resourceOf(recipe)
	if recipe.Status.Pairing != nil {
		v.version = recipe.Status.Pairing.APIVersion
	}
	if !recipeReady(recipe) || v.id.IsZero() {
		if key.Namespace != from {
			v.id = core.ID{} // The server refuses the id until the resource allows this namespace.
		}
		v.reason = radapp.ReasonRecipeNotReady
		v.cause = fmt.Sprintf("connection %s: Recipe %s is not Ready", c.Name, c.Recipe)
		v.why = recipeCause(recipe)
	}
	return v, nil
}

// allows reports whether workloads of a namespace may connect to a Recipe.
func allows(r *radapp.Recipe, from string) bool {
	return r.Namespace == from || slices.Contains(r.Spec.AllowedNamespaces, "*") || slices.Contains(r.Spec.AllowedNamespaces, from)
}

// resourceOf returns the id of a Recipe's resource and the id reported in its status. The first is derived from
// the spec alone, because a user who can write the status could name any resource there. It is zero until the
// status names the same group and name, which shows that the resource has been requested.
func (r *Reconciler) resourceOf(recipe *radapp.Recipe) (id, reported core.ID) {
	reported, err := core.ParseID(recipe.Status.Resource)
	if err != nil {
		return core.ID{}, core.ID{}
	}
	group, err := pairing.Reference{
		Cluster: r.Cluster, Namespace: recipe.Namespace, Environment: recipe.Spec.Environment, Application: recipe.Spec.Application,
	}.Scope()
	if err != nil || !reported.Scope().Equal(group) || !strings.EqualFold(reported.Name(), recipe.Name) {
		return core.ID{}, reported
	}
	return group.Resource(recipe.Spec.Type, recipe.Name), reported
}

func plainName(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool { return c == '/' || c == '%' || c <= ' ' })
}

// recipeReady reports whether a Recipe is Ready for its current spec.
func recipeReady(r *radapp.Recipe) bool {
	c := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionReady)
	return r.DeletionTimestamp == nil && c != nil && c.Status == metav1.ConditionTrue && r.Status.ObservedGeneration == r.Generation
}

// recipeETag returns the version of the resource that a Recipe's status describes, or "".
func recipeETag(r *radapp.Recipe) string {
	if r.Status.Pairing == nil {
		return ""
	}
	return pairing.ETagOf(r.Status.Pairing.LiveHash)
}

// recipeCause returns the Recipe's own explanation of why it is not Ready.
func recipeCause(r *radapp.Recipe) string {
	if r.DeletionTimestamp != nil {
		return "it is being deleted"
	}
	c := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionReady)
	if c == nil || c.Status == metav1.ConditionTrue || r.Status.ObservedGeneration != r.Generation {
		return ""
	}
	return c.Message
}
