package template

import (
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extensionid"
)

// Deletion is one entry of deletedResources:
//
//	{"import": "k8s", "id": "/planes/Kubernetes/…", "apiVersion": "v1",
//	 "identity": {"configId": "…", "uid": "…"}, "dependsOn": ["k8s/planes/Kubernetes/…"]}
//	{"id": "/planes/radius/local/resourceGroups/g/providers/…", "apiVersion": "…"}
//
// dependsOn refers to other entries by alias and ID. An ID without an alias is looked
// up in the same import first and then among the control plane resources. An entry is
// deleted before the entries that it depends on.
type Deletion struct {
	// Extension is nil for a control plane resource.
	Extension *Extension
	ID        extensionid.ID
	// Resource is the ID of a control plane resource, or the recorded ID of a resource of Azure.
	Resource core.ID
	// Type, Name and Namespace come from the ID; Namespace is empty for a cluster-scoped resource. APIVersion
	// is empty if the template omits it.
	Type, APIVersion, Name, Namespace string
	// Identity identifies the exact object to delete, for example by the UIDs of the cluster and the object. If
	// it is nil, the deletion is unverified.
	Identity map[string]any
	// Identifiers are for extensions that cannot derive them from the ID. They are nil if the entry has none.
	Identifiers map[string]any
	// DependsOn lists the entries that are deleted after this one.
	DependsOn []*Deletion
	// Detach removes the ownership marker from the object instead of deleting the object.
	Detach bool
	n      *node
}

// Text returns the ID as written in the template.
func (d *Deletion) Text() string {
	if d.Extension == nil {
		return azureid.PublicID(d.Resource)
	}
	return d.ID.String()
}

// Errorf returns an error located at the entry.
func (d *Deletion) Errorf(format string, args ...any) *core.Error {
	return d.n.errorAt(d.n.col, format, args...)
}

func (p *Expansion) readDeleted(e *evaluator) error {
	seen := map[string]*Deletion{}
	for _, n := range p.t.deleted {
		d, err := p.readDeletion(e, n)
		if err != nil {
			return err
		}
		if d.Extension == nil {
			for _, r := range p.Resources {
				if r.Extension == nil && !r.Existing && strings.EqualFold(r.ResourceID, d.Text()) {
					return n.errorf("%s is also in resources: a resource can be deployed or deleted, not both", d.Text())
				}
			}
			if seen[d.Resource.Key()] != nil {
				return n.errorf("%s appears twice in deletedResources", d.Text())
			}
			seen[d.Resource.Key()] = d
		} else {
			if other := seen[d.ID.Key()]; other != nil && sameScope(other.Extension, d.Extension, d.Extension.Config) {
				return n.errorf("%s appears twice in deletedResources", d.ID)
			}
			seen[d.ID.Key()] = d
		}
		p.Deleted = append(p.Deleted, d)
	}
	return p.resolveDeletionOrder(e)
}

func (p *Expansion) readDeletion(e *evaluator, n *node) (*Deletion, error) {
	d := &Deletion{n: n}
	text, err := e.staticString(n.get("id"), "the id")
	if err != nil {
		return nil, err
	}
	if d.APIVersion, err = e.staticString(n.get("apiVersion"), "apiVersion"); err != nil {
		return nil, err
	}
	if alias := n.alias(); alias != nil {
		d.Extension = p.extensions[strings.ToLower(alias.text)]
		if d.ID, err = d.Extension.parseID(n.get("id"), text); err != nil {
			return nil, err
		}
		d.Type = d.ID.Get(extensionid.KeyType)
		d.Namespace = d.ID.Get(extensionid.KeyNamespace)
		d.Name = d.ID.Get(extensionid.KeyName)
	} else if azureid.IsARMID(text) {
		if d.Resource, err = azureid.Parse(text); err != nil {
			return nil, n.get("id").errorf("%v", err)
		}
		d.Type, d.Name = azureid.Name(text)
	} else {
		if d.Resource, err = core.ParseID(text); err != nil || !d.Resource.IsResource() {
			return nil, n.get("id").errorf("%q is not a control plane resource ID: set import for a resource of an extension", text)
		}
		d.Type, d.Name = d.Resource.Type(), d.Resource.Name()
	}
	if t, v, ok := strings.Cut(d.Type, "@"); ok {
		d.Type, d.APIVersion = t, v
	}
	if d.Identity, err = e.staticMap(n.get("identity"), "the identity"); err != nil {
		return nil, err
	}
	if d.Identifiers, err = e.staticMap(n.get("identifiers"), "identifiers"); err != nil {
		return nil, err
	}
	unmanage, err := e.staticString(n.get("unmanage"), "unmanage")
	switch {
	case err != nil:
		return nil, err
	case strings.EqualFold(unmanage, "detach"):
		d.Detach = true
	case unmanage != "" && !strings.EqualFold(unmanage, "delete"):
		return nil, n.get("unmanage").errorf("unmanage must be delete or detach")
	}
	return d, nil
}

// staticMap evaluates an object that must be known before the deployment starts. It returns nil if n is nil.
func (e *evaluator) staticMap(n *node, what string) (map[string]any, error) {
	if n == nil {
		return nil, nil
	}
	v, err := e.static(n, what)
	if err != nil {
		return nil, err
	}
	o, ok := v.(*orderedMap)
	if !ok {
		return nil, n.errorf("%s must be an object", what)
	}
	return Export(o).(map[string]any), nil
}

// resolveDeletionOrder resolves the dependsOn lists in deletedResources.
func (p *Expansion) resolveDeletionOrder(e *evaluator) error {
	index := map[string]*Deletion{}
	for _, d := range p.Deleted {
		index[d.key()] = d
	}
	for _, d := range p.Deleted {
		for _, n := range d.n.get("dependsOn").children() {
			text, err := e.staticString(n, "an entry of dependsOn")
			if err != nil {
				return err
			}
			alias, id := "", text
			if i := strings.Index(strings.ToLower(text), "/planes/"); i > 0 {
				alias, id = text[:i], text[i:]
			} else if d.Extension != nil {
				alias = d.Extension.Alias
			}
			dependency := index[deletionKey(alias, id)]
			if dependency == nil && len(id) == len(text) {
				dependency = index[deletionKey("", id)]
			}
			if dependency == nil {
				return n.errorf("%q is not in deletedResources", text)
			}
			if dependency != d {
				d.DependsOn = append(d.DependsOn, dependency)
			}
		}
	}
	return nil
}

func (d *Deletion) key() string {
	if d.Extension == nil {
		return "|" + d.Resource.Key()
	}
	return strings.ToLower(d.Extension.Alias) + "|" + d.ID.Key()
}

func deletionKey(alias, id string) string {
	if alias != "" {
		if x, err := extensionid.Parse(id); err == nil {
			return strings.ToLower(alias) + "|" + x.Key()
		}
		return ""
	}
	if r, err := azureid.ParsePublicID(id); err == nil {
		return "|" + r.Key()
	}
	return ""
}
