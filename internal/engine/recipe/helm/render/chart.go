package render

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	chart "helm.sh/helm/v4/pkg/chart/v2"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/text/document"
)

// outputsKey maps the values and secrets of a recipe to the fields of its objects, in YAML. The outputs of a registration replace it.
//
//radial:annotation on charts, in Chart.yaml; by users
const outputsKey = "radapp.io/outputs"

// checkInstallable refuses the charts that helm install refuses before it renders them.
func checkInstallable(c *chart.Chart) error {
	if v := c.Metadata.APIVersion; v != chart.APIVersionV1 && v != chart.APIVersionV2 {
		return fmt.Errorf("the chart has the apiVersion %.20q: only v1 and v2 are supported", v)
	}
	if c.Metadata.Type == "library" {
		return errors.New("it is a library chart, which cannot be installed: register a chart that depends on it")
	}
	var missing []string
	for _, d := range c.Metadata.Dependencies {
		if !slices.ContainsFunc(c.Dependencies(), func(sub *chart.Chart) bool { return sub.Name() == d.Name }) {
			missing = append(missing, d.Name)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("the chart's folder charts/ lacks the dependencies %s: run helm dependency build, and publish it again",
			strings.Join(slices.Compact(missing), ", "))
	}
	return nil
}

func declaredOutputs(c *chart.Chart) (json.RawMessage, error) {
	text := c.Metadata.Annotations[outputsKey]
	if text == "" {
		return nil, nil
	}
	var outputs map[string]any
	if err := yaml.UnmarshalStrict([]byte(text), &outputs); err != nil {
		return nil, fmt.Errorf("the annotation %s of Chart.yaml is not a YAML object; quote the entries that start with {{: %w", outputsKey, err)
	}

	// The reader above stops at the end of the first document, and workloads would lose the outputs after it.
	if _, err := document.Node([]byte(text)); err != nil && !errors.Is(err, document.ErrEmpty) {
		return nil, fmt.Errorf("the annotation %s of Chart.yaml must be one YAML document: %w", outputsKey, err)
	}
	return json.Marshal(outputs)
}

// valuesUse matches a use of the values in a template. The name is empty if the template takes them as a whole.
var valuesUse = regexp.MustCompile(`\.Values\b\)?(?:\.(\w+))?`)

// maxShownDefault is the size of the largest default that a declaration shows.
const maxShownDefault = 4096

// parameters declares the top-level values that a chart is known to read. open reports that it may read others.
func parameters(c *chart.Chart) (declared map[string]wire.Parameter, open bool) {
	unknown := wire.Parameter{Default: json.RawMessage("null"), Secure: true}
	declared = map[string]wire.Parameter{"global": unknown, "tags": unknown}
	var scan func(*chart.Chart)
	scan = func(c *chart.Chart) {
		for _, t := range c.Templates {
			for _, use := range valuesUse.FindAllSubmatch(t.Data, -1) {
				declared[string(use[1])] = unknown
			}
		}
		for _, sub := range c.Dependencies() {
			if sub.Metadata.Type == "library" { // Its templates run with the values of the chart that includes them.
				scan(sub)
			}
		}
	}
	scan(c)
	for _, sub := range c.Dependencies() {
		declared[sub.Name()] = unknown
	}
	for _, d := range c.Metadata.Dependencies {
		if d.Alias != "" {
			declared[d.Alias] = unknown
		}
		for condition := range strings.SplitSeq(d.Condition, ",") {
			if name, _, _ := strings.Cut(strings.TrimSpace(condition), "."); name != "" {
				declared[name] = unknown
			}
		}
	}
	_, open = declared[""]
	delete(declared, "")
	var schema struct {
		Properties map[string]any
		Required   []string
	}
	_ = json.Unmarshal(c.Schema, &schema) // The check of the values reports a schema that is invalid.
	for name := range schema.Properties {
		declared[name] = unknown
	}
	for _, name := range schema.Required {
		if !slices.ContainsFunc(c.Dependencies(), func(sub *chart.Chart) bool { return sub.Name() == name }) {
			declared[name] = wire.Parameter{Secure: true}
		}
	}
	for name, v := range c.Values {
		declared[name] = declare(name, v, schema.Properties[name])
	}
	return declared, open
}

// declare returns the declaration of a value that has a default.
func declare(name string, v, schema any) wire.Parameter {
	p := wire.Parameter{Default: json.RawMessage("null"), Secure: mayHoldSecret(name, v) || marksSecret(schema)}
	if raw, err := json.Marshal(v); err == nil && !p.Secure && len(raw) <= maxShownDefault {
		p.Default = raw
	}
	switch v.(type) {
	case string:
		p.Type = "string"
	case bool:
		p.Type = "bool"
	case map[string]any:
		p.Type = "object"
	case []any:
		p.Type = "array"
	case float64, json.Number:
		p.Type = "int"
	}
	return p
}

// mayHoldSecret judges a value by its names and its default. A list and an empty object can take anything.
func mayHoldSecret(name string, v any) bool {
	switch v := v.(type) {
	case bool:
		return false
	case nil, []any:
		return true
	case map[string]any:
		for inner, e := range v {
			if mayHoldSecret(inner, e) {
				return true
			}
		}
		return len(v) == 0 || secrecy.MayHoldSecret(name)
	}
	return secrecy.MayHoldSecret(name)
}

// marksSecret reports whether any part of a schema describes a secret.
func marksSecret(schema any) bool {
	fields, _ := schema.(map[string]any)
	for _, inner := range fields {
		if marksSecret(inner) {
			return true
		}
	}
	return isSecret(fields)
}
