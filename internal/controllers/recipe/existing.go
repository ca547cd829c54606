package recipe

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/core/workload"
)

// sourceInterval is how often a Secret in spec.valuesFrom or spec.parametersFrom is checked. A rotation waits for it.
const sourceInterval = 500 * time.Millisecond

// addExistingValues makes the desired resource represent something that already exists, if the spec has values.
func (p *pass) addExistingValues(ctx context.Context, t client.Type) error {
	p.r.sources.Forget(kube.ObjectKeyFromObject(p.recipe))
	spec, body := p.recipe.Spec, &p.desired.Body
	if err := recipespec.AddValues(body, p.recipe, t); err != nil {
		return &stalledError{radapp.ReasonInvalidSpec, err.Error()}
	}
	if spec.ValuesFrom == nil {
		p.valuesWarning = recipespec.ValuesWarning(spec, *body, t)
		return nil
	}

	version, err := p.readSources(ctx)
	if err != nil {
		return err
	}
	secrets := p.sourceValues

	full, err := recipespec.WithSecretValues(*body, t, secrets)
	if err != nil {
		return &stalledError{radapp.ReasonInvalidSpec, err.Error()}
	}
	p.valuesWarning = recipespec.ValuesWarning(spec, full, t)
	p.desired.WithSecrets, p.desired.SecretsVersion = &full, version
	return nil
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
		message := fmt.Sprintf("Secret %s %s; provide the values in it, or correct %s", from.SecretName, problem, field)
		if p.recipe.Spec.ValuesFrom != nil && p.record.AppliedHash != "" && p.recipe.Annotations[workload.AnnotationAdoptedFrom] != "" {
			message += "; if a release has replaced the server for which radial adopt wrote it, delete the Recipe"
		}
		return nil, "", &waitingError{reason: radapp.ReasonValuesUnavailable, failed: true, message: message}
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
