package cmdutil

import (
	"context"
	"fmt"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// maxOutsiders limits the warnings of [ControlPlane.warnOfConnections].
const maxOutsiders = 10

// warnOfOutsiders names the resources that a deletion leaves behind although they use one that it deletes.
func (cp *ControlPlane) warnOfOutsiders(ctx context.Context, what string, members []arm.Resource) error {
	return cp.warnOfConnections(ctx, what, members, func(user, used string) string {
		return fmt.Sprintf("%s is not part of %s, and uses its %s", cp.Names.Title(ctx, user, ""), what,
			cp.Names.Title(ctx, used, ui.GroupFromID(used)))
	})
}

// WarnOfUsers names the object that still asks for a resource that is about to be deleted, and the resources that connect to it.
func (cp *ControlPlane) WarnOfUsers(ctx context.Context, r *arm.Resource, what string) error {
	if o := r.Owner; o != nil && r.Tags[radapp.TagRetained] == "" {
		cp.Term.PrintLine(ui.Printable(fmt.Sprintf("Warning: if %s %s/%s still exists, it will create %s again, empty.",
			o.Kind, o.Namespace, o.Name, what)))
	}
	return cp.warnOfConnections(ctx, what, []arm.Resource{*r}, func(user, _ string) string {
		return cp.Names.Title(ctx, user, "") + " uses " + what
	})
}

// warnOfConnections describes the connections that lead from other resources to one of members.
func (cp *ControlPlane) warnOfConnections(
	ctx context.Context, what string, members []arm.Resource, describe func(user, used string) string,
) error {
	cp.WarnOfUses(ctx, members)

	g, err := cp.API.Graph(ctx, resolve.Plane, setup.CoreVersion, false)
	if err != nil && ctx.Err() == nil {
		cp.Term.PrintLine(ui.Printable(fmt.Sprintf("Warning: cannot tell whether other resources use %s: %v", what, err)))
		return nil
	}
	deleted := map[string]bool{}
	for _, m := range members {
		deleted[strings.ToLower(m.ID)] = true
	}
	count := 0
	for _, r := range g.Resources {
		for _, c := range r.Connections {
			if c.Direction != "Outbound" || deleted[strings.ToLower(r.ID)] || !deleted[strings.ToLower(c.ID)] || isParent(c.ID) {
				continue
			}
			if count++; count <= maxOutsiders {
				cp.Term.PrintLine(ui.Printable("Warning: " + describe(r.ID, c.ID) + "."))
			}
		}
	}
	if count > maxOutsiders {
		cp.Term.PrintLine(fmt.Sprintf("Warning: there are %d more such connections (see radial graph).", count-maxOutsiders))
	}
	return err
}

// isParent reports whether an id is that of an application or an environment, whose members a cascade deletes in any group.
func isParent(id string) bool {
	p, err := core.ParseID(id)
	return err == nil && (core.IsApplication(p.Type()) || core.IsEnvironment(p.Type()))
}
