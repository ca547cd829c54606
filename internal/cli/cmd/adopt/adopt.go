// Package adopt implements radial adopt.
package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/radial-project/radial/internal/cli/adopt"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

type adoptOptions struct {
	adopt.Options
	cluster         cmdutil.KubernetesFlags
	selector, chart string
	all             bool
	dryRun, yes     bool
}

// adoptResult is the output of radial adopt.
type adoptResult struct {
	*adopt.Proposal
	outcome
	Patch string `json:"patch,omitempty"`
}

// outcome is what has become of a proposal.
type outcome struct {
	// Unread describes what could not be read, and Failures what could not be written.
	Unread   []string `json:"unread"`
	Failures []string `json:"failures"`
	DryRun   bool     `json:"dryRun"`
	// Changed is the number of objects or files that were written.
	Changed int `json:"changed"`
}

// incomplete returns an error if a part of the proposal could not be written.
func (o outcome) incomplete() error {
	if len(o.Failures) == 0 {
		return nil
	}
	return errors.New(strings.TrimSpace(bulletSection("the adoption is incomplete; resolve these problems and run it again", o.Failures)))
}

// unchanged is the summary of a run that has written nothing.
func (o outcome) unchanged(hasObsolete bool) string {
	switch {
	case len(o.Failures) > 0:
		return "Nothing was changed."
	case hasObsolete:
		return "There is nothing to add. Check what would no longer be proposed."
	}
	return "Everything is up to date."
}

const obsoleteTitle = "No longer proposed (this command removes nothing; change your manifests too)"

// NewCommand returns radial adopt.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var o adoptOptions
	c := &cobra.Command{
		Use: "adopt", Args: cobra.NoArgs, Annotations: cmdutil.Formats("patch"),
		Short: "Adopt the workloads of a namespace or a cluster without restarting them",
		Long: `Find the applications, connections and databases in a namespace, and add them to Radial with
annotations and Recipes. Each proposal is shown with its reason. No pod restarts, nothing is
provisioned, and secret values are neither printed nor copied. Running it again adds only what is new,
and names what it would no longer propose. A connection between workloads gets no annotation if the
server finds it by itself.

With -A, it takes all namespaces other than the system's, and asks before it writes. The application
is that of the namespace's team, or else has the namespace's name. A pinned environment or that of a
team wins over --environment. It also prints an inventory of the databases and the external hosts,
for which --dry-run needs no installation of Radial.

With --chart, the chart's templates are edited instead of the cluster. Add -o patch to print the
edits as a unified diff and change nothing.`,
		Example: `  radial adopt -n shop --dry-run
  radial adopt -n shop
  radial adopt -n shop --chart charts/shop
  radial adopt -A --dry-run`,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := o.complete(f.Term.Output); err != nil {
				return err
			}
			if err := o.useCurrentEnvironment(f); err != nil {
				return err
			}
			if o.all {
				return o.runAll(c.Context(), f)
			}
			result, err := o.run(c.Context())
			if err != nil {
				return err
			}
			return o.show(f.Term, result)
		},
	}
	o.cluster.Add(f, c)
	flags := c.Flags()
	o.cluster.AddNamespace(f, c, "namespace to adopt (default: the kubeconfig context's namespace)")
	flags.BoolVarP(&o.all, "all-namespaces", "A", false, "adopt all namespaces other than the system's")
	flags.StringVarP(&o.selector, "selector", "l", "", "adopt only the workloads that match this label selector")
	flags.StringVar(&o.Release, "release", "", "adopt only the workloads of this Helm release")
	f.ApplicationFlag(c, &o.Application, "application of newly adopted workloads (default: from labels or Helm release)")
	f.EnvironmentFlag(c, &o.Environment, "environment of newly adopted workloads (default: the current one, or \"default\")")
	flags.StringVar(&o.chart, "chart", "", "directory of a Helm chart to edit instead of the cluster")
	flags.BoolVar(&o.dryRun, "dry-run", false, "show the proposal and change nothing")
	cmdutil.ConfirmFlag(c, &o.yes)
	return c
}

// complete checks the flags and derives the other options from them.
func (o *adoptOptions) complete(output string) (err error) {
	if output == "patch" && o.chart == "" {
		return exit.Usagef("--output patch requires --chart")
	}
	if o.all && cmp.Or(o.cluster.Namespace, o.Application, o.chart) != "" {
		return exit.Usagef("--namespace, --application and --chart cannot be used with --all-namespaces")
	}
	o.dryRun = o.dryRun || output == "patch"
	for _, name := range []string{o.Application, o.Environment} {
		if len(content.IsLabelValue(name)) == 0 {
			continue
		}
		if _, err := core.ParseID(name); err != nil {
			return exit.Usagef("%q is neither a resource id nor a name of at most 63 letters, digits, dots, hyphens and underscores", name)
		}
	}
	if o.Selector, err = labels.Parse(o.selector); err != nil {
		return exit.Usagef("invalid --selector: %w", err)
	}
	return nil
}

// useCurrentEnvironment sets --environment to the current environment, unless it is given or the annotation's default.
func (o *adoptOptions) useCurrentEnvironment(f *cmdutil.Factory) error {
	cp, err := f.Connect()
	if err != nil || o.Environment != "" {
		return nil // The command needs no control plane.
	}
	current, err := cp.Names.CurrentEnvironment()
	if current == "" {
		return err
	}
	if cp.Names.Announce(current); !strings.EqualFold(ui.GroupFromID(current), setup.DefaultName) {
		o.Environment = current
	} else if name := ui.NameFromID(current); name != setup.DefaultName {
		o.Environment = name
	}
	return nil
}

func (o *adoptOptions) run(ctx context.Context) (*adoptResult, error) {
	cluster, err := newAdoptCluster(&o.cluster)
	if err != nil {
		return nil, err
	}
	ns, err := o.readNamespace(ctx, cluster)
	if err != nil {
		return nil, err
	}
	result := &adoptResult{Proposal: adopt.Propose(ns, o.Options), outcome: outcome{DryRun: o.dryRun}}
	result.Notes = append(result.Notes, cluster.unsupportedNotes(ctx, ns.Name)[ns.Name]...)
	switch {
	case o.chart != "":
		err = o.editChart(ctx, cluster, result)
	case o.dryRun:
	case cluster.notInstalled:
		err = errNotInstalled
	default:
		result.Changed, result.Failures = cluster.write(ctx, result.Proposal)
		err = ctx.Err()
	}
	slices.Sort(cluster.unread)
	result.Unread, result.Failures = ui.OrEmpty(cluster.unread), ui.OrEmpty(result.Failures)
	return result, err
}

// readNamespace reads all that the proposal for the selected namespace needs.
func (o *adoptOptions) readNamespace(ctx context.Context, cluster *adoptCluster) (ns adopt.Namespace, _ error) {
	name, err := o.cluster.SelectedNamespace()
	if err != nil {
		return ns, err
	}
	if ns, err = cluster.read(ctx, name); err != nil {
		return ns, err
	}
	if o.chart != "" {
		if o.Release, err = onlyRelease(ns, o.Options); err != nil {
			return ns, err
		}
	}
	if err := cluster.readData(ctx, &ns, o.Options); err != nil {
		return ns, err
	}
	err = cluster.readNeighbors(ctx, &ns, o.Options)
	return ns, err
}

// show prints the result, and returns an error if a part of it could not be written.
func (o *adoptOptions) show(term *ui.Terminal, r *adoptResult) (err error) {
	var obsolete []string
	for _, item := range r.Obsolete {
		obsolete = append(obsolete, item.String())
	}
	remarks := bulletSection("Notes", r.Notes) + bulletSection(obsoleteTitle, obsolete) +
		bulletSection("Services that nothing was seen to use (their clients may be elsewhere, or have the address in their images)",
			r.UnusedServices) + bulletSection("Could not read", r.Unread)
	if term.Output == "patch" {
		fmt.Fprint(term.Err, remarks)
		_, err = io.WriteString(term.Out, r.Patch)
	} else {
		err = term.Show(ui.View{Data: r, Text: proposalText(r.Proposal) + remarks + copyAdvice(r.Proposal) + r.Patch + o.summary(r)})
	}
	return cmp.Or(err, r.incomplete())
}

func (o *adoptOptions) summary(r *adoptResult) string {
	switch {
	case len(r.Workloads) == 0:
		return "Found no workloads to adopt in namespace " + r.Namespace + "."
	case r.DryRun:
		return "Nothing was changed. To write the proposal, run the command without --dry-run."
	case r.Changed == 0:
		return r.unchanged(len(r.Obsolete) > 0)
	case o.chart != "":
		return fmt.Sprintf("Wrote %s in %s. Review the changes, then run helm upgrade.", ui.Pluralize(r.Changed, "file"), o.chart)
	}
	return fmt.Sprintf("Wrote %s. See the result with: radial graph -n %s", ui.Pluralize(r.Changed, "object"), r.Namespace)
}

// proposalText describes a proposal. A plus sign marks what the cluster does not have yet.
func proposalText(p *adopt.Proposal) string {
	var b strings.Builder
	for _, a := range p.Workloads {
		fmt.Fprintf(&b, "%s\n  in application %s: %s\n", a.Object, a.Application, a.Reason)
		var shared []string
		for _, c := range a.Connections {
			if c.Shared {
				shared = append(shared, path.Join(c.Namespace, c.Name))
			} else {
				fmt.Fprintf(&b, "  uses %s %s: %s\n", c.Kind, path.Join(c.Namespace, c.Name), c.Reason)
			}
		}
		if len(shared) > 0 {
			slices.Sort(shared)
			fmt.Fprintf(&b, "  may use what its shared settings name, which gets no annotation: %s\n", strings.Join(slices.Compact(shared), ", "))
		}
		for _, host := range a.ExternalHosts {
			fmt.Fprintf(&b, "  uses the external host %s\n", host)
		}
		for _, key := range slices.Sorted(maps.Keys(a.Missing)) {
			fmt.Fprintf(&b, "  + %s: %s\n", key, a.Missing[key])
		}
		b.WriteString("\n")
	}
	for _, r := range p.Recipes {
		fmt.Fprintf(&b, "Recipe %s (%s)\n  %s\n", r.Name, r.Spec.Type, r.Reason)
		for _, key := range slices.Sorted(maps.Keys(r.Missing)) {
			fmt.Fprintf(&b, "  + %s: %s\n", key, r.Missing[key])
		}
		if r.Spec.Values != nil {
			fmt.Fprintf(&b, "  + values: %s\n", r.Spec.Values.Raw)
		}
		if from := r.Spec.ValuesFrom; from != nil {
			for _, name := range slices.Sorted(maps.Keys(from.Keys)) {
				fmt.Fprintf(&b, "  + %s: from key %s of Secret %s\n", name, from.Keys[name], from.SecretName)
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}

// copyAdvice leads from the databases that were found to ones that Radial provisions.
func copyAdvice(p *adopt.Proposal) string {
	var commands []string
	for _, r := range p.Recipes {
		if r.Exists || !dbclient.Supports(r.Spec.Type) {
			continue
		}

		command := fmt.Sprintf("radial resource copy %s NEW -n %s", r.Name, p.Namespace)
		if r.MayLackLogin {
			command += "    # first see the note about this Recipe"
		}
		commands = append(commands, command)
	}
	return bulletSection("The databases stay where they are. To move one, request another with a Recipe NEW, and copy the data", commands)
}

func bulletSection(title string, items []string) string {
	if len(items) == 0 {
		return ""
	}
	return title + ":\n  - " + strings.Join(items, "\n  - ") + "\n\n"
}
