package arm

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
	lang "github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/text/document"
)

// omitForbiddenBudget turns off the PodDisruptionBudget of a product's server if Radial may not create one, and warns of that. The roles
// of earlier releases lack the permission, and the database works without it.
func (d *Driver) omitForbiddenBudget(ctx context.Context, run recipe.Run, t *lang.Template, params map[string]any) {
	if run.Definition.Product == "" || valueOf(t, params, product.ParameterBudget) != true ||
		fmt.Sprint(valueOf(t, params, product.ParameterReplicas)) == "1" {
		return
	}

	target, err := kubernetes.Resolve(ctx, run.Execution.Resolver(d.o.Resolver), run.Scope)
	if err != nil {
		return // The run reports a cluster that it cannot reach.
	}
	if !target.ForbidsBudgets(ctx) {
		return
	}

	maps.DeleteFunc(params, func(name string, _ any) bool { return strings.EqualFold(name, product.ParameterBudget) })
	params[product.ParameterBudget] = false
	extension.Warn(ctx, fmt.Sprintf("A drain may stop several replicas at once, because Radial may not create a PodDisruptionBudget in "+
		"cluster %q: upgrade Radial there and reconcile this resource, or set %s to false.", run.Scope.Cluster, product.ParameterBudget))
}

// valueOf returns the value of a parameter, or else its default as the template has it.
func valueOf(t *lang.Template, params map[string]any, name string) any {
	for given, value := range params {
		if value != nil && strings.EqualFold(given, name) {
			return value
		}
	}

	var declared struct{ DefaultValue any }
	for _, p := range t.Parameters() {
		if strings.EqualFold(p.Name, name) {
			_ = document.Unmarshal(p.Definition, &declared) // The template has been parsed.
		}
	}
	return declared.DefaultValue
}
