package adoption

import (
	"context"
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

// serverPatience is how long a held rollout that has other data waits for a server that does not answer.
const serverPatience = 5 * time.Second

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

// readConnections gathers the data that each connection could get. The later steps prepare the rollout with the data that the decision is
// going to choose.
func (p *pass) readConnections(ctx context.Context) error {
	p.facts.now, p.facts.held = p.r.now(), p.current.held()
	for _, v := range p.recipes {
		if err := p.findData(ctx, &v); err != nil {
			return err
		}
		if err := p.findEarlierClient(ctx, &v); err != nil {
			return err
		}
		p.facts.connections = append(p.facts.connections, v)
	}

	p.recipes = p.facts.chooseData()
	p.data = connectionData{complete: true, values: map[string]map[string]any{}, stated: map[string][]arm.Grant{}}
	for i, v := range p.recipes {
		if v.source == recalled {
			p.recipes[i].id, _ = p.r.resourceOf(v.recipe)
		}
		p.data.complete = p.data.complete && v.data.usable()
		p.data.values[v.Name] = v.data.values
		p.data.stated[v.Name] = v.data.Grants
	}
	return nil
}

// findData sets the [dataFacts] of a connection, as far as they can matter.
func (p *pass) findData(ctx context.Context, v *recipeView) error {
	if v.recipe == nil {
		return p.findRunningData(ctx, v)
	}
	if p.facts.runDelay(v.recipe) > 0 {
		return nil
	}

	// The server is also asked while the Recipe is not Ready, because it may deny access.
	v.live, v.err = p.askServer(ctx, v)
	if v.confirmed() {
		p.r.deliveries().add(p.key.Namespace, v.live)
		return nil
	}
	if v.mayRecall() {
		if err := p.findLastData(ctx, v); err != nil {
			return err
		}
	}

	switch {
	case v.denied():
		return p.revokeDeliveries(ctx, v.recipe)
	case p.facts.held && v.last.usable() && v.last.Spec.Inputs != p.facts.hook.specAfterRelease(v.recipe).Inputs:
		var err error
		v.cameWithChange, err = p.belongsToChange(ctx, v.recipe, v.last.Spec)
		return err
	}
	return p.findRunningData(ctx, v)
}

// findLastData finds the newest data of a Recipe that the server has not confirmed.
func (p *pass) findLastData(ctx context.Context, v *recipeView) (err error) {
	if v.last, err = p.lastDelivery(ctx, v.recipe); err != nil {
		return err
	}
	isStranded := p.facts.rollback && v.lacksApproval() && v.last.RecipeUID == ""
	if isStranded && v.live.usable() {
		if v.last, err = p.inheritDelivery(ctx, v.recipe); err != nil {
			return err
		}
	}

	isProvisioned := v.recipe.Spec.Values == nil && v.recipe.Spec.ValuesFrom == nil
	if !v.last.usable() && isProvisioned && v.etag != "" {
		v.last = v.live
		v.last.Spec.Inputs = "" // The spec that it came from is unknown.
	}

	// A Recipe that fails only at its own Secret still brings its resource up to date, such as with a new password.
	if v.live.usable() && v.etag != "" && !v.moved() && !v.denied() {
		spec := v.last.Spec
		v.last = v.live
		v.last.Spec = spec
		p.r.deliveries().add(p.key.Namespace, v.last)
	}
	return nil
}

// findRunningData finds the data that a workload with other connections has of a Recipe. A missing Recipe of another namespace may have
// withdrawn its consent, so its data is not read.
func (p *pass) findRunningData(ctx context.Context, v *recipeView) error {
	w := p.current
	mayLackConsent := v.recipe == nil && v.key.Namespace != w.Namespace
	if len(p.recipes) == 1 || w.held() || mayLackConsent || parseStatus(w).ServiceAccount != "" {
		return nil
	}

	secrets, err := p.readSecrets(ctx, w.secrets)
	for _, s := range secrets {
		if d := recordOf(s).Connections[v.Name]; d.Recipe == v.key.String() {
			v.running = d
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
	d.InCluster = len(d.Grants) == 0 && identity.RunsInCluster(identity.OutputsOf(res))
	d.abandoned = radial.AbandonedBy(res)
	return r.withNewPassword(ctx, v.recipe, d)
}

// planInjection plans the variables, if every connection has data.
func (p *pass) planInjection(ctx context.Context) error {
	if !p.intent.Connected() || !p.data.complete {
		return nil
	}

	key, err := p.r.hashKey(ctx)
	if err != nil {
		p.facts.keyErr = err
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
		variables, collisions := connection.Merge(connection.WithDerived(p.data.values, func(variable string) bool {
			return needsVariable(p.key.Name, p.intent, p.current.template, variable)
		}))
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
	p.facts.noContainer = p.injection.NoTarget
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
