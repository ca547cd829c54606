package template

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// SecretReference identifies a secret in a key vault. Its JSON is that of a parameter's "reference". As the value of a parameter,
// it must be resolved with [Template.ResolveSecrets] before the template is expanded.
type SecretReference struct {
	KeyVault struct {
		ID string `json:"id"`
	} `json:"keyVault"`
	Name    string `json:"secretName"`
	Version string `json:"secretVersion,omitempty"`
}

// ReadSecretReference decodes a reference. target is its position, for the error.
func ReadSecretReference(v any, target string) (ref SecretReference, _ error) {
	text, err := json.Marshal(v)
	if err == nil {
		err = json.Unmarshal(text, &ref)
	}
	if err != nil || ref.KeyVault.ID == "" || ref.Name == "" {
		return ref, core.Errorf(core.CodeRecipeInvalid, "%s: a key vault reference must have keyVault.id and secretName", target).
			WithTarget(target)
	}
	return ref, nil
}

// Query returns the query that reads the secret.
func (r SecretReference) Query() Query {
	return Query{
		Function: azureid.GetSecret, ID: r.KeyVault.ID, APIVersion: "2023-07-01",
		Args: []any{map[string]any{azureid.SecretName: r.Name, azureid.SecretVersion: r.Version}},
	}
}

// ParameterEntry returns the entry with which a request passes the value of a parameter.
func ParameterEntry(v any) map[string]any {
	if ref, ok := v.(SecretReference); ok {
		return map[string]any{"reference": ref}
	}
	return map[string]any{"value": v}
}

// referenceIn returns the key vault reference of an entry of an extension's configuration, or nil.
func referenceIn(entry any) any {
	fields, _ := entry.(map[string]any)
	if _, hasValue := fields["value"]; hasValue {
		return nil
	}
	if ref := fields["keyVaultReference"]; ref != nil {
		return ref
	}
	return fields["reference"]
}

// HasSecretReferences reports whether the inputs of a deployment refer to a key vault.
func HasSecretReferences(parameters map[string]any, configs map[string]map[string]any) bool {
	for _, v := range parameters {
		if _, ok := v.(SecretReference); ok {
			return true
		}
	}
	for _, config := range configs {
		if slices.ContainsFunc(slices.Collect(maps.Values(config)), func(entry any) bool { return referenceIn(entry) != nil }) {
			return true
		}
	}
	return false
}

// ResolveSecrets replaces the key vault references in the inputs of a deployment with the secrets that read returns. It refuses a
// parameter that is not secure, because its value would be stored and shown.
func (t *Template) ResolveSecrets(parameters map[string]any, configs map[string]map[string]any, read func(Query) (any, error)) error {
	if err := t.checkSupplied(parameters); err != nil {
		return err
	}
	declared := t.Parameters()
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		ref, ok := parameters[name].(SecretReference)
		if !ok {
			continue
		}
		p := declared[slices.Index(t.parameters, t.paramIndex[strings.ToLower(name)])]
		invalid := func(reason string) error {
			return core.Errorf(core.CodeRecipeInvalid, "parameter %q gets its value from a key vault, %s", name, reason).
				WithTarget("parameters." + name)
		}
		if !p.Secure {
			return invalid("and would show it: declare it with @secure()")
		}
		secret, err := read(ref.Query())
		if err != nil {
			return err
		}
		if parameters[name], err = p.Parse(toString(secret)); err != nil { // The error may quote the secret.
			return invalid("but the secret is not a valid " + p.Type)
		}
	}
	for _, alias := range slices.Sorted(maps.Keys(configs)) {
		if err := resolveConfig(alias, configs[alias], read); err != nil {
			return err
		}
	}
	return nil
}

// resolveConfig replaces the key vault references in the configuration of an extension with the secrets that read returns.
func resolveConfig(alias string, config map[string]any, read func(Query) (any, error)) error {
	for _, name := range slices.Sorted(maps.Keys(config)) {
		given := referenceIn(config[name])
		if given == nil {
			continue
		}
		ref, err := ReadSecretReference(given, "extensionConfigs."+alias+"."+name)
		if err != nil {
			return err
		}
		secret, err := read(ref.Query())
		if err != nil {
			return err
		}
		config[name] = map[string]any{"value": secret, "secure": true}
	}
	return nil
}

// unresolvedSecretError is the error for a reference that reaches an expansion, which cannot read a key vault.
func unresolvedSecretError(target string) error {
	return core.Errorf(core.CodeRecipeInvalid, "%s refers to a key vault, which is read with the identity of an environment: "+
		"pass the value itself, or %s", target, azureid.NameAnEnvironment).WithTarget(target)
}

// readSecret reads a secret for a nested deployment, when that is about to run.
func (e *evaluator) readSecret(q Query) (any, error) {
	secret, err := e.query(q)
	if err == nil {
		e.p.registerSecret(secret)
		e.p.noteSecret(true)
	}
	return secret, err
}

// secretParameter returns the value of a nested deployment's parameter that is a key vault reference.
func (e *evaluator) secretParameter(reference any, target string) (any, error) {
	ref, err := ReadSecretReference(reference, target)
	if err != nil {
		return nil, err
	}
	secret, err := e.readSecret(ref.Query())
	if e.previews() && errors.Is(err, errRuntime) {
		return Unknown, nil
	}
	return secret, err
}
