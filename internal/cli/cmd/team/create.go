package team

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	teams "github.com/radial-project/radial/internal/core/team"
)

// teamKey names the team for which `radial team create` has made something. That command never uses it for another team.
//
//radial:label on namespaces; by `radial team create`
//radial:tag on resource groups and environments; by `radial team create`
const teamKey = "radapp.io/team"

const createHelp = `Give a team a namespace, a resource group, access to an environment, and roles in Radial and in
Kubernetes. The team can see and change nothing of other teams.

  By default         The team shares the environment, and deploys charts or manifests with Recipes
                     into the namespace NAME. It is an Operator of its group, and reads the environment.
  --own-environment  The team also deploys Bicep. It gets a copy of the environment, a namespace and
                     a group, all named NAME-ENVIRONMENT, and is a Contributor of that group.

The command acts with your own rights in Radial and in the cluster of your kubeconfig. Run it again
to add members, or to complete an interrupted run: it creates what is missing and takes no right.
Each further environment needs another run with a --namespace of its own. With the same
--application in each, one chart is one application in all of them.`

// options are the flags of radial team create.
type options struct {
	environment, application string
	members, kubeMembers     []string
	own, useExisting         bool
	dryRun                   bool
	cluster                  cmdutil.KubernetesFlags
}

func teamCreate(f *cmdutil.Factory) *cobra.Command {
	var o options
	create := &cobra.Command{
		Use: "create NAME", Short: "Give a team a namespace, a group, an environment and roles", Long: createHelp, Args: cobra.ExactArgs(1),
		Example: `  radial team create billing -e production --member group:corp:billing --dry-run
  radial team create billing -e staging -n billing-staging -a billing --member group:corp:billing
  radial team create search -e production --member group:corp:search --own-environment`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			return o.run(ctx, f, cp, args[0])
		}),
	}
	flags := create.Flags()
	f.EnvironmentFlag(create, &o.environment, `environment that the team uses or gets a copy of (default: the current one, or else "default")`)
	f.ApplicationFlag(create, &o.application, "application of the namespace's new Recipes and workloads (default: the namespace's name)")
	flags.StringArrayVar(&o.members, "member", nil, "member as user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME (may be repeated)")
	flags.StringArrayVar(&o.kubeMembers, "kube-member", nil,
		"member as Kubernetes names it, if that differs (may be repeated; default: those of --member)")
	flags.BoolVar(&o.own, "own-environment", false, "give the team a copy of the environment, in which it may deploy templates")
	flags.BoolVar(&o.useExisting, "use-existing", false, "accept a namespace, a group or a copy that was made for this team in another way")
	flags.BoolVar(&o.dryRun, "dry-run", false, "show the steps and change nothing")
	o.cluster.AddNamespace(f, create, "namespace of the team (default: NAME, or with --own-environment NAME-ENVIRONMENT)")
	o.cluster.Add(f, create)
	cmdutil.RequireFlags(create, "member")
	return create
}

// team is what the command line asks for.
type team struct {
	name      string
	namespace core.Namespace
	group     core.ID
	// environment is the one that the team uses. With own it is the copy.
	environment      core.ID
	own, useExisting bool
	// application is the one that the namespace supplies, if any.
	application string
	members     []string
	// grants are the roles of the members and of the namespace.
	grants []access.Grant
	// subjects are the members in Kubernetes.
	subjects []rbacv1.Subject
	aliases  access.Aliases
}

func (o *options) run(ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, name string) error {
	source, err := cp.Names.FindEnvironment(ctx, resolve.AnyGroup, o.environment)
	if err != nil {
		return err
	}
	if _, err := o.team(name, source, core.LocalCluster); err != nil { // A mistake in the arguments needs no cluster.
		return err
	}
	clients, cluster, err := cmdutil.RequesterClients(ctx, f, cp, &o.cluster, envsettings.Cluster(*source.Resource))
	if err != nil {
		return err
	}
	p := &planner{cp: cp}
	if p.cluster, err = clients.Typed(); err != nil {
		return err
	}
	if p.storedNamespace, err = orNil(p.cluster.CoreV1().Namespaces().Get(ctx, o.namespace(name, source), metav1.GetOptions{})); err != nil {
		return fmt.Errorf("cannot set up team %q, and nothing was changed: %w", name, err)
	}

	o.application = cmp.Or(o.application, defaultApplication(p.storedNamespace))
	t, err := o.team(name, source, cluster)
	if err != nil {
		return err
	}
	p.team = t
	steps, warnings, err := p.steps(ctx, source)
	if err != nil {
		return fmt.Errorf("cannot set up team %q, and nothing was changed: %w", name, err)
	}
	for _, warning := range warnings {
		f.Term.PrintLine(ui.Printable("Warning: " + warning))
	}
	r := result{
		Team: name, Environment: t.environment.String(), Group: t.group.Name(), Namespace: t.namespace.String(), Cluster: clients.Config.Host,
		DryRun: o.dryRun, Steps: steps,
	}
	if !o.dryRun {
		err = runSteps(ctx, steps)
	}
	return cmp.Or(f.Term.Show(r.view(t, err)), err)
}

// namespace returns the name of the team's namespace.
func (o *options) namespace(name string, source resolve.Resource) string {
	if o.own {
		name = strings.ToLower(name + "-" + source.Name)
	}
	return cmp.Or(o.cluster.Namespace, name)
}

// team derives the names and the roles of a team in a cluster.
func (o *options) team(name string, source resolve.Resource, cluster string) (t team, err error) {
	t = team{name: name, environment: source.ParsedID, own: o.own, useExisting: o.useExisting, application: o.application}
	t.namespace = core.Namespace{Cluster: cluster, Name: o.namespace(name, source)}
	t.group = t.resource().RecipeGroup()
	if o.own {
		own := strings.ToLower(name + "-" + source.Name)
		t.environment, t.group = source.ParsedID.Scope().Resource(source.ParsedID.Type(), own), core.GroupID(own)
	}
	for _, label := range []string{name, t.namespace.Name} {
		if len(validation.IsDNS1123Label(label)) > 0 {
			return t, exit.Usagef("%.80q cannot name a team or its namespace: use at most 63 lowercase letters, digits and dashes", label)
		}
	}
	if t.application != "" && len(validation.IsDNS1123Label(strings.ToLower(t.application))) > 0 {
		return t, exit.Usagef("%.80q cannot name the application of a team: use at most 63 letters, digits and dashes", t.application)
	}

	for _, word := range o.members {
		kind, principal, err := parseMember(word)
		if err != nil {
			return t, err
		}
		t.members = union(t.members, kind+":"+principal)
	}
	t.grants = access.GrantsOf(t.resource())
	if o.own {
		t.grants = append(t.grants, t.namespaceGrant())
	}

	inKubernetes := o.kubeMembers
	if len(inKubernetes) == 0 {
		inKubernetes = o.members
	}
	t.aliases = access.Aliases{}
	for _, word := range inKubernetes {
		kind, principal, err := parseMember(word)
		if err != nil {
			return t, err
		}
		t.subjects = union(t.subjects, subjectOf(kind, principal))
		if len(o.kubeMembers) > 0 {
			t.aliases[kind+":"+principal] = t.members
		}
	}
	return t, nil
}

// resource returns the team as the server stores it.
func (t *team) resource() teams.Team {
	properties := arm.TeamProperties{
		EnvironmentID: t.environment.String(), Namespace: t.namespace.String(), Application: cmp.Or(t.application, t.namespace.Name),
		Members: t.members, OwnEnvironment: t.own,
	}
	return teams.Team{ID: t.group.Resource(arm.TeamType, t.name), Properties: properties, Environment: t.environment, Namespace: t.namespace}
}

// namespaceGrant returns the role with which the DeploymentTemplates of a team with its own environment act. It outlives the team.
func (t *team) namespaceGrant() access.Grant {
	return access.Grant{Kind: "namespace", Principal: t.namespace.String(), Role: "Contributor", Scope: t.group}
}

// parseMember returns the kind and the name of a principal that both Radial and Kubernetes know.
func parseMember(word string) (kind, name string, err error) {
	kind, name, err = access.ParsePrincipal(word)
	namespace, account, _ := strings.Cut(name, "/")
	isAccount := len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(account)) == 0
	if err != nil || (kind == "serviceAccount" && !isAccount) {
		return "", "", exit.Usagef("%q is not a member: use user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME", word)
	}
	if err := teams.CheckMember(kind + ":" + name); err != nil {
		return "", "", exit.Usagef("%w", err)
	}
	return kind, name, nil
}

// result is the output of radial team create.
type result struct {
	Team        string `json:"team"`
	Environment string `json:"environment"`
	Group       string `json:"group"`
	Namespace   string `json:"namespace"`
	// Cluster is the address of the cluster's API.
	Cluster string `json:"cluster"`
	DryRun  bool   `json:"dryRun"`
	Steps   []step `json:"steps"`
}

func (r result) view(t team, failure error) ui.View {
	table := ui.NewTable("STEP", "RESULT")
	for _, s := range r.Steps {
		table.Add(s.What, s.text(r.DryRun))
	}
	where := fmt.Sprintf("environment %q and namespace %s of %s", t.environment.Name(), t.namespace.Name, r.Cluster)
	switch {
	case failure != nil:
		table.Footer = fmt.Sprintf("Team %q is not set up yet. The same command continues from here.", r.Team)
	case r.DryRun:
		table.Footer = fmt.Sprintf("Nothing was changed. Team %q would use %s.", r.Team, where)
	default:
		table.Footer = fmt.Sprintf("Team %q can use %s.", r.Team, where)
	}
	return ui.View{Data: r, Table: table}
}
