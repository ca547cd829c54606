package env

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmd/initialize"
	"github.com/radial-project/radial/internal/cli/cmd/recipe"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const environmentCreateHelp = `Create an environment. With --from or --bundled-recipes, it is ready for use:

  - It has the recipes, parameters and recipe packs of the other environment, or the bundled recipes.
    Secrets, cloud settings and the location of Terraform state are never copied. The command lists
    what it has left out.
  - Its namespace is created with your kubeconfig, and its objects may use the environment.
  - It has a default group. Names are unique within a resource group, so -e NAME puts resources into
    that group, where they do not collide with those of other environments.

Such a command takes several names, and you can repeat it: it creates what is missing, and never
changes an existing environment. Other commands select one with -e, or use that of radial env switch.

Recipes create their objects in --namespace, unless the resource has its own namespace. Kubernetes
objects of other namespaces may use the environment only if --allow-namespace lists them:
  NAME           a namespace of the cluster "local"
  CLUSTER/NAME   a namespace of another cluster
  *              all namespaces`

// createOptions are the flags of radial env create.
type createOptions struct {
	group, from, namespace, defaultGroup, policy string
	allow                                        []string
	approval                                     string
	recovery                                     recoveryFlags
	bundled                                      bool
	recipes                                      initialize.RecipeSource
	cluster                                      cmdutil.KubernetesFlags
}

func environmentCreate(f *cmdutil.Factory, group *string) *cobra.Command {
	var o createOptions
	c := &cobra.Command{
		Use: "create NAME...", Short: "Create environments", Long: environmentCreateHelp, Args: cobra.MinimumNArgs(1),
		Annotations: cmdutil.Formats("name"),
		Example: `  radial env create staging production --from default
  radial env create test --bundled-recipes --deletion-policy Retain`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			o.group = *group
			return o.run(ctx, f, cp, args)
		}),
	}
	flags := c.Flags()
	flags.StringVar(&o.from, "from", "", "environment whose recipes and settings to copy")
	f.CompleteFlag(c, "from", cmdutil.CompleteKind(resolve.Environment))
	flags.BoolVar(&o.bundled, "bundled-recipes", false, "register the bundled recipes, as radial init does")
	o.recipes.AddFlags(c)
	flags.StringVar(&o.defaultGroup, "default-group", "", "group for the environment's resources (default with recipes: its name)")
	f.CompleteFlag(c, "default-group", cmdutil.CompleteGroups)
	f.DeletionPolicyFlag(c, &o.policy)
	f.ApprovalFlag(c, &o.approval)
	o.recovery.addTo(c)
	flags.StringVarP(&o.namespace, "namespace", "n", "", "namespace in which recipes create objects (default: derived from the name)")
	f.CompleteFlag(c, "namespace", nil) // The namespace may be in any cluster.
	flags.StringSliceVar(&o.allow, "allow-namespace", nil, "namespaces whose objects may use the environment (may be repeated)")
	o.cluster.Add(f, c)
	return c
}

func (o *createOptions) run(ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, names []string) error {
	hasRecipes := o.from != "" || o.bundled
	switch {
	case !o.bundled && o.recipes != (initialize.RecipeSource{}):
		return exit.Usagef("--recipe-registry, --recipes-dir and --plain-http require --bundled-recipes")
	case len(names) > 1 && (!hasRecipes || o.namespace != "" || o.defaultGroup != ""):
		return exit.Usagef("several names require --from or --bundled-recipes, and cannot share a --namespace or a --default-group")
	case !hasRecipes && o.defaultGroup == "":
		return o.createEmpty(ctx, cp, names[0])
	}
	var all []creation
	var texts []string
	for i, name := range names {
		c, err := o.createReady(ctx, f, cp, name)
		if err != nil && i > 0 {
			err = fmt.Errorf("%s is ready, but not %s: %w", strings.Join(names[:i], " and "), name, err)
		}
		if err != nil {
			return err
		}
		all, texts = append(all, c), append(texts, o.text(c))
	}
	v := ui.View{Data: all, Text: strings.Join(texts, "\n") + "\nNext: radial stack apply NAME -f FILE -e " + all[0].Name}
	if len(all) == 1 {
		v.Data = all[0]
	}
	return f.Term.Show(v)
}

// createEmpty creates only the environment itself.
func (o *createOptions) createEmpty(ctx context.Context, cp *cmdutil.ControlPlane, name string) error {
	id := resolve.GroupOrDefault(o.group).Resource(setup.EnvironmentType, name)
	if _, _, err := cp.API.Get(ctx, id, setup.CoreVersion); err == nil {
		return alreadyExists(id)
	} else if !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	body := arm.Resource{Type: id.Type(), Location: "global", Properties: map[string]any{"compute": map[string]any{"kind": "kubernetes"}}}
	namespace, err := namespaceFor(o.namespace, name)
	if err != nil {
		return err
	}
	o.apply(&body, namespace, o.allow)
	r, err := cp.Write(ctx, id, setup.CoreVersion, body, "creating the environment")
	if err != nil {
		return err
	}
	return cp.Term.ShowResult(r, "Environment %q created in group %q. Register recipes with radial recipe register -e %[1]s.\n"+
		"Only --from ENVIRONMENT or --bundled-recipes would also have given it recipes, a namespace and a group of its own.", name, id.Group())
}

// notInNamespace matches the characters of a name in lower case that a namespace cannot have.
var notInNamespace = lazyregexp.New(`[^a-z0-9]+`)

// namespaceFor returns the value of --namespace, or else derives a namespace from the name of an environment.
func namespaceFor(flag, environment string) (string, error) {
	name := cmp.Or(flag, environment)
	if flag == "" && len(validation.IsDNS1123Label(name)) > 0 {
		name = notInNamespace().ReplaceAllString(strings.ToLower(name), "-")
		name = strings.Trim(name[:min(len(name), validation.DNS1123LabelMaxLength)], "-")
	}
	if len(validation.IsDNS1123Label(name)) > 0 {
		return "", exit.Usagef("%.80q is not a valid namespace: set --namespace to at most 63 lowercase letters, digits and dashes", name)
	}
	return name, nil
}

func alreadyExists(id core.ID) error {
	return fmt.Errorf("environment %q already exists in group %q: change it with radial env update", id.Name(), id.Group())
}

// apply sets the properties for which there are flags.
func (o *createOptions) apply(env *arm.Resource, namespace string, allow []string) {
	changeNamespaces(env, namespace, allow, nil)
	o.recovery.apply(env)
	if o.policy != "" {
		env.Properties["deletionPolicy"] = o.policy
	}
	if o.approval != "" {
		env.Properties["approval"] = o.approval
	}
}

// creation is the output of a command that creates an environment that is ready for use.
type creation struct {
	*arm.Resource
	// Created is false if the environment existed.
	Created   bool           `json:"created"`
	Namespace namespaceState `json:"namespace"`
	Omitted   []omission     `json:"omitted"`
}

// Argument implements [ui.Named].
func (c creation) Argument() string { return c.ID }

// createReady creates an environment with its recipes, its group and its namespace. Each step can be repeated.
func (o *createOptions) createReady(
	ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, name string,
) (result creation, err error) {
	draft, err := o.draft(ctx, cp, name)
	if err != nil {
		return result, err
	}
	others, err := cp.Names.ListKind(ctx, resolve.Environment, resolve.AnyGroup)
	if err != nil {
		return result, err
	}
	if i := slices.IndexFunc(others, func(r arm.Resource) bool { return strings.EqualFold(r.ID, draft.id.String()) }); i >= 0 {
		result.Resource = &others[i]
	} else if result.Resource, result.Created, err = o.write(ctx, f, cp, draft, others); err != nil {
		return result, err
	}
	if !result.Created {
		if err := o.checkExisting(draft.id, result.Resource); err != nil {
			return result, err
		}
		if _, err := setup.EnsureGroup(ctx, cp.API, resolve.DefaultGroup(result.Resource)); err != nil {
			return result, err
		}
		draft.omitted = slices.DeleteFunc(draft.omitted, func(o omission) bool { return o.isSet(result.Properties) })
	}
	result.Omitted = ui.OrEmpty(draft.omitted)
	if result.Namespace, err = o.ensureNamespace(ctx, f, cp, result.Resource); err != nil {
		return result, err
	}
	if result.Namespace.Warning != "" {
		f.Term.PrintLine(ui.Printable("Warning: " + result.Namespace.Warning))
	}
	return result, nil
}

// draft returns the new environment without its location.
func (o *createOptions) draft(ctx context.Context, cp *cmdutil.ControlPlane, name string) (*environmentCopy, error) {
	group := resolve.GroupOrDefault(o.group)
	if o.from == "" {
		return copyProperties(map[string]any{"compute": map[string]any{"kind": "kubernetes"}}, group.Resource(setup.EnvironmentType, name)), nil
	}
	source, err := cp.Names.EnvironmentFor(ctx, o.group, o.from)
	if err != nil {
		return nil, err
	}
	id := group.Resource(source.ParsedID.Type(), name)
	switch {
	case id.Equal(source.ParsedID):
		return nil, exit.Usagef("environment %q cannot be a copy of itself", name)
	case o.bundled && !strings.EqualFold(id.Type(), setup.EnvironmentType):
		return nil, exit.Usagef("--bundled-recipes cannot be used with environment %q, which has only recipe packs", source.Name)
	}
	return copyEnvironment(ctx, cp.Names, source, id)
}

// checkExisting refuses an environment that this command could not have created.
func (o *createOptions) checkExisting(id core.ID, env *arm.Resource) error {
	group := resolve.DefaultGroup(env)
	switch {
	case group == "", o.defaultGroup != "" && !strings.EqualFold(o.defaultGroup, group):
	case o.namespace != "" && o.namespace != resolve.NamespaceOf(*env):
	case o.policy != "" && o.policy != core.StringAt(env.Properties, "deletionPolicy"):
	case o.approval != "" && o.approval != core.StringAt(env.Properties, "approval"):
	case o.recovery.differs(env):
	case slices.ContainsFunc(o.allow, func(n string) bool { return !slices.Contains(AllowedNamespaces(*env), n) }):
	default:
		return nil
	}
	return alreadyExists(id)
}

// write creates the group and then the environment. If another client has just created that, it returns that one.
func (o *createOptions) write(
	ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, draft *environmentCopy, others []arm.Resource,
) (env *arm.Resource, created bool, err error) {
	id, version := draft.id, setup.EnvironmentVersion(draft.id)
	env = &arm.Resource{Type: id.Type(), Location: "global", Properties: draft.properties}
	own := core.Namespace{Cluster: computeCluster(*env)}
	if own.Name, err = namespaceFor(o.namespace, id.Name()); err != nil {
		return nil, false, err
	}
	o.apply(env, own.Name, append([]string{own.String()}, o.allow...))
	env.Properties["defaultGroup"] = cmp.Or(o.defaultGroup, id.Name())
	if err := o.checkCollisions(id, *env, others); err != nil {
		return nil, false, err
	}
	if o.bundled {
		if err := o.addBundled(ctx, f, cp, env); err != nil {
			return nil, false, err
		}
	}
	if _, err := setup.EnsureGroup(ctx, cp.API, resolve.DefaultGroup(env)); err != nil {
		return nil, false, fmt.Errorf("cannot create the group %q, and --default-group can name another: %w", resolve.DefaultGroup(env), err)
	}
	env, err = draft.create(ctx, cp, env)
	if core.IsCode(err, core.CodePrecondition) {
		env, _, err = cp.API.Get(ctx, id, version)
		return env, false, err
	}
	return env, true, err
}

// create stores the copy with the given body, unless it exists.
func (c *environmentCopy) create(ctx context.Context, cp *cmdutil.ControlPlane, env *arm.Resource) (_ *arm.Resource, err error) {
	if c.signatureKeys != nil {
		if env.Properties["bicepSettings"], err = writeSignatureKeys(ctx, cp, c); err != nil {
			return nil, err
		}
	}
	return cp.Write(ctx, c.id, setup.EnvironmentVersion(c.id), env, "creating the environment", client.Precondition{IfNoneMatch: "*"})
}

// Copy is an environment as radial env create --from would create it.
type Copy struct {
	arm.Resource
	draft *environmentCopy
}

// NewCopy prepares a copy of source whose default group has its name. It writes nothing.
func NewCopy(ctx context.Context, res *resolve.Resolver, source resolve.Resource, id core.ID, namespace core.Namespace) (*Copy, error) {
	draft, err := copyEnvironment(ctx, res, source, id)
	if err != nil {
		return nil, err
	}
	c := &Copy{arm.Resource{ID: id.String(), Name: id.Name(), Type: id.Type(), Location: "global", Properties: draft.properties}, draft}
	changeNamespaces(&c.Resource, namespace.Name, []string{namespace.String()}, nil)
	c.Properties["defaultGroup"] = id.Name()
	return c, nil
}

// Create stores the environment, but neither its group nor its namespace. It fails if the environment exists.
func (c *Copy) Create(ctx context.Context, cp *cmdutil.ControlPlane) error {
	_, err := c.draft.create(ctx, cp, &c.Resource)
	return err
}

// Omitted describes each setting that the copy does not get, and how to set it.
func (c *Copy) Omitted() (texts []string) {
	for _, left := range c.draft.omitted {
		texts = append(texts, left.What+": "+left.Remedy)
	}
	return texts
}

// checkCollisions refuses what the new environment would share with another, unless a flag asks for it.
func (o *createOptions) checkCollisions(id core.ID, env arm.Resource, others []arm.Resource) error {
	for _, other := range others {
		name, group := other.Name, ui.GroupFromID(other.ID)
		switch {
		case strings.EqualFold(name, id.Name()) && (o.group == "" || strings.EqualFold(group, id.Group())):
			return fmt.Errorf("environment %q already exists in group %q, and two of one name could not be told apart: choose another name",
				name, group)
		case o.namespace == "" && Namespace(other) == Namespace(env):
			return fmt.Errorf("environment %q already uses the namespace %s: set --namespace", name, resolve.NamespaceOf(env))
		case o.defaultGroup == "" && strings.EqualFold(resolve.DefaultGroup(&other), resolve.DefaultGroup(&env)):
			return fmt.Errorf("environment %q already has the default group %q: set --default-group", name, resolve.DefaultGroup(&other))
		}
	}
	return nil
}

// addBundled registers the bundled recipes for which the environment has none.
func (o *createOptions) addBundled(ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, env *arm.Resource) error {
	if o.recipes.NeedsRegistry(cp) {
		return exit.Usagef("this control plane cannot read local files: add --recipe-registry HOST/REPOSITORY, " +
			"or copy the recipes of radial init with --from default")
	}
	local, err := o.recipes.Registrations(ctx, f, cp)
	if err != nil {
		return err
	}
	clients, err := Clients(ctx, f, cp, &o.cluster, computeCluster(*env))
	if err == nil {
		err = setup.FitStorage(ctx, clients.Config, local)
	}
	switch {
	case err != nil:
		f.Term.PrintLine(ui.Printable("Warning: the recipes need a default StorageClass, which was not checked: " + err.Error()))
	case setup.Created{Recipes: local}.WithoutVolumes():
		f.Term.PrintLine("Warning: " + initialize.NoVolumes)
	}
	for _, r := range local {
		setup.Register(env, r, false)
	}
	return ctx.Err()
}

// writeSignatureKeys gives a copy settings of its own, so that it checks the same signatures without sharing logins. It
// returns their id.
func writeSignatureKeys(ctx context.Context, cp *cmdutil.ControlPlane, draft *environmentCopy) (string, error) {
	id, version := draft.id.Scope().Resource("Radius.Core/bicepSettings", draft.id.Name()), setup.EnvironmentVersion(draft.id)
	body := arm.Resource{Location: "global", Properties: map[string]any{"signatureKeys": draft.signatureKeys}}
	_, err := cp.Write(ctx, id, version, body, "copying the signature keys", client.Precondition{IfNoneMatch: "*"})
	if !core.IsCode(err, core.CodePrecondition) {
		return id.String(), err
	}
	stored, _, err := cp.API.Get(ctx, id, version)
	if err == nil && (stored.Properties["registryAuthentications"] != nil ||
		!sameValue(stored.Properties["signatureKeys"], draft.signatureKeys)) {
		err = fmt.Errorf("cannot copy the signature keys, because %s exists with other content: delete it, or choose another name",
			ui.Describe(id.String(), ""))
	}
	return id.String(), err
}

func (o *createOptions) text(c creation) string {
	head := fmt.Sprintf("Environment %q created.", c.Name)
	switch from := ui.NameFromID(o.from); {
	case !c.Created && from != "":
		head = fmt.Sprintf("Environment %q exists and is unchanged (see radial env diff %s %[1]s).", c.Name, from)
	case !c.Created:
		head = fmt.Sprintf("Environment %q exists and is unchanged.", c.Name)
	case from != "":
		head = fmt.Sprintf("Environment %q created from %q.", c.Name, from)
	}
	forObjects := ""
	if !strings.EqualFold(ui.GroupFromID(c.ID), setup.DefaultName) {
		forObjects = c.ID + " (they find only environments of the group default by name)"
	}
	recipes, packs := fmt.Sprint(len(recipe.Registrations(c.Resource))), packNames(c.Resource)
	if recipes == "0" && packs != "" {
		recipes = "those of its packs"
	}
	text := head + "\n" + ui.Fields(
		"Recipes", recipes, "Recipe packs", packs,
		"Namespace", c.Namespace.text(), "Allowed namespaces", strings.Join(AllowedNamespaces(*c.Resource), ", "),
		"Default group", resolve.DefaultGroup(c.Resource)+" (it keeps this environment's resources apart from others of the same name)",
		"Kubernetes objects use", forObjects)
	if len(c.Omitted) > 0 {
		text += "Not copied:\n"
	}
	for _, left := range c.Omitted {
		text += fmt.Sprintf("  - %s\n      %s\n", left.What, left.Remedy)
	}
	return text
}
