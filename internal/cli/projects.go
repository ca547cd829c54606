package cli

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// projectShown is a project with its status decoded.
type projectShown struct {
	arm.Project
	Status *v1alpha1.AnkkaProjectStatus `json:"status,omitempty"`
}

func (p projectShown) status() string {
	switch {
	case p.State == string(core.StateFailed) || p.State == string(core.StateCanceled):
		return p.State
	case p.Status != nil && p.Status.Lifecycle != "":
		return string(p.Status.Lifecycle)
	}
	return p.State
}

func projectsCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "projects", Aliases: []string{"project"}, Short: "Projects: where services stand, with secrets of their own",
	}
	secrets := &cobra.Command{Use: "secrets", Aliases: []string{"secret"}, Short: "The secrets of a project"}
	secrets.AddCommand(secretsSet(f), secretsList(f), secretsDelete(f))
	c.AddCommand(projectsCreate(f), projectsList(f), projectsGet(f), projectsDelete(f), secrets)
	return c
}

// projectFlag names the project of a command. Before the command runs, it checks the project and then the first
// argument, if there is one, as the name of a noun.
func projectFlag(f *factory, c *cobra.Command, project *string, noun string) {
	c.Flags().StringVarP(project, "project", "p", "", "`project` of the service (RADIAL_PROJECT)")
	c.PreRunE = func(_ *cobra.Command, args []string) error {
		if *project = cmp.Or(*project, f.getenv("RADIAL_PROJECT")); *project == "" {
			return usagef("which project? say so with --project or RADIAL_PROJECT")
		}
		if err := onlyName("project", *project); err != nil || len(args) == 0 {
			return err
		}
		return onlyName(noun, args[0])
	}
}

func projectsCreate(f *factory) *cobra.Command {
	var in arm.ProjectRequest
	c := &cobra.Command{
		Use: "create ID", Short: "Create a project", Args: cobra.ExactArgs(1),
		Long: `Creates a project in an organization, with namespace ankka-<id> in the cluster. Its id is not given out again, also
not after it was deleted: what it had in the cloud stays there. It names no account and no location; the
installation has one of each.`,
		Example: `  radial projects create shop -O acme --name "The shop"`,
		RunE: func(c *cobra.Command, args []string) error {
			if in.Organization == "" {
				return usagef("which organization? say so with --organization")
			}
			if err := onlyName("project", args[0]); err != nil {
				return err
			}
			var p projectShown
			if err := callProjectAPI(c.Context(), f, http.MethodPost, "/projects/"+args[0], nil, in, &p); err != nil {
				return err
			}
			if p.State != string(core.StateSucceeded) {
				return f.term.done(p, "Project %q is kept; the cluster has not taken it yet.", p.ID)
			}
			return f.term.done(p, "Project %q is there, in namespace %s.", p.ID, p.Namespace)
		},
	}
	flags := c.Flags()
	flags.StringVarP(&in.Organization, "organization", "O", "", "`organization` that it belongs to")
	flags.StringVar(&in.DisplayName, "name", "", "name for people")
	flags.BoolVar(&in.Backups, "backups", false, "it has a database to back up")
	flags.BoolVar(&in.Keyring, "keyring", false, "it has a keyring")
	return c
}

func projectsList(f *factory) *cobra.Command {
	var organization string
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the projects of your organizations", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			query := url.Values{}
			if organization != "" {
				query.Set("organization", organization)
			}
			var list arm.Page[projectShown]
			if err := callProjectAPI(c.Context(), f, http.MethodGet, "/projects", query, nil, &list); err != nil {
				return err
			}
			t := newTable("PROJECT", "NAME", "ORGANIZATION", "STATUS")
			for _, p := range list.Value {
				t.add(p.ID, p.DisplayName, p.Organization, p.status())
			}
			return showList(f.term, list.Value, t, "There are no projects: radial projects create makes one.")
		},
	}
	c.Flags().StringVarP(&organization, "organization", "O", "", "only those of an `organization`")
	return c
}

func projectsGet(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "get ID", Aliases: []string{"show"}, Short: "Show a project", Args: cobra.ExactArgs(1),
		PreRunE: checkName("project"),
		RunE: func(c *cobra.Command, args []string) error {
			var p projectShown
			if err := callProjectAPI(c.Context(), f, http.MethodGet, "/projects/"+args[0], nil, nil, &p); err != nil {
				return err
			}
			var names []string
			for _, sec := range p.Secrets {
				names = append(names, sec.Name)
			}
			detail, backups := p.Error, ""
			if st := p.Status; st != nil {
				detail = cmp.Or(detail, st.Detail)
				if b := st.Backups; b != nil {
					backups = storageText(&v1alpha1.ObjectStorageStatus{Phase: b.Phase, Bucket: b.Bucket, Detail: b.Detail}, "backups")
				}
			}
			return f.term.show(view{data: p, text: fields("Project", p.ID, "Name", p.DisplayName, "Organization", p.Organization,
				"Namespace", p.Namespace, "Status", p.status(), "Detail", detail, "Secrets", strings.Join(names, ", "), "Backups", backups)})
		},
	}
}

func projectsDelete(f *factory) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "delete ID", Aliases: []string{"rm"}, Short: "Delete a project that has no services", Args: cobra.ExactArgs(1),
		Long: `Deletes a project, which takes an owner of its organization. Its namespace stays with the Secrets in it, and so does
all that it had in the cloud: nothing of the platform may delete them.`,
		PreRunE: checkName("project"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.term.confirm(yes, "Delete project "+args[0]+"?"); err != nil {
				return err
			}
			var going arm.PendingDeletion
			if err := callProjectAPI(c.Context(), f, http.MethodDelete, "/projects/"+args[0], nil, nil, &going); err != nil {
				return err
			}
			if going.Operation != "" {
				return f.term.done(going, "Project %q is being deleted.", args[0])
			}
			return f.term.done(map[string]string{"deleted": args[0]}, "Project %q is deleted; its id is not given out again.", args[0])
		},
	}
	confirmFlag(c, &yes)
	return c
}

func secretsSet(f *factory) *cobra.Command {
	var project string
	var o secretOptions
	c := &cobra.Command{
		Use: "set NAME [ENTRY=VALUE ...]", Short: "Set entries of a project secret", Args: cobra.MinimumNArgs(1),
		Long: `Sets entries of a project secret; others stay as they are. Services take them by secretKeyRef. A value can be written
and replaced, and nobody can read it back here. A value on the command line is seen by others of this machine and
kept by shells: --from-file reads it from a file, or with - from standard input.

Where the installation keeps project secrets in its cloud account, entries are only declared here (--declare), and
their values are set there.`,
		Example: `  radial projects secrets set stripe -p shop --from-file API_KEY=key.txt
  radial projects secrets set stripe -p shop --remove OLD_KEY`,
		RunE: func(c *cobra.Command, args []string) error {
			entries, err := o.entries(args[1:], f.term.In)
			if err != nil {
				return err
			}
			var shown projectShown
			if err := callProjectAPI(c.Context(), f, http.MethodPut, "/projects/"+project+"/secrets/"+args[0], nil,
				map[string]any{"entries": entries}, &shown); err != nil {
				return err
			}
			for _, sec := range shown.Secrets {
				if sec.Name == args[0] && len(sec.Entries) > 0 {
					return f.term.done(sec, "Secret %q of project %q has the entries %s.", sec.Name, project, strings.Join(sec.Entries, ", "))
				}
			}
			return f.term.done(map[string]any{"name": args[0]}, "Secret %q of project %q has no entries.", args[0], project)
		},
	}
	projectFlag(f, c, &project, "secret")
	c.Flags().StringArrayVar(&o.files, "from-file", nil, "`ENTRY=FILE`: take a value from a file, - is standard input; may be repeated")
	c.Flags().StringArrayVar(&o.remove, "remove", nil, "`ENTRY` to remove; may be repeated")
	c.Flags().StringArrayVar(&o.declare, "declare", nil, "`ENTRY` whose value is kept in the cloud account; may be repeated")
	return c
}

// secretOptions are the flags that change entries of a secret.
type secretOptions struct{ files, remove, declare []string }

// entries returns the changes that the flags and the ENTRY=VALUE arguments ask for.
func (o secretOptions) entries(args []string, in io.Reader) (map[string]any, error) {
	entries := map[string]any{}
	put := func(name string, v any) error {
		if _, twice := entries[name]; twice {
			return usagef("entry %s stands twice", name)
		}
		entries[name] = v
		return nil
	}
	for _, arg := range args {
		name, value, ok := strings.Cut(arg, "=")
		if !ok || name == "" {
			return nil, usagef("an entry is written as ENTRY=VALUE") // it may be a value: not repeated
		}
		if err := put(name, value); err != nil {
			return nil, err
		}
	}
	for _, f := range o.files {
		name, path, ok := strings.Cut(f, "=")
		if !ok || name == "" || path == "" {
			return nil, usagef("--from-file %q is not ENTRY=FILE", f)
		}
		raw, err := readLimited(path, in)
		if err != nil {
			return nil, err
		}
		if err := put(name, string(raw)); err != nil {
			return nil, err
		}
	}
	for _, name := range o.declare {
		if err := put(name, true); err != nil {
			return nil, err
		}
	}
	for _, name := range o.remove {
		if err := put(name, nil); err != nil {
			return nil, err
		}
	}
	if len(entries) == 0 {
		return nil, usagef("nothing to set: write ENTRY=VALUE, --from-file ENTRY=FILE, --declare ENTRY or --remove ENTRY")
	}
	return entries, nil
}

func secretsList(f *factory) *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the secrets of a project, without values", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			var shown projectShown
			if err := callProjectAPI(c.Context(), f, http.MethodGet, "/projects/"+project, nil, nil, &shown); err != nil {
				return err
			}
			t := newTable("SECRET", "ENTRIES")
			for _, sec := range shown.Secrets {
				t.add(sec.Name, strings.Join(sec.Entries, ", "))
			}
			return showList(f.term, shown.Secrets, t, "The project has no secrets.")
		},
	}
	projectFlag(f, c, &project, "secret")
	return c
}

func secretsDelete(f *factory) *cobra.Command {
	var project string
	var yes bool
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Take a secret and its entries from a project", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.term.confirm(yes, "Delete secret "+args[0]+" of project "+project+"?"); err != nil {
				return err
			}
			if err := callProjectAPI(c.Context(), f, http.MethodDelete, "/projects/"+project+"/secrets/"+args[0], nil, nil, nil); err != nil {
				return err
			}
			return f.term.done(map[string]string{"deleted": args[0]}, "Secret %q of project %q is deleted.", args[0], project)
		},
	}
	projectFlag(f, c, &project, "secret")
	confirmFlag(c, &yes)
	return c
}
