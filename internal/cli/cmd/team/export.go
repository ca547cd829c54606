package team

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	teams "github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
)

func teamExport(f *cmdutil.Factory) *cobra.Command {
	var s selection
	var cluster cmdutil.KubernetesFlags
	var kubernetes bool
	c := &cobra.Command{
		Use: "export NAME", Short: "Print a team as files for Git", Args: cobra.ExactArgs(1),
		ValidArgsFunction: f.CompleteArgs(completeTeams),
		Example: `  radial team export billing -e production > billing.bicep
  radial team export billing -e production --kubernetes > billing.yaml
  radial stack apply team -f billing.bicep -g production-billing`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			found, err := s.find(ctx, cp, args[0])
			if err != nil {
				return err
			}
			if len(found) > 1 && s == (selection{}) {
				if s.environment, err = cp.Names.CurrentEnvironment(); err != nil {
					return err
				}
				if found, err = s.find(ctx, cp, args[0]); err != nil {
					return err
				}
			}
			if len(found) > 1 {
				var groups []string
				for _, t := range found {
					groups = append(groups, "-g "+t.ID.Group())
				}
				return exit.Usagef("team %q is in %d groups, and each needs a file: add %s", args[0], len(found), strings.Join(groups, " or "))
			}

			if kubernetes {
				return exportManifests(ctx, f, cp, &cluster, found[0])
			}
			file := bicepOf(found[0])
			return f.Term.Show(ui.View{Data: map[string]string{"bicep": file}, Text: file})
		}),
	}
	s.addFlags(f, c)
	c.Flags().BoolVar(&kubernetes, "kubernetes", false, "print the team's namespace, Role and RoleBindings as YAML, instead of its Bicep")
	cluster.Add(f, c)
	return c
}

// bicepOf returns the file that declares a team.
func bicepOf(t teams.Team) string {
	var b strings.Builder
	p, stack := t.Properties, "team"
	namespace := "namespace: " + syntax.Quote(p.Namespace)
	if t.IsPrefix() { // Its group has other teams too, which one stack would replace.
		stack, namespace = "team-"+t.ID.Name(), "namespacePrefix: "+syntax.Quote(p.NamespacePrefix)
	}

	fmt.Fprintf(&b, "// Apply this file to the team's group: radial stack apply %s -f FILE -g %s\nextension radius\n\n", stack, t.ID.Group())
	fmt.Fprintf(&b, "resource team '%s@%s' = {\n  name: %s\n  properties: {\n", arm.TeamType, arm.TeamAPIVersion, syntax.Quote(t.ID.Name()))
	fmt.Fprintf(&b, "    environmentId: %s\n    %s\n", syntax.Quote(p.EnvironmentID), namespace)
	if p.Application != "" {
		fmt.Fprintf(&b, "    applicationName: %s\n", syntax.Quote(p.Application))
	}
	if p.OwnEnvironment {
		b.WriteString("    ownEnvironment: true\n")
	}
	if p.InheritsDeletedData {
		b.WriteString("    inheritsDeletedData: true // Remove this before the file is used for another team.\n")
	}

	if !t.IsPrefix() {
		b.WriteString("    // Change the RoleBindings too, which radial team export --kubernetes prints.\n")
	}
	b.WriteString("    members: [\n")
	for _, member := range p.Members {
		fmt.Fprintf(&b, "      %s\n", syntax.Quote(member))
	}
	b.WriteString("    ]\n  }\n}\n")
	return b.String()
}

// exportManifests prints what a team has in Kubernetes. Only the cluster knows the names that --kube-member has given to its members.
func exportManifests(
	ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, flags *cmdutil.KubernetesFlags, t teams.Team,
) error {
	if t.IsPrefix() {
		return exit.Usagef("team %q has a prefix, and so nothing in Kubernetes: leave out --kubernetes", t.ID.Name())
	}
	all, err := access.ListTeams(ctx, cp.Names)
	if err != nil {
		return err
	}

	p := &planner{cp: cp}
	if p.clients, err = cmdutil.EnvironmentClients(ctx, f, cp, flags, t.Namespace.Cluster); err == nil {
		err = p.readNamespace(ctx, t.Namespace.Name)
	}
	if err != nil {
		p.existing = existing{}
		f.Term.PrintLine(ui.Printable("Warning: the file names the members as Radial does, because the cluster cannot be read: " + err.Error()))
	}

	// Any tenant with an environment can write a team that names this namespace.
	all = slices.DeleteFunc(all, func(other teams.Team) bool { return !other.Environment.Scope().Equal(t.Environment.Scope()) })
	p.takeNames(t)
	p.takeMembers(access.MembersIn(t.Namespace, all))
	if p.storedBinding != nil {
		if others := access.Outsiders(p.storedBinding, access.KubernetesNames(p.storedBinding, p.members)); len(others) > 0 {
			f.Term.PrintLine(ui.Printable("Warning: applying the file unbinds those who are not members: " + strings.Join(others, ", ")))
		}
	}

	file, err := p.manifests()
	if err != nil {
		return err
	}
	return f.Term.Show(ui.View{Data: map[string]string{"kubernetes": file}, Text: file})
}

// manifests returns the team's objects as YAML. A namespace that radial team create has set up keeps the annotations that it has.
func (p *planner) manifests() (string, error) {
	namespace := p.newNamespace()
	if stored := p.storedNamespace; stored != nil && stored.Labels[access.TeamKey] == p.name {
		for _, key := range []string{radapp.AnnotationFixedEnvironment, radapp.AnnotationDefaultApplication, envsettings.GroupsAnnotation} {
			delete(namespace.Annotations, key)
			if value, ok := stored.Annotations[key]; ok {
				namespace.Annotations[key] = value
			}
		}
	}
	// Removing the team from Git must not delete its databases.
	namespace.Annotations["argocd.argoproj.io/sync-options"] = "Prune=false,Delete=false"
	namespace.Annotations["kustomize.toolkit.fluxcd.io/prune"] = "disabled"
	namespace.Annotations["helm.sh/resource-policy"] = "keep"

	var documents []string
	metadata := metav1.PartialObjectMetadata{TypeMeta: namespace.TypeMeta, ObjectMeta: namespace.ObjectMeta}
	for _, object := range []any{metadata, p.newRole(), p.newBinding(access.KindsBinding), p.newBinding(access.EditBinding)} {
		text, err := yaml.Marshal(object)
		if err != nil {
			return "", err
		}
		documents = append(documents, string(text))
	}
	return strings.Join(documents, "---\n"), nil
}
