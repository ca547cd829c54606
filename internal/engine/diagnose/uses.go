package diagnose

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// This file follows the connections that name their target without an id. Such a target need not exist, and then the
// connection has no edge in the graph either.

// containerTypes are the types whose resources the host of a URL can name.
var containerTypes = []string{"Applications.Core/containers", "Radius.Compute/containers"}

// followUses returns the state of each target of the radapp.io/uses- annotations of a workload or a Recipe, which is nil for one that is
// not examined. A Recipe of another namespace is reached only through the paired resource, for which the controller has checked access.
func (q *inquiry) followUses(ctx context.Context, p path, o *object, uses []workload.Connection) []*link {
	return each(q, afford(q, uses), func(c workload.Connection) *link {
		var candidates []core.ID
		if name, ok := strings.CutPrefix(c.Recipe, workload.UsesWorkload); ok {
			if strings.Contains(name, "/") { // A workload that is named with its namespace only informs.
				return nil
			}
			for _, k := range workload.Kinds {
				candidates = append(candidates, o.sibling(k.Group, k.Name, name))
			}
		} else if key := c.Key(o.GetNamespace()); key.Namespace == o.GetNamespace() {
			candidates = append(candidates, o.sibling(radapp.GroupVersion.Group, "Recipe", key.Name))
		}
		return q.followFirst(ctx, p, c.Name, candidates)
	})
}

// examineServers returns the states of the workloads that serve a Recipe for an existing server.
func (q *inquiry) examineServers(ctx context.Context, p path, o *object, r *radapp.Recipe) []*link {
	if r.Spec.Values == nil && r.Spec.ValuesFrom == nil {
		return nil
	}
	return q.followUses(ctx, p, o, slices.DeleteFunc(workload.ParseIntent(r.Annotations).Uses, func(c workload.Connection) bool {
		return !strings.HasPrefix(c.Recipe, workload.UsesWorkload)
	}))
}

// examineURLs examines the containers in a resource's group that the URLs of its connections name. The annotations
// of an owner lead to the same workloads.
func (q *inquiry) examineURLs(ctx context.Context, p path, id core.ID, r *arm.Resource) []*link {
	connections, _ := r.Properties["connections"].(map[string]any)
	if r.Owner != nil {
		return nil
	}
	hosts := map[string]string{}
	for name, c := range connections {
		fields, _ := c.(map[string]any)
		if u, err := url.Parse(core.StringAt(fields, "source")); err == nil && u.Hostname() != "" && !strings.ContainsAny(u.Hostname(), ".:") {
			hosts[name] = u.Hostname()
		}
	}
	return slices.DeleteFunc(each(q, afford(q, slices.Sorted(maps.Keys(hosts))), func(name string) *link {
		var candidates []core.ID
		for _, t := range containerTypes {
			candidates = append(candidates, id.Scope().Resource(t, hosts[name]))
		}
		return q.followFirst(ctx, p, name, candidates)
	}), func(l *link) bool { return l == nil })
}

// followFirst examines the first of a connection's possible targets that exists and that the caller may see. It returns
// nil if there is none. What it records then does not tell whether a hidden target exists.
func (q *inquiry) followFirst(ctx context.Context, p path, name string, candidates []core.ID) *link {
	var problem string
	for _, id := range candidates {
		switch err := q.probe(ctx, id); {
		case err == nil:
			return connection(name, q.follow(ctx, p, id))
		case isNotFound(err) || core.IsCode(err, core.CodeInvalidResourceType):
		case isForbidden(err):
			problem = "it does not exist, or permission to read it is missing"
		default:
			problem = err.Error()
		}
	}
	if problem != "" {
		q.skip("the target of connection " + name + ": " + problem)
	}
	return nil
}

// probe reads a resource or an object if the caller may see it. The examination that follows sends no further request.
func (q *inquiry) probe(ctx context.Context, id core.ID) error {
	allowed, err := q.mayRead(ctx, id)
	if err != nil {
		return err
	}
	if !allowed {
		return core.Errorf(core.CodeForbidden, "you do not have permission to read it")
	}
	if isObject(id) {
		_, err = q.get(ctx, id)
		return err
	}
	_, err = read(ctx, q, "get "+id.Key(), func(ctx context.Context) (*arm.Resource, error) { return q.Plane.Resource(ctx, id) })
	return err
}

// possibleCauses returns the failed targets of the uses and the informing edges of the workload in a chain whose failure nothing else
// explains.
func (q *inquiry) possibleCauses(ctx context.Context, l *link) (causes []arm.Cause) {
	var owned *arm.Resource
	for l != nil && l.possibleCauses == nil && !l.unexplained {
		owned = nil
		if l.Reason == reasonOwnerNotReady {
			owned = l.resource
		}
		l = l.cause
	}
	if l == nil {
		return nil
	}
	if l.possibleCauses != nil {
		return l.possibleCauses
	}

	for _, target := range l.used {
		if target.failing() {
			causes = append(causes, boundCause(possibleCauseOf(target)))
		}
	}

	resource := cmp.Or(l.resource, owned)
	if resource == nil {
		return causes
	}

	found, err := q.askForPossibleCauses(ctx, resource.ID)
	if err != nil {
		q.skip("what its addresses lead to: " + err.Error())
	}
	for _, c := range found {
		if !slices.ContainsFunc(causes, func(known arm.Cause) bool { return Describe(known) == Describe(c) }) {
			causes = append(causes, boundCause(c))
		}
	}
	return causes
}

// possibleCauseOf sums the chain of a failing connection up. It names the last workload of the chain, or else its root.
func possibleCauseOf(connection *link) arm.Cause {
	root := connection.root()
	c := root.Cause
	for l := connection; l != nil; l = l.cause {
		if workload.KindNamed(l.Kind) != nil {
			c = l.Cause
		}
	}

	failing := Describe(root.Cause)
	if failing == Describe(c) {
		failing = "it"
	}
	c.Reason = root.Reason
	c.Message = fmt.Sprintf("connection %s leads to it, and %s is not ready: %s", connection.Name, failing, root.Message)
	return c
}

func (q *inquiry) askForPossibleCauses(ctx context.Context, resource string) ([]arm.Cause, error) {
	id, err := core.ParseID(resource)
	switch {
	case err != nil:
		return nil, err
	case q.PossibleCauses != nil:
		return readWithin(ctx, q, 4*q.timeout, "possible causes", func(ctx context.Context) ([]arm.Cause, error) {
			return q.PossibleCauses(ctx, id)
		})
	case q.Delegate == nil:
		return nil, nil
	}

	e, err := q.askDelegate(ctx, id)
	return e.PossibleCauses, err
}
