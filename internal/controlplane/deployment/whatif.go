package deployment

import (
	"net/http"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// formatIDs is the resultFormat that leaves payloads out.
const formatIDs = "ResourceIdOnly"

// whatIf answers what a deployment would do. It is answered at once: nothing is
// begun that a client could follow.
func (s *Service) whatIf(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	ctx, a, engine, req, err := s.look(w, r, id)
	if err != nil {
		return err
	}
	only := strings.EqualFold(a.format, formatIDs)
	if a.format != "" && !only && !strings.EqualFold(a.format, "FullResourcePayloads") {
		return badContent("properties.whatIfSettings.resultFormat", "is %q: it must be FullResourcePayloads or %s", a.format, formatIDs)
	}
	if req.Previous, err = s.o.Store.Outputs(ctx, id); err != nil && !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	changes, err := engine.WhatIf(ctx, req)
	if err != nil {
		return invalid(ctx, err)
	}
	list := make([]arm.WhatIfChange, len(changes))
	for i, c := range changes {
		resource := showResource(c.Affected, a.facts.radius())
		list[i] = arm.WhatIfChange{ResourceID: resource.ID, ChangeType: c.Kind, DeploymentResource: resource, Identity: c.Identity}
		list[i].SymbolicName, list[i].Reason = c.Symbol, c.Reason
		if !only {
			list[i].Before, list[i].After, list[i].Delta = c.Before, c.After, c.Properties
		}
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, arm.WhatIfResult{
		Status:     string(core.StateSucceeded),
		Properties: arm.WhatIfProperties{CorrelationID: a.facts.Correlation, Changes: list},
	})
}
