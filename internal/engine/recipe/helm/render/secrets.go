package render

import (
	"encoding/json"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common/util"
	chart "helm.sh/helm/v4/pkg/chart/v2"

	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// maxSchemaDepth ends a schema that refers to itself.
const maxSchemaDepth = 64

// markedSecrets returns the given values that the schema of a chart, or of a subchart, describes as secrets.
func markedSecrets(c *chart.Chart, given map[string]any) secrecy.Tree {
	var root map[string]any
	_ = json.Unmarshal(c.Schema, &root) // The check of the values reports a schema that is invalid.
	return markedBy(root, root, given, 0).With(secrecy.OfFields(given, func(name string, v any) (t secrecy.Tree) {
		values, _ := v.(map[string]any)
		for _, sub := range c.Dependencies() {
			isAlias := func(d *chart.Dependency) bool { return d != nil && d.Name == sub.Name() && d.Alias == name }
			if sub.Name() == name || slices.ContainsFunc(c.Metadata.Dependencies, isAlias) {
				t = t.With(markedSecrets(sub, values))
			}
		}
		return t
	}))
}

// markedBy returns the parts of a value that a part of the schema root describes as secrets.
func markedBy(root map[string]any, schema, v any, depth int) (t secrecy.Tree) {
	fields, _ := schema.(map[string]any)
	if fields == nil || v == nil || depth > maxSchemaDepth {
		return t
	}
	if isSecret(fields) {
		return secrecy.Tree{Level: secrecy.Secret}
	}
	switch v := v.(type) {
	case map[string]any:
		properties, _ := fields["properties"].(map[string]any)
		t = secrecy.OfFields(v, func(name string, inner any) secrecy.Tree {
			declared, ok := properties[name]
			if !ok {
				declared = fields["additionalProperties"]
			}
			return markedBy(root, declared, inner, depth+1)
		})
	case []any:
		t = secrecy.OfItems(v, func(_ string, item any) secrecy.Tree { return markedBy(root, fields["items"], item, depth+1) })
	}
	for _, other := range alternatives(root, fields) {
		t = t.With(markedBy(root, other, v, depth+1))
	}
	return t
}

// declaredSecrets returns what a chart says about values of a shape: which its schema marks, and about which its defaults say nothing.
func declaredSecrets(c *chart.Chart, shape map[string]any, declared map[string]wire.Parameter) secrecy.Tree {
	defaults, _ := util.CoalesceValues(c, nil) // Without them, nothing is known about any value.
	return markedSecrets(c, shape).With(secrecy.OfFields(shape, func(name string, v any) secrecy.Tree {
		if p, ok := declared[name]; ok && !p.Secure {
			return secrecy.Tree{}
		}
		return undeclared(name, v, defaults[name])
	}))
}

// undeclared hides the parts of a value whose default does not show what they hold. The settings of a login often have a secret under
// a name of their own.
func undeclared(name string, v, byDefault any) secrecy.Tree {
	fields, isObject := v.(map[string]any)
	_, isList := v.([]any)
	switch byDefault := byDefault.(type) {
	case map[string]any:
		if isObject && !strings.HasSuffix(strings.ToLower(name), "auth") {
			return secrecy.OfFields(fields, func(name string, v any) secrecy.Tree { return undeclared(name, v, byDefault[name]) })
		}
	case nil, []any:
	default:
		if byDefault != "" && !isObject && !isList {
			return secrecy.Tree{}
		}
	}
	return secrecy.Tree{Level: secrecy.Hidden}
}

// alternatives returns the other schemas that apply to the value of a schema: its branches, and the target of its reference.
func alternatives(root, schema map[string]any) (all []any) {
	for _, keyword := range []string{"allOf", "anyOf", "oneOf"} {
		branches, _ := schema[keyword].([]any)
		all = slices.Concat(all, branches)
	}
	reference, _ := schema["$ref"].(string)
	if path, local := strings.CutPrefix(reference, "#/"); local {
		target := root
		for name := range strings.SplitSeq(path, "/") {
			target, _ = target[name].(map[string]any)
		}
		all = append(all, target)
	}
	return all
}

// isSecret reports whether a schema itself describes a secret.
func isSecret(schema map[string]any) bool {
	return schema["writeOnly"] == true || schema["format"] == "password"
}
