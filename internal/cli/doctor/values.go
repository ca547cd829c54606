package doctor

import (
	"context"
	"strings"
)

// checkValues reports the resources whose charts get other values at their next write.
func (e *examination) checkValues(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 6*requestTimeout) // The server reads every resource that has a recipe.
	defer cancel()
	report, err := e.api.ValuesReport(ctx, e.Namespace)
	for _, r := range report.Resources {
		f := Finding{Severity: Warning, Reason: "ValuesWillChange", Object: Object{Kind: "Resource", Name: r.ID},
			Cause: "its next write or change of its recipe merges the registered values in " + strings.Join(r.Names, ", ") +
				", which an earlier version has replaced as a whole",
			NextStep: "compare them with radial recipe show, and set those that the resource must not get in its own parameters"}
		e.addForOwner(f, r.Owner)
	}
	if report.Truncated {
		e.skip("values of further resources", "the server's report has reached its limit")
	}
	return err
}
