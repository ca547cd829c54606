package template

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
)

// deploymentType is the type of nested deployments.
const deploymentType = "Microsoft.Resources/deployments"

// resourceFields are the fields of a resource that the engine reads itself;
// the others are its body.
var resourceFields = map[string]bool{
	"condition": true, "type": true, "apiversion": true, "name": true, "dependson": true, "copy": true, "resources": true,
	"comments": true, "existing": true, "import": true, "extension": true, "@options": true, "asserts": true, "scope": true,
	"subscriptionid": true, "resourcegroup": true, "managementgroup": true, "id": true, "metadata": true, "method": true,
	"apiprofile": true,
}

// bodyFields are the other fields that a resource may have.
var bodyFields = []string{
	"location", "tags", "sku", "kind", "plan", "identity", "properties", "zones", "managedBy", "managedByExtended", "extendedLocation",
	"eTag", "etag", "placement", "systemData",
}

func (t *Template) readResources(root *node) error {
	list := root.get("resources")
	if t.symbolic {
		if err := list.expectKind(`resources of language version 2.0`, kindObject); err != nil {
			return err
		}
		t.resources = list.fields
	} else {
		if list.kind == kindObject {
			return list.errorf(`resources as an object need "languageVersion": "2.0"`)
		}
		if err := list.expectKind("resources", kindArray); err != nil {
			return err
		}
		t.resources = list.items
	}
	if len(t.resources) > t.limits.Resources {
		return list.errorf("%d resources; the limit is %d", len(t.resources), t.limits.Resources)
	}
	for _, r := range t.resources {
		if err := t.checkResource(r); err != nil {
			return err
		}
	}
	return nil
}

func (t *Template) checkResource(r *node) error {
	if err := r.expectKind("a resource", kindObject); err != nil {
		return err
	}
	r.resource = true
	if t.symbolic && r.key == "" {
		return r.errorf("the symbolic name of a resource is empty")
	}
	if limit := t.limits.ResourceBytes; r.size > limit && compactSize(r) > limit {
		return r.errorf("the resource's definition has %d bytes without white space; the limit is %d", compactSize(r), limit)
	}
	imp, ext := r.get("import"), r.get("extension")
	if imp != nil && ext != nil {
		return r.errorf("a resource can have import or extension, not both")
	}
	imp = cmp.Or(imp, ext)
	typ := r.get("type")
	if typ == nil && (imp == nil || r.get("id") == nil) || typ != nil && typ.kind != kindString {
		return r.errorf("a resource must have a type (a string)")
	}
	if err := t.checkResourceFields(r); err != nil {
		return err
	}
	native := true
	if imp != nil {
		if err := t.checkAlias(imp); err != nil {
			return err
		}
		native = t.importIndex[strings.ToLower(imp.text)].native()
	}
	if isDeployment(typ) {
		if err := t.checkDeployment(r); err != nil {
			return err
		}
	} else if native && r.get("name") == nil {
		return r.errorf("a resource without an import must have a name")
	} else if !native {
		for _, name := range []string{"name", "location"} {
			if m := r.get(name); m != nil {
				return m.errorf("a resource with an import cannot have a top-level %s: put its body in properties", name)
			}
		}
	}
	return t.checkChildren(r)
}

// compactSize returns the bytes that the author wrote for a node, without white
// space and comments. An escape counts as the character that it represents.
func compactSize(n *node) int {
	switch {
	case n.data:
		return 0
	case n.kind == kindString:
		return len(n.text) + len(`""`)
	case n.kind != kindObject && n.kind != kindArray:
		return n.size
	}
	bytes := 1 + max(1, len(n.children())) // Brackets and commas.
	for _, m := range n.children() {
		bytes += compactSize(m)
		if n.kind == kindObject {
			bytes += len(m.key) + len(`"":`)
		}
	}
	return bytes
}

func (t *Template) checkResourceFields(r *node) error {
	for _, m := range r.fields {
		lower := strings.ToLower(m.key)
		if resourceFields[lower] || containsFold(bodyFields, m.key) {
			continue
		}
		// Providers may accept other fields, but a name that is one edit away from a field of the engine is
		// treated as a typo.
		for name := range resourceFields {
			if core.Distance(lower, name, 1) <= 1 && len(lower) > 3 {
				return m.errorf("a resource has no field %q; did you mean %q?", m.key, name)
			}
		}
	}
	if x := r.get("existing"); x != nil && !t.symbolic {
		return x.errorf(`existing needs "languageVersion": "2.0" or later`)
	}
	if m := r.get("method"); m != nil {
		if !strings.EqualFold(m.text, "PATCH") && !strings.EqualFold(m.text, "PUT") {
			return m.errorf("the method of a resource must be PUT or PATCH")
		}
	}
	return t.checkAllowedFields(r.get("copy"), "a loop", loopFieldNames)
}

// checkChildren validates the child resources of a resource.
func (t *Template) checkChildren(r *node) error {
	list := r.get("resources")
	want := kindArray
	if t.symbolic {
		want = kindObject
	}
	if err := list.expectKind("child resources", want); err != nil {
		return err
	}
	for _, c := range list.children() {
		if err := t.checkResource(c); err != nil {
			return err
		}
		if loop := c.get("copy"); loop != nil {
			return loop.errorf("a child resource cannot have copy: declare it at the top level with its full type and name")
		}
	}
	return nil
}

func isDeployment(typ *node) bool {
	if typ == nil {
		return false
	}
	name, _, _ := strings.Cut(typ.text, "@")
	return strings.EqualFold(name, deploymentType)
}

// checkDeployment validates a nested deployment, and loads its template if it has inner scope.
func (t *Template) checkDeployment(r *node) error {
	if x := r.get("existing"); isTrue(x) {
		return nil // Only its outputs are read.
	}
	props := r.get("properties")
	if props == nil {
		return r.errorf("a deployment must have properties")
	}
	if err := props.expectKind("the properties of a deployment", kindObject); err != nil {
		return err
	}
	if err := cmp.Or(t.checkAllowedFields(props, "a nested deployment", deploymentFieldNames),
		t.checkAllowedFields(props.get("expressionEvaluationOptions"), "expressionEvaluationOptions", []string{"scope"})); err != nil {
		return err
	}
	if name := r.get("name"); name == nil && r.alias() == nil {
		return r.errorf("a deployment must have a name")
	} else if name != nil && name.kind == kindString {
		if !name.deferred() && utf8.RuneCountInString(name.text) > t.limits.DeploymentName {
			return name.errorf("the name of a deployment has %d characters; the limit is %d", utf8.RuneCountInString(name.text),
				t.limits.DeploymentName)
		}
	}
	body, link := props.get("template"), props.get("templateLink")
	switch {
	case body == nil && link == nil:
		return props.errorf("a deployment must have a template or a templateLink")
	case body != nil && link != nil:
		return props.errorf("a deployment can have a template or a templateLink, not both")
	}
	if link != nil {
		return link.expectKind("templateLink", kindObject)
	}
	if m := props.get("mode"); m != nil && m.kind == kindString && !strings.EqualFold(m.text, "Incremental") {
		if is := m.deferred(); !is && strings.EqualFold(m.text, "Complete") {
			return m.errorf("the mode Complete is allowed at the root only: a nested deployment must be Incremental")
		} else if !is {
			return m.errorf("the mode of a nested deployment must be Incremental")
		}
	}
	return t.loadInline(r, body)
}

// loadInline loads the template inside a deployment, unless the parent has to evaluate it first.
func (t *Template) loadInline(r, body *node) error {
	if body.deferred() {
		return nil // The template is an expression, which is evaluated with the parent's values.
	}
	if err := body.expectKind("the template of a deployment", kindObject); err != nil {
		return err
	}
	inner, err := t.isInner(r)
	if err != nil {
		return err
	}
	if !inner {
		markInnerTemplates(body)
		return nil
	}
	body.innerScope = true
	nested, err := load(body, t.limits, t.depth+1)
	if err != nil {
		return err
	}
	t.nested[r] = nested
	return nil
}

// isInner reports whether a nested deployment evaluates its template itself. The template of a LocalNested
// deployment is escaped, so the parent must unescape it first.
func (t *Template) isInner(r *node) (bool, error) {
	if a := r.alias(); a != nil && strings.EqualFold(t.importIndex[strings.ToLower(a.text)].provider, "LocalNested") {
		return false, nil
	}
	scope := r.get("properties").get("expressionEvaluationOptions").get("scope")
	if scope == nil {
		return false, nil
	}
	switch strings.ToLower(scope.text) {
	case "inner":
		return true, nil
	case "outer", "notspecified":
		return false, nil
	}
	return false, scope.errorf("expressionEvaluationOptions.scope must be inner or outer")
}

// readDeleted reads deletedResources. Each entry has an ID and, unless it is a control plane resource, an
// import.
func (t *Template) readDeleted(root *node) error {
	list, err := root.section("deletedResources", kindArray)
	if err != nil {
		return err
	}
	for _, d := range list {
		if err := d.expectKind("an entry of deletedResources", kindObject); err != nil {
			return err
		}
		for _, m := range d.fields {
			switch strings.ToLower(m.key) {
			case "import", "extension", "id", "identity", "type", "apiversion", "identifiers", "dependson", "unmanage":
			default:
				return m.errorf("an entry of deletedResources has no field %q (allowed: import, id, identity, identifiers, type, "+
					"apiVersion, dependsOn, unmanage)", m.key)
			}
		}
		if alias := d.alias(); alias != nil {
			if err := t.checkAlias(alias); err != nil {
				return err
			}
		}
		if err := d.get("dependsOn").expectKind("dependsOn", kindArray); err != nil {
			return err
		}
		if id := d.get("id"); id == nil {
			return d.errorf("an entry of deletedResources must have an id")
		} else if err := id.expectKind("id", kindString); err != nil {
			return err
		}
	}
	t.deleted = list
	return nil
}

// alias returns the import alias of a resource or an entry of deletedResources, or nil if it has none.
func (n *node) alias() *node { return cmp.Or(n.get("import"), n.get("extension")) }
