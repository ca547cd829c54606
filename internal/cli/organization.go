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
		Use: "organizations", Aliases: []string{"organization", "org", "orgs"}, Short: "Organizations: who works together on projects",
		Long: `An organization has members, at least one of them an owner. Members work with its projects; owners also say who is
in it. To whoever is no member, it does not exist. An administrator of the platform acts as an owner everywhere.`,
	}
	c.AddCommand(organizationsCreate(f), organizationsList(f), organizationsGet(f), organizationsDelete(f), membersCommand(f))
	return c
}

func organizationsCreate(f *factory) *cobra.Command {
	var in arm.OrganizationRequest
	c := &cobra.Command{
		Use: "create ID", Short: "Create an organization", Args: cobra.ExactArgs(1),
		Long: `Creates an organization, which takes an administrator of the platform: whoever is in one may run programs in the
cluster. Its id is not given out again, also not after it was deleted.`,
		Example: `  radial organizations create acme --name "Acme Inc." --owner user:ann@example.com`,
		PreRunE: checkName("organization"),
		RunE: func(c *cobra.Command, args []string) error {
			if in.Owner != "" {
				kind, name, err := principalOf(in.Owner)
				if err != nil {
					return err
				}
				in.Owner = kind + ":" + name
			}
			var o arm.Organization
			if err := callProjectAPI(c.Context(), f, http.MethodPost, "/organizations/"+args[0], nil, in, &o); err != nil {
				return err
			}
			return f.term.done(o, "Organization %q is there, owned by %s.", o.ID, ownersOf(o))
		},
	}
	c.Flags().StringVar(&in.DisplayName, "name", "", "name for people")
	c.Flags().StringVar(&in.Owner, "owner", "", "its first owner: user:NAME, group:NAME or serviceaccount:NAMESPACE/NAME (you unless set)")
	return c
}

func organizationsList(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the organizations that you are in", Args: cobra.NoArgs,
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
				"You are in no organization: an owner of one, or an administrator of the platform, can make you a member.")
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
			return f.term.done(map[string]string{"deleted": args[0]}, "Organization %q is deleted; its id is not given out again.", args[0])
		},
	}
	confirmFlag(c, &yes)
	return c
}

func membersCommand(f *factory) *cobra.Command {
	c := &cobra.Command{Use: "members", Aliases: []string{"member"}, Short: "Who is in an organization"}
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
	c.AddCommand(list, memberChange(f, "add ORGANIZATION PRINCIPAL", "Make somebody a member", http.MethodPost),
		memberChange(f, "set ORGANIZATION PRINCIPAL", "Give a member another role", http.MethodPut),
		memberChange(f, "remove ORGANIZATION PRINCIPAL", "Take somebody out of an organization", http.MethodDelete))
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
			kind, name, err := principalOf(args[1])
			if err != nil {
				return err
			}
			principal := kind + ":" + name
			path, said := "/organizations/"+args[0]+"/members", "%s is %s of organization %q."
			var body any
			switch method {
			case http.MethodPost:
				body = map[string]string{"principal": principal, "role": role}
			case http.MethodPut:
				if role == "" {
					return usagef("--role is needed: owner or member")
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
				return f.term.done(o, "%s is no member of organization %q any more.", principal, args[0])
			}
			for _, m := range o.Members {
				if m.Principal == principal {
					role = m.Role
				}
			}
			return f.term.done(o, said, principal, role, args[0])
		},
	}
	if method != http.MethodDelete {
		c.Flags().StringVar(&role, "role", "", "owner or member (a new one is a member unless set)")
	}
	return c
}
