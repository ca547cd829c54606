package helm

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/helm/source"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// releaseParameter is the one parameter that is no value of the chart. It has the [releaseOptions].
const releaseParameter = "helmRelease"

// releaseOptions stand for the arguments of helm install.
type releaseOptions struct {
	Name string `json:"name"`
	// Wait is false if the run is not to wait until the objects are ready.
	Wait bool `json:"wait"`
	// Timeout limits the wait for each hook, for each object and for the outputs. timeout is its value, or zero.
	Timeout string `json:"timeout"`
	timeout time.Duration
}

var (
	releaseName = lazyregexp.New(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
	notInName   = lazyregexp.New(`^[^a-z]+|[^a-z0-9]+`)
)

// maxReleaseName is Helm's limit. A default name is shorter, because charts append to it.
const (
	maxReleaseName = 53
	maxNamePrefix  = 20
)

// takeOptions removes the options from the parameters and returns them.
func takeOptions(parameters map[string]any) (releaseOptions, error) {
	o, given := releaseOptions{Wait: true}, parameters[releaseParameter]
	delete(parameters, releaseParameter)
	raw, _ := json.Marshal(given) // It was decoded from JSON.
	if given != nil && document.DecodeKnownJSON(raw, &o) != nil {
		return o, invalid("the parameter %s must be an object with any of the texts name and timeout, and the boolean wait", releaseParameter)
	}
	if o.Name != "" && (len(o.Name) > maxReleaseName || !releaseName().MatchString(o.Name)) {
		return o, invalid("the parameter %s.name must have at most %d lower-case letters, digits, dashes and dots",
			releaseParameter, maxReleaseName)
	}
	if o.timeout, _ = time.ParseDuration(o.Timeout); o.Timeout != "" && o.timeout <= 0 {
		return o, invalid("the parameter %s.timeout must be a positive duration, such as 90s or 30m", releaseParameter)
	}
	return o, nil
}

// defaultName returns the name of a resource's release. The hash keeps apart the resources of one name that share a namespace.
func defaultName(owner core.ID) string {
	name := strings.TrimLeft(notInName().ReplaceAllString(strings.ToLower(owner.Name()), "-"), "-")
	sum := sha256.Sum256([]byte(owner.Key()))
	return fmt.Sprintf("%s-%x", cmp.Or(strings.TrimRight(name[:min(len(name), maxNamePrefix)], "-"), "release"), sum[:4])
}

// valuesOf returns the values and the options of a run, and registers the secrets among them.
func valuesOf(ctx context.Context, run recipe.Run, archive []byte) (json.RawMessage, releaseOptions, error) {
	values, err := mergedValues(run)
	if err != nil {
		return nil, releaseOptions{}, err
	}
	options, err := takeOptions(values)
	if err != nil {
		return nil, options, err
	}
	options.Name = cmp.Or(options.Name, defaultName(run.Owner))
	if known := redact.From(ctx); known != nil && !known.Reveals(options.Name) {
		known.Public(options.Name)
	}
	// Placeholders have only now got their values, and earlier releases have stored values without saying which are secrets.
	registerSecrets(ctx, values, run.Definition.Marks)
	if wantsContext(archive) {
		if _, set := values["context"]; set {
			return nil, options, invalid("the parameter \"context\" is set by Radial: remove it from the recipe's parameters")
		}
		values["context"] = run.Context
	}
	raw, err := json.Marshal(values)
	return raw, options, err
}

// mergedValues expands the placeholders in each layer of a run's values, and merges the layers.
func mergedValues(run recipe.Run) (values map[string]any, _ error) {
	for i, layer := range append(slices.Clone(run.Inherited), run.Parameters) {
		var literal []string
		if i == len(run.Inherited) {
			literal = run.Supplied
		}
		expanded, err := recipe.ExpandParameters(layer, run.Context, literal...)
		if err != nil {
			return nil, err
		}
		dropAbsent(expanded, layer)
		for name, v := range layer {
			if v == recipe.Null {
				expanded[name] = nil
			}
		}
		values = jsonvalue.MergeDeeply(values, expanded)
		if err := refuseOutputPlaceholders(layer, literal, values); err != nil {
			return nil, err
		}
	}
	return values, nil
}

// contextKey gives a chart the recipe's context as its value context if it is "true". Other charts may mean something else by that name.
//
//radial:annotation on charts, in Chart.yaml; by users
const contextKey = "radapp.io/context"

// versionOf returns the version in a chart's Chart.yaml.
func versionOf(archive []byte) string {
	var metadata struct{ Version json.RawMessage }
	raw, _ := source.Metadata(archive) // The rendering reports an invalid chart.
	_ = json.Unmarshal(raw, &metadata)
	return core.Truncate(strings.Trim(string(metadata.Version), `"`), 128)
}

func wantsContext(archive []byte) bool {
	var metadata struct{ Annotations map[string]any }
	raw, err := source.Metadata(archive) // The rendering reports an invalid chart.
	return err == nil && json.Unmarshal(raw, &metadata) == nil && fmt.Sprint(metadata.Annotations[contextKey]) == "true"
}

// dropAbsent removes the fields whose placeholder names a missing property, so that the chart's default applies. Helm would take their
// null for the order to remove that default.
func dropAbsent(expanded, written map[string]any) {
	for name, v := range written {
		if inner, ok := v.(map[string]any); ok {
			result, _ := expanded[name].(map[string]any)
			dropAbsent(result, inner)
		} else if v != nil && expanded[name] == nil {
			delete(expanded, name)
		}
	}
}

// registerSecrets registers the texts whose names say that they are secrets, unless marks decide about them.
func registerSecrets(ctx context.Context, values map[string]any, marks secrecy.Marks) {
	recipe.RegisterSecrets(ctx, secrecy.Guess{Marks: marks, Named: secrecy.Secret}.Fields(values), values)
}

// Classify implements [recipe.Driver]. The chart gets only the names of the values, so that one answer serves for many writes.
func (d *Driver) Classify(ctx context.Context, def recipe.Definition) (secrecy.Tree, error) {
	values := maps.Clone(def.Parameters)
	maps.DeleteFunc(values, func(name string, v any) bool { return name == releaseParameter || v == recipe.Null })
	shape, err := json.Marshal(redact.MapFields("", values, func(string, any) any { return "" }))
	if err != nil {
		return secrecy.Tree{}, err
	}
	r, err := d.describe(ctx, def, wire.Request{Shape: shape})
	return secrecy.Guess{Declared: r.Secrets, Marks: def.Marks, Named: secrecy.Secret}.Fields(values), err
}

// secretData returns the decoded data of a Secret.
func secretData(secret map[string]any) map[string]any {
	all := map[string]any{}
	data, _ := secret["data"].(map[string]any)
	for key, v := range data {
		text, _ := v.(string)
		if plain, err := base64.StdEncoding.DecodeString(text); err == nil {
			text = string(plain)
		}
		all[key] = text
	}
	data, _ = secret["stringData"].(map[string]any)
	for key, v := range data {
		all[key] = v
	}
	return all
}

// registerObject registers the data of a Secret, or of each in a list.
func registerObject(ctx context.Context, object map[string]any) {
	switch object["kind"] {
	case "Secret":
		data := secretData(object)
		redact.Mask(ctx, []any{data, object["data"]})
		registerSecrets(ctx, data, secrecy.Marks{})
	case "SecretList":
		items, _ := object["items"].([]any)
		for _, item := range items {
			secret, _ := item.(map[string]any)
			registerObject(ctx, secret)
		}
	}
}
