package constraint

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

// maxBreaches limits the resources in a [arm.RuleReport].
const maxBreaches = 500

// errReportFull ends a report that has reached a limit.
var errReportFull = errors.New("the report is full")

// Reader says what the caller of [Checker.Report] may read of a resource.
type Reader struct{ Properties, Secrets func(core.ID) bool }

// ruleReport is the state of one [Checker.Report].
type ruleReport struct {
	arm.RuleReport
	checker *Checker
	may     Reader
	without provision.Exclusion
	// typesWithRules is keyed by canonical name.
	typesWithRules map[string]bool
	// environment and settings are those of the resource that was examined last.
	environment core.Resource
	settings    recipe.Environment
}

// Report lists the stored resources that break a rule or set a locked parameter. It examines only what the caller may read,
// because whoever writes a rule could otherwise learn values from its verdicts.
func (c *Checker) Report(ctx context.Context, may Reader, without provision.Exclusion) (arm.RuleReport, error) {
	r := &ruleReport{checker: c, may: may, without: without, typesWithRules: map[string]bool{}}
	r.Resources, r.InactiveTypes = []arm.RuleBreach{}, []arm.InactiveRules{}
	r.findTypes()
	err := r.examineAll(ctx)
	if r.Truncated = errors.Is(err, errReportFull) || core.IsCode(err, core.CodeTooLarge); r.Truncated {
		err = nil
	}
	slices.SortFunc(r.Resources, func(a, b arm.RuleBreach) int { return cmp.Compare(a.ID, b.ID) })
	return r.RuleReport, err
}

// findTypes finds the types that have rules, and reports those whose rules are inactive.
func (r *ruleReport) findTypes() {
	types := r.checker.provider.Types
	for _, m := range types.Manifests() {
		for _, short := range slices.Sorted(maps.Keys(m.Types)) {
			name, versions := m.Namespace+"/"+short, m.Types[short].APIVersions
			for _, v := range slices.Sorted(maps.Keys(versions)) {
				if versions[v].HasRules() {
					r.typesWithRules[name] = true
				}
				if !versions[v].RulesInactive {
					continue
				}
				tv, err := types.Lookup(name, v)
				if err == nil {
					err = r.checker.evaluator.CheckSchema(tv.Schema)
				}
				inactive := arm.InactiveRules{Type: name, APIVersion: v}
				if err != nil {
					inactive.Problem = err.Error()
				}
				r.InactiveTypes = append(r.InactiveTypes, inactive)
			}
		}
	}
}

// examineAll examines the resources of the types with rules, and then the others of the environments with rules or locks.
func (r *ruleReport) examineAll(ctx context.Context) error {
	for _, name := range slices.Sorted(maps.Keys(r.typesWithRules)) {
		if err := r.each(ctx, store.Query{Type: name}, r.examine); err != nil {
			return err
		}
	}
	members := func(ctx context.Context, environment core.Resource) error {
		if err := r.selectEnvironment(ctx, environment.ID); err != nil || !r.settings.Constrains() {
			return err
		}
		return r.each(ctx, store.Query{Environment: environment.ID}, func(ctx context.Context, member core.Resource) error {
			if name, _ := r.checker.provider.Types.Canonical(member.ID.Type()); r.typesWithRules[name] {
				return nil
			}
			return r.examine(ctx, member)
		})
	}
	for _, name := range r.checker.provider.Types.Types() {
		if !core.IsEnvironment(name) {
			continue
		}
		if err := r.each(ctx, store.Query{Type: name, Fields: store.OnlyID}, members); err != nil {
			return err
		}
	}
	return nil
}

// each visits the resources of a query.
func (r *ruleReport) each(ctx context.Context, q store.Query, visit func(context.Context, core.Resource) error) error {
	for one, err := range r.without.Remaining(ctx, r.checker.provider.Store, q) {
		if err != nil {
			return err
		}
		if len(r.Resources) == maxBreaches || budget.From(ctx).Take(1) == 0 {
			return errReportFull
		}
		if err := visit(ctx, one); err != nil {
			return err
		}
	}
	return nil
}

func (r *ruleReport) selectEnvironment(ctx context.Context, id core.ID) (err error) {
	if id.Equal(r.environment.ID) {
		return nil
	}
	if r.environment, r.settings = (core.Resource{}), (recipe.Environment{}); id.IsZero() {
		return nil
	}
	if r.environment, _, err = r.checker.provider.Store.Get(ctx, id); core.IsCode(err, core.CodeNotFound) {
		return nil
	} else if err == nil {
		r.settings, err = r.checker.readConstraints(ctx, r.environment)
	}
	return err
}

func (r *ruleReport) examine(ctx context.Context, stored core.Resource) error {
	tv := r.checker.provider.StoredVersion(stored, nil)
	if tv == nil || tv.Schema == nil || stored.State == core.StateDeleting || !r.may.Properties(stored.ID) {
		return nil
	}
	if err := cmp.Or(resource.NeedToDecode(ctx, stored), r.selectEnvironment(ctx, stored.Environment)); err != nil {
		return err
	}
	violations, err := r.checker.violations(ctx, subject{
		Judged: resource.Judged{Type: tv, Next: stored, Environment: r.environment}, settings: r.settings, examined: true,
		withoutSecrets: !tv.Schema.HasRules() || !r.may.Secrets(stored.ID),
	})
	if err != nil || len(violations) == 0 {
		return err
	}
	breach := arm.RuleBreach{ID: stored.ID.String(), Messages: describeAll(violations[:min(len(violations), 10)])}
	if !stored.Owner.IsZero() {
		breach.Owner = (*arm.Owner)(&stored.Owner)
	}
	r.Resources = append(r.Resources, breach)
	return nil
}
