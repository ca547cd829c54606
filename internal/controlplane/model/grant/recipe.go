package grant

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// The recipe for identities gives a ServiceAccount the roles of all its workloads. A container has an output for each role that it
// holds, so these roles go at the same moments as role assignments in Azure. Deleting such an output releases the role.

// planeIdentity is the plane of those outputs. They are no objects that a target could read or delete.
const planeIdentity = "identity"

// heldRole is the handle of such an output.
type heldRole struct {
	// Kind selects the driver that deletes the output.
	Kind        string  `json:"kind"`
	Identity    core.ID `json:"identity"`
	Environment core.ID `json:"environment"`
	recipe.ScopedRole
}

// IsHeldRole reports whether an ID is that of a role from the recipe for identities.
func IsHeldRole(id string) bool { return strings.HasPrefix(id, "/planes/"+planeIdentity+"/") }

func heldRoleOf(o core.Output) (h heldRole, ok bool) {
	ok = o.Managed && o.ID.Plane.Type == planeIdentity && json.Unmarshal(o.Handle, &h) == nil
	return h, ok
}

// FormerEnvironment returns the environment that has given a role to a container which has moved to another since. It returns zero
// for any other output.
func FormerEnvironment(o core.Output, current core.ID) core.ID {
	if held, ok := heldRoleOf(o); ok && !held.Environment.Equal(current) {
		return held.Environment
	}
	return core.ID{}
}

// IdentityID returns the ID of the identity resource of a ServiceAccount. Its name is the same in all environments.
func IdentityID(environment core.ID, cluster, namespace, account string) core.ID {
	sum := sha256.Sum256([]byte(strings.ToLower(cluster) + "\n" + namespace + "\n" + account))
	return environment.Scope().Resource(identity.Type, fmt.Sprintf("%.40s-%x", readable(namespace+"-"+account), sum[:10]))
}

// outputID returns the ID of an output that refers to an identity resource, or to one of its roles.
func outputID(resource core.ID, resourceType, name string) core.ID {
	id := resource.Scope().Resource(resourceType, name)
	id.Plane.Type = planeIdentity
	return id
}

// fromRecipe has the environment's recipe for identities give the workload's ServiceAccount its roles.
func (j *job) fromRecipe(ctx context.Context) error {
	if err := j.checkRecipe(ctx); err != nil {
		return err
	}
	q, outputs := j.planRoles()
	if j.preview {
		return j.predictRoles(outputs)
	}

	// The outputs are recorded first, so that the roles are released even if this run never ends.
	if err := j.run.Record(ctx, slices.DeleteFunc(slices.Clone(outputs), j.hadOutput), nil); err != nil {
		return err
	}
	binding, err := j.run.Request.Identities.Hold(ctx, q)
	if err != nil {
		return err
	}

	for i := range outputs {
		outputs[i].State = core.OutputCreated
	}
	j.out.Identity.ID, j.out.Identity.Annotations = binding.Principal, binding.Annotations
	j.out.Outputs = outputs
	return j.run.Record(ctx, outputs, nil)
}

// checkRecipe refuses a workload whose environment has no recipe for identities, or whose author may not use its ServiceAccount.
func (j *job) checkRecipe(ctx context.Context) error {
	req, scope := j.run.Request, j.run.Scope
	env, err := recipe.ReadEnvironment(ctx, req.Environment, req.Load)
	if err != nil {
		return err
	}
	if _, err := env.Lookup(identity.Type, recipe.DefaultName, nil); err != nil {
		return refused("environment %s has no recipe for identities. For AWS, its Owner can register one with `radial recipe register default "+
			"-e %[1]s -g %s --resource-type %s --template-path builtin:aws-identity -p permissionsBoundary=ARN`",
			env.Name, env.ID.Group(), identity.Type)
	}

	if !req.Resource.Owner.IsZero() { // The owner is in the ServiceAccount's namespace.
		return nil
	}
	return extension.Check(ctx, j.run.Guard(),
		extension.Access{Cluster: scope.Cluster, Namespace: scope.Namespace, Kind: "ServiceAccount", Name: j.desired.account})
}

// planRoles returns the request for the desired roles and their outputs, and lists them in the outcome's identity.
func (j *job) planRoles() (q recipe.IdentityRequest, outputs []core.Output) {
	id, environment := j.out.Identity, j.run.Request.Environment.ID
	q.ID = IdentityID(environment, id.Cluster, id.Namespace, id.ServiceAccount)
	q.Properties = recipe.IdentityProperties{
		Environment: environment, Cluster: id.Cluster, Namespace: id.Namespace, ServiceAccount: id.ServiceAccount, Issuer: j.desired.issuer,
	}
	outputs = []core.Output{{ID: outputID(q.ID, identity.Type, q.ID.Name()), State: core.OutputCreated}}
	id.Output = outputs[0].ID.String()

	for _, r := range j.desired.roles {
		held := heldRole{Kind: j.run.Definition.Kind, Identity: q.ID, Environment: environment}
		held.Role, held.Scope = r.Role, r.Scope
		hash := fmt.Sprintf("%.16x", sha256.Sum256([]byte(q.ID.Key()+"\n"+r.Role+"\n"+r.Scope)))
		name := fmt.Sprintf("%.40s-%.20s", readable(r.Role), hash)
		o := core.Output{ID: outputID(q.ID, q.ID.Provider+"/roles", name), LocalID: r.symbol(hash), State: core.OutputPlanned, Managed: true}
		o.Handle, _ = json.Marshal(held) // It holds only strings.

		id.Grants = append(id.Grants, r.granted(o.ID))
		if !slices.Contains(q.Properties.Grants, held.ScopedRole) {
			q.Properties.Grants, outputs = append(q.Properties.Grants, held.ScopedRole), append(outputs, o)
		}
	}

	for _, o := range j.run.Previous {
		if held, ok := heldRoleOf(o); ok && held.Identity.Equal(q.ID) {
			q.Earlier = append(q.Earlier, held.ScopedRole)
		}
	}
	return q, outputs
}

func (j *job) hadOutput(o core.Output) bool {
	return slices.ContainsFunc(j.run.Previous, func(before core.Output) bool { return before.ID.Equal(o.ID) })
}

// predictRoles adds the changes of the roles. The identity is known only if the container has it already.
func (j *job) predictRoles(outputs []core.Output) error {
	for _, o := range Assignments(outputs) {
		action := change.Create
		if j.hadOutput(o) {
			action = change.None
		}
		j.out.Changes = append(j.out.Changes, changeOf(o, action))
	}

	record, err := recordOf(j.run.Request.Resource)
	if id, last := j.out.Identity, record.Identity; last != nil && last.Output == id.Output {
		id.ID, id.Annotations = last.ID, last.Annotations
	}
	return err
}

func changeOf(o core.Output, action change.Action) change.Change {
	r, _ := roleOf(o)
	return change.Change{ID: o.ID, Address: o.LocalID, Action: action, Detail: identity.Describe(r.Grant), Spent: action.Destroys()}
}

// splitHeld separates the roles from the recipe for identities from all other outputs.
func splitHeld(outputs []core.Output) (held, others []core.Output) {
	for _, o := range outputs {
		if _, ok := heldRoleOf(o); ok {
			held = append(held, o)
		} else {
			others = append(others, o)
		}
	}
	return held, others
}

// release gives up held roles, with at most one run for each identity. An output stays until its role is gone, or is held only by
// other containers.
func release(ctx context.Context, req *recipe.Request, outputs []core.Output) error {
	byIdentity := map[string][]core.Output{}
	for _, o := range outputs {
		held, _ := heldRoleOf(o)
		byIdentity[held.Identity.Key()] = append(byIdentity[held.Identity.Key()], o)
	}

	for _, group := range byIdentity {
		var held heldRole
		var roles []recipe.ScopedRole
		var ids []core.ID
		for _, o := range group {
			held, _ = heldRoleOf(o)
			roles, ids = append(roles, held.ScopedRole), append(ids, o.ID)
		}
		if err := req.Identities.Release(ctx, held.Identity, roles); err != nil {
			return err
		}
		if err := req.Record(ctx, nil, ids); err != nil {
			return err
		}
	}
	return nil
}
