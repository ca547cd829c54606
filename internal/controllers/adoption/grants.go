package adoption

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	radial "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/core/workload"
)

// The controller has no rights in any cloud. It asks for roles in the container resource, holds the rollout until the
// resource's status lists them, and tells the control plane when the last pod that needed an old role is gone.

// grantRecheck is when a workload with grants is examined again without an event. ServiceAccounts are not watched.
const grantRecheck = 5 * time.Minute

// access is what a pass knows about the workload's cloud identity.
type access struct {
	needs []need
	// account is the workload's ServiceAccount. It is nil unless the workload needs roles and the account can have them.
	account *corev1.ServiceAccount
	// holder is the other workload to whose identity the account is bound, unless both share that identity.
	holder string
	// identity is nil unless it has every role that the workload needs.
	identity *arm.WorkloadIdentity
	// replaced and former are the outputs and the container resources that go when the rollout is complete.
	replaced []string
	former   bool
	desired  pairing.Desired
}

// need is what one connection needs.
type need struct {
	connection, source string
	// roles are those of the annotation. grants also cover those that the recipe states.
	roles  []string
	grants []arm.Grant
}

// needsOf returns the connections that need roles. It is pure.
func needsOf(in workload.Intent, recipes []recipeView, stated map[string][]arm.Grant) (needs []need) {
	add := func(name, source string, stated []arm.Grant) {
		roles := in.Roles[name]
		if grants := identity.Needed(roles, stated); len(grants) > 0 && !(len(roles) == 1 && strings.EqualFold(roles[0], identity.None)) {
			needs = append(needs, need{name, source, roles, grants})
		}
	}
	for _, v := range recipes {
		if !ignoresRoles(in, v) {
			add(v.Name, v.id.String(), stated[v.Name])
		}
	}
	for _, c := range in.Cloud {
		if len(in.Roles[c.Name]) > 0 {
			add(c.Name, c.Recipe, []arm.Grant{{Scope: c.Recipe}})
		}
	}
	return needs
}

// ignoresRoles reports whether a connection asks for cloud roles on a resource in the cluster, as a chart for several environments does.
// The role of a cloud provider does not depend on the resource. It is pure.
func ignoresRoles(in workload.Intent, v recipeView) bool {
	roles := in.Roles[v.Name]
	return v.data.InCluster && len(roles) > 0 && !slices.ContainsFunc(roles, func(role string) bool {
		return strings.EqualFold(role, identity.None) || identity.KindOfRole(role) == arm.GrantProvider
	})
}

// missingFrom describes the first of the needs that the identity of a ServiceAccount lacks, or returns "". It is pure.
func missingFrom(id *arm.WorkloadIdentity, account string, needs []need) string {
	for _, n := range needs {
		for _, g := range n.grants {
			provides := func(has arm.ConnectionGrant) bool {
				return has.Connection == n.connection && strings.EqualFold(has.Source, n.source) && strings.EqualFold(has.Role, g.Role) &&
					(g.Scope == "" || strings.EqualFold(has.Scope, g.Scope))
			}
			switch {
			case id == nil || id.ServiceAccount != account:
				return fmt.Sprintf("a cloud identity for ServiceAccount %s, with the %s for connection %s", account, identity.Describe(g), n.connection)
			case !slices.ContainsFunc(id.Grants, provides):
				return fmt.Sprintf("the %s for connection %s", identity.Describe(g), n.connection)
			}
		}
	}
	return ""
}

// planAccess finds out which roles the workload needs, and whether its ServiceAccount can have them. A finished Job needs none.
func (p *pass) planAccess(ctx context.Context) error {
	if !p.data.complete || p.current.finished {
		return nil
	}
	for _, v := range p.recipes {
		if ignoresRoles(p.intent, v) {
			p.report.warn(identity.ConditionRolesIgnored, radapp.AnnotationIAM+v.Name+" has no effect in this environment, because the "+
				"resource runs in the cluster. The connection's credentials are not limited to those roles")
		}
	}

	if p.access.needs = needsOf(p.intent, p.recipes, p.data.stated); len(p.access.needs) == 0 {
		return nil
	}
	p.setHasGrants(true)
	p.report.requeueWithin(grantRecheck)
	return p.findAccount(ctx)
}

// requestAccess adds the identity and the roles to the desired container. It reports false if the container must stay as
// it is, because it may have roles and the pass cannot ask for them.
func (p *pass) requestAccess(desired pairing.Desired) bool {
	if p.access.account == nil {
		needsNone := p.current.finished || p.data.complete && len(p.access.needs) == 0
		return needsNone || p.session.record.Resource == "" || parseStatus(p.current).ServiceAccount == ""
	}
	properties := desired.Body.Properties
	properties["identity"] = map[string]any{"kind": "systemAssigned", "serviceAccount": p.access.account.Name}
	for _, n := range p.access.needs {
		iam := map[string]any{"kind": n.grants[0].Kind}
		if len(n.roles) > 0 {
			iam["roles"] = n.roles
		}
		properties["connections"].(map[string]any)[n.connection] = map[string]any{"source": n.source, "iam": iam}
	}
	return true
}

// readGrants finds out whether the workload's identity has every role that its connections need.
func (p *pass) readGrants(ctx context.Context) error {
	if p.access.account == nil {
		return nil
	}
	if p.outage != nil {
		return p.recallIdentity(ctx)
	}

	switch missing, err := p.readIdentity(ctx); {
	case err != nil:
		p.noteServerError(err)
		return p.recallIdentity(ctx)
	case missing != "":
		p.facts.missingGrant = missing
	default:
		p.checkBinding()
	}
	return nil
}

// recallIdentity lets a workload keep the identity that it has while the server is down, if that has all the roles.
func (p *pass) recallIdentity(ctx context.Context) error {
	id, err := p.lastIdentity(ctx)
	if err != nil {
		return err
	}
	if bound := p.access.account.Annotations[radapp.AnnotationIdentityOf] != ""; !bound {
		id = nil
	}

	p.facts.missingGrant = missingFrom(id, p.current.serviceAccount(), p.access.needs)
	if p.facts.missingGrant == "" {
		p.access.identity = id
	}
	return nil
}

// readIdentity sets the pass's identity if it has all the roles. Otherwise it says what is missing.
func (p *pass) readIdentity(ctx context.Context) (missing string, _ error) {
	live, _, err := p.r.API.Get(ctx, p.containerID(), containerVersion)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return "", err
	}
	var id *arm.WorkloadIdentity
	// The identity of an earlier workload of this name is about to be deleted, or to be checked again.
	if err == nil && live.Owner != nil && live.Owner.UID == string(p.current.UID) && radial.State(live) != core.StateDeleting {
		id = identity.StatusOf(live).Identity
	}
	if missing = missingFrom(id, p.current.serviceAccount(), p.access.needs); missing == "" {
		p.access.identity = id
	}
	return missing, nil
}

// postponeRemovals records the outputs and the former container resources that are left to remove once the container resource is up to
// date. It reports whether the deletion of the former resources must wait for the rollout.
func (p *pass) postponeRemovals(desired pairing.Desired, out pairing.Outcome) bool {
	a := &p.access
	a.desired, a.replaced = desired, identity.StatusOf(out.Resource).Replaced
	a.former = out.NeedsCleanup && (p.r.hasGrants(p.current.object) || parseStatus(p.current).ServiceAccount != "")
	p.setHasGrants(len(a.needs)+len(a.replaced) > 0 || a.former)
	return a.former
}

// retireGrants has the control plane delete the old identities and roles, once no pod of an earlier template needs them.
func (p *pass) retireGrants(ctx context.Context) (err error) {
	a, w, s := p.access, p.current, p.session
	if len(a.replaced) == 0 && !a.former {
		return nil
	}
	if !w.finished && (!p.plan.inject || w.held() || !w.rolledOut()) {
		p.report.requeueWithin(serverBackoff.Max) // The end of the rollout requeues the workload sooner.
		return nil
	}
	var out pairing.Outcome
	if a.former {
		out, err = p.r.Runner.Clean(ctx, string(w.UID), &s.record)
	} else {
		out, err = p.r.Runner.Prune(ctx, a.desired, a.replaced, &s.record)
	}
	p.track()
	if p.report.requeueWithin(out.RetryAfter); err != nil || out.State == pairing.Done {
		p.report.requeueWithin(s.nextDelay())
	}
	return nil
}

func (p *pass) setHasGrants(has bool) {
	p.r.mu.Lock()
	defer p.r.mu.Unlock()
	p.session.hasGrants = has
}

// hasGrants reports whether the workload's container resource has or needs roles.
func (r *Reconciler) hasGrants(o client.Object) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.sessions[client.ObjectKeyFromObject(o)]
	return s != nil && s.hasGrants
}
