// Package organizations implements radial organizations.
package organizations

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
)

func ownersOf(o arm.Organization) string {
	var names []string
	for _, m := range o.Members {
		if m.Role == "owner" {
			names = append(names, m.Principal)
		}
	}
	return strings.Join(names, ", ")
}

// NewCommand returns radial organizations.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "organizations", Aliases: []string{"organization", "org", "orgs"}, Short: "Manage organizations and their members",
		Long: `An organization has members, at least one of whom is an owner. Members can work with its projects,
and owners can also manage its membership. An organization is invisible to non-members. Platform
administrators act as owners of every organization.`,
	}
	c.AddCommand(organizationsCreate(f), organizationsList(f), organizationsGet(f), organizationsDelete(f), membersCommand(f))
	return c
}

func organizationsCreate(f *cmdutil.Factory) *cobra.Command {
	var in arm.OrganizationRequest
	c := &cobra.Command{
		Use: "create ID", Short: "Create an organization", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"),
		Long: `Create an organization. Only platform administrators can do this, because members of an organization
can run workloads in the cluster. The id cannot be reused, even after the organization is deleted.`,
		Example: `  radial organizations create acme --name "Acme Inc." --owner user:ann@example.com`,
		PreRunE: cmdutil.CheckName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			if in.Owner != "" {
				kind, name, err := access.ParsePrincipal(in.Owner)
				if err != nil {
					return err
				}
				in.Owner = kind + ":" + name
			}
			var o arm.Organization
			if err := f.CallProjectAPI(c.Context(), http.MethodPost, "/organizations/"+args[0], nil, in, &o); err != nil {
				return err
			}
			return f.Term.ShowResult(o, "Organization %q created, owned by %s.", o.ID, ownersOf(o))
		},
	}
	c.Flags().StringVar(&in.DisplayName, "name", "", "display name")
	c.Flags().StringVar(&in.Owner, "owner", "", "first owner: user:NAME, group:NAME or serviceaccount:NAMESPACE/NAME (default: you)")
	return c
}

func organizationsList(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List your organizations", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: func(c *cobra.Command, _ []string) error {
			var list arm.Page[arm.Organization]
			if err := f.CallProjectAPI(c.Context(), http.MethodGet, "/organizations", nil, nil, &list); err != nil {
				return err
			}
			t := ui.NewTable("ORGANIZATION", "NAME", "ROLE", "OWNERS")
			for _, o := range list.Value {
				t.Add(o.ID, o.DisplayName, o.Role, ownersOf(o))
			}
			return ui.ShowList(f.Term, list.Value, t,
				"You are not a member of any organization. Ask an organization owner or a platform administrator to add you.")
		},
	}
}

func organizationsGet(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use: "get ID", Aliases: []string{"show"}, Short: "Show an organization with its members", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteOrganizations),
		PreRunE: cmdutil.CheckName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			var o arm.Organization
			if err := f.CallProjectAPI(c.Context(), http.MethodGet, "/organizations/"+args[0], nil, nil, &o); err != nil {
				return err
			}
			text := ui.Fields("Id", o.ID, "Name", o.DisplayName, "Your role", o.Role)
			return f.Term.Show(ui.View{Data: o, Text: text + "\n" + memberTable(o.Members).String()})
		},
	}
}

func memberTable(list []arm.Member) ui.Table {
	t := ui.NewTable("MEMBER", "ROLE")
	for _, m := range list {
		t.Add(m.Principal, m.Role)
	}
	return t
}

func organizationsDelete(f *cmdutil.Factory) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "delete ID", Aliases: []string{"rm"}, Short: "Delete an organization that has no projects", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteOrganizations),
		PreRunE: cmdutil.CheckName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.Term.Confirm(yes, "Delete organization "+args[0]+"?"); err != nil {
				return err
			}
			if err := f.CallProjectAPI(c.Context(), http.MethodDelete, "/organizations/"+args[0], nil, nil, nil); err != nil {
				return err
			}
			return f.Term.ShowNamed(args[0], map[string]string{"deleted": args[0]}, "Organization %q deleted. Its id cannot be reused.", args[0])
		},
	}
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

func membersCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "members", Aliases: []string{"member"}, Short: "Manage the members of an organization"}
	list := &cobra.Command{
		Use: "list ORGANIZATION", Aliases: []string{"ls"}, Short: "List the members of an organization", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("wide", "name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteOrganizations),
		PreRunE: cmdutil.CheckName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			var all arm.Page[arm.Member]
			if err := f.CallProjectAPI(c.Context(), http.MethodGet, "/organizations/"+args[0]+"/members", nil, nil, &all); err != nil {
				return err
			}
			return f.Term.Show(ui.View{Data: ui.OrEmpty(all.Value), Table: memberTable(all.Value)})
		},
	}
	c.AddCommand(list, memberChange(f, "add ORGANIZATION PRINCIPAL", "Add a member to an organization", http.MethodPost),
		memberChange(f, "set ORGANIZATION PRINCIPAL", "Change a member's role", http.MethodPut),
		memberChange(f, "remove ORGANIZATION PRINCIPAL", "Remove a member from an organization", http.MethodDelete))
	return c
}

func memberChange(f *cmdutil.Factory, use, short, method string) *cobra.Command {
	var memberRole string
	c := &cobra.Command{
		Use: use, Short: short, Args: cobra.ExactArgs(2),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteOrganizations, completeMembers),
		Example: "  radial organizations members " + strings.ReplaceAll(strings.ReplaceAll(use, "ORGANIZATION", "acme"),
			"PRINCIPAL", "user:bob@example.com"),
		PreRunE: cmdutil.CheckName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, name, err := access.ParsePrincipal(args[1])
			if err != nil {
				return err
			}
			principal := kind + ":" + name
			path, format := "/organizations/"+args[0]+"/members", "%s has the %s role in organization %q."
			var body any
			switch method {
			case http.MethodPost:
				body = map[string]string{"principal": principal, "role": memberRole}
			case http.MethodPut:
				if memberRole == "" {
					return exit.Usagef("--role is required: owner or member")
				}
				body = map[string]string{"role": memberRole}
			}
			if method != http.MethodPost {
				path += "/" + strings.ReplaceAll(principal, "/", ":")
			}
			var o arm.Organization
			if err := f.CallProjectAPI(c.Context(), method, path, url.Values{}, body, &o); err != nil {
				return err
			}
			if method == http.MethodDelete {
				return f.Term.ShowResult(o, "Removed %s from organization %q.", principal, args[0])
			}
			for _, m := range o.Members {
				if m.Principal == principal {
					memberRole = m.Role
				}
			}
			return f.Term.ShowResult(o, format, principal, memberRole, args[0])
		},
	}
	if method == http.MethodPost { // The principal is not a member yet.
		c.ValidArgsFunction = f.CompleteArgs(cmdutil.CompleteOrganizations)
	}
	if method != http.MethodDelete {
		c.Flags().StringVar(&memberRole, "role", "", "role to assign: owner or member (default for new members: member)")
		f.CompleteFlag(c, "role", cmdutil.OneOf("member", "owner"))
	}
	return c
}

func completeMembers(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	if err := cmdutil.ValidateName("organization", r.Args[0]); err != nil {
		return nil, err
	}
	return cmdutil.FromProjectAPI[arm.Member](ctx, r, "/organizations/"+r.Args[0]+"/members")
}
