package recipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/recipesource"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
)

// recipeSelector finds a recipe in an environment or a recipe pack.
type recipeSelector struct {
	*recipeOptions
	typeName, pack string
}

// selectedRecipe is a recipe with the environment or recipe pack in which it is registered.
type selectedRecipe struct {
	arm.RecipeRef
	in resolve.Resource
	// environment is the one in which the recipe was looked up. It is zero if a pack was named.
	environment core.ID
	// template is the registered one.
	template setup.Template
	// held means that the environment holds an earlier version of the pack, so that a change does not reach it.
	held bool
}

func (s *recipeSelector) addFlags(f *cmdutil.Factory, c *cobra.Command) {
	typeFlag(f, c, &s.typeName)
	c.Flags().StringVar(&s.pack, "pack", "", "recipe pack that has the recipe (default: the environment or its packs)")
	f.CompleteFlag(c, "pack", cmdutil.CompletePacks)
}

// find returns the recipe with the given name or, failing that, the one whose type name starts with it. Of several, it
// returns the only one that resources use.
func (s *recipeSelector) find(ctx context.Context, res *resolve.Resolver, name string) (selectedRecipe, error) {
	all, err := s.candidates(ctx, res)
	if err != nil {
		return selectedRecipe{}, err
	}
	if s.typeName != "" {
		if _, err = res.FindTypes(ctx, s.typeName); err != nil {
			return selectedRecipe{}, err
		}
	}
	var found, byType []selectedRecipe
	for _, r := range all {
		switch _, short, _ := strings.Cut(strings.ToLower(r.ResourceType), "/"); {
		case s.typeName != "" && !resolve.IsType(s.typeName, r.ResourceType):
		case isRecipeName(name, r.ResourceType, r.Name):
			found = append(found, r)
		case name != "" && strings.HasPrefix(short, strings.ToLower(name)):
			byType = append(byType, r)
		}
	}
	if len(found) == 0 {
		found = byType
	}
	if len(found) > 1 {
		if found, err = inUse(ctx, res, found); err != nil {
			return selectedRecipe{}, err
		}
	}
	switch len(found) {
	case 0:
		return selectedRecipe{}, core.Errorf(core.CodeNotFound, "recipe %q not found; registered: %s", name, describeRecipes(all))
	case 1:
		return found[0], nil
	}
	return selectedRecipe{}, exit.Usagef("%q matches more than one recipe: use one of %s", name, describeRecipes(found))
}

func describeRecipes(all []selectedRecipe) string {
	var texts []string
	for _, r := range all {
		texts = append(texts, r.ResourceType+"/"+r.Name)
	}
	return cmp.Or(strings.Join(texts, ", "), "none")
}

// candidates returns the recipes of the selected pack, or those that the selected environment uses.
func (s *recipeSelector) candidates(ctx context.Context, res *resolve.Resolver) (all []selectedRecipe, _ error) {
	if s.pack != "" {
		return s.candidatesOfPack(ctx, res)
	}

	env, err := s.environment(ctx, res)
	if err != nil {
		return nil, err
	}
	current, _ := res.ImpliedEnvironment(resolve.Filter{Group: s.group}) // The lookup has read it.
	if len(s.environments) > 0 || current != "" {
		res.Choose(env.ID)
	}

	effective, err := recipeset.InEffect(ctx, res, env.Resource)
	if err != nil || len(effective.Unread) > 0 {
		return nil, cmp.Or(err, cmp.Or(effective.Unread...))
	}

	origins := map[string]resolve.Resource{"": env}
	for _, r := range effective.Recipes {
		if _, known := origins[r.Pack]; !known {
			id, _ := core.ParseID(r.Pack) // The server has returned it.
			if origins[r.Pack], err = recipeset.ReadPack(ctx, res, id); err != nil {
				return nil, err
			}
		}
		all = append(all, selectRecipe(r, origins[r.Pack], env.ParsedID))
	}
	return all, nil
}

func (s *recipeSelector) candidatesOfPack(ctx context.Context, res *resolve.Resolver) (all []selectedRecipe, _ error) {
	pack, err := res.FindKind(ctx, resolve.Pack, cmp.Or(ui.GroupFromID(s.pack), s.group), s.pack)
	if err != nil {
		return nil, err
	}

	if len(s.environments) > 0 {
		env, err := s.environment(ctx, res)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(recipeset.PackIDs(env.Resource), pack.ParsedID.Equal) {
			return nil, exit.Usagef("environment %q does not use the recipe pack %q: omit --environment or --pack", env.Name, pack.Name)
		}
	}

	for _, r := range recipeset.PackRecipes(pack) {
		all = append(all, selectRecipe(r, pack, core.ID{}))
	}
	return all, nil
}

func selectRecipe(r recipeset.Registered, in resolve.Resource, environment core.ID) selectedRecipe {
	if r.HeldVersion != "" { // A change applies to the newest version of the pack, which may have another template.
		for _, newest := range recipeset.PackRecipes(in) {
			if strings.EqualFold(newest.ResourceType, r.ResourceType) {
				r.Template = newest.Template
			}
		}
	}
	return selectedRecipe{arm.RecipeRef{ResourceType: r.ResourceType, Name: r.Name}, in, environment, r.Template, r.HeldVersion != ""}
}

// inUse returns the recipes that resources use, or all of them if none is used.
func inUse(ctx context.Context, res *resolve.Resolver, all []selectedRecipe) (used []selectedRecipe, err error) {
	for _, r := range all {
		environments := []core.ID{r.environment}
		if r.environment.IsZero() {
			if environments, err = recipeset.EnvironmentsOf(ctx, res, r.in.ParsedID, r.RecipeRef); err != nil {
				return nil, err
			}
		}
		users, err := recipeset.UsersOf(ctx, res, environments, r.RecipeRef)
		if err != nil {
			return nil, err
		}
		if len(users) > 0 {
			used = append(used, r)
		}
	}
	if len(used) == 0 {
		return all, nil
	}
	return used, nil
}

// changeOptions are the flags that describe a change of a recipe.
type changeOptions struct {
	recipeSelector
	template   setup.Template
	parameters parameterFlags
	settings   settingFlags
	unset      []string
	pin        bool
	changed    func(flag string) bool
}

func (o *changeOptions) addFlags(f *cmdutil.Factory, c *cobra.Command) {
	o.recipeSelector.addFlags(f, c)
	flags := c.Flags()
	flags.StringVar(&o.template.Path, "template-path", "", "new location of the template")
	flags.StringVar(&o.template.Kind, "template-kind", "", "new kind of template: template, bicep, terraform or helm")
	f.CompleteFlag(c, "template-kind", cmdutil.OneOf("bicep", "helm", "template", "terraform"))
	flags.StringVar(&o.template.Version, "template-version", "", "new version of the template")
	flags.BoolVar(&o.template.PlainHTTP, "plain-http", false, "connect to the registry without TLS")
	pinFlag(c, &o.pin)
	o.parameters.addTo(c, "parameter to set as name=value, or to remove as name=null (may be repeated)")
	flags.StringSliceVar(&o.unset, "unset-parameter", nil, "`names` of registered parameters that return to the template's defaults")
	f.CompleteFlag(c, "unset-parameter", nil)
	cmdutil.ConnectionSecretsFlag(c, &o.template.ConnectionSecrets)
	o.settings.addTo(f, c)
	f.LockedFlag(c)
	o.changed = flags.Changed
}

// changePreview is a change with its predicted effects.
type changePreview struct {
	recipe    selectedRecipe
	change    arm.RecipeChange
	resources []arm.ResourceForecast
}

// read returns the change that the flags describe, without its effects.
func (o *changeOptions) read(
	ctx context.Context, cli *cmdutil.Factory, cp *cmdutil.ControlPlane, name string,
) (f changePreview, err error) {
	if f.recipe, err = o.find(ctx, cp.Names, name); err != nil {
		return f, err
	}
	t := &o.template
	t.Parameters = map[string]any{}
	expandShorthand(t, namesFolder(*t))
	if err := recipesource.ResolveBicep(ctx, cli, t); err != nil {
		return f, err
	}
	switch {
	case recipesource.IsJSONFile(t.Path):
		t.Path, err = recipesource.RegisteredPath(t.Kind, t.Path)
	case recipesource.IsLocalPath(t.Path): // Any other local path is a module or a chart, whether or not the kind changes.
		t.Path, err = recipesource.RegisteredPath(cmp.Or(t.Kind, localKind(t.Path), terraform.Kind), t.Path)
	}
	if err != nil {
		return f, err
	}
	if o.pin {
		if t.Path, err = o.pinned(ctx, cp, f.recipe.template); err != nil {
			return f, err
		}
	}
	f.change = arm.RecipeChange{RecipeRef: f.recipe.RecipeRef, TemplateKind: t.Kind, TemplatePath: t.Path}
	f.change.ConnectionSecrets = t.ConnectionSecrets
	if o.changed("template-version") {
		f.change.TemplateVersion = &t.Version
	}
	if o.changed("plain-http") {
		f.change.PlainHTTP = &t.PlainHTTP
	}
	if f.change.Parameters, err = o.parameters.apply(cmp.Or(t.Kind, f.recipe.template.Kind), t.Parameters, cli.Term.In); err != nil {
		return f, err
	}
	for _, name := range o.unset {
		if _, set := f.change.Parameters[name]; set {
			return f, exit.Usagef("parameter %q is both set and given to --unset-parameter", name)
		}
		f.change.Parameters[name] = nil
	}

	if err := o.settings.applyToChange(&f.change, f.recipe.template, cli.Term.In); err != nil {
		return f, err
	}
	return f, checkSettings(ctx, cp, f.recipe, f.change)
}

// pinned returns the path that the flags give a registered template, with its current digest.
func (o *changeOptions) pinned(ctx context.Context, cp *cmdutil.ControlPlane, current setup.Template) (string, error) {
	env, err := o.environment(ctx, cp.Names)
	if err != nil {
		return "", err
	}

	t := setup.Template{
		Kind: cmp.Or(o.template.Kind, current.Kind), Path: cmp.Or(o.template.Path, current.Path),
		Version: current.Version, PlainHTTP: current.PlainHTTP,
	}
	if o.changed("template-version") {
		t.Version = o.template.Version
	}
	if o.changed("plain-http") {
		t.PlainHTTP = o.template.PlainHTTP
	}
	return pinnedPath(ctx, cp, env, t)
}

// savePlan saves the rollout of the change as a plan, and shows it.
func (o *changeOptions) savePlan(ctx context.Context, cli *cmdutil.Factory, name string, start arm.RolloutStart, exitCode bool) error {
	f, err := o.read(ctx, cli, cli.Connection, name)
	if err != nil {
		return err
	}
	start.RecipeChange = f.change
	stop := cli.Term.StartSpinner("previewing the resources")
	plan, err := cli.Connection.API.PlanRollout(ctx, f.recipe.in.ParsedID, f.recipe.in.APIVersion, start)
	if stop(); err != nil {
		return withPackAdvice(err, f.recipe.in)
	}
	return preview.ShowPlan(cli.Term, plan, exitCode)
}

func (o *changeOptions) preview(
	ctx context.Context, cli *cmdutil.Factory, cp *cmdutil.ControlPlane, name string,
) (f changePreview, err error) {
	if f, err = o.read(ctx, cli, cp, name); err != nil {
		return f, err
	}
	defer cli.Term.StartSpinner("previewing the resources")()
	f.resources, err = cp.API.PreviewRecipe(ctx, f.recipe.in.ParsedID, f.recipe.in.APIVersion, arm.RecipeWhatIf{RecipeChange: f.change})
	return f, err
}

func recipePreview(f *cmdutil.Factory, environment *recipeOptions) *cobra.Command {
	o := &changeOptions{recipeSelector: recipeSelector{recipeOptions: environment}}
	var check, exitCode, save bool
	var start arm.RolloutStart
	c := &cobra.Command{
		Use: "what-if NAME", Short: "Predict what a change of a recipe does to the resources that use it", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeRecipes),
		Long: `Predict what a change of a recipe does to each resource that uses it: nothing, a change in place, a
replacement, or a failure. The command changes nothing and shows no values.

NAME is the name of the recipe, TYPE/NAME, or the start of its type's name. If several recipes match
and resources use only one of them, that one is meant. Settings without a flag stay as they are
registered.`,
		Example: "  radial recipe what-if redis --template-path registry.example.com/recipes/redis:2.0",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			switch {
			case save && check:
				return exit.Usagef("--check and --save-plan cannot be used together")
			case save:
				return o.savePlan(ctx, f, args[0], start, exitCode)
			case start.Pause || len(start.Stages) > 0:
				return exit.Usagef("--stages and --pause require --save-plan")
			}
			effects, err := o.preview(ctx, f, cp, args[0])
			if err != nil {
				return err
			}
			v := ui.View{Data: ui.OrEmpty(effects.resources), Text: effects.String(), LineColor: previewColor}
			err = preview.Show(f.Term, v, effects.resources, previewChanges, exitCode)
			if check && (err == nil || errors.Is(err, exit.ErrChanges)) {
				return cmp.Or(preview.Risk(effects.resources), effects.recipe.leftOut(), err)
			}
			return err
		}),
	}
	o.addFlags(f, c)
	preview.ExitCodeFlag(c, &exitCode)
	cmdutil.SavePlanFlag(c, &save)
	addStageFlags(c, &start)
	c.Flags().BoolVar(&check, "check", false, "fail if a resource would fail, be replaced, withdraw values, or cannot be predicted")
	return c
}

// leftOut returns an error if a preview says nothing about the environment in which the recipe was looked up.
func (r selectedRecipe) leftOut() error {
	if !r.held {
		return nil
	}
	return fmt.Errorf("environment %q is left out, because it holds an earlier version of the pack: see radial plan list",
		r.environment.Name())
}

// String lists the resources with the objects that change.
func (f changePreview) String() string {
	var b strings.Builder
	where := "environment"
	if strings.EqualFold(f.recipe.in.ParsedID.Type(), resolve.PackType) {
		where = "every environment with the recipe pack"
	}
	ui.Layoutf(&b, "Recipe %q for %s in %s %q\n\n", f.recipe.Name, f.recipe.ResourceType, where, f.recipe.in.Name)
	if err := f.recipe.leftOut(); err != nil {
		ui.Layoutf(&b, "Warning: %s\n\n", err.Error())
		if len(f.resources) == 0 {
			return b.String() + "No resource elsewhere uses this recipe, so the template was not checked."
		}
	}
	if len(f.resources) == 0 {
		return b.String() + "No resource uses this recipe, so the template was not checked."
	}
	return b.String() + preview.ResourcesText(f.resources)
}

func previewChanges(r arm.ResourceForecast) (string, bool) {
	return r.ID, r.Effect != arm.EffectNone && r.Effect != arm.EffectSkip || len(r.Outputs) > 0
}

// previewColor returns the color of a line of [changePreview.String] that states the effect on a resource.
func previewColor(line string) ui.Color {
	switch _, effect, _ := strings.Cut(line, ": "); effect {
	case "would fail", "replaced (data lost)", "changed (values withdrawn)":
		return ui.Red
	case "changed in place", "replaced (old objects retained)", "unknown":
		return ui.Yellow
	}
	return ""
}

func completeRecipes(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	environment := &recipeOptions{environments: repeated{r.Flag("environment")}, group: r.Flag("group")}
	selector := recipeSelector{recipeOptions: environment, pack: r.Flag("pack")}
	return cmdutil.FromServer(r, func(cp *cmdutil.ControlPlane) ([]selectedRecipe, error) {
		all, err := selector.candidates(ctx, cp.Names)
		if err != nil || r.Flag("resource-type") == "" {
			return all, err
		}
		t, err := cp.Names.FindType(ctx, r.Flag("resource-type"))
		return slices.DeleteFunc(all, func(s selectedRecipe) bool { return !strings.EqualFold(s.ResourceType, t.Name) }), err
	}, func(s selectedRecipe) string { return s.Name })
}
