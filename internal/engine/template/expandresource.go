package template

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// expand adds the resource that n declares to the expansion, once per iteration if it has a loop.
func (p *Expansion) expand(e *evaluator, n *node) error {
	loopNode := n.get("copy")
	if loopNode == nil {
		return p.add(e, n, "", nil)
	}
	if err := loopNode.expectKind("the copy of a resource", kindObject); err != nil {
		return err
	}
	name := loopNode.get("name")
	if name == nil || name.kind != kindString || loopNode.get("count") == nil {
		return loopNode.errorf("a loop must have a name (a string) and a count")
	}
	first := len(p.all)
	count, err := e.count(loopNode.get("count"))
	if p.awaitsParent(err) {
		p.hasUnknownNames = true
		l := loop{name: name.text, resource: true, unknown: true}
		if err := p.add(e.withLoop(l), n, "[?]", nil); err != nil {
			return err
		}
		p.all[first].Uncertain = true
	} else if err != nil {
		return e.requireStatic(err)
	}
	for i := range count {
		l := loop{name: name.text, index: i, resource: true}
		if err := p.add(e.withLoop(l), n, "["+strconv.Itoa(i)+"]", nil); err != nil {
			return err
		}
	}
	var members []*Resource
	for _, r := range p.all[first:] {
		if r.n == n {
			members = append(members, r)
		}
	}
	p.loopNames[strings.ToLower(name.text)] = true
	p.register(name.text, members...)
	if p.t.symbolic {
		p.loopNames[strings.ToLower(n.key)] = true
		if !strings.EqualFold(name.text, n.key) {
			p.register(n.key, members...)
		}
	}
	return p.chainBatches(e, loopNode, members)
}

// chainBatches makes each batch of a serial loop depend on the one before.
func (p *Expansion) chainBatches(e *evaluator, loopNode *node, members []*Resource) error {
	mode, err := e.staticString(loopNode.get("mode"), "the mode of a loop")
	if err != nil {
		return err
	}
	switch {
	case mode == "" || strings.EqualFold(mode, "parallel"):
		return nil
	case !strings.EqualFold(mode, "serial"):
		return loopNode.get("mode").errorf("the mode of a loop must be parallel or serial")
	}
	batch := 1
	if b := loopNode.get("batchSize"); b != nil {
		v, err := e.static(b, "the batch size of a loop")
		if err != nil {
			return err
		}
		i, ok := v.(int64)
		if !ok || i < 1 {
			return b.errorf("the batch size of a loop must be a positive integer")
		}
		batch = int(min(i, int64(p.t.limits.CopyCount)))
	}
	for i, r := range members {
		if start := i - i%batch; start > 0 {
			r.DependsOn = append(r.DependsOn, members[start-batch:start]...)
		}
	}
	return nil
}

// add adds a resource and its child resources to the expansion.
func (p *Expansion) add(e *evaluator, n *node, suffix string, outer *Resource) error {
	if len(p.all) >= p.t.limits.Resources {
		return n.errorf("the template has more than %d resources after expanding loops", p.t.limits.Resources)
	}
	r := &Resource{n: n, Line: n.line, loops: e.loops, order: len(p.all)}
	p.all = append(p.all, r)
	if outer != nil {
		r.Uncertain = outer.Uncertain && outer.Name == ""
	}
	if c := n.get("condition"); c != nil {
		v, err := e.staticOrUnresolved(c, "a condition")
		if err != nil {
			return err
		}
		switch b := v.(type) {
		case bool:
			r.Skipped = !b
		case unresolved:
			r.Uncertain = true
		default:
			return c.errorf("a condition must be a bool, got %s", typeName(v))
		}
	}
	if x := n.get("existing"); x != nil {
		v, err := e.static(x, "existing")
		if err != nil {
			return err
		}
		r.Existing = v == true
	}
	if m := n.get("method"); m != nil {
		r.Patch = strings.EqualFold(m.text, "PATCH")
	}
	if err := p.resolveTypeAndName(e, r, outer); err != nil && !r.Skipped {
		return err // Only a skipped resource may have a name that fails to evaluate.
	}
	// The names are copied into the symbol and the indexes.
	if err := e.charge(nodeBytes + 4*(len(n.key)+len(r.ResourceID))); err != nil {
		return err
	}
	p.registerNames(r, suffix, outer)
	for _, c := range n.get("resources").children() {
		if err := p.add(e, c, suffix, r); err != nil {
			return err
		}
	}
	return nil
}

// resolveTypeAndName evaluates the type, name and ID of a resource.
func (p *Expansion) resolveTypeAndName(e *evaluator, r *Resource, outer *Resource) error {
	n := r.n
	var err error
	if r.Type, err = e.staticString(n.get("type"), "the type"); err != nil {
		return err
	}
	if r.APIVersion, err = e.staticString(n.get("apiVersion"), "apiVersion"); err != nil {
		return err
	}
	if t, v, ok := strings.Cut(r.Type, "@"); ok {
		r.Type, r.APIVersion = t, v
	}
	if r.Type == "" && (n.get("type") != nil || n.get("id") == nil) {
		return n.errorf("the type is empty")
	}
	r.Deployment = r.hasDeploymentType()
	alias := n.alias()
	if alias != nil && !p.t.importIndex[strings.ToLower(alias.text)].native() {
		r.Extension = p.extensions[strings.ToLower(alias.text)]
		return p.inferTypeFromID(e, r)
	}
	return p.resolveNativeName(e, r, outer)
}

// inferTypeFromID derives the type from the ID if the template omits the type.
func (p *Expansion) inferTypeFromID(e *evaluator, r *Resource) error {
	if r.n.get("type") != nil {
		return nil
	}
	n := r.n.get("id")
	text, err := e.staticString(n, "the id")
	if err != nil {
		return err
	}
	id, err := r.Extension.parseID(n, text)
	if err != nil {
		return err
	}
	r.Type = id.Get(extensionid.KeyType)
	if t, v, ok := strings.Cut(r.Type, "@"); ok {
		r.Type, r.APIVersion = t, v
	}

	if strings.EqualFold(id.Provider, "Kubernetes") {
		r.APIVersion = cmp.Or(r.APIVersion, preferredVersion)
		r.namedBy = id
	}
	return nil
}

// preferredVersion selects the version of a kind that its cluster prefers. An ID has no version.
const preferredVersion = "preferred"

// completeMetadata gives a Kubernetes object that is declared by its ID the name and the namespace in that ID, unless the template
// states them elsewhere.
func (r *Resource) completeMetadata(props map[string]any, unknown *[]string) {
	if r.namedBy.Provider == "" || props == nil {
		return
	}
	isOpen := func(pointer string) bool {
		return unknown != nil && slices.ContainsFunc(*unknown, func(u string) bool { return u == "" || u == "/metadata" || u == pointer })
	}
	metadata, isObject := props["metadata"].(map[string]any)
	if !isObject && props["metadata"] != nil {
		return
	}

	metadata = jsonvalue.OrEmpty(metadata)
	if name := r.namedBy.Get(extensionid.KeyName); name != "" && metadata["name"] == nil && !isOpen("/metadata/name") {
		metadata["name"] = name
	}
	inImport := jsonvalue.Lookup(r.Extension.Config, "namespace") != nil || r.Extension.isUnknown("/namespace")
	isStated := inImport || metadata["namespace"] != nil || isOpen("/metadata/namespace")
	if namespace := r.namedBy.Get(extensionid.KeyNamespace); namespace != "" && !isStated {
		metadata["namespace"] = namespace
	}
	if len(metadata) > 0 {
		props["metadata"] = metadata
	}
}

// resolveNativeName evaluates the name and ID of a control plane or ARM resource.
func (p *Expansion) resolveNativeName(e *evaluator, r *Resource, outer *Resource) error {
	n := r.n.get("name")
	if n == nil && r.Deployment { // A LocalNested deployment has its name in properties.
		if n = r.n.get("properties").get("name"); n == nil {
			r.Name = r.n.key
		}
	}
	if n != nil {
		v, err := e.staticOrUnresolved(n, "the name")
		if err != nil {
			return err
		}
		switch v := v.(type) {
		case string:
			r.Name = v
		case unresolved:
			r.Uncertain, p.hasUnknownNames = true, true
		default:
			return n.errorf("the name must be a string, got %s", typeName(v))
		}
	} else {
		n = r.n
	}
	if outer != nil && outer.Extension == nil {
		if outer.Uncertain && outer.Name == "" {
			r.Name = "" // It starts with the parent's name, which is not known yet.
		}
		// Qualify a short type and name with the parent's. A full type is left unchanged.
		if !strings.HasPrefix(strings.ToLower(r.Type), strings.ToLower(outer.Type)+"/") {
			r.Type = outer.Type + "/" + r.Type
		}
		if r.Name != "" && strings.Count(r.Name, "/") < strings.Count(r.Type, "/")-1 {
			r.Name = outer.Name + "/" + r.Name
		}
		r.APIVersion = cmp.Or(r.APIVersion, outer.APIVersion)
		r.Deployment = false
	}
	if err := p.locate(e, r); err != nil {
		return err
	}
	if r.Uncertain && r.Name == "" {
		return nil
	}
	return p.assignID(r, n)
}

// assignID checks the name of a resource against its type and sets its ID. Errors point at n.
func (p *Expansion) assignID(r *Resource, n *node) (err error) {
	types, names := strings.Split(r.Type, "/"), strings.Split(r.Name, "/")
	if len(types) < 2 || len(names) != len(types)-1 {
		return n.errorf("the type %s needs a name of %d segments, got %d", r.Type, len(types)-1, len(names))
	}
	if r.Deployment {
		if c := utf8.RuneCountInString(r.Name); c > p.t.limits.DeploymentName {
			return n.errorf("the name of a deployment has %d characters; the limit is %d", c, p.t.limits.DeploymentName)
		}
	}
	if slices.Contains(names, "") {
		return n.errorf("the name has an empty segment")
	}
	if p.scope == "" && p.options.At == "" {
		return nil // Without a scope, resources have names but no IDs.
	}
	r.ResourceID = resourceIDIn(r.At, types, names)
	if strings.HasPrefix(strings.ToLower(r.ResourceID), "/planes/") {
		if r.ID, err = core.ParseID(r.ResourceID); err != nil {
			return n.errorf("the name does not form a valid resource ID")
		}
	}
	if r.Skipped || r.Existing {
		return nil
	}
	key := strings.ToLower(r.ResourceID)
	if p.ids[key] != nil {
		return n.errorf("the resource %s appears twice in the template", r.ResourceID)
	}
	p.ids[key] = r
	return nil
}

func (p *Expansion) register(name string, rs ...*Resource) {
	key := strings.ToLower(name)
	p.index[key] = append(p.index[key], rs...)
}

// registerNames sets the symbol of a resource and indexes it by all its names.
func (p *Expansion) registerNames(r *Resource, suffix string, outer *Resource) {
	if p.t.symbolic {
		r.Symbol = r.n.key + suffix
		p.register(r.Symbol, r)
		if outer != nil {
			p.register(outer.Symbol+"::"+r.Symbol, r)
		}
	} else {
		r.Symbol = r.Type + "/" + r.Name
		if r.Name != "" {
			p.register(r.Name, r)
			p.register(r.Symbol, r)
		}
	}
	if r.ResourceID != "" {
		p.register(r.ResourceID, r)
	}
	if r.otherAt != "" && r.Name != "" && string(r.otherAt) != r.At {
		p.register(string(r.otherAt)+"/providers/"+r.Type+"/"+r.Name, r)
	}
	p.registerAliases(r)
	for _, l := range r.n.loopNames {
		p.loopNames[strings.ToLower(l)] = true
		p.register(l, r)
	}
}

// registerAliases indexes a resource by its ID without the scope, such as
// Namespace/type/parent/childType/child, and a child resource by its short name.
func (p *Expansion) registerAliases(r *Resource) {
	if r.Name == "" || strings.Count(r.Name, "/") != strings.Count(r.Type, "/")-1 {
		return
	}
	types, names := strings.Split(r.Type, "/"), strings.Split(r.Name, "/")
	aliases := []string{resourcePath(types, names)}
	if attached, ok := cutFold(r.ResourceID, string(p.scopeFor(r.Type))+"/providers/"); ok && attached != aliases[0] {
		aliases = append(aliases, attached)
	}
	if len(names) > 1 && !p.t.symbolic {
		aliases = append(aliases, names[len(names)-1])
	}
	for _, alias := range aliases {
		key := strings.ToLower(alias)
		p.aliases[key] = append(p.aliases[key], r)
	}
}

// find returns the resources that match a symbolic name, a name, a Type/name, an ID or a loop name.
func (p *Expansion) find(name string) []*Resource {
	key := strings.ToLower(name)
	matches, ok := p.index[key]
	if !ok {
		matches = p.aliases[key]
	}
	return uniqueResources(matches)
}

// uniqueResources returns a copy of list without duplicates.
func uniqueResources(list []*Resource) (out []*Resource) {
	seen := map[*Resource]bool{}
	for _, r := range list {
		if !seen[r] {
			seen[r] = true
			out = append(out, r)
		}
	}
	return out
}

func (p *Expansion) loopMembers(name string) []*Resource {
	return slices.DeleteFunc(p.find(name), func(r *Resource) bool { return len(r.loops) == 0 })
}

func (p *Expansion) names() []string {
	var names []string
	for _, r := range p.all {
		names = append(names, r.Symbol)
	}
	return names
}
