package team

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	teams "github.com/radial-project/radial/internal/core/team"
)

const deleteHelp = `Delete a team, which revokes the roles of its members in Radial and in its namespaces. The
namespaces keep their workloads, their data and their access to the environment.

Without --environment or --group, the team is deleted in the current environment, or in all if there
is no current one. Roles that radial role assign has given stay.`

// deleteOptions are the flags of radial team delete.
type deleteOptions struct {
	selection
	cluster cmdutil.KubernetesFlags
	yes     bool
}

func teamDelete(f *cmdutil.Factory) *cobra.Command {
	var o deleteOptions
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete a team, and with it only the roles of its members", Long: deleteHelp,
		Args: cobra.ExactArgs(1), Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeTeams),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			return o.run(ctx, f, cp, args[0])
		}),
	}
	o.addFlags(f, c)
	o.cluster.Add(f, c)
	cmdutil.ConfirmFlag(c, &o.yes)
	return c
}

func (o *deleteOptions) run(ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, name string) (err error) {
	if o.selection == (selection{}) && !strings.HasPrefix(name, "/") {
		if o.environment, err = cp.Names.CurrentEnvironment(); err != nil {
			return err
		}
	}
	found, err := o.find(ctx, cp, name)
	if err != nil {
		return err
	}
	remaining, err := access.ListTeams(ctx, cp.Names)
	if err != nil {
		return err
	}

	var environments, members []string
	for _, t := range found {
		environments, members = union(environments, t.Environment.Name()), union(members, t.Properties.Members...)
	}
	what := fmt.Sprintf("team %q in %s", found[0].ID.Name(), strings.Join(environments, " and "))
	question := fmt.Sprintf("Delete %s, and revoke the roles of %s?", what, ui.Pluralize(len(members), "member"))
	if err := f.Term.Confirm(o.yes, question); err != nil {
		return err
	}

	remaining = slices.DeleteFunc(remaining, func(other teams.Team) bool {
		return slices.ContainsFunc(found, func(t teams.Team) bool { return t.ID.Equal(other.ID) })
	})
	var unbinding error
	for _, t := range found {
		if _, err := cp.API.Delete(ctx, t.ID, arm.TeamAPIVersion, ""); err != nil {
			return errors.Join(err, unbinding)
		}
		if t.IsPrefix() {
			continue
		}
		if i := slices.IndexFunc(remaining, func(other teams.Team) bool { return other.Namespace.Contains(t.Namespace) }); i >= 0 {
			f.Term.PrintLine(ui.Printable(fmt.Sprintf("Warning: the members keep their access to namespace %s and its Secrets, because team %q "+
				"in group %s shares its RoleBindings. radial doctor -n %s names those who are not in that team.",
				t.Namespace, remaining[i].ID.Name(), remaining[i].ID.Group(), t.Namespace.Name)))
			continue
		}
		if err := o.unbind(ctx, f, cp, t); err != nil {
			unbinding = errors.Join(unbinding, fmt.Errorf("the team is deleted, but its members may still have roles in namespace %s: %w. "+
				"In that cluster, run: kubectl -n %s delete rolebinding %s %s", t.Namespace, err, t.Namespace.Name, roleName, access.EditBinding))
		}
	}
	if unbinding != nil {
		return unbinding
	}
	return f.Term.ShowResult(summarize(found), "Deleted %s. Its workloads and its data are unchanged.", what)
}

// unbind deletes the RoleBindings that radial team create has made in the namespace of a team.
func (o *deleteOptions) unbind(ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, t teams.Team) error {
	flags := o.cluster
	clients, err := cmdutil.EnvironmentClients(ctx, f, cp, &flags, t.Namespace.Cluster)
	if err != nil {
		return err
	}
	cluster, err := clients.Typed()
	if err != nil {
		return err
	}
	namespace, err := orNil(cluster.CoreV1().Namespaces().Get(ctx, t.Namespace.Name, metav1.GetOptions{}))
	if err != nil {
		return err
	}
	if namespace == nil || namespace.Labels[access.TeamKey] != t.ID.Name() {
		f.Term.PrintLine(fmt.Sprintf("Warning: %s has no namespace %s with the team's label, so no role in Kubernetes was revoked.",
			clients.Config.Host, t.Namespace.Name))
		return nil
	}

	for _, name := range []string{roleName, access.EditBinding} {
		err := cluster.RbacV1().RoleBindings(namespace.Name).Delete(ctx, name, metav1.DeleteOptions{})
		if err != nil && !apierrors.IsNotFound(err) {
			return err
		}
	}
	return nil
}
