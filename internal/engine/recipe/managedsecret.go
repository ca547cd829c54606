package recipe

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// For a type with a block of secrets, the engine writes the secrets of a recipe into a managed Secret, which properties.secrets.name
// names. That Secret is an output like those of the recipe, and the driver for templates deletes it.

// SecretsProperty is the property in which a type declares its block of secrets.
const SecretsProperty = "secrets"

const (
	managedSecretSymbol = "managedSecret"
	managedSecretKind   = "template"
	// maxManagedPrefix leaves room for the hash and the suffix in a name of 63 characters.
	maxManagedPrefix = 46
)

var (
	notInLabel = lazyregexp.New(`[^a-z0-9-]`)
	secretKey  = lazyregexp.New(`^\.?[-\w][-.\w]{0,251}$`)
)

// ManagedSecretName returns the name of a resource's managed Secret. It equals the name in Radius.
func ManagedSecretName(id core.ID) string {
	prefix := strings.Trim(notInLabel().ReplaceAllString(strings.ToLower(id.Name()), "-"), "-")
	sum := sha256.Sum256([]byte(strings.ToLower(id.String())))
	return strings.TrimPrefix(fmt.Sprintf("%s-%x-secrets", strings.Trim(prefix[:min(len(prefix), maxManagedPrefix)], "-"), sum[:4]), "-")
}

// OwnSecretName returns the name that a recipe's values have as secrets.name, for a Secret that the recipe makes itself, or "".
func OwnSecretName(values map[string]any) string {
	return core.StringAt(values, SecretsProperty, "name")
}

// SetSecretName sets secrets.name in the properties of a resource.
func SetSecretName(properties map[string]any, name string) {
	others, _ := properties[SecretsProperty].(map[string]any)
	properties[SecretsProperty] = jsonvalue.MergeDeeply(others, map[string]any{"name": name})
}

// ReferencesTo returns the references to those of the keys that a resource's Secret can have.
func ReferencesTo(id core.ID, secret string, keys []string) map[string]SecretReference {
	references := map[string]SecretReference{}
	for _, key := range keys {
		if secretKey().MatchString(key) {
			references[key] = SecretReference{Source: id.Scope().Resource("Radius.Security/secrets", secret).String(), Key: key}
		}
	}
	return references
}

// managedSecret is the managed Secret of one run.
type managedSecret struct {
	run    Run
	engine *applier.Applier
	id     core.ID
	// exists means that an earlier run has created it.
	exists bool
}

// managedSecretOf returns nil if a run offers no secrets.
func (e *Engine) managedSecretOf(run Run) *managedSecret {
	r := run.Request
	if e.o.Resolver == nil || r.Schema == nil || !r.Schema.OffersSecrets() || run.Definition.Kind == KindBuiltIn {
		return nil
	}
	s := &managedSecret{run: run, engine: applier.New(run.Execution, applier.Options{Resolver: e.o.Resolver})}
	s.id = core.KubernetesID(run.Scope.Cluster, run.Scope.Namespace, "", "Secret", ManagedSecretName(run.Owner))
	s.exists = slices.ContainsFunc(run.Previous, func(o core.Output) bool { return o.ID.Equal(s.id) && o.State == core.OutputCreated })
	if r.Legacy && !s.exists {
		return nil
	}
	return s
}

// deployment returns the deployment of the Secret for a result, and false if that needs none.
func (s *managedSecret) deployment(res *Result) (applier.Request, bool) {
	secrets, data := maps.Clone(res.Values), map[string]any{}
	maps.DeleteFunc(secrets, func(name string, _ any) bool { return !s.run.Request.Schema.SensitiveOutput(name) })
	for _, values := range []map[string]any{secrets, res.Secrets} {
		for key, v := range values {
			if v != nil && secretKey().MatchString(key) {
				data[key] = base64.StdEncoding.EncodeToString([]byte(connection.Text(v)))
			}
		}
	}
	run, body := s.run, map[string]any{"metadata": map[string]any{"name": s.id.Name()}, "data": data}
	return applier.Request{
		Objects: []applier.Object{{Name: managedSecretSymbol, Type: "core/Secret", APIVersion: "v1", Body: body}},
		Settings: applier.Settings{
			Kind: managedSecretKind, Base: run.Scope, Owner: run.Owner, Preflight: true,
			Previous: slices.DeleteFunc(slices.Clone(run.Previous), func(o core.Output) bool { return !o.ID.Equal(s.id) }),
			Record:   applier.Record(run.Record), Applied: run.Request.Applied,
		},
	}, len(data) > 0 && OwnSecretName(res.Values) == ""
}

// fails reports whether an error from writing the Secret fails the run. It does if the Secret exists, because that must not keep an
// outdated password, and if the run was canceled, fenced or refused by its plan. Otherwise the run goes on without the Secret, because a
// recipe for a cloud may have no cluster at all.
func (s *managedSecret) fails(ctx context.Context, err error) bool {
	return s.exists || ctx.Err() != nil || core.IsCode(err, core.CodeFenced) || core.IsCode(err, core.CodePlanRefused)
}

// apply writes the Secret and adds it to a result. It does nothing for a nil Secret.
func (s *managedSecret) apply(ctx context.Context, res *Result) error {
	if s == nil {
		return nil
	}
	q, needed := s.deployment(res)
	if !needed {
		return nil
	}
	deployed, err := s.engine.Apply(ctx, q)
	switch {
	case err == nil:
		res.ManagedSecret, res.Outputs = s.id.Name(), append(res.Outputs, deployed.Journal...)
	case !s.fails(ctx, err):
		res.Unoffered = redact.Text(ctx, fmt.Sprintf("properties.secrets.name is not set, because the Secret for the recipe's secrets "+
			"cannot be written: %v; correct that, and write the resource again", err))
	case core.IsCode(err, applier.CodeFailed):
		return core.Errorf(core.CodeRecipeDeployment, "cannot update the Secret with the recipe's secrets: %w", err)
	default:
		return err
	}
	return nil
}

// predict adds the change of the Secret to a preview. It does nothing for a nil Secret.
func (s *managedSecret) predict(ctx context.Context, preview *Preview) error {
	if s == nil {
		return nil
	}
	c := change.Change{ID: s.id, Address: managedSecretSymbol}
	if preview.Result == nil {
		c.Set(change.Create, change.UnknownValue, "it gets the secrets that the recipe returns, if there are any")
		if c.Certainty = change.Potential; s.exists {
			c.Action, c.Unknown = change.Update, []string{"/data"}
		}
		preview.Changes = append(slices.DeleteFunc(preview.Changes, func(other change.Change) bool { return other.ID.Equal(s.id) }), c)
		return nil
	}
	q, needed := s.deployment(preview.Result)
	if !needed {
		return nil
	}
	q.Batch = s.run.Batch()
	deployed, err := s.engine.Preview(ctx, q)
	if err != nil {
		if s.fails(ctx, err) {
			return err
		}
		return nil
	}
	c.Set(change.None, 0, "")
	if i := slices.IndexFunc(deployed.Changes, func(found change.Change) bool { return found.ID.Equal(s.id) }); i >= 0 {
		c = deployed.Changes[i]
	}
	preview.Changes, preview.Result.ManagedSecret = append(preview.Changes, c), s.id.Name()
	return nil
}
