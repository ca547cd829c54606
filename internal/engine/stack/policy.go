package stack

import (
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/text/document"
)

// These types are the subset of ValidatingAdmissionPolicy that deny settings need. They are declared here
// so that this package does not import a Kubernetes client.
type policy struct {
	Metadata metadata   `json:"metadata"`
	Spec     policySpec `json:"spec"`
}

type metadata struct {
	Name string `json:"name"`
}

type policySpec struct {
	Failure     string       `json:"failurePolicy"`
	Match       match        `json:"matchConstraints"`
	Conditions  []condition  `json:"matchConditions"`
	Validations []validation `json:"validations"`
}

type match struct {
	Selector *selector `json:"objectSelector,omitempty"`
	Rules    []rule    `json:"resourceRules"`
}

type selector struct {
	Labels map[string]string `json:"matchLabels"`
}

type rule struct {
	Groups     []string `json:"apiGroups"`
	Versions   []string `json:"apiVersions"`
	Operations []string `json:"operations"`
	Resources  []string `json:"resources"`
	Scope      string   `json:"scope"`
}

type condition struct {
	Name       string `json:"name"`
	Expression string `json:"expression"`
}

type validation struct {
	Expression string `json:"expression"`
	Message    string `json:"message"`
}

// items returns the policy and its binding for the cluster of a resource. Their names end in suffix.
func (p policy) items(beside *deploy.Affected, suffix string) ([]applier.Object, error) {
	body, err := document.ToObject(p)
	return []applier.Object{{Name: "policy" + suffix, Type: typePolicy, APIVersion: "v1", Beside: beside, Body: body}, {
		Name: "binding" + suffix, Type: typeBinding, APIVersion: "v1", Beside: beside, DependsOn: []string{"policy" + suffix},
		Body: map[string]any{
			"metadata": map[string]any{"name": p.Metadata.Name},
			"spec":     map[string]any{"policyName": p.Metadata.Name, "validationActions": []any{"Deny"}},
		},
	}}, err
}
