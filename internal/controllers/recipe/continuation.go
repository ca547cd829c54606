package recipe

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/api/radapp"
)

// annotationContinued records the resource that the Recipe has taken over, because backup tools restore no status.
//
//radial:annotation on Recipes; by the controller
const annotationContinued = "radapp.io/continued"

// continuation is the value of [annotationContinued].
type continuation struct {
	// Recipe has the namespace and the name, so that a copy of the manifest does not count.
	Recipe      string `json:"recipe"`
	Continues   string `json:"continues,omitempty"`
	Resource    string `json:"resource"`
	Application string `json:"application,omitempty"`
}

// continuationOf returns what a Recipe has taken over, or zero.
func continuationOf(recipe *radapp.Recipe) (c continuation) {
	if json.Unmarshal([]byte(recipe.Annotations[annotationContinued]), &c) != nil || c.Recipe != recipe.Namespace+"/"+recipe.Name {
		return continuation{}
	}
	return c
}

// restoreContinuation puts what a Recipe has taken over back into a lost status.
func restoreContinuation(recipe *radapp.Recipe) {
	status := &recipe.Status
	if c := continuationOf(recipe); c.Resource != "" && status.Resource == "" && status.ContinuedResource == "" {
		status.Continues, status.ContinuedResource = c.Continues, c.Resource
		status.Application = c.Application
	}
}

// recordContinuation runs once the resource is the Recipe's.
func (p *pass) recordContinuation(ctx context.Context) error {
	var want continuation
	if s := p.recipe.Status; s.ContinuedResource != "" {
		want = continuation{p.recipe.Namespace + "/" + p.recipe.Name, s.Continues, s.ContinuedResource, s.Application}
	}
	if want == continuationOf(p.recipe) {
		return nil
	}

	value, err := json.Marshal(want)
	if err != nil {
		return err
	}
	return p.patchMetadata(ctx, "annotations", map[string]string{annotationContinued: string(value)})
}

// isTakingOver reports whether the Recipe continues a resource that it has not had yet, and so must not create. Later it writes a
// missing one as any Recipe does, which finds the objects that a lost store or a restored namespace has left.
func (p *pass) isTakingOver() bool {
	id := p.recipe.Status.ContinuedResource
	return id != "" && id != continuationOf(p.recipe).Resource
}
