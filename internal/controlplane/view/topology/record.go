package topology

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"unique"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/backupstate"
)

// maxEdges limits the connections, and separately the objects, of one resource.
const maxEdges = 1000

// recipeSuffix turns the id of a resource into that of its recipe's node.
const recipeSuffix = "/recipes/current"

// These are the types that package project maintains, in lower case.
const (
	typeService    = "radial.services/services"
	typeBucket     = "radial.services/buckets"
	typeCredential = "radial.services/credentials"
)

// record is the part of a stored resource that its nodes need. It is immutable.
type record struct {
	id                       core.ID
	key, apiVersion, etag    string
	tenant                   unique.Handle[string]
	application, environment unique.Handle[string]
	layer                    string
	state                    core.State
	status                   health
	owner                    core.Owner
	// origin is the namespace that has asked for the resource, and allowedNamespaces the value of [core.TagAllowedNamespaces].
	origin            core.Namespace
	allowedNamespaces string
	// ownerKey is the key of the owner's id, or "" if there is no owner.
	ownerKey string
	// declared and outputs are all edges and the ids of all outputs, as the graph shows them. edges are those that the
	// topology shows, and needs holds the ids of the resources that they lead to.
	declared, edges []arm.TopologyEdge
	outputs, needs  []string
	urls            []graph.URLConnection
	// server is the address in the connection data of a resource, such as a database.
	server  serverAddress
	recipe  *recipeRun
	backups *arm.BackupStatus
	// links lead to the outputs, and to the other targets of edges that are not resources.
	links []link
	// deletionPending is true if the resource has [radapp.TagPendingDeletion].
	deletionPending bool
	// truncated is true if some edges or links exceeded maxEdges.
	truncated bool
}

// recipeRun describes the recipe of a resource. Its fields are empty until the recipe has been selected.
type recipeRun struct {
	name, kind, path string
	failed           bool
}

// relation says what is known about the relationship between a resource and an object.
type relation int

// The relations are ordered from the strongest to the weakest.
const (
	// verified means that Radial created the object for the resource, or recorded the relationship itself.
	verified relation = iota
	// planned means that Radial is about to create the object. An object of that name may belong to somebody else.
	planned
	// listed means that the author of the resource or of its recipe wrote the id.
	listed
)

// link leads from a resource to an object.
type link struct {
	id, key  string
	relation relation
	// output is true if the object is in the resource's inventory.
	output bool
	// workload is true if that object is of a kind that has containers.
	workload bool
	// forBackups is true if only the resource's backups need that object.
	forBackups bool
	// requests are the ids of the cloud requests that the object depends on.
	requests []string
	// part is set if the object is the resource's cloud identity or one of its grants.
	part *identityPart
}

// storedStatus has the fields of a resource's status that the topology shows.
type storedStatus struct {
	RecipeStatus   string
	RecipeError    core.Code
	Existing       bool
	Recipe         *struct{ Name, TemplateKind, TemplatePath string }
	Identity       *arm.WorkloadIdentity
	Backups        *arm.BackupStatus
	ComputedValues json.RawMessage
}

func isResource(id core.ID) bool { return strings.EqualFold(id.Plane.Type, localPlane.Plane.Type) }

// isShown reports whether a stored id gets a node.
func isShown(id core.ID) bool { return id.IsResource() && !graph.IsAdministrative(id.Type()) }

func newRecord(r core.Resource, outputs []core.Output, edges []core.Edge, usesRecipe bool) *record {
	rec := &record{
		id: r.ID, key: r.ID.Key(), apiVersion: r.APIVersion, etag: r.ETag, owner: r.Owner, tenant: unique.Make(tenantOf(r)),
		application: unique.Make(r.Application.String()), environment: unique.Make(r.Environment.String()),
		layer: layerOf(r), state: r.State, status: storedHealth(r),
		origin: auth.OriginOf(r).Namespace, allowedNamespaces: r.Tags[core.TagAllowedNamespaces],
		deletionPending: r.Tags[radapp.TagPendingDeletion] != "",
	}
	rec.declare(outputs, edges)
	if isSummary(rec.layer) {
		return rec
	}
	if !r.Owner.IsZero() {
		rec.ownerKey = workload.OwnerID(r.Owner).Key()
	}
	var status storedStatus
	_ = json.Unmarshal(r.Status, &status) // A resource without a readable status has not run a recipe.
	if usesRecipe && !status.Existing || status.Recipe != nil {
		rec.recipe = &recipeRun{failed: strings.HasSuffix(status.RecipeStatus, "Error")}
		if r.State == core.StateFailed {
			rec.status.reason = cmp.Or(setupFailures[status.RecipeError], rec.status.reason)
		}
		if d := status.Recipe; d != nil {
			rec.recipe.name, rec.recipe.kind, rec.recipe.path = d.Name, d.TemplateKind, publicPath(d.TemplatePath)
		}
	}
	rec.urls = graph.URLConnections(r.Properties)
	slices.SortFunc(rec.urls, func(a, b graph.URLConnection) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Host, b.Host), cmp.Compare(a.Namespace, b.Namespace))
	})
	rec.urls = limit(slices.Compact(rec.urls), &rec.truncated)
	rec.addLinks(limit(outputs, &rec.truncated), limit(edges, &rec.truncated))
	rec.addIdentity(status.Identity)
	rec.backups = status.Backups
	if rec.layer == arm.LayerResource {
		rec.server = cmp.Or(serverIn(status.ComputedValues), serverIn(r.Properties))
	}
	return rec
}

// declare sets the fields that the resource has in every layer.
func (r *record) declare(outputs []core.Output, edges []core.Edge) {
	for _, o := range outputs {
		r.outputs = append(r.outputs, o.ID.String())
	}
	for i, e := range edges {
		id := e.To.String()
		r.declared = append(r.declared, arm.TopologyEdge{To: id, Kind: string(e.Kind), Name: e.Name})
		if i < maxEdges && isNeeded(e.To, e.Kind, r.outputs) {
			r.needs = append(r.needs, id)
		}
	}
}

func limit[T any](list []T, truncated *bool) []T {
	if len(list) <= maxEdges {
		return list
	}
	*truncated = true
	return slices.Clone(list[:maxEdges])
}

// addLinks sets the edges and links. The owner gets neither, because the resource's own node represents it.
func (r *record) addLinks(outputs []core.Output, edges []core.Edge) {
	ids := make([]core.ID, len(outputs))
	for i, o := range outputs {
		ids[i] = o.ID
	}

	linked := map[string]bool{r.ownerKey: true}
	for i, o := range outputs {
		l := link{id: r.outputs[i], key: o.ID.Key(), relation: listed, output: true, forBackups: backupstate.ServesOnlyBackups(o.ID, ids)}
		if s, ok := watchKeyOf(o.ID); ok {
			l.workload = workload.KindOf(s.group, s.kind) != nil
		}
		if o.Managed && o.State == core.OutputCreated {
			l.relation = verified
		} else if o.Managed {
			l.relation = planned
		}
		for _, id := range o.DependsOn {
			if isCloudRequest(id) {
				l.requests = append(l.requests, id.String())
			}
		}
		// The references of a resource without a recipe are also in its inventory, but their edges follow below.
		if !linked[l.key] && (o.Managed || r.recipe != nil || identity.IsType(o.ID.Type())) {
			linked[l.key], r.links = true, append(r.links, l)
		}
	}
	relation := listed
	if t := strings.ToLower(r.id.Type()); t == typeBucket || t == typeCredential {
		relation = verified // Only the control plane writes these types.
	}
	for i, e := range edges {
		id, key := r.declared[i].To, e.To.Key()
		if key != r.ownerKey {
			r.edges = append(r.edges, r.declared[i])
		}
		if !linked[key] && !isResource(e.To) {
			linked[key], r.links = true, append(r.links, link{id: id, key: key, relation: relation})
		}
	}
}

func layerOf(r core.Resource) string {
	switch t := strings.ToLower(r.ID.Type()); {
	case core.IsApplication(t):
		return arm.LayerApplication
	case core.IsEnvironment(t):
		return arm.LayerEnvironment
	case graph.IsContainer(t), t == typeService:
		return arm.LayerWorkload
	case t == typeCredential:
		return arm.LayerCredential
	}
	return arm.LayerResource
}

// isSummary reports whether the nodes of a layer have members.
func isSummary(layer string) bool {
	return layer == arm.LayerApplication || layer == arm.LayerEnvironment
}

func isCloudRequest(id core.ID) bool {
	return strings.EqualFold(id.Type(), v1alpha1.Group+"/"+v1alpha1.CloudResourceKind)
}

// publicPath returns the path of a template without the parts of a URL that can hold a credential.
func publicPath(path string) string {
	path, query, _ := strings.Cut(path, "?")
	if strings.Contains(query, "@") {
		return "" // The question mark may be part of a password.
	}
	if scheme, rest, ok := strings.Cut(path, "://"); ok {
		if i := strings.LastIndexByte(rest, '@'); i >= 0 && !strings.HasPrefix(rest[i:], "@sha256:") {
			path = scheme + "://" + rest[i+1:]
		}
	}
	return v1alpha1.Clean(path)
}
