package execution_test

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/runtime/share"
)

func errorOf[T any](_ T, err error) error { return err }

func TestEveryEngineRefusesARunThatIsNotFullyDescribed(t *testing.T) {
	ctx, _ := redact.With(t.Context())
	for name, x := range map[string]execution.Context{
		"the zero value": {},
		"no plan check":  execution.New(ctx, authority.Own, nil),
		"no redactor":    execution.New(t.Context(), authority.Own, plancheck.None),
	} {
		deployments, recipes := deploy.New(x, deploy.EngineOptions{}), recipe.NewEngine(authority.Unconfined, recipe.Options{})
		r := recipe.Request{Execution: x}
		_, _, recorded := recipes.PreviewRecorded(ctx, r)
		for call, err := range map[string]error{
			"deploy.Deploy":          errorOf(deployments.Deploy(ctx, deploy.Request{})),
			"deploy.Preview":         errorOf(deployments.Preview(ctx, deploy.Request{})),
			"deploy.Validate":        errorOf(deployments.Validate(ctx, deploy.Request{})),
			"deploy.Delete":          errorOf(deployments.Remove(ctx, applier.RemoveRequest{})),
			"deploy.PreviewDelete":   errorOf(deployments.PreviewRemove(ctx, applier.RemoveRequest{})),
			"recipe.Execute":         errorOf(recipes.Execute(ctx, r)),
			"recipe.Preview":         errorOf(recipes.Preview(ctx, r)),
			"recipe.PreviewRecorded": recorded,
			"recipe.Delete":          recipes.Delete(ctx, r),
			"recipe.PreviewDelete":   errorOf(recipes.PreviewDelete(ctx, r)),
		} {
			if !core.IsCode(err, core.CodeInternal) {
				t.Errorf("%s with %s = %v, want a refusal", call, name, err)
			}
		}
	}
}

func TestRunBringsItsGuardsIntoAnyContext(t *testing.T) {
	operation, secrets := redact.With(share.WithTenant(t.Context(), "user:ann"))
	secrets.Add("hunter2-canary")
	ctx, err := execution.New(operation, authority.None, plancheck.None).Enter(context.Background())
	if text, tenant := redact.Text(ctx, "hunter2-canary"), share.TenantOf(ctx); err != nil || text != redact.Mark || tenant != "user:ann" {
		t.Errorf("got the text %q, the tenant %q and %v", text, tenant, err)
	}
	if err := budget.From(ctx).Charge(budget.Request.Bytes + 1); !core.IsCode(err, core.CodeTooLarge) {
		t.Errorf("a charge beyond the budget = %v, want a refusal", err)
	}
}

func TestOnlyTheRunsOfRequestsPayForAnswers(t *testing.T) {
	request := budget.Start(t.Context(), nil)
	defer request.End()
	if budget.ForAnswers(budget.ForRun(request)) == nil || budget.ForAnswers(budget.ForRun(budget.ForRun(t.Context()))) != nil {
		t.Error("want a preview to pay for the answers of clusters, and an operation not to")
	}
}
