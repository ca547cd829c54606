package rollout

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
)

// describer is implemented by [recipe.Engine].
type describer interface {
	Describe(ctx context.Context, environment core.Resource, resourceType, name string) (recipe.Description, error)
}

// withDefaults returns the changes of a proposal. A parameter that the registration does not set has its template's default in the place
// of the missing value, if that can be read.
func (s API) withDefaults(ctx context.Context, proposal registration.Proposal) []arm.PropertyChange {
	// The registered template is the earlier one of a rollout, and the later one of its undoing.
	unregistered := "Create"
	if proposal.Empty {
		unregistered = "Delete"
	}
	lacksValue := func(c arm.PropertyChange) bool {
		isSecret := c.Before == redact.Mark || c.After == redact.Mark
		return c.Kind == unregistered && strings.HasPrefix(c.Path, registration.ParameterPrefix) && !isSecret
	}
	if !slices.ContainsFunc(proposal.Delta, lacksValue) {
		return proposal.Delta
	}

	delta, described := slices.Clone(proposal.Delta), s.describeRegistered(ctx, proposal)
	for i, c := range delta {
		name := strings.TrimPrefix(c.Path, registration.ParameterPrefix)
		value := literalDefault(described.Optional[name])
		switch {
		case !lacksValue(c), value == nil, slices.Contains(described.Registered, name):
		case proposal.Empty:
			delta[i].Kind, delta[i].After = "Modify", value
		default:
			delta[i].Kind, delta[i].Before = "Modify", value
		}
	}
	return delta
}

// describeRegistered describes the recipe of an environment. The result is zero for a pack, and if this process cannot read the template.
func (s API) describeRegistered(ctx context.Context, proposal registration.Proposal) (none recipe.Description) {
	engine, ok := s.Previews.Resources.Recipes().(describer)
	if !ok || !core.IsEnvironment(proposal.RecipeSet.Type()) {
		return none
	}
	environment, _, err := s.Rollouts.Store.Get(ctx, proposal.RecipeSet)
	if err != nil {
		return none
	}

	ctx, cancel := context.WithTimeout(ctx, resource.TemplateTimeout)
	defer cancel()
	described, _ := engine.Describe(ctx, environment, proposal.Change.ResourceType, proposal.Change.Name)
	return described
}

// literalDefault returns the default in the declaration of a parameter. It is nil if there is none, or if it is secret or computed.
func literalDefault(declaration json.RawMessage) any {
	var declared struct {
		DefaultValue any
		Secure       bool
	}
	if document.Unmarshal(declaration, &declared) != nil {
		return nil
	}
	if text, _ := declared.DefaultValue.(string); declared.Secure || strings.HasPrefix(text, "[") {
		return nil
	}
	return declared.DefaultValue
}
