package recipe

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/text/document"
)

// sourceInterval is how often a Secret in spec.valuesFrom or spec.parametersFrom is checked. A rotation waits for it.
const sourceInterval = 500 * time.Millisecond

// addExistingValues makes the desired resource represent something that already exists, if the spec has values.
func (p *pass) addExistingValues(ctx context.Context, t client.Type) error {
	p.r.sources.Forget(kube.ObjectKeyFromObject(p.recipe))
	spec, body := p.recipe.Spec, &p.desired.Body
	if spec.Values == nil && spec.ValuesFrom == nil {
		return nil
	}
	if body.Properties["recipe"] != nil {
		return &stalledError{radapp.ReasonInvalidSpec, "a Recipe with spec.values or spec.valuesFrom runs no recipe; " +
			"remove spec.recipe, and the parameters that resource type " + t.Name + " does not declare"}
	}
	var values map[string]any
	if spec.Values != nil && document.Unmarshal(spec.Values.Raw, &values) != nil {
		return &stalledError{radapp.ReasonInvalidSpec, "spec.values is not a JSON object"}
	}
	body.Properties["resourceProvisioning"], body.Existing = "manual", &arm.Existing{Values: values}
	addServers(body.Properties, p.recipe)
	for _, name := range t.Required {
		if body.Properties[name] == nil && values[name] != nil {
			body.Properties[name] = values[name]
		}
	}
	if spec.ValuesFrom == nil {
		return nil
	}
	version, err := p.readSources(ctx)
	if err != nil {
		return err
	}
	secrets := p.sourceValues

	full := *body
	full.Properties, full.Existing = maps.Clone(body.Properties), &arm.Existing{Values: values, Secrets: secrets}
	for _, name := range t.Required {
		if full.Properties[name] != nil || secrets[name] == nil {
			continue
		}
		if !t.Sensitive[name] {
			return &stalledError{radapp.ReasonInvalidSpec, fmt.Sprintf(
				"resource type %s requires %s and does not treat it as a secret; add it to spec.values", t.Name, name)}
		}
		full.Properties[name] = secrets[name]
	}
	p.desired.WithSecrets, p.desired.SecretsVersion = &full, version
	return nil
}

// addServers connects the resource to the workloads that the Recipe's radapp.io/uses- annotations name. The graph resolves
// such a URL by the container's name. Connections in spec.parameters take precedence.
func addServers(properties map[string]any, recipe *radapp.Recipe) {
	connections := map[string]any{}
	for _, c := range workload.ParseIntent(recipe.Annotations).Uses {
		if name, ok := strings.CutPrefix(c.Recipe, workload.UsesWorkload); ok {
			connections[c.Name] = map[string]any{"source": "http://" + name}
		}
	}
	declared, isMap := properties["connections"].(map[string]any)
	if len(connections) > 0 && (isMap || properties["connections"] == nil) {
		maps.Copy(connections, declared)
		properties["connections"] = connections
	}
}

// sourcesOf returns the Secrets that a spec reads, and the field that names them. A valid spec has only one of the two fields.
func sourcesOf(spec radapp.RecipeSpec) (field string, sources []radapp.ValuesSource) {
	if spec.ValuesFrom != nil {
		return "spec.valuesFrom", []radapp.ValuesSource{*spec.ValuesFrom}
	}
	return "spec.parametersFrom", spec.ParametersFrom
}

// readSources tracks those Secrets and reads them into sourceValues. It returns a version that changes with them.
func (p *pass) readSources(ctx context.Context) (version string, _ error) {
	tracked := map[string]string{}
	defer p.r.sources.TrackAll(kube.ObjectKeyFromObject(p.recipe), tracked)

	p.sourceValues = map[string]any{}
	field, sources := sourcesOf(p.recipe.Spec)
	for _, from := range sources {
		values, sourceVersion, err := p.readSource(ctx, field, from, tracked)
		if err == nil && p.recipe.Spec.ValuesFrom == nil {
			err = refuseEmpty(from, values)
		}
		if err != nil {
			return "", err
		}
		maps.Copy(p.sourceValues, values)
		version += sourceVersion
	}
	return version, nil
}

// readSource returns the values that a field of the spec selects and a version that changes with them. It adds the Secret to tracked,
// also if it is missing.
func (p *pass) readSource(
	ctx context.Context, field string, from radapp.ValuesSource, tracked map[string]string,
) (values map[string]any, version string, err error) {
	if from.SecretName == secretName(p.recipe) {
		return nil, "", &stalledError{radapp.ReasonInvalidSpec, fmt.Sprintf(
			"this Recipe wrote Secret %s, so it cannot read its values from it; name a copy of it in %s", from.SecretName, field)}
	}
	var s corev1.Secret
	if err = p.r.live.Get(ctx, kube.ObjectKey{Namespace: p.recipe.Namespace, Name: from.SecretName}, &s); kube.IgnoreNotFound(err) != nil {
		return nil, "", fmt.Errorf("cannot read Secret %s: %w", from.SecretName, err)
	}
	tracked[from.SecretName] = s.ResourceVersion
	problem := "does not exist"
	if err == nil {
		values, problem = selectValues(&s, from.Keys)
	}
	if problem != "" {
		return nil, "", &waitingError{reason: radapp.ReasonValuesUnavailable, failed: true,
			message: fmt.Sprintf("Secret %s %s; provide the values in it, or correct %s", from.SecretName, problem, field)}
	}
	return values, fmt.Sprintln(s.UID, s.ResourceVersion, from.Keys), nil
}

// selectValues reads the keys of a Secret that names maps to, or all keys if it is empty. The problem, if there is
// one, completes a sentence about the Secret.
func selectValues(s *corev1.Secret, names map[string]string) (values map[string]any, problem string) {
	if s.Type == corev1.SecretTypeServiceAccountToken || s.Type == corev1.SecretTypeBootstrapToken {
		return nil, "holds a cluster credential, which Recipes may not read"
	}
	if len(names) == 0 {
		names = map[string]string{}
		for key := range s.Data {
			names[key] = key
		}
	}
	if len(names) == 0 {
		return nil, "is empty"
	}
	values = map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		data, ok := s.Data[names[name]]
		if !ok {
			return nil, fmt.Sprintf("has no key %q", names[name])
		}
		if !utf8.Valid(data) {
			return nil, fmt.Sprintf("has binary data in key %q, but values must be UTF-8 text", names[name])
		}
		values[name] = string(data)
	}
	return values, ""
}
