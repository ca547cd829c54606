package stack

import (
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/internal/engine/extensionid"
)

// subresources lists the managed objects that can be changed or deleted through a subresource. Such requests
// have no label that a policy could select.
type subresources struct {
	// scaled has the uids of objects that may have a scale subresource. A Scale has the uid of its parent.
	scaled []string
	// pods has the Pods that could be evicted, as <namespace>/<name>.
	pods []string
}

// add records an object if the settings deny access to one of its subresources.
func (s *subresources) add(m Managed, d DenySettings) {
	group, kind, _ := strings.Cut(m.Type, "/")
	if d.Mode == DenyWriteAndDelete && mayScale(group, kind) && m.Identity != nil && m.Identity.UID != "" && !d.allows(group, kind, "write") {
		s.scaled = append(s.scaled, m.Identity.UID)
	}
	if d.denies() && isCore(group) && strings.EqualFold(kind, "Pod") && !d.allows(group, kind, "delete") {
		if namespace, name := objectName(m); name != "" {
			s.pods = append(s.pods, namespace+"/"+name)
		}
	}
}

// objectName returns the namespace and name of a managed object. It prefers the
// identifiers, which the target checked, to the id, which comes from the template.
func objectName(m Managed) (namespace, name string) {
	var ids struct {
		Metadata struct{ Namespace, Name string }
	}
	if json.Unmarshal(m.Identifiers, &ids) == nil && ids.Metadata.Namespace != "" {
		return ids.Metadata.Namespace, ids.Metadata.Name
	}
	id, err := extensionid.Parse(m.ID)
	if err != nil {
		return "", ""
	}
	return id.Get(extensionid.KeyNamespace), id.Get(extensionid.KeyName)
}

func isCore(group string) bool { return group == "" || strings.EqualFold(group, "core") }

// mayScale reports whether a kind may have a scale subresource. Only some built-in kinds have one, but any
// custom kind might.
func mayScale(group, kind string) bool {
	switch {
	case isCore(group):
		return strings.EqualFold(kind, "ReplicationController")
	case !strings.Contains(group, "."): // Other built-in groups, such as batch and policy, have none.
		return strings.EqualFold(group, "apps")
	}
	return !strings.HasSuffix(strings.ToLower(group), ".k8s.io")
}

// allows reports whether excludedActions allows an operation on objects of a kind.
func (d DenySettings) allows(group, kind, operation string) bool {
	for _, a := range d.Actions {
		e, err := parseAction(a)
		if err != nil {
			continue // Check rejects invalid actions.
		}
		if (e.operation == "*" || e.operation == operation) && (e.kind == "*" || strings.EqualFold(e.kind, kind)) &&
			(e.group == "*" || strings.EqualFold(e.group, group) || isCore(e.group) && isCore(group)) {
			return true
		}
	}
	return false
}

func (s subresources) hasSubresources() bool { return len(s.scaled)+len(s.pods) > 0 }

func (s subresources) subresourceRules() []rule {
	var rules []rule
	if len(s.scaled) > 0 {
		rules = append(rules, rule{[]string{"*"}, []string{"*"}, []string{"UPDATE"}, []string{"*/scale"}, "*"})
	}
	if len(s.pods) > 0 {
		rules = append(rules, rule{[]string{""}, []string{"*"}, []string{"CREATE"}, []string{"pods/eviction"}, "*"})
	}
	return rules
}

// subresourceCEL returns a condition that matches requests for a subresource of a managed object.
func (s subresources) subresourceCEL() string {
	return `request.subResource == "eviction" ? request.namespace + "/" + request.name in ` + quote(append([]string{}, s.pods...)) +
		` : has(oldObject.metadata.uid) && oldObject.metadata.uid in ` + quote(append([]string{}, s.scaled...))
}
