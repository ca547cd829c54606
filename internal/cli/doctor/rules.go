package doctor

import (
	"context"
	"strings"

	"github.com/radial-project/radial/api/arm"
)

// checkRules reports the resources that break a rule or set a locked parameter, and the rules that only warn.
func (e *examination) checkRules(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 6*requestTimeout) // The server reads every resource that has rules.
	defer cancel()
	report, err := e.api.RuleReport(ctx, e.Namespace)
	for _, t := range report.InactiveTypes {
		f := Finding{Severity: Warning, Reason: "RulesInactive", Object: Object{Kind: "Type", Name: t.Type + "@" + t.APIVersion},
			Cause:    "its x-kubernetes-validations only warn, because an earlier version of Radial stored them without effect",
			NextStep: "to enforce them, register the type again with radial resource-type create"}
		if t.Problem != "" {
			f.Cause += ", and some cannot run: " + t.Problem
			f.NextStep = "correct them, and register the type again with radial resource-type create"
		}
		e.add(f)
	}
	for _, r := range report.Resources {
		f := Finding{Severity: Warning, Reason: "RuleBroken", Object: Object{Kind: "Resource", Name: r.ID}, Cause: strings.Join(r.Messages, "; "),
			NextStep: "change the resource or the rule; until then, the resource can be written unchanged, refreshed and deleted"}
		e.addForOwner(f, r.Owner)
	}
	if report.Truncated {
		e.skip("rules of further resources", "the server's report has reached its limit")
	}
	return err
}

// addForOwner adds a finding about a resource. If a Kubernetes object owns the resource, the finding names that object, and is left
// out when another namespace is examined.
func (e *examination) addForOwner(f Finding, owner *arm.Owner) {
	if owner != nil {
		if e.Namespace != "" && e.Namespace != owner.Namespace {
			return
		}
		f.Object = Object{Kind: owner.Kind, Namespace: owner.Namespace, Name: owner.Name}
	}
	e.add(f)
}
