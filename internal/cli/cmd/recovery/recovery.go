// Package recovery implements radial recovery.
package recovery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/stack"
)

// NewCommand returns radial recovery.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "recovery", Short: "Bring back the data of deleted resources and stacks",
		Example: `  radial recovery list
  radial recovery undelete orders -e production`,
		Long: `The volumes of a resource or a stack are kept for the recovery window of its environment after
their PVCs are deleted, by Radial or by anybody else. The volumes that were lost together are
listed as one set of deleted data, with the request and the passwords that belong to them.
ENTRY is the name in that column of radial recovery list.

Deleted data may be outside the cluster instead. That runs, and costs money, until its
window ends.`,
	}
	c.AddCommand(list(f), undelete(f), purge(f), forget(f), abandoned(f), acknowledge(f))
	return c
}

// filter has the flags that select entries. An entry does not record its application.
type filter struct {
	resolve.Filter
	// verb is the name of the command.
	verb string
	// skipsSpares lets the name of a resource mean its other entry, if an earlier undeletion has left one with only replicas.
	skipsSpares bool
	// skipsDisplaced keeps it from meaning the data that has made way for an undeletion.
	skipsDisplaced bool
	// terminating lets a name also mean a database that still runs on a deleted PVC.
	terminating terminating
}

func (s *filter) addFlags(f *cmdutil.Factory, c *cobra.Command) {
	s.verb = c.Name()
	f.GroupFlag(c, &s.Group, "resource group (default: all groups)")
	f.NamespaceFlag(c, &s.Namespace, "namespace of the Recipe or of its volumes (default: all namespaces)")
	f.EnvironmentFlag(c, &s.Environment, "environment (default: all for a list or an ENTRY, and otherwise the current one)")
}

// locate returns where the resource of an entry was.
func locate(e arm.DeletedResource) resolve.Resource {
	r := resolve.Resource{Resource: &arm.Resource{Name: e.Name}}
	r.ParsedID, _ = core.ParseID(e.ResourceID) // An invalid id is in no group.
	if e.Environment != "" {
		r.Environments = []string{e.Environment}
	}
	return r
}

// entries returns the selected entries, the newest first. Their groups and environments may be gone.
func (s filter) entries(ctx context.Context, cp *cmdutil.ControlPlane) (arm.DeletedList, error) {
	all, err := cp.API.Deleted(ctx, core.ID{})
	for _, cluster := range all.Unreachable {
		cp.Term.PrintLine(ui.Printable("Warning: the volumes in cluster " + cluster + " are left out, because it does not answer."))
	}
	all.Value = slices.DeleteFunc(all.Value, func(e arm.DeletedResource) bool { return !s.mayAllow(e) })
	return all, err
}

// mayAllow reports whether the flags select an entry. One without a record may be of any environment.
func (s filter) mayAllow(e arm.DeletedResource) bool {
	wasRequestedThere := e.Owner != nil && e.Owner.Namespace == s.Namespace
	hasVolumeThere := slices.ContainsFunc(e.Volumes, func(v arm.DeletedVolume) bool { return v.Namespace == s.Namespace })
	if s.Namespace != "" && !wasRequestedThere && !hasVolumeThere {
		return false
	}
	if e.RecordLost {
		s.Environment = ""
	}
	return s.Allows(locate(e))
}

// certainEntries is like [filter.entries], but keeps to the current environment, and leaves out what may be of another.
func (s filter) certainEntries(ctx context.Context, cp *cmdutil.ControlPlane) (certain []arm.DeletedResource, _ error) {
	current, err := cp.Names.ImpliedEnvironment(s.Filter)
	if err != nil {
		return nil, err
	}
	if current != "" && !cp.Names.AllEnvironments {
		s.Environment = current
		cp.Names.Choose(current)
		cp.Term.PrintLine("Using environment " + ui.NameFromID(current) + ". For the deleted data of the others too, add --all-environments.")
	}

	all, err := s.entries(ctx, cp)
	for _, e := range all.Value {
		if s.Allows(locate(e)) {
			certain = append(certain, e)
		} else {
			cp.Term.PrintLine(ui.Printable("Warning: deleted data " + e.Name + " is left out, because its environment is not known."))
		}
	}
	return certain, err
}

// find returns the entry of a name, or else the only entry of a resource.
func (s filter) find(ctx context.Context, cp *cmdutil.ControlPlane, args []string) (none arm.DeletedResource, _ error) {
	ref, err := resolve.Parse(args...)
	if err != nil {
		return none, err
	}
	all, err := s.entries(ctx, cp)
	if err != nil {
		return none, err
	}
	byName := map[string]arm.DeletedResource{}
	var found []resolve.Resource
	for _, e := range s.terminating.addTo(all.Value) {
		byName[e.Name] = e
		if ref.Matches(e.ResourceID) && s.Allows(locate(e)) && !s.terminating.outranks(e) {
			found = append(found, locate(e))
		}
	}
	if e, ok := byName[args[0]]; ok && len(args) == 1 {
		return e, nil
	}
	if ref.ID.IsZero() {
		found, err = cp.Names.PreferCurrent(s.Filter, "deleted resource", found)
	}
	if s.skipsSpares {
		found = withoutSpares(found, byName)
	}
	displaced := slices.IndexFunc(found, func(r resolve.Resource) bool {
		return s.skipsDisplaced && byName[r.Name].Displaced && !s.terminating.restarts(byName[r.Name])
	})
	if displaced >= 0 && len(found) > 1 && !byName[found[0].Name].Displaced { // The resource has lost data again since.
		found, displaced = slices.DeleteFunc(found, func(r resolve.Resource) bool { return byName[r.Name].Displaced }), -1
	}

	switch {
	case err != nil:
		return none, err
	case displaced >= 0 && len(found) == 1:
		return none, core.Errorf(core.CodeConflict, "%q has been undeleted already. To get the data that has made way for that, "+
			"run `radial recovery undelete %s`", ref.Name, found[0].Name)
	case len(found) == 0:
		return none, s.notFound(ref, all.Restricted)
	case len(found) == 1:
		return byName[found[0].Name], nil
	}
	var choices []string
	for _, r := range found {
		choices = append(choices, fmt.Sprintf("`radial recovery "+s.verb+" %s` (group %s, created %s, deleted %s)",
			r.Name, r.ParsedID.Group(), ui.FormatTime(byName[r.Name].CreateTime), ui.FormatTime(byName[r.Name].DeleteTime)))
	}
	return none, exit.Usagef("%q has several sets of deleted data: name one of them with %s", ref.Name, strings.Join(choices, " or "))
}

// withoutSpares leaves out each entry that has only the volumes of replicas, if another may have the primary that they belonged to.
// The entry of an empty successor does not count, so that repeating an undeletion does not bring that back.
func withoutSpares(found []resolve.Resource, byName map[string]arm.DeletedResource) []resolve.Resource {
	hasMore := func(r resolve.Resource) bool {
		return slices.ContainsFunc(byName[r.Name].Volumes, func(v arm.DeletedVolume) bool { return !v.Spare })
	}
	return slices.DeleteFunc(slices.Clone(found), func(r resolve.Resource) bool {
		continues := func(other resolve.Resource) bool {
			return other.ParsedID.Equal(r.ParsedID) && hasMore(other) && !byName[other.Name].CreateTime.After(byName[r.Name].DeleteTime)
		}
		return !hasMore(r) && slices.ContainsFunc(found, continues)
	})
}

func completeEntries(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	return cmdutil.FromServer(r, func(cp *cmdutil.ControlPlane) ([]arm.DeletedResource, error) {
		all, err := cp.API.Deleted(ctx, core.ID{})
		return all.Value, err
	}, func(e arm.DeletedResource) string { return e.Name + "\t" + describe(e) })
}

func describe(e arm.DeletedResource) string {
	switch {
	case e.Outside == nil:
	case e.Outside.Forgotten:
		return "the state and the passwords of the forgotten " + resourceOf(e)
	default:
		return objectsOf(e) + " of " + resourceOf(e)
	}
	return fmt.Sprintf("%s (%s) of %s", ui.Pluralize(len(e.Volumes), "volume"), ui.FormatBytes(e.Bytes), resourceOf(e))
}

func objectsOf(e arm.DeletedResource) string {
	return core.Truncate(strings.Join(e.Outside.Objects, ", "), 300)
}

// resourceOf names the resource of an entry with its group and environment.
func resourceOf(e arm.DeletedResource) string {
	if e.Environment == "" {
		return ui.Describe(e.ResourceID, "")
	}
	return ui.Describe(e.ResourceID, "") + " of environment " + ui.NameFromID(e.Environment)
}

func environmentName(id string) string { return cmp.Or(ui.NameFromID(id), resolve.NoEnvironment) }

// askAnOwner is for a user who may not see every entry. It must not depend on whether there is one, which may be another team's.
const askAnOwner = "After a namespace, a team or a resource group was deleted, only an Owner of the environment sees its data: " +
	"ask one to run `radial recovery list`"

func list(f *cmdutil.Factory) *cobra.Command {
	var in filter
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the data that can be brought back", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			visible, err := in.entries(ctx, cp)
			if err != nil {
				return err
			}
			all := visible.Value
			t := ui.NewTable("ENTRY", "RESOURCE", "ENVIRONMENT", "SIZE", "DELETED", "KEPT UNTIL", "CREATED").WithWide("GROUP", "CLAIMS", "RECIPE")
			t.Empty = "Nothing can be recovered."
			if visible.Restricted {
				t.Empty = "You may see no data that can be recovered."
			}
			names := []string{}
			for _, e := range all {
				until := ui.FormatTime(e.PurgeTime)
				if e.KeptBecause != "" {
					until = "see below"
				} else if e.PurgeTime.IsZero() {
					until = "radial recovery purge " + e.Name
				}
				var claims []string
				for _, v := range e.Volumes {
					claims = append(claims, v.Namespace+"/"+v.Claim)
				}
				size := ui.FormatBytes(e.Bytes)
				if e.Outside != nil {
					size = "-"
				}
				t.Add(e.Name, ui.NameAndType(e.ResourceID), environmentName(e.Environment), size, ui.FormatTime(e.DeleteTime),
					until, ui.FormatTime(e.CreateTime), ui.GroupFromID(e.ResourceID), strings.Join(claims, ","), e.Recipe)
				names = append(names, e.Name)
			}
			if err := f.Term.Show(ui.View{Data: ui.OrEmpty(all), Table: t, Names: names}); err != nil {
				return err
			}
			if f.Term.PrintsData() {
				return nil
			}
			if len(all) > 0 {
				for _, line := range summarize(all) {
					f.Term.PrintLine(ui.Printable(line))
				}
			}
			if visible.Restricted {
				f.Term.PrintLine(askAnOwner + ".")
			}
			return in.warnOfTerminating(ctx, cp)
		}),
	}
	in.addFlags(f, c)
	return c
}

// summarize returns the lines that follow the table of entries.
func summarize(entries []arm.DeletedResource) []string {
	var total int64
	var offer, unlimited string
	var obstacles []string
	for _, e := range entries {
		total += e.Bytes
		obstacles = append(obstacles, remarksOn(e)...)
		if e.PurgeTime.IsZero() && e.KeptBecause == "" {
			unlimited = " Those without a time stay until you purge them."
		}
		if e.CannotUndelete == "" {
			offer = " Bring data back with radial recovery undelete ENTRY."
		} else {
			obstacles = append(obstacles, fmt.Sprintf("Deleted data %s cannot be undeleted, because %s.", e.Name, e.CannotUndelete))
		}
	}

	var size string
	if slices.ContainsFunc(entries, func(e arm.DeletedResource) bool { return e.Outside == nil }) {
		size = "Total: " + ui.FormatBytes(total) + "."
	}
	return append([]string{strings.TrimSpace(size + offer + unlimited)}, obstacles...)
}

// remarksOn says whether an entry expires soon or not at all, and what becomes of its data outside the cluster.
func remarksOn(e arm.DeletedResource) (lines []string) {
	if e.KeptBecause != "" {
		lines = append(lines, fmt.Sprintf("Deleted data %s does not expire, because %s.", e.Name, e.KeptBecause))
	}
	if e.Expiring || e.ExpiresSoon {
		lines = append(lines, fmt.Sprintf("Deleted data %s was in use, and is destroyed within a day.", e.Name))
	}

	switch {
	case e.Outside == nil:
	case e.Outside.Forgotten:
		lines = append(lines,
			fmt.Sprintf("Deleted data %s keeps only a state with passwords: Radial never destroys %s.", e.Name, objectsOf(e)))
	case e.Outside.Failure != "":
		lines = append(lines,
			fmt.Sprintf("Deleted data %s still runs and costs money, and destroying it has failed: %s", e.Name, e.Outside.Failure))
	default:
		lines = append(lines, fmt.Sprintf("Deleted data %s still runs and costs money: %s.", e.Name, objectsOf(e)))
	}
	return lines
}

func undelete(f *cmdutil.Factory) *cobra.Command {
	var in filter
	var yes bool
	var volumes []string
	c := &cobra.Command{
		Use: "undelete ENTRY | RESOURCE", Aliases: []string{"restore"}, Short: "Bring back a resource or a stack with its data",
		Long: `Bring back deleted data with its passwords, and provision its resource again.

If a resource of that name exists, its pods are stopped and its volumes enter the recovery window
in turn. A resource that a Recipe or a stack declares keeps its present properties.

A database that still runs on a deleted PVC is not listed yet: name its resource. Radial checks
that all its volumes will be kept, stops it, and starts it on a new PVC for the same volume.

Of a CloudNativePG cluster, only the primary's volumes return. If a PVC has several kept volumes,
or Radial cannot tell which an operator needs, it lists them for you to choose with --volume.`,
		Example: "  radial recovery undelete db", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeEntries),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			in.skipsSpares, in.skipsDisplaced = len(volumes) == 0, true
			var err error
			if in.terminating, err = listTerminating(ctx, cp); err != nil {
				return err
			}
			inNamespace, err := cp.Names.Concerns(ctx, resolve.Filter{Namespace: in.Namespace})
			if err != nil {
				return err
			}
			in.terminating = slices.DeleteFunc(in.terminating, func(t arm.Finding) bool { return !inNamespace(t.Subject.ID) })
			e, err := in.find(ctx, cp, args)
			if err != nil {
				return err
			}
			if in.terminating.restarts(e) && len(volumes) == 0 {
				return restart(ctx, cp, e, yes)
			}

			onlyManages := e.Outside != nil && strings.EqualFold(locate(e).ParsedID.Type(), stack.Type)
			restarts := e.Exists && !onlyManages
			if restarts && f.Term.Interactive { // It loses nothing, so a script needs no flag.
				if err := f.Term.Confirm(yes, resourceOf(e)+" exists. Restart it with the recovered data?"); err != nil {
					return err
				}
			}
			if err := bringBack(ctx, cp, e, volumes); err != nil {
				return err
			}
			if onlyManages {
				f.Term.PrintLine("The stack manages it again. Declare it in the template, or the next update deletes it again.")
			}
			if restarts {
				f.Term.PrintLine("The passwords may have changed. Run kubectl rollout restart for workloads that read them without a connection.")
			}
			return f.Term.ShowNamed(e.ResourceID, e, "Brought back %s.", describeReturned(e, volumes))
		}),
	}
	c.Flags().StringSliceVar(&volumes, "volume", nil, "the `name` of a volume to bring back, if there is a choice; may be repeated")
	in.addFlags(f, c)
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

// describeReturned describes what an undeletion has brought back.
func describeReturned(e arm.DeletedResource, named []string) string {
	switch {
	case len(named) > 0:
		return resourceOf(e) + " with volume " + strings.Join(named, ", ")
	case slices.ContainsFunc(e.Volumes, func(v arm.DeletedVolume) bool { return v.Spare }):
		return resourceOf(e) + " from its primary. The volumes of its replicas stay in deleted data " + e.Name
	}
	return describe(e)
}

// bringBack runs an undeletion, and prints what its log says about claims.
func bringBack(ctx context.Context, cp *cmdutil.ControlPlane, e arm.DeletedResource, volumes []string) error {
	name, err := cp.StartInTurn(ctx, locate(e).ParsedID, func() (string, error) { return cp.API.Undelete(ctx, e.Name, volumes...) })
	if err != nil {
		return err
	}
	op, err := cp.AwaitOperation(ctx, "undeleting "+ui.NameAndType(e.ResourceID), name)
	if err != nil {
		return err
	}
	if core.State(op.Status) != core.StateSucceeded {
		reason := "it was canceled"
		if op.Error != nil {
			reason = op.Error.Message
		}
		return fmt.Errorf("the undeletion has not succeeded: %s (see radial operation logs %s)", reason, name)
	}
	messages, err := cp.API.Messages(ctx, name, 0, false)
	if err != nil {
		cp.Term.PrintLine(ui.Printable(fmt.Sprintf("Warning: cannot read the warnings of the undeletion (see radial operation logs %s): %v",
			name, err)))
	}
	for _, m := range messages {
		if warning := step.LineOf(m).WarningText(); warning != "" {
			cp.Term.PrintLine(ui.Printable("Warning: " + warning))
		}
	}
	return nil
}
