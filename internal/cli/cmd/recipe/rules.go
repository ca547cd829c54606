package recipe

import (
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
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/text/document"
)

// constraintFlags are the flags with which a registration gets rules, locks and marks.
type constraintFlags struct {
	lock, unlock   []string
	secret, public []string
	file           string
}

func (o *constraintFlags) addTo(f *cmdutil.Factory, c *cobra.Command) {
	c.Flags().StringSliceVar(&o.lock, "lock-parameter", nil,
		"`names` of parameters that resources may not set, or * for all; earlier locks remain")
	c.Flags().StringSliceVar(&o.unlock, "unlock-parameter", nil, "`names` of locked parameters that resources may set again")
	c.Flags().StringVar(&o.file, "rules", "", "YAML or JSON `file` with a list of rules, which replaces the recipe's; - is standard input")
	c.Flags().StringSliceVar(&o.secret, "secret-parameter", nil,
		"`paths` in parameters to encrypt, such as auth.pin; earlier paths stay encrypted")
	c.Flags().StringSliceVar(&o.public, "public-parameter", nil, "`paths` in parameters to show, although they look like secrets")
	for _, flag := range []string{"lock-parameter", "unlock-parameter", "secret-parameter", "public-parameter"} {
		f.CompleteFlag(c, flag, nil)
	}
}

// apply puts the flags into a registration.
func (o *constraintFlags) apply(r *setup.Registration, in io.Reader) error {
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
	r.SecretParameters, r.PublicParameters = o.secret, o.public
	if r.LockedParameters, r.Unlock = o.lock, o.unlock; o.file == "" {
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

// remainingLocks returns a warning for each parameter that a registration unlocks, and that another lock of the recipe or of its
// environment still covers. env has the registration.
func remainingLocks(env *arm.Resource, r setup.Registration) (warnings []string) {
	warn := func(holder string, locks any) {
		all, _ := locks.([]any)
		for _, name := range r.Unlock {
			if i := slices.IndexFunc(all, func(lock any) bool { return rule.Locks(fmt.Sprint(lock), name) }); i >= 0 && name != "*" {
				warnings = append(warnings, fmt.Sprintf("Warning: %s stays locked in environment %q, because %s locks %q",
					name, env.Name, holder, all[i]))
			}
		}
	}
	warn("the recipe", entryOf(env, r)["lockedParameters"])
	own, _ := env.Properties["lockedParameters"].(map[string]any)
	for _, selector := range slices.Sorted(maps.Keys(own)) {
		if rule.Selects(selector, r.ResourceType, func(string) (string, bool) { return "", false }) {
			warn("the environment", own[selector])
		}
	}
	return warnings
}

// constraintFields returns the labels and values with which recipe show prints the locks, marks and rules of a registration.
func constraintFields(t setup.Template) (pairs []string) {
	if len(t.LockedParameters) > 0 {
		pairs = append(pairs, "Locked parameters", strings.Join(t.LockedParameters, ", "))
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
