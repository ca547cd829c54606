package recipeconfig

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// secretName matches [<namespace>/]<name>.
var secretName = lazyregexp.New(`^(?:([a-z0-9][-a-z0-9]{0,62})/)?([a-z0-9][-a-z0-9.]{0,252})$`)

// IsSecretReference reports whether ref has one of the forms that [Config.Secret] accepts.
func IsSecretReference(ref string) bool {
	id, ok := parseLink(ref)
	return ok && (strings.EqualFold(id.Type(), typeSecretStore) || strings.EqualFold(id.Type(), typeSecret)) || secretName().MatchString(ref)
}

// Secret returns the values of a secret that [Terraform].Settings refers to, and registers them for redaction.
// ref is the ID of a secret store or a Radius.Security/secrets resource, or [<namespace>/]<name> of a Kubernetes
// Secret. It must come from those settings, because only their author was authorized to use it.
func (c *Config) Secret(ctx context.Context, ref string) (map[string]string, error) {
	if c == nil {
		return nil, core.Errorf(CodeSecret, "cannot read a secret without an environment")
	}
	s, err := c.section(ctx, "terraform")
	if err != nil {
		return nil, err
	}
	values, err := c.secret(ctx, s, ref)
	for _, v := range values {
		redact.Add(ctx, v)
	}
	return values, err
}

// secret returns the values of a secret that s refers to. Callers register the values they use for redaction.
func (c *Config) secret(ctx context.Context, s section, ref string) (map[string]string, error) {
	return extension.Once(ctx, &c.cache, [2]string{s.holder.ID.Key(), ref}, func() (values map[string]string, err error) {
		if !IsSecretReference(ref) { // The error does not quote it, because it may be a password that was entered in its place.
			return nil, s.invalid("a secret must be the ID of a resource of type %s or %s, or [<namespace>/]<name> of a Kubernetes Secret",
				typeSecretStore, typeSecret)
		}
		if id, ok := parseLink(ref); ok {
			values, err = c.storedSecret(ctx, s.holder, id)
		} else {
			values, err = c.clusterSecret(ctx, s.holder, ref)
		}
		if err == nil || ctx.Err() != nil || core.IsCode(err, core.CodeUnavailable) {
			return values, err
		}
		return nil, core.Errorf(CodeSecret, "cannot read the secret %s, which %s refers to: %w", ref, s.holder.ID, err).WithTarget(ref)
	})
}

// value returns the value of the first of the keys that a secret has.
func (c *Config) value(ctx context.Context, s section, ref string, keys ...string) (string, error) {
	// A pack of another group was chosen by the environment's authors. One of its own group can be changed by every Owner of that.
	if s.forModule && !c.pack.ID.IsZero() && c.pack.ID.Scope().Equal(c.environment.ID.Scope()) {
		if err := c.policy.CheckLink(ctx, c.pack, s.holder.ID); err != nil {
			return "", err
		}
	}
	values, err := c.secret(ctx, s, ref)
	if err != nil {
		return "", err
	}
	for _, key := range keys {
		if v, ok := values[key]; ok {
			redact.Add(ctx, []any{v, trimLine(v)})
			return v, nil
		}
	}
	return "", core.Errorf(CodeSecret, "the secret %s, which %s refers to, has no key %q: add it", ref, s.holder.ID, keys[0]).WithTarget(ref)
}

// trimLine removes the line break at the end of a value that was read from a file.
func trimLine(v string) string { return strings.TrimRight(v, "\r\n") }

// storedSecret returns the values of a secret store or a Radius.Security/secrets resource.
func (c *Config) storedSecret(ctx context.Context, holder core.Resource, id core.ID) (map[string]string, error) {
	r, err := c.follow(ctx, holder, id)
	if err != nil {
		return nil, err
	}
	var props struct {
		Resource string
		Data     map[string]struct {
			Value     any
			Encoding  string
			ValueFrom struct{ Name string }
		}
	}
	if json.Unmarshal(r.Properties, &props) != nil {
		return nil, errors.New("its properties do not match its type")
	}
	values := map[string]string{}
	var inCluster map[string]string
	for key, entry := range props.Data {
		if entry.Value != nil {
			if values[key], err = c.openValue(r.ID, key, entry.Value, entry.Encoding); err != nil {
				return nil, err
			}
			continue
		}
		if inCluster == nil && props.Resource != "" {
			if inCluster, err = c.clusterSecret(ctx, r, props.Resource); err != nil {
				return nil, err
			}
		}
		if v, ok := inCluster[cmp.Or(entry.ValueFrom.Name, key)]; ok {
			values[key] = v
		}
	}
	return values, nil
}

func (c *Config) openValue(id core.ID, key string, value any, encoding string) (_ string, err error) {
	if _, plain := value.(string); !plain {
		if value, err = c.reader.Open(id, schema.JoinPath("data"+schema.Items, "value"), value); err != nil {
			return "", err
		}
	}
	text, _ := value.(string)
	if encoding == "base64" {
		return decodeBase64(key, text)
	}
	return text, nil
}

func decodeBase64(key, text string) (string, error) {
	decoded, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return "", fmt.Errorf("the value of its key %q is not valid base64", key)
	}
	return string(decoded), nil
}

// clusterSecret reads a Kubernetes Secret that holder names, by default in the environment's namespace.
func (c *Config) clusterSecret(ctx context.Context, holder core.Resource, ref string) (map[string]string, error) {
	parts := secretName().FindStringSubmatch(ref)
	if parts == nil {
		return nil, errors.New("its property resource must be [<namespace>/]<name> of a Kubernetes Secret")
	}
	scope := c.scope
	if scope.Namespace = cmp.Or(parts[1], scope.Namespace); scope.Namespace == "" {
		return nil, errors.New("the environment has no namespace: refer to the Secret as <namespace>/<name>")
	}
	guard, err := c.policy.ForSecret(ctx, c.environment, holder)
	if err != nil {
		return nil, err
	}
	return KubernetesSecret(ctx, extension.WithGuard(c.reader.Resolver, guard), scope, parts[2])
}

// KubernetesSecret returns the decoded data of a Secret in the cluster and namespace of scope.
func KubernetesSecret(ctx context.Context, resolver extension.Resolver, scope extension.Scope, name string) (map[string]string, error) {
	target, err := resolver.Resolve(ctx, nil, scope, nil)
	if err != nil {
		return nil, err
	}
	identifiers, err := json.Marshal(map[string]any{"metadata": map[string]string{"namespace": scope.Namespace, "name": name}})
	if err != nil {
		return nil, err
	}
	state, err := target.Get(ctx, extension.Ref{Type: "core/Secret", APIVersion: "v1", Identifiers: identifiers})
	if err != nil {
		return nil, err
	}
	data, _ := state.Properties["data"].(map[string]any)
	values := make(map[string]string, len(data))
	for key, v := range data {
		text, _ := v.(string)
		if values[key], err = decodeBase64(key, text); err != nil {
			return nil, err
		}
	}
	return values, nil
}
