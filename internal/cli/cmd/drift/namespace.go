package drift

import (
	"cmp"
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
)

// isForNamespace reports whether the command is about all resources of a namespace. The server knows no such scope.
func (o *options) isForNamespace(args []string) bool { return len(args) == 0 && o.Namespace != "" }

// listInNamespace shows the reports of the resources that pass the flags.
func (o *options) listInNamespace(ctx context.Context, cp *cmdutil.ControlPlane) error {
	concerns, err := cp.Names.Concerns(ctx, o.Filter)
	if err != nil {
		return err
	}
	list, err := cp.API.DriftAndUnchecked(ctx, core.ID{})
	if err != nil {
		return err
	}

	reports := slices.DeleteFunc(list.Value, func(r arm.DriftReport) bool { return !concerns(r.ID) })
	return o.show(cp.Term, ui.OrEmpty(reports), reports, "No drift has been found in namespace "+o.Namespace+".")
}

// eachInNamespace checks or repairs each resource that passes the flags, and shows the reports. A command that changes something keeps
// to the current environment.
func (o *options) eachInNamespace(
	ctx context.Context, cp *cmdutil.ControlPlane, do func(core.ID) (arm.DriftReport, error),
) (reports []arm.DriftReport, _ error) {
	filter := o.Filter
	current, err := cp.Names.ImpliedEnvironment(filter)
	if err != nil {
		return nil, err
	}
	if !cp.Names.AllEnvironments {
		filter.Environment = cmp.Or(filter.Environment, current)
	}
	all, err := cp.Names.ListMembers(ctx, filter)
	if err != nil {
		return nil, err
	}

	for _, r := range all {
		if resolve.KindOf(r.Type) != resolve.Member || graph.IsAdministrative(r.Type) {
			continue
		}
		id, _ := core.ParseID(r.ID) // The server has formatted it.
		report, err := do(id)
		if err != nil {
			return nil, err
		}
		reports = append(reports, report)
	}
	if len(reports) == 0 {
		return nil, core.Errorf(core.CodeNotFound, "namespace %s has no resource that you may read in %s",
			o.Namespace, cmp.Or(filter.String(), "any environment"))
	}
	return reports, o.show(cp.Term, reports, reports, "Namespace "+o.Namespace+" has no drift.")
}
