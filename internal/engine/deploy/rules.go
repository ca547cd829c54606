package deploy

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// isStaleRefusal reports whether the error of a dry run comes from the rules or locks of a stored environment that the
// deployment may change first. The write itself, and that of a what-if, is then judged by the changed environment.
func (n *node) isStaleRefusal(err error) bool {
	return rule.RefusedByEnvironment(err) && n.followsEnvironment()
}

// BreaksRule reports whether the error of a dry run comes from rules or locks that the write will meet too.
func (n *node) BreaksRule(err error) bool {
	e, ok := errors.AsType[*core.Error](err)
	reasons := []core.Code{rule.ReasonInvalid, rule.ReasonForbidden, rule.ReasonRequired, rule.ReasonDuplicate}
	return ok && len(e.Details) > 0 && slices.Contains(reasons, e.Details[0].Code) && !n.isStaleRefusal(err)
}

// followsEnvironment reports whether the node depends on the write of an environment or a recipe pack, or on a nested deployment,
// which may have one.
func (n *node) followsEnvironment() bool {
	return n.f.parent != nil && n.f.parent.followsEnvironment() || slices.ContainsFunc(n.f.nodes, func(other *node) bool {
		t := other.res.Type
		changes := other.res.Deployment || core.IsEnvironment(t) || strings.EqualFold(t, "Radius.Core/recipePacks")
		return other != n && changes && !other.res.Existing && n.f.hasPath(n, other)
	})
}

// identified is a control plane resource of a template whose ID is known in advance.
type identified struct {
	node *node
	id   core.ID
	// live reads the stored resource, which is nil if it cannot be read.
	live func() map[string]any
}

// checkRules applies rules and locks to the resources that a dry run has left out only because they use the ID or the name of another,
// as in "application: app.id". It ignores all other errors, which the writes of the dependencies may resolve.
func (f *frame) checkRules(ctx context.Context) error {
	known := f.identifyAll(ctx)
	if len(known) == 0 {
		return nil
	}
	f.expansion.Assume(func(q template.Query) (any, bool) {
		r, ok := known[q.Resource]
		if !ok || !strings.EqualFold(q.Function, "reference") || q.Full != (q.Resource.Extension == nil) {
			return nil, false
		}
		if live := r.live(); live != nil { // The stored spelling wins.
			return template.Incomplete{"id": live["id"], "name": live["name"]}, true
		}
		return template.Incomplete{"id": r.id.String(), "name": r.id.Name()}, true
	})
	defer f.expansion.Assume(nil)
	return f.r.ForEach(ctx, len(f.nodes), func(i int) error {
		n := f.nodes[i]
		r, ok := known[n.res]
		if !ok || n.Err != nil || n.previewed || n.res.Existing || n.res.Patch {
			return nil
		}
		_, body, complete := n.controlPlaneRequest()
		if options, err := f.expansion.Options(n.res); !complete || err != nil || options.OnlyIfNotExists {
			return nil
		}
		inheritEnvironment(body, known)
		if _, err := f.r.api.Preview(ctx, r.id, n.res.APIVersion, body); n.BreaksRule(err) {
			n.Err = redact.From(ctx).Error(err)
		}
		return nil
	})
}

func (f *frame) identifyAll(ctx context.Context) map[*template.Resource]identified {
	known := map[*template.Resource]identified{}
	for _, n := range f.nodes {
		if f.r.api == nil || n.res.Uncertain || n.res.Deployment {
			continue
		}
		if id, _, _ := n.controlPlaneRequest(); !id.IsZero() {
			known[n.res] = identified{n, id, sync.OnceValue(func() map[string]any {
				live, _ := f.r.api.Get(ctx, id, n.res.APIVersion)
				return live
			})}
		}
	}
	return known
}

// controlPlaneRequest returns the ID of a control plane resource, and as much of its body as is known. The ID is zero for
// any other resource.
func (n *node) controlPlaneRequest() (id core.ID, body map[string]any, complete bool) {
	if n.res.Extension == nil {
		if n.res.ID.IsZero() {
			return id, nil, false
		}
		body, unknown, err := n.f.expansion.KnownBody(n.res)
		return n.res.ID, body, err == nil && len(unknown) == 0
	}
	dest := n.f.destinations[n.res.Extension].dest
	if dest == nil {
		return id, nil, false
	}
	plane, ok := dest.Target.(extension.ControlPlane)
	if !ok {
		return id, nil, false
	}
	props, unknown, err := n.f.expansion.Known(n.res)
	if err == nil {
		id, body, err = plane.Address(extension.Resource{Type: n.res.Type, Properties: props})
	}
	return id, body, err == nil && len(unknown) == 0
}

// inheritEnvironment sets the environment in a body that names only an application, if the template gives that application another
// environment than the stored one.
func inheritEnvironment(body map[string]any, known map[*template.Resource]identified) {
	props, _ := body["properties"].(map[string]any)
	application, err := core.ParseID(core.StringAt(props, "application"))
	if err != nil || props["environment"] != nil {
		return
	}
	for _, r := range known {
		if !r.id.Equal(application) || r.node.res.Existing {
			continue
		}
		_, stated, _ := r.node.controlPlaneRequest()
		environment := core.StringAt(stated, "properties", "environment")
		if environment != "" && !strings.EqualFold(environment, core.StringAt(r.live(), "properties", "environment")) {
			props["environment"] = environment
		}
	}
}
