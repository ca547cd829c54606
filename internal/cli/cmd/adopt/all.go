package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/cli/adopt"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
)

// This file adopts all namespaces of a cluster.

// clusterResult is the output of radial adopt --all-namespaces.
type clusterResult struct {
	adopt.Inventory
	Namespaces []namespaceProposal `json:"namespaces"`
	Skipped    []skippedNamespace  `json:"skipped"`
	outcome
}

type namespaceProposal struct {
	*adopt.Proposal
	Environment string `json:"environment"`
}

type skippedNamespace struct {
	Namespace string `json:"namespace"`
	Reason    string `json:"reason"`
}

func (o *adoptOptions) runAll(ctx context.Context, f *cmdutil.Factory) error {
	cluster, err := newAdoptCluster(&o.cluster)
	if err != nil {
		return err
	}
	r, err := o.proposeAll(ctx, f, cluster)
	if err != nil {
		return err
	}

	changes, namespaces := r.pending()
	text := r.text()
	if !o.dryRun && changes > 0 {
		if cluster.notInstalled {
			return errNotInstalled
		}
		if !o.yes {
			fmt.Fprint(f.Term.Err, ui.Printable(text))
			text = ""
		}
		question := fmt.Sprintf("Write %s in %s?", ui.Pluralize(changes, "object"), ui.Pluralize(namespaces, "namespace"))
		if err := f.Term.Confirm(o.yes, question); err != nil {
			return err
		}
		r.write(ctx, cluster)
	}

	if err := f.Term.Show(ui.View{Data: r, Text: text + r.summary()}); err != nil {
		return err
	}
	return cmp.Or(ctx.Err(), r.incomplete())
}

// proposeAll makes a proposal for each namespace other than the system's. The inventory also has those that cannot be adopted.
func (o *adoptOptions) proposeAll(ctx context.Context, f *cmdutil.Factory, cluster *adoptCluster) (*clusterResult, error) {
	objects, all, err := cluster.readAll(ctx)
	if err != nil {
		return nil, err
	}
	plane, err := o.readPlane(ctx, f, cluster)
	if err != nil {
		return nil, err
	}

	r := &clusterResult{Namespaces: []namespaceProposal{}, Skipped: []skippedNamespace{}, outcome: outcome{DryRun: o.dryRun}}
	var proposals []*adopt.Proposal
	for _, object := range objects {
		ns := all[object.Name]
		if !slices.ContainsFunc(ns.Workloads, o.Selects) && len(ns.Recipes) == 0 {
			continue
		}
		if isSystem(ns) {
			r.Skipped = append(r.Skipped, skippedNamespace{ns.Name, "it is a system namespace; to adopt it anyway, use -n"})
			continue
		}

		options, environment := plane.optionsFor(&object, o.Options)
		ns.Neighbors = all
		ns.TeamApplication, ns.PinnedEnvironment = suppliedApplication(&object), pinnedEnvironment(&object)
		if err := cluster.readData(ctx, &ns, options); err != nil {
			return nil, err
		}
		p := adopt.Propose(ns, options)
		proposals = append(proposals, p)

		if reason := plane.obstacle(&object, environment); reason != "" {
			r.Skipped = append(r.Skipped, skippedNamespace{ns.Name, reason})
		} else {
			r.Namespaces = append(r.Namespaces, namespaceProposal{p, cmp.Or(environment, setup.DefaultName)})
		}
	}

	notes := cluster.unsupportedNotes(ctx, corev1.NamespaceAll)
	for _, p := range r.Namespaces {
		p.Notes = append(p.Notes, notes[p.Namespace]...)
	}
	slices.Sort(cluster.unread)
	r.Inventory, r.Unread = adopt.TakeInventory(proposals), ui.OrEmpty(cluster.unread)
	r.Failures = []string{}
	return r, nil
}

// pending returns the number of objects to write, and of the namespaces that have them.
func (r *clusterResult) pending() (changes, namespaces int) {
	for _, p := range r.Namespaces {
		if n := p.Changes(); n > 0 {
			changes += n
			namespaces++
		}
	}
	return changes, namespaces
}

func (r *clusterResult) write(ctx context.Context, cluster *adoptCluster) {
	for _, p := range r.Namespaces {
		if ctx.Err() != nil {
			return
		}

		changed, failures := cluster.write(ctx, p.Proposal)
		r.Changed += changed
		for _, failure := range failures {
			r.Failures = append(r.Failures, "namespace "+p.Namespace+": "+failure)
		}
	}
}

// text describes the inventory and the proposals.
func (r *clusterResult) text() string {
	databases := ui.NewTable("DATABASE", "NAMESPACE", "SERVER", "CLIENTS")
	for _, d := range r.Databases {
		addClients(&databases, d.Clients, d.Technology, cmp.Or(d.Namespace, "-"), d.Name)
	}
	hosts := ui.NewTable("EXTERNAL HOST", "CLIENTS")
	for _, h := range r.ExternalHosts {
		addClients(&hosts, h.Clients, h.Host)
	}

	namespaces := ui.NewTable("NAMESPACE", "APPLICATION", "ENVIRONMENT", "WORKLOADS", "RECIPES", "TO WRITE")
	var notes, obsolete, skipped []string
	for _, p := range r.Namespaces {
		applications := map[string]bool{}
		for _, a := range p.Workloads {
			applications[ui.NameFromID(a.Application)] = true
		}
		namespaces.Add(p.Namespace, strings.Join(slices.Sorted(maps.Keys(applications)), ","), ui.NameFromID(p.Environment),
			fmt.Sprint(len(p.Workloads)), fmt.Sprint(len(p.Recipes)), fmt.Sprint(p.Changes()))

		for _, note := range p.Notes {
			notes = append(notes, p.Namespace+": "+note)
		}
		for _, o := range p.Obsolete {
			obsolete = append(obsolete, p.Namespace+": "+o.String())
		}
	}
	for _, s := range r.Skipped {
		skipped = append(skipped, s.Namespace+": "+s.Reason)
	}

	var b strings.Builder
	for _, table := range []ui.Table{databases, hosts, namespaces} {
		if len(table.Rows) > 0 {
			b.WriteString(table.String() + "\n")
		}
	}
	return b.String() + bulletSection("Skipped namespaces", skipped) + bulletSection("Notes", notes) +
		bulletSection(obsoleteTitle, obsolete) + bulletSection("Could not read", r.Unread)
}

// addClients adds a row for each client. Only the first has the other cells.
func addClients(table *ui.Table, clients []adopt.Client, cells ...string) {
	if len(clients) == 0 {
		table.Add(append(cells, "none seen")...)
	}
	for _, c := range clients {
		text := c.Kind + " " + c.Namespace + "/" + c.Name
		if c.Database != "" {
			text += " (database " + c.Database + ")"
		}
		if c.Shared {
			text += ", perhaps: shared settings"
		}
		table.Add(append(cells, text)...)
		cells = make([]string, len(cells))
	}
}

func (r *clusterResult) summary() string {
	hasObsolete := slices.ContainsFunc(r.Namespaces, func(p namespaceProposal) bool { return len(p.Obsolete) > 0 })
	switch {
	case r.DryRun:
		return "Nothing was changed. To see the reasons for one namespace, use -n. To write the proposal, leave out --dry-run."
	case len(r.Namespaces) == 0:
		return "Found no namespace to adopt."
	case r.Changed == 0:
		return r.unchanged(hasObsolete)
	}
	return fmt.Sprintf("Wrote %s. See the result with: radial app list", ui.Pluralize(r.Changed, "object"))
}

var errNotInstalled = errors.New(
	"this cluster does not have Radial: install its chart or run radial init, or see the proposal with --dry-run")
