package imagebuild

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

var prefixPattern = lazyregexp.New(`^(\w[\w.-]*|\[[0-9a-f:]+\])(:\d+)?(/[a-z0-9][a-z0-9._-]*)*$`)

// registry is the prefix of pushed images, and the name of the Secret with its credentials, if it needs any.
type registry struct{ prefix, secret string }

// readRegistry reads the parameters of a run, from which the engine has removed the developer's registry.
func readRegistry(parameters map[string]any) (registry, error) {
	var r registry
	for name, value := range parameters {
		ok := true
		switch {
		case strings.EqualFold(name, recipe.RegistryParameter):
			r.prefix, ok = value.(string)
		case strings.EqualFold(name, recipe.RegistrySecretParameter):
			r.secret, ok = value.(string)
		}
		if !ok && value != nil {
			return r, core.Errorf(core.CodeRecipeInvalid, "the parameter %s must be a string: roll out another value", name)
		}
	}
	if !prefixPattern().MatchString(r.prefix) {
		return r, core.Errorf(core.CodeRecipeInvalid,
			"the registry is missing or invalid: register the recipe with the parameter registry=HOST[:PORT][/PATH]; a resource cannot set it")
	}
	return r, nil
}

// authKey returns the name under which Docker's configuration lists the registry.
func (r registry) authKey() string {
	host, _, _ := strings.Cut(r.prefix, "/")
	switch host {
	case "docker.io", "index.docker.io", "registry-1.docker.io":
		return "https://index.docker.io/v1/"
	}
	return host
}

// dockerConfig returns a config.json with the registry's credentials, or nil if it needs none.
func (b *Builder) dockerConfig(ctx context.Context, run recipe.Run, r registry) ([]byte, error) {
	if r.secret == "" {
		return nil, nil
	}
	data, err := b.readSecret(ctx, run, r.secret)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return nil, core.Errorf(core.CodeOf(err), "cannot read the registry's Secret %s/%s: %w", run.Scope.Namespace, r.secret, err)
	}
	username, password := data["username"], data["password"]
	if username == "" || password == "" {
		return nil, core.Errorf(core.CodeRecipeDeployment,
			"the registry's Secret %s/%s is missing or incomplete: create it with the keys username and password", run.Scope.Namespace, r.secret)
	}
	auth := base64.StdEncoding.EncodeToString([]byte(username + ":" + password))
	redact.Add(ctx, []any{password, auth})
	return json.Marshal(map[string]any{"auths": map[string]any{r.authKey(): map[string]string{"auth": auth}}})
}

// readSecret returns the data of a Secret in the run's namespace. It never tries a second cluster.
func (b *Builder) readSecret(ctx context.Context, run recipe.Run, name string) (map[string]string, error) {
	resolver := b.Resolver
	if b.Target != nil && strings.EqualFold(run.Scope.Cluster, b.Cluster) {
		env, err := recipe.ReadEnvironment(ctx, run.Request.Environment, recipe.NoPacks)
		if err != nil {
			return nil, err
		}
		if env.Cluster == "" {
			resolver = b.Target
		}
	}
	return recipeconfig.KubernetesSecret(ctx, extension.WithGuard(resolver, run.Guard()), run.Scope, name)
}
