// Package team implements radial team.
package team

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
	teams "github.com/radial-project/radial/internal/core/team"
)

// NewCommand returns radial team.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "team", Aliases: []string{"teams"}, Short: "Manage teams",
		Example: `  radial team list
  radial team create billing -e production --member group:corp:billing`,
	}
	c.AddCommand(teamCreate(f), teamList(f), teamShow(f), teamExport(f), teamDelete(f))
	return c
}

// summary is a team in one namespace, as the commands print it.
type summary struct {
	Name  string `json:"name"`
	ID    string `json:"id"`
	Group string `json:"group"`
	Role  string `json:"role"`
	arm.TeamProperties
}

// Argument implements [ui.Named].
func (s summary) Argument() string { return s.ID }

func summarize(all []teams.Team) (summaries []summary) {
	for _, t := range all {
		summaries = append(summaries, summary{t.ID.Name(), t.ID.String(), t.ID.Group(), t.MemberRole(), t.Properties})
	}
	return summaries
}

// selection chooses among the resources that a team has for its namespaces.
type selection struct{ environment, namespace, group string }

func (s *selection) addFlags(f *cmdutil.Factory, c *cobra.Command) {
	f.EnvironmentFlag(c, &s.environment, "filter by the environment that the team uses")
	f.NamespaceFlag(c, &s.namespace, "filter by the team's namespace")
	f.GroupFlag(c, &s.group, "filter by resource group")
}

func hasNameOrID(id core.ID, word string) bool {
	return strings.EqualFold(id.Name(), word) || strings.EqualFold(id.String(), word)
}

func (s selection) list(ctx context.Context, cp *cmdutil.ControlPlane) ([]teams.Team, error) {
	all, err := access.ListTeams(ctx, cp.Names)
	return slices.DeleteFunc(all, func(t teams.Team) bool {
		if s.namespace != "" && !t.Has(core.Namespace{Cluster: t.Namespace.Cluster, Name: s.namespace}) && t.Namespace.Name != s.namespace {
			return true
		}
		return (s.environment != "" && !hasNameOrID(t.Environment, s.environment)) || (s.group != "" && !hasNameOrID(t.ID.Scope(), s.group))
	}), err
}

// find returns the selected resources of the team with a name or an id. There is at least one.
func (s selection) find(ctx context.Context, cp *cmdutil.ControlPlane, name string) (found []teams.Team, _ error) {
	all, err := s.list(ctx, cp)
	var names []string
	for _, t := range all {
		names = append(names, t.ID.Name())
		if hasNameOrID(t.ID, name) {
			found = append(found, t)
		}
	}
	if err != nil || len(found) > 0 {
		return found, err
	}

	if s.namespace != "" {
		return nil, core.Errorf(core.CodeNotFound, "team %q does not exist in namespace %q (see radial team list)", name, s.namespace)
	}
	if s.environment != "" {
		return nil, core.Errorf(core.CodeNotFound, "team %q does not exist in environment %q (see radial team list)", name, s.environment)
	}
	return nil, resolve.NotFound("team", name, names, "radial team list")
}

func completeTeams(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	return cmdutil.FromServer(r, func(cp *cmdutil.ControlPlane) ([]teams.Team, error) {
		return access.ListTeams(ctx, cp.Names)
	}, func(t teams.Team) string { return t.ID.Name() })
}

func teamList(f *cmdutil.Factory) *cobra.Command {
	var s selection
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the teams", Args: cobra.NoArgs, Annotations: cmdutil.Formats("wide", "name"),
		Long: "List the teams, with a row for each namespace.",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			all, err := s.list(ctx, cp)
			if err != nil {
				return err
			}

			table := ui.NewTable("TEAM", "ENVIRONMENT", "NAMESPACE", "APPLICATION", "ROLE", "MEMBERS").WithWide("GROUP")
			for _, t := range all {
				table.Add(t.ID.Name(), t.Environment.Name(), t.Namespace.String(), t.Application(), t.MemberRole(), membersText(t), t.ID.Group())
			}
			return ui.ShowList(f.Term, summarize(all), table, "There are no teams. Create one with radial team create.")
		}),
	}
	s.addFlags(f, c)
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

// maxMembers limits the members that one line names.
const maxMembers = 3

func membersText(t teams.Team) string {
	members := t.Properties.Members
	if len(members) > maxMembers {
		return fmt.Sprintf("%s and %d more", strings.Join(members[:maxMembers], ", "), len(members)-maxMembers)
	}
	return strings.Join(members, ", ")
}

func teamShow(f *cmdutil.Factory) *cobra.Command {
	var s selection
	c := &cobra.Command{
		Use: "show NAME", Aliases: []string{"get"}, Short: "Show a team's namespaces, members and roles", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeTeams),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			found, err := s.find(ctx, cp, args[0])
			if err != nil {
				return err
			}

			var paragraphs []string
			for _, t := range found {
				var roles []string
				if t.IsPrefix() {
					roles = append(roles, t.MemberRole()+" at the applications "+t.Application())
				}
				for _, role := range t.Roles() {
					roles = append(roles, role.Name+" at "+role.Scope.Name())
				}
				paragraphs = append(paragraphs, ui.Fields("Team", t.ID.Name(), "Environment", t.Environment.Name(),
					"Namespace", t.Namespace.String(), "Application", t.Application(), "Group", t.ID.Group(),
					"Members", strings.Join(t.Properties.Members, ", "), "Roles", strings.Join(roles, ", ")))
			}
			return f.Term.Show(ui.View{Data: summarize(found), Text: strings.Join(paragraphs, "\n")})
		}),
	}
	s.addFlags(f, c)
	watch.AddFlag(f, c, watch.AnyType)
	return c
}
