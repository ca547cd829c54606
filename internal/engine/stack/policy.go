package stack

// These types are the subset of ValidatingAdmissionPolicy that deny settings need, in template form. They are
// declared here so that this package does not import a Kubernetes client.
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

// templateResource is a resource in a generated template.
type templateResource struct {
	Import    string   `json:"import"`
	Existing  bool     `json:"existing,omitempty"`
	Type      string   `json:"type"`
	DependsOn []string `json:"dependsOn,omitempty"`
	Body      any      `json:"properties"`
}

// addPolicy adds a policy and its binding.
func (d *generatedTemplate) addPolicy(alias, n string, p policy) {
	d.Resources["policy"+n] = templateResource{Import: alias, Type: typePolicy + "@v1", Body: p}
	d.Resources["binding"+n] = templateResource{Import: alias, Type: typeBinding + "@v1", DependsOn: []string{"policy" + n},
		Body: map[string]any{
			"metadata": p.Metadata,
			"spec":     map[string]any{"policyName": p.Metadata.Name, "validationActions": []string{"Deny"}},
		}}
}
