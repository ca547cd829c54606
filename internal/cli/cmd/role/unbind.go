package role

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
)

// unbinder removes a principal from the RoleBindings of teams, with the user's own rights.
type unbinder struct {
	f         *cmdutil.Factory
	cp        *cmdutil.ControlPlane
	flags     cmdutil.KubernetesFlags
	principal string
	// left has the ids of the teams that the principal has just left. With allTeams, the RoleBindings of the others are searched too.
	left     []string
	allTeams bool

	// changed counts the RoleBindings that have lost a subject.
	changed int
}

// run returns an error for each namespace in which the principal may keep a team's rights.
func (u *unbinder) run(ctx context.Context) (failures error) {
	teams, err := access.ListTeams(ctx, u.cp.Names)
	if err != nil {
		return fmt.Errorf("%s may still be in the RoleBindings of its teams: %w", u.principal, err)
	}
	teams = slices.DeleteFunc(teams, func(t team.Team) bool { return t.IsPrefix() })
	if !u.allTeams && !slices.ContainsFunc(teams, u.hasLeft) {
		return nil
	}

	cluster, reached, unreachable := u.connect(ctx)
	var unsearched []string
	for _, t := range teams {
		hasLeft, members := u.hasLeft(t), access.MembersIn(t.Namespace, teams)
		stays := slices.Contains(members, u.principal)
		if hasLeft && stays {
			failures = errors.Join(failures, fmt.Errorf("%s still reads the Secrets of namespace %s, as a member of another team "+
				"(see radial team list)", u.principal, t.Namespace))
		}
		if stays || (!hasLeft && !u.allTeams) {
			continue
		}

		err := unreachable
		if err == nil && !core.SameCluster(reached, t.Namespace.Cluster) {
			err = fmt.Errorf("the kubeconfig's context is not that of cluster %q", t.Namespace.Cluster)
		}
		if err != nil && !hasLeft {
			unsearched = append(unsearched, t.Namespace.Cluster)
			continue
		}
		if err == nil {
			err = u.unbind(ctx, cluster, t.Namespace.Name, members, hasLeft)
		}
		failures = errors.Join(failures, u.explain(t.Namespace, err))
	}

	if u.allTeams && unreachable == nil {
		failures = errors.Join(failures, u.unbindOrphans(ctx, cluster, reached, teams))
	} else if u.allTeams {
		unsearched = append(unsearched, core.LocalCluster)
	}
	slices.Sort(unsearched)
	for _, name := range slices.Compact(unsearched) {
		u.cp.Term.PrintLine(ui.Printable("Warning: the RoleBindings of cluster " + name + " were not searched: select it with --kube-context."))
	}
	return failures
}

func (u *unbinder) hasLeft(t team.Team) bool { return slices.Contains(u.left, t.ID.String()) }

// unbindOrphans changes the RoleBindings in the namespaces that no team names. Their team was deleted, or is from 0.4.0, which stored none.
func (u *unbinder) unbindOrphans(ctx context.Context, cluster kubernetes.Interface, reached string, teams []team.Team) (failures error) {
	searched := map[string]bool{}
	for _, name := range []string{access.EditBinding, access.KindsBinding} {
		list, err := cluster.RbacV1().RoleBindings(metav1.NamespaceAll).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + name})
		if err != nil {
			u.cp.Term.PrintLine(ui.Printable("Warning: the RoleBindings of deleted teams were not searched: " + err.Error()))
			break
		}

		for _, binding := range list.Items {
			n := core.Namespace{Cluster: reached, Name: binding.Namespace}
			if searched[n.Name] || slices.ContainsFunc(teams, func(t team.Team) bool { return t.Namespace.Contains(n) }) {
				continue
			}
			searched[n.Name] = true

			// The team may only be hidden from the user, so a subject that also represents others must stay.
			others := slices.Concat(slices.Collect(maps.Values(access.AliasesOf(&binding)))...)
			others = slices.DeleteFunc(others, func(member string) bool { return member == u.principal })
			failures = errors.Join(failures, u.explain(n, u.unbind(ctx, cluster, n.Name, others, false)))
		}
	}
	return failures
}

// explain adds the consequence and the next step to the error of a namespace, which may be nil.
func (u *unbinder) explain(n core.Namespace, err error) error {
	if err == nil {
		return nil
	}

	nextStep := "In that cluster, run"
	if u.allTeams {
		nextStep = "Repeat this command with the --kube-context of that cluster's administrator, or run"
	}
	return fmt.Errorf("%s may still read the Secrets of namespace %s: %w. %s: kubectl -n %s edit rolebinding %s %s",
		u.principal, n, err, nextStep, n.Name, access.KindsBinding, access.EditBinding)
}

// connect returns the cluster of the user's kubeconfig, and its name.
func (u *unbinder) connect(ctx context.Context) (kubernetes.Interface, string, error) {
	clients, name, err := cmdutil.RequesterClients(ctx, u.f, u.cp, &u.flags, core.LocalCluster)
	if err != nil {
		return nil, "", err
	}
	typed, err := clients.Typed()
	return typed, name, err
}

// unbind changes the RoleBindings of a namespace. If one is expected but missing, the kubeconfig may lead to another cluster.
func (u *unbinder) unbind(ctx context.Context, cluster kubernetes.Interface, namespace string, members []string, expected bool) error {
	bindings, found := cluster.RbacV1().RoleBindings(namespace), false
	var undecided []string
	for _, name := range []string{access.EditBinding, access.KindsBinding} {
		binding, err := bindings.Get(ctx, name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			continue
		} else if err != nil {
			return err
		}

		found = true
		before := len(binding.Subjects)
		undecided = append(undecided, access.Unbind(binding, u.principal, members)...)
		if len(binding.Subjects) == before {
			continue
		}
		if _, err := bindings.Update(ctx, binding, metav1.UpdateOptions{}); err != nil {
			return err
		}
		u.changed++
	}

	slices.Sort(undecided)
	switch {
	case len(undecided) > 0:
		return fmt.Errorf("it shares the subjects %s with other members", strings.Join(slices.Compact(undecided), ", "))
	case expected && !found:
		return errors.New("the kubeconfig's cluster does not have the team's RoleBindings")
	}
	return nil
}
