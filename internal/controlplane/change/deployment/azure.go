package deployment

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// azureSpec says where and as whom a request reaches Azure. It grants nothing: each run asks for the identity as its caller.
type azureSpec struct {
	Environment core.ID `json:"environment,omitzero"`
	Scope       string  `json:"scope,omitempty"`
	// KeepGroups means that the request for a stack has set the action for resource groups to detach.
	KeepGroups bool `json:"keepGroups,omitempty"`
}

const refusedGroupAction = "is %q, but a stack can only delete resources, and with them the groups that it has created in Azure: " +
	"omit it or use detach"

// setGroupAction applies a request's action for resource groups, if it has one. It returns false if the stack would do something else.
func (a *azureSpec) setGroupAction(text string, resources stack.Action) bool {
	if text == "" {
		return true
	}
	a.KeepGroups = !strings.EqualFold(text, string(stack.Delete))
	return strings.EqualFold(text, string(a.onUnmanage(resources).ResourceGroups))
}

// onUnmanage returns what a stack does with the resources and the groups that leave it.
func (a azureSpec) onUnmanage(resources stack.Action) arm.ActionOnUnmanage {
	actions := stack.OnUnmanage(resources)
	if a.Scope != "" && !a.KeepGroups {
		actions.ResourceGroups = resources
	}
	return actions
}

// azureScopePattern matches the ID of a subscription or of a resource group in it.
var azureScopePattern = lazyregexp.New(`^(?i:/subscriptions/([^/]+)(?:/resourceGroups/([^/]+))?)/?$`)

// readAzureScope returns the scope in providerConfig.az in its standard spelling, or "" if it is none.
func readAzureScope(text string) string {
	m := azureScopePattern().FindStringSubmatch(text)
	switch {
	case m == nil:
		return ""
	case m[2] == "":
		return "/subscriptions/" + m[1]
	}
	return "/subscriptions/" + m[1] + "/resourceGroups/" + m[2]
}

// chooseAzure completes the Azure scope of a request, and gives it the hash key of its row. The environment is the first of:
// properties.environment, the parameter "environment", the only environment of the group that has the scope in
// providerConfig.az, and the environment of the request that this one replaces.
func (s *Service) chooseAzure(ctx context.Context, a *request, named string) error {
	stored, _, err := s.o.Store.Get(ctx, a.id)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	if found, err := s.openSecret(stored, secretHashKey, &a.in.HashKey); !found || err != nil {
		a.in.HashKey = []byte(rand.Text())
	}
	before, _ := readSpec(stored) // A new row has none.
	if named == "" && before.Azure.Environment.IsZero() && !mayUseAzure(a.text) &&
		!template.HasSecretReferences(a.in.Parameters, a.in.ExtensionConfigs) {
		a.spec.Azure = azureSpec{}
		return nil
	}
	chosen := &a.spec.Azure
	if chosen.Environment = environmentID(named); named != "" && chosen.Environment.IsZero() {
		return badContent("properties.environment", "is %.300q: it must be the id of an environment", named)
	}
	if chosen.Environment.IsZero() {
		chosen.Environment = environmentID(stack.PlacementOf(a.spec.Parameters)[environmentParameter])
	}
	if chosen.Environment.IsZero() && chosen.Scope != "" {
		if chosen.Environment, err = s.environmentWithScope(ctx, a); err != nil {
			return err
		}
	}
	if chosen.Environment.IsZero() && (chosen.Scope == "" || strings.EqualFold(chosen.Scope, before.Azure.Scope)) {
		chosen.Environment = before.Azure.Environment
	}
	if chosen.Scope != "" || chosen.Environment.IsZero() || s.mayRead(ctx, a, chosen.Environment) != nil {
		return nil // The run reports what it lacks, if it needs Azure at all.
	}
	environment, _, err := s.o.Store.Get(ctx, chosen.Environment)
	if chosen.Scope = recipe.AzureScope(environment); core.IsCode(err, core.CodeNotFound) && named == "" {
		return nil
	}
	return err
}

// mayUseAzure reports whether the text of a template has a sign of Azure, or links to templates that may have one.
func mayUseAzure(text []byte) bool {
	lower := bytes.ToLower(text)
	signs := []string{"subscription", "azureresourcemanager", "managedclusterid", "templatelink"}
	return slices.ContainsFunc(signs, func(sign string) bool { return bytes.Contains(lower, []byte(sign)) }) || template.MentionsAzure(text)
}

func (s *Service) mayRead(ctx context.Context, a *request, id core.ID) error {
	return s.allow(ctx, a.actor(ctx), auth.Act{Verb: auth.Read, ID: id})
}

// environmentWithScope returns the environment in the request's group that has its Azure scope, if there is exactly one.
func (s *Service) environmentWithScope(ctx context.Context, a *request) (core.ID, error) {
	var found []core.ID
	for _, kind := range []string{"Applications.Core/environments", "Radius.Core/environments"} {
		for r, err := range store.All(ctx, s.o.Store, store.Query{Scope: a.spec.scope(a.id), Type: kind, Limit: prunePageSize}) {
			if err != nil {
				return core.ID{}, err
			}
			if strings.EqualFold(recipe.AzureScope(r), a.spec.Azure.Scope) && s.mayRead(ctx, a, r.ID) == nil {
				found = append(found, r.ID)
			}
		}
	}
	if len(found) != 1 {
		return core.ID{}, nil
	}
	return found[0], nil
}

// withAzure returns a request with the scope, the identity and the hash key that a run has in Azure.
func (s *Service) withAzure(f spec, in inputs, q deploy.Request) deploy.Request {
	q.Azure = deploy.Azure{Scope: f.Azure.Scope, KeepGroups: f.Azure.KeepGroups, Registered: s.o.Provider.Serves}
	q.Environment = f.Azure.Environment
	q.HashKey = in.HashKey
	return q
}

// resolveSecrets reads the secrets to which the inputs of a request refer, as its caller. From then on they are secure inputs like any
// other: they are stored sealed, every attempt of the run has the same values, and a plan is bound to them.
func (s *Service) resolveSecrets(ctx context.Context, a *request) error {
	if !template.HasSecretReferences(a.in.Parameters, a.in.ExtensionConfigs) {
		return nil
	}
	return badTemplate(s.engine(ctx, a.actor(ctx)).ResolveSecrets(ctx, s.withAzure(a.spec, a.in, deploy.Request{
		Parsed: a.template, Parameters: a.in.Parameters, ExtensionConfigs: a.in.ExtensionConfigs,
	})))
}

// azureOptions returns the Azure scope for planning a request before it runs. It reads Azure at most once for each scope.
func (s *Service) azureOptions(ctx context.Context, a *request) template.Azure {
	if a.azure == nil {
		o := s.engine(ctx, a.actor(ctx)).AzureOptions(ctx, s.withAzure(a.spec, a.in, deploy.Request{}))
		if describe := o.Describe; describe != nil {
			o.Describe = func(id string) (map[string]any, error) {
				live, err := describe(id)
				a.azureUnread = a.azureUnread || err != nil
				return live, err
			}
			query := o.Query
			o.Query = func(q template.Query) (any, error) {
				v, err := query(q)
				a.azureUnread = a.azureUnread || err != nil
				return v, err
			}
		}
		a.azure = &o
	}
	return *a.azure
}

// checkAzureMove rejects an update that gives a stack with resources in Azure another scope there. All of them would get other
// IDs, and so count as removed from the template.
func checkAzureMove(record stack.Record, from, to azureSpec) error {
	if from.Scope == "" || strings.EqualFold(from.Scope, to.Scope) {
		return nil
	}
	for _, m := range record.Resources {
		if azureid.IsARMID(m.ID) {
			return core.Errorf(core.CodeMoveRefused, "stack %s deploys to %s in Azure, and this request would move it to %s, which can delete "+
				"its resources and their data. To keep both, use a stack of another name. To move it, use --move (in the API, ?move=true)",
				record.ID.Name(), from.Scope, cmp.Or(to.Scope, "an environment without an Azure scope")).WithTarget(record.ID.String())
		}
	}
	return nil
}
