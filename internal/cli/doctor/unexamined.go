package doctor

import (
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/engine/stack"
)

// noteUnexamined says that the examination leaves out services and stacks, if there are any.
func (e *examination) noteUnexamined(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	exists := func(resourceType, apiVersion string) bool {
		found, _ := e.api.Sample(ctx, resolve.Plane.String()+"/providers/"+resourceType, apiVersion) // A note is not worth a failure.
		return slices.ContainsFunc(found, func(r arm.Resource) bool { return r.Owner == nil })
	}

	if exists(stack.Type, client.APIVersionStacks) {
		e.note("the stacks that commands have applied were not examined: run radial stack list")
	}
	services, err := e.api.Type(ctx, diagnose.TypeService)
	if err != nil { // Services are not enabled.
		return
	}
	if exists(services.Name, services.APIVersion) {
		e.note("services were not examined: run radial services list")
	}
}
