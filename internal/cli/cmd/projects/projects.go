// Package projects implements radial projects.
package projects

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
)

// projectView is a project with its status decoded.
type projectView struct {
	arm.Project
	Status *v1alpha1.AnkkaProjectStatus `json:"status,omitempty"`
}

// Argument implements [ui.Named].
func (p projectView) Argument() string { return p.ID }

func (p projectView) status() string {
	switch {
	case p.State == string(core.StateFailed) || p.State == string(core.StateCanceled):
		return p.State
	case p.Status != nil && p.Status.Lifecycle != "":
		return string(p.Status.Lifecycle)
	}
	return p.State
}

// NewCommand returns radial projects.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "projects", Aliases: []string{"project"}, Short: "Manage projects and their secrets",
	}
	secrets := &cobra.Command{Use: "secrets", Aliases: []string{"secret"}, Short: "Manage the secrets of a project"}
	secrets.AddCommand(secretsSet(f), secretsList(f), secretsDelete(f))
	c.AddCommand(projectsCreate(f), projectsList(f), projectsGet(f), projectsDelete(f), secrets)
	return c
}

func projectsCreate(f *cmdutil.Factory) *cobra.Command {
	var in arm.ProjectRequest
	c := &cobra.Command{
		Use: "create ID", Short: "Create a project", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"),
		Long: `Create a project in an organization, with the namespace ankka-<id> in the cluster. The project uses
the installation's cloud account and location.

The id cannot be reused, because a project's cloud resources remain after it is deleted. If only
its namespace was deleted, the same command creates that again.`,
		Example: `  radial projects create shop -O acme --name "The shop"`,
		RunE: func(c *cobra.Command, args []string) error {
			if in.Organization == "" {
				return exit.Usagef("--organization is required")
			}
			if err := cmdutil.ValidateName("project", args[0]); err != nil {
				return err
			}
			var p projectView
			if err := f.CallProjectAPI(c.Context(), http.MethodPost, "/projects/"+args[0], nil, in, &p); err != nil {
				return err
			}
			if p.State != string(core.StateSucceeded) {
				return f.Term.ShowResult(p, "Project %q saved, but not yet applied to the cluster.", p.ID)
			}
			if len(p.Secrets) > 0 {
				f.Term.PrintLine("Warning: a deleted namespace takes the values of secrets along. Unless the cloud account has them, " +
					"set these again: " + strings.Join(ui.NamesOf(p.Secrets), ", "))
			}
			return f.Term.ShowResult(p, "Project %q created in namespace %s.", p.ID, p.Namespace)
		},
	}
	flags := c.Flags()
	flags.StringVarP(&in.Organization, "organization", "O", "", "`organization` that owns the project")
	f.CompleteFlag(c, "organization", cmdutil.CompleteOrganizations)
	flags.StringVar(&in.DisplayName, "name", "", "display name")
	flags.BoolVar(&in.Backups, "backups", false, "enable database backups for the project")
	flags.BoolVar(&in.Keyring, "keyring", false, "enable a keyring for the project")
	return c
}

func projectsList(f *cmdutil.Factory) *cobra.Command {
	var organization string
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the projects of your organizations", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: func(c *cobra.Command, _ []string) error {
			query := url.Values{}
			if organization != "" {
				query.Set("organization", organization)
			}
			var list arm.Page[projectView]
			if err := f.CallProjectAPI(c.Context(), http.MethodGet, "/projects", query, nil, &list); err != nil {
				return err
			}
			t := ui.NewTable("PROJECT", "NAME", "ORGANIZATION", "STATUS").WithWide("NAMESPACE", "SECRETS", "ERROR")
			for _, p := range list.Value {
				t.Add(p.ID, p.DisplayName, p.Organization, p.status(), p.Namespace, strings.Join(ui.NamesOf(p.Secrets), ","), ui.OneLine(p.Error))
			}
			return ui.ShowList(f.Term, list.Value, t, "There are no projects. Create one with radial projects create.")
		},
	}
	c.Flags().StringVarP(&organization, "organization", "O", "", "filter by `organization`")
	f.CompleteFlag(c, "organization", cmdutil.CompleteOrganizations)
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

func projectsGet(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "get ID", Aliases: []string{"show"}, Short: "Show a project", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteProjects),
		PreRunE: cmdutil.CheckName("project"),
		RunE: func(c *cobra.Command, args []string) error {
			var p projectView
			if err := f.CallProjectAPI(c.Context(), http.MethodGet, "/projects/"+args[0], nil, nil, &p); err != nil {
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
					backups = ui.StorageText(&v1alpha1.ObjectStorageStatus{Phase: b.Phase, Bucket: b.Bucket, Detail: b.Detail}, "backups")
				}
			}
			return f.Term.Show(ui.View{Data: p, Text: ui.Fields("Project", p.ID, "Name", p.DisplayName, "Organization", p.Organization,
				"Namespace", p.Namespace, "Status", p.status(), "Detail", detail, "Secrets", strings.Join(names, ", "), "Backups", backups)})
		},
	}
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

func projectsDelete(f *cmdutil.Factory) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "delete ID", Aliases: []string{"rm"}, Short: "Delete a project that has no services", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteProjects),
		Long: `Delete a project. You must be an owner of its organization. The project's namespace, the Secrets in
it and its cloud resources are retained: the platform is not permitted to delete them.`,
		PreRunE: cmdutil.CheckName("project"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.Term.Confirm(yes, "Delete project "+args[0]+"?"); err != nil {
				return err
			}
			var deletion arm.PendingDeletion
			if err := f.CallProjectAPI(c.Context(), http.MethodDelete, "/projects/"+args[0], nil, nil, &deletion); err != nil {
				return err
			}
			if deletion.Operation != "" {
				return f.Term.ShowNamed(args[0], deletion, "Project %q is being deleted.", args[0])
			}
			return f.Term.ShowNamed(args[0], map[string]string{"deleted": args[0]}, "Project %q deleted. Its id cannot be reused.", args[0])
		},
	}
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

func secretsSet(f *cmdutil.Factory) *cobra.Command {
	var project string
	var o secretOptions
	c := &cobra.Command{
		Use: "set NAME [ENTRY=VALUE ...]", Short: "Set entries of a project secret", Args: cobra.MinimumNArgs(1),
		ValidArgsFunction: f.CompleteArgs(completeSecrets),
		Long: `Set entries of a project secret. Other entries are left unchanged. Services refer to entries with
secretKeyRef. Values can be set and replaced, but not read back.

A value on the command line is visible to other users of this machine and is saved in the shell
history. Use --from-file to read it from a file, or from standard input with -.

If the installation stores project secrets in its cloud account, declare the entries with --declare
and set their values in that account.`,
		Example: `  radial projects secrets set stripe -p shop --from-file API_KEY=key.txt
  radial projects secrets set stripe -p shop --remove OLD_KEY`,
		RunE: func(c *cobra.Command, args []string) error {
			entries, err := o.entries(args[1:], f.Term.In)
			if err != nil {
				return err
			}
			var p projectView
			if err := f.CallProjectAPI(c.Context(), http.MethodPut, "/projects/"+project+"/secrets/"+args[0], nil,
				map[string]any{"entries": entries}, &p); err != nil {
				return err
			}
			for _, warning := range p.Warnings {
				f.Term.PrintLine(ui.Printable("Warning: " + warning + "."))
			}
			for _, sec := range p.Secrets {
				if sec.Name == args[0] && len(sec.Entries) > 0 {
					return f.Term.ShowResult(sec, "Secret %q of project %q has the entries %s.", sec.Name, project, strings.Join(sec.Entries, ", "))
				}
			}
			return f.Term.ShowResult(map[string]any{"name": args[0]}, "Secret %q of project %q has no entries.", args[0], project)
		},
	}
	cmdutil.ProjectFlag(f, c, &project, "secret")
	c.Flags().StringArrayVar(&o.files, "from-file", nil,
		"read a value from a file, as `ENTRY=FILE`; use - for standard input (may be repeated)")
	c.Flags().StringArrayVar(&o.remove, "remove", nil, "`ENTRY` to remove (may be repeated)")
	c.Flags().StringArrayVar(&o.declare, "declare", nil, "`ENTRY` whose value is stored in the cloud account (may be repeated)")
	return c
}

// secretOptions are the flags that change entries of a secret.
type secretOptions struct{ files, remove, declare []string }

// entries returns the changes requested by the flags and the ENTRY=VALUE arguments.
func (o secretOptions) entries(args []string, in io.Reader) (map[string]any, error) {
	entries := map[string]any{}
	put := func(name string, v any) error {
		if _, duplicate := entries[name]; duplicate {
			return exit.Usagef("entry %s is given twice", name)
		}
		entries[name] = v
		return nil
	}
	for _, arg := range args {
		name, value, ok := strings.Cut(arg, "=")
		if !ok || name == "" {
			return nil, exit.Usagef("entries must have the form ENTRY=VALUE") // The argument may be a secret, so it is not quoted.
		}
		if err := put(name, value); err != nil {
			return nil, err
		}
	}
	for _, f := range o.files {
		name, path, ok := strings.Cut(f, "=")
		if !ok || name == "" || path == "" {
			return nil, exit.Usagef("--from-file %q is not of the form ENTRY=FILE", f)
		}
		raw, err := input.Limited(path, in)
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
		return nil, exit.Usagef("nothing to set: specify ENTRY=VALUE, --from-file ENTRY=FILE, --declare ENTRY or --remove ENTRY")
	}
	return entries, nil
}

func secretsList(f *cmdutil.Factory) *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the secrets of a project, without values", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: func(c *cobra.Command, _ []string) error {
			var p projectView
			if err := f.CallProjectAPI(c.Context(), http.MethodGet, "/projects/"+project, nil, nil, &p); err != nil {
				return err
			}
			t := ui.NewTable("SECRET", "ENTRIES")
			for _, sec := range p.Secrets {
				t.Add(sec.Name, strings.Join(sec.Entries, ", "))
			}
			return ui.ShowList(f.Term, p.Secrets, t, "The project has no secrets.")
		},
	}
	cmdutil.ProjectFlag(f, c, &project, "secret")
	return c
}

func secretsDelete(f *cmdutil.Factory) *cobra.Command {
	var project string
	var yes bool
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete a project secret and its entries", Args: cobra.ExactArgs(1),
		ValidArgsFunction: f.CompleteArgs(completeSecrets),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.Term.Confirm(yes, "Delete secret "+args[0]+" of project "+project+"?"); err != nil {
				return err
			}
			if err := f.CallProjectAPI(c.Context(), http.MethodDelete, "/projects/"+project+"/secrets/"+args[0], nil, nil, nil); err != nil {
				return err
			}
			return f.Term.ShowResult(map[string]string{"deleted": args[0]}, "Secret %q of project %q deleted.", args[0], project)
		},
	}
	cmdutil.ProjectFlag(f, c, &project, "secret")
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

func completeSecrets(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	project, err := cmdutil.SelectedProject(r)
	if err != nil {
		return nil, err
	}
	var p projectView
	err = r.CallProjectAPI(ctx, http.MethodGet, "/projects/"+project, nil, nil, &p)
	return ui.NamesOf(p.Secrets), err
}
