package adoption

import (
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

const (
	// annotationUses is the prefix of connections that appear only in the graph. They inject nothing, so they never
	// hold or start a rollout.
	annotationUses = "radapp.io/uses-"
	// workloadTarget starts the value of such an annotation if it names a workload instead of a Recipe.
	workloadTarget = "workload:"
	// conditionUnresolved means that the Recipe of such an annotation is missing or not Ready.
	conditionUnresolved = "UnresolvedConnection"
)

// addUse parses an annotation that starts with annotationUses.
func (in *intent) addUse(annotation, value string) {
	target := strings.TrimSpace(value)
	parts := strings.SplitN(target, "/", 2)
	if workload, ok := strings.CutPrefix(target, workloadTarget); ok {
		parts = []string{workload}
	}
	if slices.ContainsFunc(parts, func(part string) bool { return len(validation.IsDNS1123Subdomain(part)) > 0 }) {
		// The value is not quoted, because a likely mistake is a URL with a password.
		in.addProblem(annotation, "%s must be the name of a Recipe, <namespace>/<recipe> or %s<name>", annotation, workloadTarget)
		return
	}
	in.Uses = append(in.Uses, connectionRef{Name: strings.TrimPrefix(annotation, annotationUses), Recipe: target})
}

// findUses resolves the connections that appear only in the graph. A problem with one of them is only a warning.
func (p *pass) findUses(ctx context.Context) error {
	p.uses = map[string]any{}
	for _, c := range p.intent.Uses {
		if workload, ok := strings.CutPrefix(c.Recipe, workloadTarget); ok {
			// The graph resolves a URL by the container's name. Unlike an id, it allows cycles and any order of creation.
			p.uses[c.Name] = map[string]any{"source": "http://" + workload}
			continue
		}
		v, err := p.r.findRecipe(ctx, p.key.Namespace, c)
		if err != nil {
			return err
		}
		if !v.id.IsZero() {
			p.uses[c.Name] = map[string]any{"source": v.id.String()}
		}
		if !v.found {
			v.cause = "Recipe " + c.Recipe + " does not exist or does not allow this namespace; create it, or correct " + annotationUses + c.Name
		}
		if v.cause != "" {
			p.report.warn(conditionUnresolved, v.cause)
		}
	}
	return nil
}
