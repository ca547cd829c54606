package adoption

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	radial "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/identity"
)

// This file finds the data of each connection: at the server, or among the earlier deliveries if only that keeps the workload going.

const (
	// maxRunDelay is how long a running recipe delays a rollout that is no part of its change. Most runs end sooner, and then one
	// rollout serves both.
	maxRunDelay = time.Minute
	// serverPatience is how long a held rollout that has other data waits for a server that does not answer.
	serverPatience = 5 * time.Second
)

// connectionData is the data of a workload's connections, by their names.
type connectionData struct {
	// complete means that every connection has data.
	complete bool
	values   map[string]map[string]any
	stated   map[string][]arm.Grant
}

// isOutage reports whether an error says only that the server cannot answer now.
func isOutage(err error) bool {
	return core.IsCode(err, core.CodeUnavailable) || core.IsCode(err, core.CodeInternal)
}

// readConnections finds the data of each connection. planInjection reports what is missing.
func (p *pass) readConnections(ctx context.Context) error {
	p.data = connectionData{complete: true, values: map[string]map[string]any{}, stated: map[string][]arm.Grant{}}
	for i := range p.recipes {
		v := &p.recipes[i]
		if err := p.findData(ctx, v); err != nil {
			return err
		}

		p.data.complete = p.data.complete && v.data.usable()
		p.data.values[v.Name] = v.data.values
		p.data.stated[v.Name] = v.data.Grants
	}
	return nil
}

// findData sets the data of a connection, if there is any that the workload may use.
func (p *pass) findData(ctx context.Context, v *recipeView) error {
	if v.recipe == nil {
		return p.keepData(ctx, v)
	}
	if remaining := runDelay(v.recipe, p.r.now()); remaining > 0 {
		p.report.requeueWithin(remaining)
		return nil
	}

	// The server is also asked while the Recipe is not Ready, because it may deny access.
	live, err := p.askServer(ctx, v)
	v.err = err
	switch {
	case v.cause == "" && core.IsCode(err, core.CodeForbidden):
		return p.revokeDeliveries(ctx, v.recipe)
	case v.cause == "" && err == nil:
		v.data = live
		p.r.deliveries().add(p.key.Namespace, live)
		return nil
	case v.cause == "" && !isOutage(err), core.IsCode(err, core.CodeUnauthorized):
		return nil
	}
	return p.recallData(ctx, v, live)
}

// recallData gives a connection the data of its last delivery, unless the workload depends on a change since then. live is what
// the server has for a Recipe whose change it has not applied.
func (p *pass) recallData(ctx context.Context, v *recipeView, live delivery) error {
	last, err := p.lastDelivery(ctx, v.recipe)
	if err != nil {
		return err
	}
	isProvisioned := v.recipe.Spec.Values == nil && v.recipe.Spec.ValuesFrom == nil
	if !last.usable() && isProvisioned && v.etag != "" {
		last = live
		last.Spec.Inputs = "" // The spec that it came from is unknown.
	}

	// After a move to another environment, the answer of the server is not about the resource that the data came from.
	moved := last.Spec.Target != digestOfRecipe(v.recipe).Target
	denied := core.IsCode(v.err, core.CodeForbidden) || recipeDenied(v.recipe)
	if denied && !moved {
		return p.revokeDeliveries(ctx, v.recipe)
	}

	// A Recipe that fails only at its own Secret still brings its resource up to date, such as with a new password.
	if live.usable() && v.etag != "" && !moved {
		live.Spec = last.Spec
		last = live
		p.r.deliveries().add(p.key.Namespace, last)
	}

	wanted := p.hook.specAfterRelease(v.recipe)
	lost := core.IsCode(v.err, core.CodeNotFound) && !moved
	if !last.usable() || last.Spec.Target != wanted.Target || lost || !resourceRemains(v.recipe) {
		return p.keepData(ctx, v)
	}
	if p.current.held() && last.Spec.Inputs != wanted.Inputs {
		if waits, err := p.belongsToChange(ctx, v.recipe, last.Spec); waits || err != nil {
			return err
		}
	}

	v.data = last
	v.source = recalled
	v.id, _ = p.r.resourceOf(v.recipe)
	return nil
}

// keepData leaves a running workload the data that it has of a Recipe which is gone or names another database, so that new data of
// its other connections still reaches its pods. A missing Recipe of another namespace may have withdrawn its consent.
func (p *pass) keepData(ctx context.Context, v *recipeView) error {
	w := p.current
	mayLackConsent := v.recipe == nil && v.key.Namespace != w.Namespace
	if len(p.recipes) == 1 || w.held() || mayLackConsent || parseStatus(w).ServiceAccount != "" {
		return nil
	}

	secrets, err := p.readSecrets(ctx, w.secrets)
	for _, s := range secrets {
		if d := recordOf(s).Connections[v.Name]; d.Recipe == v.key.String() {
			v.data = d
			v.source = kept
		}
	}
	return err
}

// askServer reads the data of a connection, unless the pass has already found the server down.
func (p *pass) askServer(ctx context.Context, v *recipeView) (delivery, error) {
	id, _ := p.r.resourceOf(v.recipe)
	if id.IsZero() {
		return delivery{}, nil
	}
	if p.outage != nil {
		return delivery{}, p.outage
	}

	limited := ctx
	if last, _ := p.r.deliveries().get(v.recipe.UID, p.key.Namespace); last.usable() && p.current.held() {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, serverPatience)
		defer cancel()
	}

	d, err := p.r.readConnection(limited, id, v, p.key.Namespace)
	if err != nil && limited.Err() != nil {
		err = core.Errorf(core.CodeUnavailable, "the Radial server does not answer")
	}
	if core.IsCode(err, core.CodeUnavailable) {
		p.outage = err
	}
	return d, err
}

// readConnection reads the data of a connection for a namespace, and the grants that its recipe states, from the control plane.
func (r *Reconciler) readConnection(ctx context.Context, id core.ID, v *recipeView, namespace string) (delivery, error) {
	d := delivery{Recipe: v.key.String(), RecipeUID: v.recipe.UID, Spec: digestOfRecipe(v.recipe), ReadAt: r.now()}
	res, etag, err := r.API.Get(ctx, id, v.version)
	if err != nil {
		return delivery{}, err
	}

	if s := radial.State(res); s != "" && s != core.StateSucceeded { // A failed resource may have no values.
		return delivery{}, core.Errorf(core.CodeConflict, "%s is %s", id, s)
	}
	if v.etag != "" && v.etag != pairing.ETagBeforeDrift(res, etag) { // After a restore, the values may not match the cluster.
		r.requeueRecipe(v.key)
		return delivery{}, core.Errorf(core.CodeConflict, "%s has changed; waiting for Recipe %s to report it", id, v.key)
	}

	d.values, err = pairing.Values(ctx, r.API, res, id, v.version)
	if err == nil {
		err = r.resolveCloudAccess(ctx, v.recipe, id, namespace, &d)
	}
	if err != nil {
		return delivery{}, err
	}

	d.Properties = slices.Sorted(maps.Keys(d.values))
	d.Grants = identity.StatusOf(res).Grants
	d.abandoned = radial.AbandonedBy(res)
	return d, nil
}

// reportConnections reports the connections whose data is missing or unconfirmed.
func (p *pass) reportConnections() {
	p.report.addRecipeProblems(p.recipes)
	for _, v := range p.recipes {
		switch {
		case v.source == recalled && v.cause != "":
			p.report.warn(radapp.ConditionConnectionUnconfirmed, v.cause+", so the workload has the data that was delivered last")
		case v.source == recalled:
			p.continueWithoutServer(v.err)
		case v.cause != "", v.err == nil:
		case core.IsCode(v.err, core.CodeUnavailable):
			p.retryLater(radapp.ReasonServerUnavailable, unavailableMessage(v.err))
		default:
			p.retryLater(radapp.ReasonConnectionFailed, fmt.Sprintf("connection %s: %s", v.Name, core.AsError(v.err).Message))
		}
	}
	p.report.blocked = p.report.blocked || !p.data.complete
}

// planInjection plans the variables. Missing data blocks the rollout.
func (p *pass) planInjection(ctx context.Context) error {
	p.reportConnections()
	if !p.intent.Connected() || !p.data.complete {
		return nil
	}

	key, err := p.r.hashKey(ctx)
	if err != nil {
		p.retryLater(radapp.ReasonConnectionFailed, core.AsError(err).Message)
		return nil
	}

	scope := p.key.String()
	if p.r.kind != deploymentKind { // Workloads of different kinds may have the same name, but must not share a Secret.
		scope += "/" + p.r.kind.Kind
	}
	id := p.access.identity
	if id != nil {
		scope += "/" + id.ID // Some clouds bind an identity only when a pod starts.
	}
	azure := id != nil && id.Kind == arm.GrantAzure
	merge := func() (map[string]string, []connection.Collision) {
		variables, collisions := connection.Merge(p.data.values)
		if azure { // The variable selects this workload's identity even if its ServiceAccount is bound to another's.
			variables[identity.ClientIDVariable] = id.ClientID
		}
		return variables, collisions
	}

	// Earlier releases injected the definitions of containers. They stay until the next rollout, so that an upgrade restarts nothing.
	variables, collisions := merge()
	if p.current.held() || p.current.dataHash != connection.Hash(key, scope, variables) {
		p.dropDefinitions()
		variables, collisions = merge()
	}

	for _, c := range collisions {
		p.report.warn(radapp.ConditionVariableCollision, c.String())
	}
	p.variables = variables
	p.injection = planVariables(p.key.Name, p.intent, p.current.template, variables, connection.Hash(key, scope, variables))
	p.injection.Label = azure
	p.injection.References = providerReferences(p.recipes)
	p.report.addInjectionProblems(p.injection)
	return nil
}

// dropDefinitions removes the definitions of the containers that the workload calls from its connection data.
func (p *pass) dropDefinitions() {
	for i := range p.recipes {
		v := &p.recipes[i]
		if v.recipe == nil {
			continue
		}

		v.data.values = connection.WithoutDefinition(v.recipe.Spec.Type, v.data.values)
		v.data.Properties = slices.Sorted(maps.Keys(v.data.values))
		p.data.values[v.Name] = v.data.values
	}
}
