package deployment

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	server "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/kubernetes/pairing"
)

// recipeView is a connection with the Recipe behind it.
type recipeView struct {
	connectionRef
	found bool
	// id is that of the Recipe's resource, zero until the resource was requested.
	// reported is the id in the Recipe's status, which has the present name of the
	// type; it is used only to wake the Deployment.
	id, reported core.ID
	version      string
	// reason and cause say why the connection carries nothing yet, "" when the
	// Recipe is Ready.
	reason string
	cause  string
}

// findRecipes looks up the Recipes of all connections.
func (p *pass) findRecipes(ctx context.Context) error {
	for _, c := range p.intent.Connections {
		v, err := p.r.recipe(ctx, p.key.Namespace, c)
		if err != nil {
			return err
		}
		p.recipes = append(p.recipes, v)
	}
	p.track()
	return nil
}

// planInjection reads the data of all connections and plans the variables. Missing data blocks the rollout.
func (p *pass) planInjection(ctx context.Context) error {
	if len(p.recipes) == 0 || !p.report.recipesReady(p.recipes) {
		return nil
	}
	values := make(map[string]map[string]any, len(p.recipes))
	for _, v := range p.recipes {
		var err error
		if values[v.Name], err = p.r.values(ctx, v); core.IsCode(err, core.CodeUnavailable) {
			p.retryLater(radapp.ReasonServerUnavailable, unavailable(err))
			return nil
		} else if err != nil {
			p.retryLater(reasonConnectionFailed, fmt.Sprintf("connection %s: %s", v.Name, core.AsError(err).Message))
			return nil
		}
	}
	key, err := p.r.hashKey(ctx)
	if err != nil {
		p.retryLater(reasonConnectionFailed, core.AsError(err).Message)
		return nil
	}
	variables, collisions := connection.Merge(values)
	for _, c := range collisions {
		p.report.warn(conditionCollision, c.String())
	}
	p.variables = variables
	p.injection = planVariables(p.key.Name, p.intent, p.current.template, variables, connection.Hash(key, p.key.String(), variables))
	p.report.injection(p.injection)
	return nil
}

// values asks what a connection carries.
func (r *Reconciler) values(ctx context.Context, v recipeView) (map[string]any, error) {
	res, _, err := r.API.Get(ctx, v.id, v.version)
	if err != nil {
		return nil, err
	}
	if s := server.State(res); !s.Terminal() {
		return nil, core.Errorf(core.CodeConflict, "%s is %s", v.id, s)
	}
	return pairing.Values(ctx, r.API, res, v.id, v.version)
}

// recipe looks up the Recipe of a connection from a namespace.
func (r *Reconciler) recipe(ctx context.Context, from string, c connectionRef) (recipeView, error) {
	v := recipeView{connectionRef: c}
	key := c.recipeKey(from)
	if c.Recipe == "" || len(key.Name) > 253 || !plainName(key.Name) || !plainName(key.Namespace) {
		v.reason = reasonInvalid
		v.cause = fmt.Sprintf("%s%s is %q, which is neither the name of a Recipe in namespace %s nor <namespace>/<recipe>",
			radapp.AnnotationConnection, c.Name, c.Recipe, from)
		return v, nil
	}
	recipe := new(radapp.Recipe)
	err := r.Client.Get(ctx, key, recipe)
	if err != nil && !apierrors.IsNotFound(err) {
		return v, err
	}
	// A Recipe that does not allow a namespace is for it as if it did not exist.
	if missing := err != nil; missing || !allows(recipe, from) {
		v.reason = radapp.ReasonRecipeNotFound
		v.cause = fmt.Sprintf("connection %s: there is no Recipe %s in namespace %s; create it, or correct the annotation %s%s",
			c.Name, key.Name, key.Namespace, radapp.AnnotationConnection, c.Name)
		if key.Namespace != from {
			v.cause = fmt.Sprintf("connection %s: there is no Recipe %s in namespace %s that namespace %s may connect to; "+
				"its owner can allow that by adding %s to the Recipe's spec.allowedNamespaces",
				c.Name, key.Name, key.Namespace, from, from)
		}
		return v, nil
	}
	v.found = true
	v.id, v.reported = r.resourceOf(recipe)
	if recipe.Status.Pairing != nil {
		v.version = recipe.Status.Pairing.APIVersion
	}
	if !recipeReady(recipe) || v.id.IsZero() {
		if key.Namespace != from {
			v.id = core.ID{} // The server refuses the id until the resource allows this namespace.
		}
		v.reason = reasonRecipeNotReady
		v.cause = fmt.Sprintf("connection %s: Recipe %s is not Ready", c.Name, c.Recipe)
		if why := recipeCause(recipe); why != "" {
			v.cause += ": " + why
		}
	}
	return v, nil
}

// allows reports whether workloads of a namespace may connect to a Recipe.
func allows(r *radapp.Recipe, from string) bool {
	return r.Namespace == from || slices.Contains(r.Spec.AllowedNamespaces, "*") || slices.Contains(r.Spec.AllowedNamespaces, from)
}

// resourceOf is the id of a Recipe's resource, and the id as its status spells it.
// The first comes from the spec alone: who may write the status could name anybody's
// resource there. The status only says that the resource was asked for: until it
// names the same one, the id is zero.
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

// recipeCause is why a Recipe is not Ready, in its own words.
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
