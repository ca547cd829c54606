package env

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
)

func environmentDiff(f *cmdutil.Factory, group *string) *cobra.Command {
	var exitCode bool
	complete := cmdutil.CompleteKind(resolve.Environment)
	c := &cobra.Command{
		Use: "diff A B", Short: "Show how two environments differ", Args: cobra.ExactArgs(2),
		ValidArgsFunction: f.CompleteArgs(complete, complete),
		Long: `Compare the recipes, the parameters and the other settings of two environments. Recipes of packs count
as they run, with the environment's parameters.

The cluster, the namespace and the default group are shown, but are no differences. Secrets are never
shown, and two encrypted parameters cannot be compared.`,
		Example: "  radial env diff staging production --exit-code",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			a, err := readSide(ctx, cp, args[0], *group)
			if err != nil {
				return err
			}
			b, err := readSide(ctx, cp, args[1], *group)
			if err != nil {
				return err
			}
			if *group != "" && !a.isIn(*group) && !b.isIn(*group) {
				return exit.Usagef("neither environment is in group %q: omit --group", *group)
			}
			d := compare(a, b)
			if err := f.Term.Show(ui.View{Data: d, Text: d.text()}); err != nil || !exitCode || len(d.Differences)+len(d.NotCompared) == 0 {
				return err
			}
			return exit.ErrChanges
		}),
	}
	c.Flags().BoolVar(&exitCode, "exit-code", false,
		"exit with code 5 if the environments differ or a value cannot be compared, and otherwise with 0")
	return c
}

// side is one of the compared environments.
type side struct {
	ID           string `json:"id"`
	Name         string `json:"name"`
	Cluster      string `json:"cluster"`
	Namespace    string `json:"namespace"`
	DefaultGroup string `json:"defaultGroup,omitempty"`

	// settings is keyed by their names in lower case.
	settings map[string]setting
}

// setting is one value of an environment.
type setting struct {
	name  string
	value any
	// hidden values are compared but not shown. sealed ones are not known.
	hidden, sealed bool
	// recipe is the key of the recipe of which this is a detail, or "".
	recipe string
}

// shown returns the value for the output.
func (s setting) shown() any {
	if s.hidden || s.sealed {
		return "(hidden)"
	}
	return s.value
}

// isIn reports whether the environment is in a group, or has it as its default group.
func (s side) isIn(group string) bool {
	return strings.EqualFold(ui.GroupFromID(s.ID), group) || strings.EqualFold(s.DefaultGroup, group)
}

func readSide(ctx context.Context, cp *cmdutil.ControlPlane, name, group string) (side, error) {
	env, err := cp.Names.EnvironmentFor(ctx, group, name)
	if err != nil {
		return side{}, err
	}

	effective, err := recipeset.InEffect(ctx, cp.Names, env.Resource)
	if effective.Warning != "" {
		cp.Term.PrintLine(ui.Printable("Warning: " + effective.Warning))
	}
	return sideOf(env, effective.Recipes), cmp.Or(err, cmp.Or(effective.Unread...))
}

// notCompared lists the properties that a side shows in another way, or not at all.
var notCompared = []string{
	"compute.kind", "compute.cluster", "compute.namespace", "providers.kubernetes", "allowedNamespaces", "defaultGroup",
	"recipes", "recipePacks", "recipeParameters", "provisioningState", "status",
}

func sideOf(env resolve.Resource, recipes []recipeset.Registered) side {
	s := side{
		ID: env.ID, Name: env.Name, Cluster: envsettings.Cluster(*env.Resource), Namespace: resolve.NamespaceOf(*env.Resource),
		DefaultGroup: resolve.DefaultGroup(env.Resource), settings: map[string]setting{},
	}
	own := envsettings.Namespace(*env.Resource).String()
	allowed := slices.Sorted(slices.Values(envsettings.AllowedNamespaces(*env.Resource)))
	others := slices.DeleteFunc(allowed, func(n string) bool { return n == own })
	if len(others) > 0 {
		s.add(setting{name: "other allowed namespaces", value: strings.Join(others, ", ")})
	}
	for _, r := range recipes {
		s.addRecipe(r)
	}
	s.addObject(nil, env.Properties)
	return s
}

func (s side) add(v setting) { s.settings[strings.ToLower(v.name)] = v }

func (s side) addRecipe(r recipeset.Registered) {
	name := "recipe " + r.ResourceType + "/" + r.Name
	s.add(setting{name: name, value: strings.TrimSpace(r.Path + " " + r.Version), hidden: envsettings.HasLogin(r.Path)})
	details := map[string]string{"kind": r.Kind, "deletion policy": r.DeletionPolicy}
	if r.Kind == "bicep" {
		details["kind"] = "template" // It is a synonym.
	}
	if r.PlainHTTP {
		details["plain HTTP"] = "yes"
	}
	if r.ConnectionSecrets != nil {
		details["connection secrets"] = "yes"
	}
	details["locked parameters"] = strings.Join(slices.Sorted(slices.Values(r.LockedParameters)), ", ")
	details["unlocked parameters"] = strings.Join(r.UnlockedParameters, ", ")
	details["secret parameters"] = strings.Join(slices.Sorted(slices.Values(r.SecretParameters)), ", ")
	details["public parameters"] = strings.Join(slices.Sorted(slices.Values(r.PublicParameters)), ", ")
	if len(r.Rules) > 0 {
		details["rules"] = preview.JSONText(r.Rules)
	}
	if r.Outputs != nil {
		text, hidden := preview.JSONText(r.Outputs), envsettings.OutputsHaveLogin(r.Outputs)
		s.add(setting{name: name + " outputs", value: text, hidden: hidden, recipe: strings.ToLower(name)})
	}
	if envsettings.HasSealedOutput(r.Outputs) {
		s.add(setting{name: name + " secret outputs", sealed: true, recipe: strings.ToLower(name)})
	}
	for detail, value := range details {
		if value != "" {
			s.add(setting{name: name + " " + detail, value: value, recipe: strings.ToLower(name)})
		}
	}
	for parameter, v := range r.Parameters {
		public, sealed := envsettings.WithoutSealedFields([]string{parameter}, v)
		s.add(setting{
			name: name + " parameter " + parameter, value: public, recipe: strings.ToLower(name),
			sealed: v == nil, hidden: envsettings.HasUser(v),
		})
		for _, field := range sealed {
			s.add(setting{name: name + " parameter " + strings.Join(field, "."), sealed: true, recipe: strings.ToLower(name)})
		}
	}
}

// addObject adds the values of an object. Those of recipeConfig are hidden, because it has no schema that marks secrets.
func (s side) addObject(parent []string, object map[string]any) {
	for name, v := range object {
		path := append(slices.Clip(parent), name)
		switch nested, isObject := v.(map[string]any); {
		case envsettings.MatchesAny(notCompared, path, false):
		case isObject:
			s.addObject(path, nested)
		default:
			s.add(setting{name: strings.Join(path, "."), value: v, sealed: v == nil, hidden: path[0] == "recipeConfig" || envsettings.HasUser(v)})
		}
	}
}

// difference is a setting in which two environments differ. A value is missing if the environment does not set it.
type difference struct {
	Setting string `json:"setting"`
	A       any    `json:"a,omitempty"`
	B       any    `json:"b,omitempty"`
}

// comparison is the output of radial env diff.
type comparison struct {
	A           side         `json:"a"`
	B           side         `json:"b"`
	Differences []difference `json:"differences"`
	// NotCompared names the settings that both environments have sealed.
	NotCompared []string `json:"notCompared"`
}

func compare(a, b side) comparison {
	c := comparison{A: a, B: b, Differences: []difference{}, NotCompared: []string{}}
	all := maps.Clone(b.settings)
	maps.Copy(all, a.settings)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		one, inA := a.settings[key]
		other, inB := b.settings[key]
		switch of := all[key].recipe; {
		case of != "" && (a.settings[of].name == "" || b.settings[of].name == ""): // The missing recipe is the difference.
		case one.sealed && other.sealed:
			c.NotCompared = append(c.NotCompared, one.name)
		case inA != inB || !envsettings.SameValue(one.value, other.value):
			if one.sealed || other.sealed { // What one environment seals may be a secret in the other too.
				one.hidden, other.hidden = inA, inB
			}
			c.Differences = append(c.Differences, difference{all[key].name, one.shown(), other.shown()})
		}
	}
	return c
}

func (c comparison) text() string {
	var b strings.Builder
	for _, s := range []side{c.A, c.B} {
		ui.Layoutf(&b, "%s: namespace %s in cluster %s, default group %s\n",
			s.Name, cmp.Or(s.Namespace, "(none)"), s.Cluster, cmp.Or(s.DefaultGroup, "(none)"))
	}
	width := max(len(c.A.Name), len(c.B.Name))
	line := func(name string, v any) {
		text := "(not set)"
		if v != nil {
			text = preview.ValueText(v)
		}
		ui.Layoutf(&b, "  %-*s  %s\n", width+1, name+":", text)
	}
	for _, d := range c.Differences {
		b.WriteString("\n" + d.Setting + "\n")
		line(c.A.Name, d.A)
		line(c.B.Name, d.B)
	}
	b.WriteString("\n")
	for _, name := range c.NotCompared {
		ui.Layoutf(&b, "Not compared, because it is encrypted: %s\n", name)
	}
	switch {
	case len(c.Differences) == 0 && len(c.NotCompared) > 0:
		return b.String() + "The other settings do not differ."
	case len(c.Differences) == 0:
		return b.String() + "No differences."
	}
	return b.String() + ui.Pluralize(len(c.Differences), "difference") + "."
}
