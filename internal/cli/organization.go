package cli

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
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

func organizationsCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "organizations", Aliases: []string{"organization", "org", "orgs"}, Short: "Manage organizations and their members",
		Long: `An organization has members, at least one of whom is an owner. Members can work with its projects,
and owners can also manage its membership. An organization is invisible to non-members. Platform
administrators act as owners of every organization.`,
	}
	c.AddCommand(organizationsCreate(f), organizationsList(f), organizationsGet(f), organizationsDelete(f), membersCommand(f))
	return c
}

func organizationsCreate(f *factory) *cobra.Command {
	var in arm.OrganizationRequest
	c := &cobra.Command{
		Use: "create ID", Short: "Create an organization", Args: cobra.ExactArgs(1),
		Long: `Create an organization. Only platform administrators can do this, because members of an organization
can run workloads in the cluster. The id cannot be reused, even after the organization is deleted.`,
		Example: `  radial organizations create acme --name "Acme Inc." --owner user:ann@example.com`,
		PreRunE: checkName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			if in.Owner != "" {
				kind, name, err := parsePrincipal(in.Owner)
				if err != nil {
					return err
				}
				in.Owner = kind + ":" + name
			}
			var o arm.Organization
			if err := callProjectAPI(c.Context(), f, http.MethodPost, "/organizations/"+args[0], nil, in, &o); err != nil {
				return err
			}
			return f.term.showResult(o, "Organization %q created, owned by %s.", o.ID, ownersOf(o))
		},
	}
	c.Flags().StringVar(&in.DisplayName, "name", "", "display name")
	c.Flags().StringVar(&in.Owner, "owner", "", "first owner: user:NAME, group:NAME or serviceaccount:NAMESPACE/NAME (default: you)")
	return c
}

func organizationsList(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List your organizations", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			var list arm.Page[arm.Organization]
			if err := callProjectAPI(c.Context(), f, http.MethodGet, "/organizations", nil, nil, &list); err != nil {
				return err
			}
			t := newTable("ORGANIZATION", "NAME", "ROLE", "OWNERS")
			for _, o := range list.Value {
				t.add(o.ID, o.DisplayName, o.Role, ownersOf(o))
			}
			return showList(f.term, list.Value, t,
				"You are not a member of any organization. Ask an organization owner or a platform administrator to add you.")
		},
	}
}

func organizationsGet(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "get ID", Aliases: []string{"show"}, Short: "Show an organization with its members", Args: cobra.ExactArgs(1),
		PreRunE: checkName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			var o arm.Organization
			if err := callProjectAPI(c.Context(), f, http.MethodGet, "/organizations/"+args[0], nil, nil, &o); err != nil {
				return err
			}
			text := fields("Id", o.ID, "Name", o.DisplayName, "Your role", o.Role)
			return f.term.show(view{data: o, text: text + "\n" + memberTable(o.Members).String()})
		},
	}
}

func memberTable(list []arm.Member) table {
	t := newTable("MEMBER", "ROLE")
	for _, m := range list {
		t.add(m.Principal, m.Role)
	}
	return t
}

func organizationsDelete(f *factory) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "delete ID", Aliases: []string{"rm"}, Short: "Delete an organization that has no projects", Args: cobra.ExactArgs(1),
		PreRunE: checkName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.term.confirm(yes, "Delete organization "+args[0]+"?"); err != nil {
				return err
			}
			if err := callProjectAPI(c.Context(), f, http.MethodDelete, "/organizations/"+args[0], nil, nil, nil); err != nil {
				return err
			}
			return f.term.showNamed(args[0], map[string]string{"deleted": args[0]}, "Organization %q deleted. Its id cannot be reused.", args[0])
		},
	}
	confirmFlag(c, &yes)
	return c
}

func membersCommand(f *factory) *cobra.Command {
	c := &cobra.Command{Use: "members", Aliases: []string{"member"}, Short: "Manage the members of an organization"}
	list := &cobra.Command{
		Use: "list ORGANIZATION", Aliases: []string{"ls"}, Short: "List the members of an organization", Args: cobra.ExactArgs(1),
		PreRunE: checkName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			var all arm.Page[arm.Member]
			if err := callProjectAPI(c.Context(), f, http.MethodGet, "/organizations/"+args[0]+"/members", nil, nil, &all); err != nil {
				return err
			}
			return f.term.show(view{data: orEmpty(all.Value), table: memberTable(all.Value)})
		},
	}
	c.AddCommand(list, memberChange(f, "add ORGANIZATION PRINCIPAL", "Add a member to an organization", http.MethodPost),
		memberChange(f, "set ORGANIZATION PRINCIPAL", "Change a member's role", http.MethodPut),
		memberChange(f, "remove ORGANIZATION PRINCIPAL", "Remove a member from an organization", http.MethodDelete))
	return c
}

func memberChange(f *factory, use, short, method string) *cobra.Command {
	var role string
	c := &cobra.Command{
		Use: use, Short: short, Args: cobra.ExactArgs(2),
		Example: "  radial organizations members " + strings.ReplaceAll(strings.ReplaceAll(use, "ORGANIZATION", "acme"),
			"PRINCIPAL", "user:bob@example.com"),
		PreRunE: checkName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, name, err := parsePrincipal(args[1])
			if err != nil {
				return err
			}
			principal := kind + ":" + name
			path, format := "/organizations/"+args[0]+"/members", "%s has the %s role in organization %q."
			var body any
			switch method {
			case http.MethodPost:
				body = map[string]string{"principal": principal, "role": role}
			case http.MethodPut:
				if role == "" {
					return usagef("--role is required: owner or member")
				}
				body = map[string]string{"role": role}
			}
			if method != http.MethodPost {
				path += "/" + strings.ReplaceAll(principal, "/", ":")
			}
			var o arm.Organization
			if err := callProjectAPI(c.Context(), f, method, path, url.Values{}, body, &o); err != nil {
				return err
			}
			if method == http.MethodDelete {
				return f.term.showResult(o, "Removed %s from organization %q.", principal, args[0])
			}
			for _, m := range o.Members {
				if m.Principal == principal {
					role = m.Role
				}
			}
			return f.term.showResult(o, format, principal, role, args[0])
		},
	}
	if method != http.MethodDelete {
		c.Flags().StringVar(&role, "role", "", "role to assign: owner or member (default for new members: member)")
	}
	return c
}
