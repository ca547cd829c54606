// Package appgraph derives the graph of an application from its template, and compares it with the deployed one.
package appgraph

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/reference"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Declared holds the control plane resources that a template declares.
type Declared struct {
	// Notes name the resources and connections that cannot be known before the deployment.
	Notes []string

	group        core.ID
	applications map[string]core.ID
	resources    map[string]*declared // by the key of their id
	// incomplete is set if the template has resources whose ids are not known.
	incomplete bool
}

// declared is one resource of a template. Its properties may contain secrets.
type declared struct {
	id         core.ID
	version    string
	existing   bool
	properties map[string]any
	// unknown lists the JSON pointers of the values that only the deployment knows.
	unknown []string
	edges   []core.Edge
}

// Read evaluates a template for the resource group o.Scope. Required parameters without a value are unknown.
func Read(t *template.Template, o template.Options) (*Declared, error) {
	given := o.Parameters
	o.Parameters, o.Partial = map[string]any{}, true
	for _, q := range t.Parameters() {
		if q.Required {
			o.Parameters[strings.ToLower(q.Name)] = template.Unknown
		}
	}
	for name, value := range given {
		o.Parameters[strings.ToLower(name)] = value
	}
	evaluated, err := t.Expand(o)
	if err != nil {
		return nil, err
	}
	p := &Declared{group: o.Scope, applications: map[string]core.ID{}, resources: map[string]*declared{}}
	return p, evaluated.Predict(p.add)
}

// add records a resource and returns what other resources can read of it.
func (p *Declared) add(predicted template.Prediction) map[string]any {
	r, body := predicted.Resource, predicted.Body
	if r.Extension != nil && !extension.ImportsControlPlane(r.Extension.Provider) {
		return body
	}
	id := r.ID
	if name, _ := body["name"].(string); r.Extension != nil && name != "" {
		id, _ = core.ParseID(predicted.At + "/providers/" + r.Type + "/" + name)
	}
	if body == nil || id.IsZero() {
		p.incomplete = true
		p.Notes = append(p.Notes, r.Symbol+" is not shown: its name, condition or count is not known before the deployment")
		return nil
	}
	d := &declared{id: canonical(id), version: r.APIVersion, existing: r.Existing, unknown: predicted.Unknown}
	d.properties, _ = body["properties"].(map[string]any)
	if application := d.application(); !application.IsZero() {
		p.applications[application.Key()] = application
	}
	if !d.existing || p.resources[d.id.Key()] == nil {
		p.resources[d.id.Key()] = d
		p.connect(d)
	}
	if r.Extension == nil {
		return d.properties
	}
	body["id"], body["type"] = d.id.String(), d.id.Type()
	return extension.Flat(body)
}

// canonical replaces the former name of a built-in type, as the server does.
func canonical(id core.ID) core.ID {
	if !strings.HasPrefix(strings.ToLower(id.Type()), strings.ToLower(manifest.AliasNamespace)+"/") {
		return id
	}
	name, _ := builtinTypes().Canonical(id.Type())
	return id.WithType(cmp.Or(name, id.Type()))
}

var builtinTypes = sync.OnceValue(func() *manifest.Registry { return manifest.NewRegistry(manifest.Builtin()...) })

// application returns the application that the resource declares or belongs to, or the zero id.
func (d *declared) application() core.ID {
	if !d.existing && core.IsApplication(d.id.Type()) {
		return d.id
	}
	text, _ := d.properties["application"].(string)
	id, _ := core.ParseID(text)
	return canonical(id)
}

// isUnknown reports whether only the deployment knows the value at a JSON pointer.
func (d *declared) isUnknown(pointer string) bool {
	return slices.ContainsFunc(d.unknown, func(u string) bool { return strings.HasPrefix(pointer+"/", u+"/") })
}

// edgeSource matches the JSON pointers of the values that determine edges, and of the objects that contain them.
var edgeSource = lazyregexp.New(
	`^(/properties(/(connections|routes|resources)(/[^/]*(/source|/destination|/id)?)?|.*/secretRef/source)?)?$`)

// hasUnknownEdges reports whether the deployed resource may have more edges than the template shows.
func (d *declared) hasUnknownEdges() bool {
	return slices.ContainsFunc(d.unknown, edgeSource().MatchString)
}

// connect derives the edges of a resource by the server's rules.
func (p *Declared) connect(d *declared) {
	known := map[string]any{"routes": d.properties["routes"]}
	connections, _ := d.properties["connections"].(map[string]any)
	connections = maps.Clone(connections)
	maps.DeleteFunc(connections, func(name string, c any) bool {
		return c == nil || d.isUnknown("/properties/connections/"+core.EscapePointer(name)+"/source")
	})
	known["connections"] = connections
	if !slices.ContainsFunc(d.unknown, func(u string) bool { return strings.HasPrefix(u, "/properties/resources") }) {
		known["resources"] = d.properties["resources"]
	}
	var err error
	if d.edges, err = reference.Edges(d.id, known, canonical); err != nil {
		// The message may quote a secret, so only its target is shown.
		p.Notes = append(p.Notes, fmt.Sprintf("the connections of %s are not shown: %s is invalid", d.id.Name(), core.AsError(err).Target))
	}
	if strings.EqualFold(d.id.Type(), container.Type) {
		d.edges = append(d.edges, container.SecretStoreEdges(d.id, d.properties)...)
	}
	if d.hasUnknownEdges() {
		p.Notes = append(p.Notes, "some connections of "+d.id.Name()+" are not shown: their targets are not known before the deployment")
	}
}

// Root returns the template's application, or the resource group unless it has exactly one.
func (p *Declared) Root() core.ID {
	if all := slices.Collect(maps.Values(p.applications)); len(all) == 1 {
		return all[0]
	}
	return p.group
}

// members returns the resources of the applications and all that they use. Without an application, it returns all.
func (p *Declared) members() map[string]*declared {
	var queue []*declared
	for _, d := range p.resources {
		application := d.application()
		if len(p.applications) == 0 || d.isUnknown("/properties/application") || !application.IsZero() && !application.Equal(d.id) {
			queue = append(queue, d)
		}
	}
	members := map[string]*declared{}
	for ; len(queue) > 0; queue = queue[1:] {
		if d := queue[0]; d != nil && members[d.id.Key()] == nil {
			members[d.id.Key()] = d
			for _, e := range d.edges {
				queue = append(queue, p.resources[e.To.Key()])
			}
		}
	}
	return members
}

// Graph returns the nodes that the application will have. Output resources are not known before recipes run.
func (p *Declared) Graph() ([]arm.GraphResource, error) { return p.graph(p.members()) }

func (p *Declared) graph(members map[string]*declared) ([]arm.GraphResource, error) {
	var g store.Graph
	keys := slices.Sorted(maps.Keys(members))
	for i, key := range keys {
		d := members[key]
		properties, err := json.Marshal(d.properties)
		if err != nil {
			return nil, err
		}
		node := store.Node{ID: d.id.String(), State: graph.Planned, Properties: properties}
		if root := p.Root(); root.IsResource() {
			node.Application = root.Key()
		}
		if d.existing {
			node.State = graph.Existing
		}
		g.Nodes = append(g.Nodes, node)
		for _, e := range d.edges {
			to, found := slices.BinarySearch(keys, e.To.Key())
			if !found {
				to = -1
			}
			g.Edges = append(g.Edges, store.GraphEdge{From: int32(i), To: int32(to), ToID: e.To.String(), Kind: e.Kind, Name: e.Name})
		}
	}
	nodes := []arm.GraphResource{}
	err := graph.Each(g, p.Root(), nil, func(node arm.GraphResource) error {
		node.Connections = slices.Clone(node.Connections)
		nodes = append(nodes, node)
		return nil
	})
	return nodes, err
}

// Format returns the result of [Declared.Graph] in the format "mermaid" or "dot", or else as text, which is that of Radius or a tree.
func (p *Declared) Format(format string, radius bool, nodes []arm.GraphResource) string {
	nodes = slices.Clone(nodes)
	for i := range nodes {
		nodes[i].Health = nodes[i].ProvisioningState
	}
	if radius || format == "mermaid" || format == "dot" {
		return graph.Format(format, p.Root(), nodes)
	}
	return ui.TreeText(p.Root(), nodes)
}
