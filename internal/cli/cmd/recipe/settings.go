package recipe

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/helm"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// settingFlags are the flags for all of a registration but its template and its parameters. A setting without its flag stays as it is.
type settingFlags struct {
	lock, unlock          []string
	secret, public        []string
	results, unsetResults []string
	file, deletionPolicy  string
}

func (o *settingFlags) addTo(f *cmdutil.Factory, c *cobra.Command) {
	c.Flags().StringSliceVar(&o.lock, "lock-parameter", nil,
		"`names` of parameters that resources may not set, or * for all; earlier locks remain")
	c.Flags().StringSliceVar(&o.unlock, "unlock-parameter", nil, "`names` of locked parameters that resources may set again")
	c.Flags().StringVar(&o.file, "rules", "", "YAML or JSON `file` with a list of rules, which replaces the recipe's; - is standard input")
	c.Flags().StringSliceVar(&o.secret, "secret-parameter", nil,
		"`paths` in parameters to encrypt, such as auth.pin; earlier paths stay encrypted")
	c.Flags().StringSliceVar(&o.public, "public-parameter", nil, "`paths` in parameters to show, although they look like secrets")
	c.Flags().StringArrayVar(&o.results, "result", nil, "result of a Helm chart as name=KIND/NAME:FIELD (may be repeated)")
	c.Flags().StringSliceVar(&o.unsetResults, "unset-result", nil, "`names` of registered results to remove, or * for all")
	f.DeletionPolicyFlag(c, &o.deletionPolicy)
	for _, flag := range []string{"lock-parameter", "unlock-parameter", "secret-parameter", "public-parameter", "unset-result"} {
		f.CompleteFlag(c, flag, nil)
	}
}

// apply puts the flags into a registration.
func (o *settingFlags) apply(r *setup.Registration, in io.Reader) error {
	for _, name := range o.lock {
		if slices.ContainsFunc(o.unlock, func(other string) bool { return rule.SameName(name, other) }) {
			return exit.Usagef("parameter %q is given to both --lock-parameter and --unlock-parameter", name)
		}
	}
	for _, path := range o.secret {
		if slices.ContainsFunc(o.public, func(other string) bool { return strings.EqualFold(path, other) }) {
			return exit.Usagef("path %q is given to both --secret-parameter and --public-parameter", path)
		}
	}
	if err := assignResults(&r.Template, o.results); err != nil {
		return err
	}

	r.SecretParameters, r.PublicParameters = o.secret, o.public
	r.LockedParameters, r.Unlock = o.lock, o.unlock
	r.UnsetResults, r.DeletionPolicy = o.unsetResults, o.deletionPolicy
	if o.file == "" {
		return nil
	}
	raw, err := input.File(o.file, in)
	if err != nil {
		return err
	}
	v, err := document.Read(raw, document.Options{})
	if err != nil {
		return fmt.Errorf("%s: %w", o.file, err)
	}
	if r.Rules, _ = v.([]any); r.Rules == nil {
		return exit.Usagef("%s must hold a list of rules, such as [{rule: self.size != 'XL'}], or [] for none", o.file)
	}
	return nil
}

// applyToChange puts the flags into the change of a registered template.
func (o *settingFlags) applyToChange(change *arm.RecipeChange, current setup.Template, in io.Reader) error {
	r := setup.Registration{Template: setup.Template{Kind: cmp.Or(change.TemplateKind, current.Kind)}}
	if err := o.apply(&r, in); err != nil {
		return err
	}

	change.LockParameters, change.UnlockParameters = r.LockedParameters, r.Unlock
	change.SecretParameters, change.PublicParameters = r.SecretParameters, r.PublicParameters
	change.Rules, change.DeletionPolicy = r.Rules, r.DeletionPolicy
	if len(o.results)+len(o.unsetResults) == 0 {
		return nil
	}

	if !recipe.IsChart(r.Kind) {
		return exit.Usagef("--unset-result is for Helm charts: map the outputs of another template in a recipe pack")
	}
	outputs, _ := setup.ResultsAfter(current, r)
	change.Outputs = jsonvalue.OrEmpty(jsonvalue.Object(outputs))
	return nil
}

// assignResults sets the outputs of a chart from the values of --result.
func assignResults(t *setup.Template, results []string) error {
	if len(results) == 0 {
		return nil
	}
	if !strings.EqualFold(t.Kind, helm.Kind) {
		return exit.Usagef("--result is for Helm charts: map the outputs of another template in a recipe pack")
	}
	outputs := map[string]any{}
	t.Outputs = outputs
	return input.Assign("result", outputs, results)
}

// remainingLocks returns a warning for each unlocked parameter that another lock still covers. locks are those that the recipe has
// afterwards, and recipeSet is its environment or its recipe pack.
func remainingLocks(recipeSet *arm.Resource, resourceType string, locks, unlocked []string) (warnings []string) {
	where := "environment"
	if recipe.IsPack(recipeSet.Type) {
		where = "recipe pack"
	}
	warn := func(holder string, locks []string) {
		for _, name := range unlocked {
			if i := slices.IndexFunc(locks, func(lock string) bool { return rule.Locks(lock, name) }); i >= 0 && name != "*" {
				warnings = append(warnings, fmt.Sprintf("Warning: %s stays locked in %s %q, because %s locks %q",
					name, where, recipeSet.Name, holder, locks[i]))
			}
		}
	}

	warn("the recipe", locks)
	own, _ := recipeSet.Properties["lockedParameters"].(map[string]any)
	for _, selector := range slices.Sorted(maps.Keys(own)) {
		if rule.Selects(selector, resourceType, func(string) (string, bool) { return "", false }) {
			warn("the environment", setup.TemplateOf(map[string]any{"lockedParameters": own[selector]}).LockedParameters)
		}
	}
	return warnings
}

// checkSettings warns of the locks and the marks of a change that would have no effect.
func checkSettings(ctx context.Context, cp *cmdutil.ControlPlane, r selectedRecipe, change arm.RecipeChange) error {
	locks := rule.NamesAfter(r.template.LockedParameters, change.LockParameters, change.UnlockParameters)
	for _, warning := range remainingLocks(r.in.Resource, r.ResourceType, locks, change.UnlockParameters) {
		fmt.Fprintln(cp.Term.Err, ui.Printable(warning))
	}

	if len(change.LockParameters)+len(change.SecretParameters) == 0 {
		return nil
	}
	return recipeset.CheckChange(ctx, cp, r.in, change)
}

// constraintFields returns the labels and values with which recipe show prints the locks, marks and rules of a registration.
func constraintFields(t setup.Template) (pairs []string) {
	if len(t.LockedParameters) > 0 {
		pairs = append(pairs, "Locked parameters", strings.Join(t.LockedParameters, ", "))
	}
	if unlocked := rule.NamesAfter(t.UnlockedParameters, nil, t.LockedParameters); len(unlocked) > 0 {
		pairs = append(pairs, "Unlocked parameters", strings.Join(unlocked, ", "))
	}
	if t.ConnectionSecrets != nil && *t.ConnectionSecrets {
		pairs = append(pairs, "Connection secrets", "yes")
	}
	if len(t.SecretParameters) > 0 {
		pairs = append(pairs, "Secret parameters", strings.Join(t.SecretParameters, ", "))
	}
	if len(t.PublicParameters) > 0 {
		pairs = append(pairs, "Public parameters", strings.Join(t.PublicParameters, ", "))
	}
	for _, v := range t.Rules {
		fields, _ := v.(map[string]any)
		pairs = append(pairs, "Rule", ui.RuleText(core.StringAt(fields, "rule"), core.StringAt(fields, "message")))
	}
	return pairs
}
