package diagnose

import (
	"cmp"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

const (
	kindConnection = "Connection"
	// resourceNotReady is the clause with which the link of a workload or a Recipe leaves the rest to the link of its resource.
	resourceNotReady = "its resource is not ready"
	// reasonResourceNotReady means that a Recipe has no problem but that of its resource.
	reasonResourceNotReady = "ResourceNotReady"
	// reasonDependencyNotReady means that something has no problem but that of what it uses.
	reasonDependencyNotReady = "DependencyNotReady"
)

// RepresentedBy returns the workload or the Recipe for which Radial keeps a resource. It is zero if there is none, or none any longer.
func RepresentedBy(r *arm.Resource) arm.Owner {
	if r.Owner == nil || r.Tags[radapp.TagRetained] != "" || !standsForResource(*r.Owner) {
		return arm.Owner{}
	}
	return *r.Owner
}

// standsForResource reports whether users know the resource of an owner as that Kubernetes object.
func standsForResource(o arm.Owner) bool {
	return o.Kind == "Recipe" || workload.KindNamed(o.Kind) != nil
}

// causeOf returns a cause that names a resource.
func causeOf(r *arm.Resource) arm.Cause {
	return arm.Cause{ID: r.ID, Kind: r.Type, Name: r.Name, Owner: RepresentedBy(r)}
}

// shorten returns a chain in which each workload, each Recipe and each adopted database appears once.
func shorten(chain []arm.Cause) (short []arm.Cause) {
	chain = joinResources(chain)
	for i := 0; i < len(chain); i++ {
		c, rest := chain[i], chain[i+1:]
		switch {
		case c.Reason == ReasonMemberNotReady && len(rest) > 0:
			c.Message = cmp.Or(c.Summary, c.Message)
		case c.Kind == kindConnection && beginsWithDatabase(rest):
			continue
		case beginsWithDatabase(chain[i:]):
			c = joinServer(c, rest[0])
			i++
		}
		short = append(short, c)
	}
	return short
}

// beginsWithDatabase reports whether the first two links are the Recipe of an adopted database and the workload that serves it.
func beginsWithDatabase(chain []arm.Cause) bool {
	return len(chain) > 1 && chain[0].Kind == "Recipe" && chain[0].Reason == reasonDependencyNotReady && isWorkloadLink(chain[1])
}

func isWorkloadLink(c arm.Cause) bool { return workload.KindNamed(objectOf(c).Kind) != nil }

// joinServer returns the one link of an adopted database, which names both objects and has the problem of the server.
func joinServer(recipe, server arm.Cause) arm.Cause {
	o, prefix := objectOf(server), "Recipe"
	if o.Name != recipe.Name {
		prefix = Describe(recipe)
	}
	return arm.Cause{Kind: prefix + " + " + o.Kind, Namespace: o.Namespace, Name: o.Name, Reason: server.Reason, Message: server.Message}
}

// joinResources returns a chain with one link for each workload and each Recipe. The data has one link for such an object and one for its
// resource, and before a workload that another uses, one for the annotation.
func joinResources(chain []arm.Cause) (short []arm.Cause) {
	for i, c := range chain {
		if c.Kind == kindConnection && i+1 < len(chain) && isWorkloadLink(chain[i+1]) {
			continue
		}

		last := len(short) - 1
		switch {
		case last < 0 || objectOf(short[last]) != objectOf(c) || c.Owner == short[last].Owner:
			short = append(short, c)
		case c.Owner == arm.Owner{}: // The link of the resource has only led to this one.
			short[last] = c
		default:
			short[last].Message = joinMessages(short[last], c, i == len(chain)-1)
		}
	}
	return short
}

// joinMessages returns the message of a workload or a Recipe with what the link of its resource adds.
func joinMessages(object, resource arm.Cause, isRootCause bool) string {
	switch {
	case object.ResourceExplains:
		return sentence(object.Summary, resource.Message, object.Advice)
	case isRootCause:
		return object.Message + ": " + resource.Message
	}
	return object.Message
}

// leavesToResource returns the link of a workload or a Recipe whose resource has the problem. summary and advice may be empty.
func (l link) leavesToResource(reason, summary, advice string, resource *link) *link {
	l.ResourceExplains = true
	l.Summary, l.Advice = summary, advice
	return l.because(reason, sentence(summary, resourceNotReady, advice), resource)
}

// sentence puts a summary before a problem, and advice after it. Both may be empty.
func sentence(summary, problem, advice string) string {
	if summary != "" {
		problem = summary + ": " + problem
	}
	if advice != "" {
		problem += " (" + advice + ")"
	}
	return problem
}
