// Package team implements radial team. A team is not stored: it is a namespace, a group, access to an environment and roles.
package team

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// teamKey names the team for which radial team create has made something. That command never uses it for another team.
//
//radial:label on namespaces; by radial team create
//radial:tag on resource groups and environments; by radial team create
const teamKey = "radapp.io/team"

const createHelp = `Give a team a namespace, a resource group, access to an environment, and roles in Radial and in
Kubernetes. The team can see and change nothing of other teams.

  By default         The team shares the environment, and deploys charts or manifests with Recipes
                     into the namespace NAME. It can read its group and the environment.
  --own-environment  The team also deploys Bicep. It gets a copy of the environment, a namespace and
                     a group, all named NAME-ENVIRONMENT, and is a Contributor of that group.

The command acts with your own rights in Radial and in the cluster of your kubeconfig. Run it again
to add members, or to complete an interrupted run: it creates what is missing and removes nothing.
Each further environment needs another run with a --namespace of its own.`

// options are the flags of radial team create.
type options struct {
	environment          string
	members, kubeMembers []string
	own, useExisting     bool
	dryRun               bool
	cluster              cmdutil.KubernetesFlags
}

// NewCommand returns radial team.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var o options
	create := &cobra.Command{
		Use: "create NAME", Short: "Give a team a namespace, a group, an environment and roles", Long: createHelp, Args: cobra.ExactArgs(1),
		Example: `  radial team create billing -e production --member group:corp:billing --dry-run
  radial team create search -e production --member group:corp:search --own-environment`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			return o.run(ctx, f, cp, args[0])
		}),
	}
	flags := create.Flags()
	f.EnvironmentFlag(create, &o.environment, `environment that the team uses or gets a copy of (default: the current one, or else "default")`)
	flags.StringArrayVar(&o.members, "member", nil, "member as user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME (may be repeated)")
	flags.StringArrayVar(&o.kubeMembers, "kube-member", nil,
		"member as Kubernetes names it, if that differs (may be repeated; default: those of --member)")
	flags.BoolVar(&o.own, "own-environment", false, "give the team a copy of the environment, in which it may deploy templates")
	flags.BoolVar(&o.useExisting, "use-existing", false, "accept a namespace, a group or a copy that was made for this team in another way")
	flags.BoolVar(&o.dryRun, "dry-run", false, "show the steps and change nothing")
	o.cluster.AddNamespace(f, create, "namespace of the team (default: NAME, or with --own-environment NAME-ENVIRONMENT)")
	o.cluster.Add(f, create)
	cmdutil.RequireFlags(create, "member")
	c := &cobra.Command{Use: "team", Aliases: []string{"teams"}, Short: "Set up a team"}
	c.AddCommand(create)
	return c
}

// team is what the command line asks for.
type team struct {
	name      string
	namespace core.Namespace
	group     core.ID
	// environment is the one that the team uses. With own it is the copy.
	environment      core.ID
	own, useExisting bool
	grants           []access.Grant
	// subjects are the members in Kubernetes.
	subjects []rbacv1.Subject
}

func (o *options) run(ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, name string) error {
	source, err := cp.Names.FindEnvironment(ctx, resolve.AnyGroup, o.environment)
	if err != nil {
		return err
	}
	t, err := o.team(name, source)
	if err != nil {
		return err
	}
	clients, err := cmdutil.EnvironmentClients(ctx, f, cp, &o.cluster, t.namespace.Cluster)
	if err != nil {
		return err
	}
	p := &planner{team: t, cp: cp}
	if p.cluster, err = clients.Typed(); err != nil {
		return err
	}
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

// team derives the names and the roles of a team.
func (o *options) team(name string, source resolve.Resource) (t team, err error) {
	t = team{name: name, environment: source.ParsedID, own: o.own, useExisting: o.useExisting}
	t.namespace = core.Namespace{Cluster: envsettings.Namespace(*source.Resource).Cluster, Name: cmp.Or(o.cluster.Namespace, name)}
	t.group = core.GroupID(core.ImplicitGroup(t.namespace.Cluster, source.Name, t.namespace.Name))
	groupRole := "Reader"
	if o.own {
		own := strings.ToLower(name + "-" + source.Name)
		t.environment, t.group, groupRole = source.ParsedID.Scope().Resource(source.ParsedID.Type(), own), core.GroupID(own), "Contributor"
		t.namespace.Name = cmp.Or(o.cluster.Namespace, own)
	}
	for _, label := range []string{name, t.namespace.Name} {
		if len(validation.IsDNS1123Label(label)) > 0 {
			return t, exit.Usagef("%.80q cannot name a team or its namespace: use at most 63 lowercase letters, digits and dashes", label)
		}
	}
	for _, word := range o.members {
		kind, principal, err := parseMember(word)
		if err != nil {
			return t, err
		}
		t.grant(access.Grant{Kind: kind, Principal: principal, Role: groupRole, Scope: t.group})
		t.grant(access.Grant{Kind: kind, Principal: principal, Role: "Reader", Scope: t.environment})
	}
	if o.own { // The team's DeploymentTemplates act with this role.
		t.grant(access.Grant{Kind: "namespace", Principal: t.namespace.String(), Role: groupRole, Scope: t.group})
	}
	inKubernetes := o.kubeMembers
	if len(inKubernetes) == 0 {
		inKubernetes = o.members
	}
	for _, word := range inKubernetes {
		kind, principal, err := parseMember(word)
		if err != nil {
			return t, err
		}
		t.subjects = withSubjects(t.subjects, subjectOf(kind, principal))
	}
	return t, nil
}

// grant adds a role, unless the team has it.
func (t *team) grant(g access.Grant) {
	if !slices.ContainsFunc(t.grants, func(other access.Grant) bool { return sameGrant(g, other) }) {
		t.grants = append(t.grants, g)
	}
}

func sameGrant(a, b access.Grant) bool {
	return principalOf(a) == principalOf(b) && a.Role == b.Role && a.Scope.Equal(b.Scope)
}

func principalOf(g access.Grant) string { return g.Kind + ":" + g.Principal }

// parseMember returns the kind and the name of a principal that both Radial and Kubernetes know.
func parseMember(word string) (kind, name string, err error) {
	kind, name, err = access.ParsePrincipal(word)
	namespace, account, _ := strings.Cut(name, "/")
	isAccount := len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(account)) == 0
	switch {
	case err != nil, kind == "namespace", kind == "serviceAccount" && !isAccount, strings.TrimSpace(name) != name:
		return "", "", exit.Usagef("%q is not a member: use user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME", word)
	case slices.Contains([]string{"system:anonymous", "system:unauthenticated", "system:authenticated", "system:serviceaccounts"}, name):
		return "", "", exit.Usagef("%s cannot be a member, because it includes those who are not in the team", word)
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
