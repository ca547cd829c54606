package auth

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
)

// Verb is a kind of access to an id.
type Verb string

// The verbs.
const (
	// Discover allows seeing that planes, groups and types exist. Lists are filtered to the resources that the
	// caller may read.
	Discover Verb = "discover"
	// Read allows reading resources, operations and graphs.
	Read Verb = "read"
	// ReadGraph allows seeing the names, the teams, the edges and the health of all resources, without the reasons for the health.
	ReadGraph Verb = "readGraph"
	// Secrets allows reading the sensitive values of a resource, through listSecrets or a connection.
	Secrets Verb = "secrets"
	// Inspect allows reading the logs of a resource's pods and the YAML of its objects, in the namespaces that are granted.
	Inspect Verb = "inspect"
	// Operate allows acting on what others have declared: undeleting, purging, checking, repairing, rotating and running it again. A
	// request with this verb has no properties, so its caller chooses neither code nor a namespace.
	Operate Verb = "operate"
	// Write allows creating and updating resources, and canceling and retrying operations.
	Write Verb = "write"
	// Delete allows deleting resources.
	Delete Verb = "delete"
	// Govern allows changing role assignments, registered types, and the environments and recipe packs that
	// define the permissions with which recipes run. It also allows reading the audit log.
	Govern Verb = "govern"
	// Approve allows approving and rejecting the plans that an environment demands approval of.
	Approve Verb = "approve"
	// Administer allows inspecting the process (profiles, metrics). Only root has it.
	Administer Verb = "administer"
)

// Role is a set of verbs.
type Role string

// The roles.
const (
	Reader      Role = "Reader"
	Contributor Role = "Contributor"
	Owner       Role = "Owner"
	// Operator reads, and operates existing resources. It is the role of a team that shares its environment.
	Operator Role = "Operator"
	// Approver reads, and decides about plans. It changes nothing itself.
	Approver Role = "Approver"
	// GraphReader sees the graph of the whole installation, and reads no resource. It can be assigned only at the plane.
	GraphReader Role = "GraphReader"
	// Controller is for the controller of one cluster. It reads, writes and deletes on behalf of that cluster's
	// objects, within the permissions of their namespaces.
	Controller Role = "Controller"
	// organizationMember is what the members of an organization are at its services. It cannot be assigned.
	organizationMember Role = "Member"
	// teamMember is what the members of a team are beside Operators. It reaches only the team's namespace, and cannot be assigned.
	teamMember Role = "TeamMember"
)

var roleVerbs = map[Role][]Verb{
	Reader:      {Discover, Read},
	Operator:    {Discover, Read, Operate},
	Contributor: {Discover, Read, Operate, Secrets, Inspect, Write, Delete},
	Owner:       {Discover, Read, Operate, Secrets, Inspect, Write, Delete, Govern, Approve},
	Approver:    {Discover, Read, Approve},
	GraphReader: {Discover, ReadGraph},
	Controller:  {Discover, Read, Operate, Secrets, Write, Delete},

	organizationMember: {Discover, Read, Inspect},
	teamMember:         {Inspect},
}

// Allows reports whether the role includes the verb.
func (r Role) Allows(v Verb) bool { return slices.Contains(roleVerbs[r], v) }

// minimumRole returns the least privileged role that includes the verb, or "" if there is none.
func minimumRole(v Verb) Role {
	for _, r := range []Role{Reader, Approver, Operator, Contributor, Owner} {
		if r.Allows(v) {
			return r
		}
	}
	return ""
}

// PrincipalKind determines how a principal's name is interpreted.
type PrincipalKind string

// The kinds of principal.
const (
	KindUser           PrincipalKind = "user"
	KindGroup          PrincipalKind = "group"
	KindServiceAccount PrincipalKind = "serviceAccount"
	// KindNamespace is a namespace of a cluster. Its roles apply to the requests that the controller sends for
	// its objects, such as Recipes, and to the stacks of its DeploymentTemplates.
	KindNamespace PrincipalKind = "namespace"
)

// Principal is the subject of a role assignment. Name is the name of a user or a group, "<namespace>/<name>"
// for a ServiceAccount, and "<namespace>" or "<cluster>/<namespace>" for a namespace.
type Principal struct {
	Kind PrincipalKind `json:"kind"`
	Name string        `json:"name"`
}

// String returns "kind:name".
func (p Principal) String() string { return string(p.Kind) + ":" + p.Name }

// Check returns an error unless the principal is a valid user, group or ServiceAccount.
func (p Principal) Check() error {
	switch p.Kind {
	case KindUser, KindGroup:
		if p.Name == "" || strings.TrimSpace(p.Name) != p.Name {
			return core.Errorf(core.CodeInvalidContent, "the name of a %s must not be empty or have surrounding white space", p.Kind)
		}
		if p.Name == "system:anonymous" || p.Name == "system:unauthenticated" {
			return core.Errorf(core.CodeInvalidContent, "%q is not allowed because it represents anonymous callers", p.Name)
		}
	case KindServiceAccount:
		namespace, name, ok := strings.Cut(p.Name, "/")
		if !ok || namespace == "" || name == "" || strings.ContainsAny(name, "/:") || strings.Contains(namespace, ":") {
			return core.Errorf(core.CodeInvalidContent, "invalid ServiceAccount %q: it must be written as <namespace>/<name>", p.Name)
		}
	default:
		return core.Errorf(core.CodeInvalidContent, "invalid principal kind %q: it must be user, group or serviceAccount", p.Kind)
	}
	return nil
}

// key returns the principal's index key. A ServiceAccount has the key of the Kubernetes user that its tokens
// name.
func (p Principal) key() string {
	if p.Kind == KindServiceAccount {
		namespace, name, _ := strings.Cut(p.Name, "/")
		return string(KindUser) + ":" + serviceAccountPrefix + namespace + ":" + name
	}
	return p.String()
}

// keys returns the principal keys of the caller's user and groups.
func (i Identity) keys() []string {
	keys := make([]string, 0, 1+len(i.Groups))
	keys = append(keys, string(KindUser)+":"+i.Name)
	for _, g := range i.Groups {
		keys = append(keys, string(KindGroup)+":"+g)
	}
	return keys
}

// Assignment grants a principal a role at and below a scope.
type Assignment struct {
	// ID is the id of the assignment resource.
	ID        core.ID
	Principal Principal
	Role      Role
	// Scope is a plane, a group or a resource.
	Scope core.ID
	// Cluster is the cluster that a Controller acts for.
	Cluster string

	// team is the team from which the assignment is derived, if any.
	team *team.Team
}

// covers reports whether scope is id or one of its ancestors.
func covers(scope, id core.ID) bool { return coversKey(scope.Key(), id.Key()) }

func coversKey(scope, id string) bool {
	return scope != "" && strings.HasPrefix(id, scope) && (len(id) == len(scope) || id[len(scope)] == '/')
}

// Access is a verb applied to an id.
type Access struct {
	Verb Verb
	// ID is a scope, a resource or a collection. It is zero for paths outside any plane.
	ID core.ID
}

// Decision is the result of an authorization check, with its reason.
type Decision struct {
	Allowed bool
	// Role and Scope are those of the assignment that allowed the access. Role is Root for root.
	Role  Role
	Scope core.ID
	// Clusters lists the clusters that the caller acts for if only the role Controller allowed the access. The
	// permissions of their namespaces must then be checked too. It is nil if another role allowed the access.
	Clusters []string
	// Reason is a human-readable text that names the assignment that allowed the access, or the role to
	// request.
	Reason string
	// notFound is the store's error if a controller was allowed an access only because the resource does not
	// exist.
	notFound error
	// byNamespace is true if no role allows the access, but the namespace of the caller's team has asked for the resource.
	byNamespace bool
}

// ByNamespace reports whether the access is allowed only to the resource that has the id now, and not to earlier or later ones.
func (d Decision) ByNamespace() bool { return d.byNamespace }

// allowsOutright reports whether the access is allowed without a further check for a controller's namespaces.
func (d Decision) allowsOutright() bool { return d.Allowed && d.Clusters == nil }

// ByMembership reports whether the access is allowed to a member of a team, for whom it must be limited to the team's namespace.
func (d Decision) ByMembership() bool { return d.Role == teamMember }

// Root is the role that a [Review] grants. It cannot be assigned.
const Root Role = "Root"

// Grants is an immutable snapshot of the assignments, indexed by principal.
type Grants struct {
	byKey map[string][]grant
	// namespaces holds the grants to namespaces, which never match a caller directly.
	namespaces []namespaceGrant
	// ofPlanes holds only the assignments that are not stored in a group, and therefore outlive groups.
	ofPlanes *Grants
	teams    []team.Team
}

type namespaceGrant struct {
	grant
	namespace core.Namespace
}

// grant is an assignment with its scope's key, which every decision compares.
type grant struct {
	Assignment
	scope string
}

// newGrants indexes assignments.
func newGrants(assignments []Assignment) *Grants {
	g := indexGrants(assignments)
	g.ofPlanes = indexGrants(slices.DeleteFunc(slices.Clone(assignments), func(a Assignment) bool { return len(a.ID.Scopes) > 0 }))
	return g
}

func indexGrants(assignments []Assignment) *Grants {
	g := &Grants{byKey: make(map[string][]grant, len(assignments))}
	for _, a := range assignments {
		k, as := a.Principal.key(), grant{a, a.Scope.Key()}
		if a.Principal.Kind != KindNamespace {
			g.byKey[k] = append(g.byKey[k], as)
		} else if n, err := core.ParseNamespace(a.Principal.Name); err == nil {
			g.namespaces = append(g.namespaces, namespaceGrant{as, n})
		}
	}
	return g
}

// Decide reports whether the caller's roles allow an access. It is a pure function and does not check whether
// the caller is root.
func (g *Grants) Decide(identity Identity, a Access) Decision {
	var restricted Decision
	id := a.ID.Key()
	for _, key := range identity.keys() {
		for _, as := range g.grantsOf(identity, key) {
			if !as.Role.Allows(a.Verb) || !appliesTo(as.scope, id, a.Verb) {
				continue
			}
			d := Decision{Allowed: true, Role: as.Role, Scope: as.Scope,
				Reason: string(as.Role) + " of " + as.Principal.String() + " at " + as.Scope.String()}
			if as.Role != Controller || a.Verb == Discover {
				return d
			}
			// Another assignment may allow the access without the restriction to a cluster.
			d.Clusters = append(restricted.Clusters, as.Cluster)
			restricted = d
		}
	}
	if restricted.Allowed {
		return restricted
	}
	return g.deny(identity, a)
}

// allowsAnyGroup reports whether a member of every group of users would be allowed an access.
func (g *Grants) allowsAnyGroup(a Access) bool {
	var member Identity
	for key := range g.byKey {
		if group, ok := strings.CutPrefix(key, string(KindGroup)+":"); ok {
			member.Groups = append(member.Groups, group)
		}
	}
	return g.Decide(member, a).allowsOutright()
}

// appliesTo reports whether a role at scope applies to a verb at id. Discover also applies to the ancestors of
// scope: a caller with a role in one group can see that the plane exists.
func appliesTo(scope, id string, v Verb) bool {
	if v == Discover && (id == "" || coversKey(id, scope)) {
		return true
	}
	return coversKey(scope, id)
}
