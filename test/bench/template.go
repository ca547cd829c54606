package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/engine/template"
)

// evaluate measures parsing, planning and evaluating a template of 800 resources and about 5,000 expressions.
// It alternates with the baseline, which decodes and encodes the result as JSON.
func (b *bench) evaluate() error {
	text := largeTemplate()
	properties, err := evaluateTemplate(text)
	if err != nil {
		return err
	}
	raw, err := json.Marshal(properties)
	if err != nil {
		return err
	}
	const rounds = 30
	var measured, baseline []float64
	for range rounds {
		start := time.Now()
		if _, err := evaluateTemplate(text); err != nil {
			return err
		}
		measured = append(measured, milliseconds(time.Since(start)))
		start = time.Now()
		var v any
		if err := json.Unmarshal(raw, &v); err != nil {
			return err
		}
		if _, err := json.Marshal(v); err != nil {
			return err
		}
		baseline = append(baseline, milliseconds(time.Since(start)))
	}
	b.add(result{Name: "parse and evaluate a template of 800 resources and 5,000 expressions, p50", Value: quantile(measured, 0.5), Unit: "ms",
		Baseline: quantile(baseline, 0.5), BaselineName: "encoding/json decoding and encoding the result"}.ratioAtMost(5))
	return nil
}

func largeTemplate() []byte {
	var resources []string
	for i := range 800 {
		resources = append(resources,
			fmt.Sprintf(`"r%d":{"import":"k","type":"core/ConfigMap@v1",`+
				`"properties":{"metadata":{"name":"[format('{0}-%d', parameters('name'))]","labels":"[variables('labels')]"},
		"data":{"a":"[concat(parameters('name'), '-', string(%d))]","b":"[if(equals(mod(%d, 2), 0), 'even', 'odd')]",`+
				`"c":"[uniqueString(parameters('name'), '%d')]","d":"[base64('%d')]"}}}`, i, i, i, i, i, i))
	}
	return []byte(`{"contentVersion":"1.0.0.0","languageVersion":"2.0","imports":{"k":{"provider":"Kubernetes"}},
		"parameters":{"name":{"type":"string","defaultValue":"app"}},"variables":{"labels":{"app":"[toLower(parameters('name'))]"}},
		"resources":{` + strings.Join(resources, ",") + `}}`)
}

// evaluateTemplate returns the evaluated properties of every resource in a template.
func evaluateTemplate(text []byte) ([]map[string]any, error) {
	t, err := template.Parse(text)
	if err != nil {
		return nil, err
	}
	p, err := t.Expand(template.Options{})
	if err != nil {
		return nil, err
	}
	var all []map[string]any
	for _, r := range p.Resources {
		properties, err := p.Properties(r, emptyState{})
		if err != nil {
			return nil, err
		}
		all = append(all, properties)
	}
	return all, nil
}

// emptyState is the deployment state for a template without runtime references.
type emptyState struct{}

func (emptyState) Reference(r *template.Resource) (map[string]any, error) {
	return nil, errors.New(r.Symbol + " cannot be referenced in this benchmark")
}
