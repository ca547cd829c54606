package terraform

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/core/redact"
)

// findSecrets registers the values of sensitive variables for redaction. It also lists every input and setting that
// is being redacted, because a destroy uses them without reading them from where they came.
func (j *job) findSecrets(ctx context.Context, inputs object) {
	for name, value := range inputs {
		if j.module.Variables[name].Sensitive && name != contextVariable {
			redact.Add(ctx, value)
		}
	}
	var walk func(any)
	walk = func(v any) {
		switch v := v.(type) {
		case string:
			if known := redact.From(ctx); known != nil && known.Has(v) {
				j.Secrets = append(j.Secrets, v)
			}
		case []any:
			for _, item := range v {
				walk(item)
			}
		case object:
			for _, field := range v {
				walk(field)
			}
		}
	}
	var settings any
	raw, _ := json.Marshal(j.Settings)
	_ = json.Unmarshal(raw, &settings)
	walk([]any{inputs, settings})
}

// redactState registers the sensitive attributes in a state, such as generated passwords, which a provider's error
// may quote.
func redactState(ctx context.Context, state []byte) {
	var s struct {
		Resources []struct {
			Instances []struct {
				Attributes any
				Paths      [][]struct{ Value any } `json:"sensitive_attributes"`
			}
		}
	}
	_ = json.Unmarshal(state, &s)
	for _, resource := range s.Resources {
		for _, instance := range resource.Instances {
			for _, path := range instance.Paths {
				v := instance.Attributes
				for _, step := range path {
					v = child(v, step.Value)
				}
				redact.Add(ctx, v)
			}
		}
	}
}

// child returns the element of v that a step of a state's path selects, or all of v if there is none.
func child(v, key any) any {
	if index, ok := key.(object); ok {
		key = index["value"]
	}
	switch v := v.(type) {
	case object:
		if name, _ := key.(string); v[name] != nil {
			return v[name]
		} else if _, null := v[name]; null {
			return nil
		}
	case []any:
		if i, ok := key.(float64); ok && i >= 0 && i < float64(len(v)) {
			return v[int(i)]
		}
	}
	return v
}
