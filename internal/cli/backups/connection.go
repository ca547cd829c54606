package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/document"
)

// This file finds a resource's connection data, and the namespace to which that may go.

// Server returns the server of a resource for backups. Only one that is not bundled has a login.
func (c *Cluster) Server(ctx context.Context, cp *cmdutil.ControlPlane, r resolve.Resource) (Server, error) {
	if settings, _ := findSettings(r.Resource); !settings.IsZero() {
		if err := c.checkRights(ctx, settings.Scopes[0].Name); err != nil {
			return Server{}, err
		}
	}
	s, err := c.bundledServer(ctx, r.Resource)
	if err != nil || s.IsBundled() {
		return s, err
	}

	s, err = c.Client(ctx, cp, r)
	if errors.Is(err, dbclient.ErrUnsupported) || (err == nil && s.Login.Product == dbclient.Redis) {
		return Server{}, core.Errorf(core.CodeConflict, "%s does not support radial backup: that needs the connection data of PostgreSQL, "+
			"MySQL or MongoDB, or the current version of a bundled recipe", ui.Describe(r.ID, ""))
	}
	return s, err
}

// Connection is the connection data of a resource.
type Connection struct {
	// Values are as in [connection.Values]. OnlyPassword means that they lack the other secrets, which the user may not read.
	Values       map[string]any
	OnlyPassword bool
	// Namespace is where the resource's clients run.
	Namespace string

	server Server
}

// Login returns the login to a database.
func (c Connection) Login() (dbclient.Login, error) {
	values := map[string]string{}
	for name, value := range c.Values {
		switch value.(type) {
		case map[string]any, []any:
		default:
			values[name] = fmt.Sprint(value)
		}
	}
	return dbclient.NewLogin(c.server.Resource.Type(), values)
}

// Connection reads the connection data of a resource. It fails if the resource is known to be in another cluster.
func (c *Cluster) Connection(ctx context.Context, cp *cmdutil.ControlPlane, r resolve.Resource) (Connection, error) {
	s, err := c.bundledServer(ctx, r.Resource)
	if err != nil {
		return Connection{}, err
	}
	spec, err := c.recipeOf(ctx, r)
	if err != nil {
		return Connection{}, err
	}
	if !s.IsBundled() {
		namespace, err := namespaceOf(ctx, cp, r)
		if err != nil {
			return Connection{}, err
		}
		var written core.SystemData
		_ = json.Unmarshal(r.SystemData, &written) // Without the time, all resources with this id count as one.
		s = NewForeignServer(r.ParsedID, written.CreatedAt, namespace)
		s.lostData = hasLostData(r.Resource)
	}

	found := Connection{Namespace: s.namespace, server: s}
	var secrets map[string]any
	err = cp.API.Action(ctx, r.ParsedID, "listSecrets", r.APIVersion, map[string]any{}, &secrets)
	if core.IsCode(err, core.CodeForbidden) {
		secrets, err = c.secretsInNamespace(ctx, r, s, spec)
		found.OnlyPassword = s.IsBundled() && len(secrets) == 1
	}
	status, _ := r.Properties["status"].(map[string]any)
	computed, _ := status["computedValues"].(map[string]any)
	if err != nil || (len(computed)+len(secrets) == 0 && !isProvisioned(r)) {
		return Connection{}, cannotConnect(r, err)
	}
	found.Values = connection.Values(r.Properties, computed, secrets)
	return found, nil
}

func isProvisioned(r resolve.Resource) bool {
	return ui.State(*r.Resource) == string(core.StateSucceeded)
}

// cannotConnect names the state of a resource that is not provisioned, and otherwise the given cause.
func cannotConnect(r resolve.Resource, cause error) error {
	if !isProvisioned(r) {
		return core.Errorf(core.CodeConflict, "%s is not provisioned, but %s (see radial why %s/%[1]s -g %[4]s)",
			r.Name, ui.State(*r.Resource), path.Base(r.Type), r.ParsedID.Group())
	}
	return fmt.Errorf("cannot connect to %s: %w", ui.Describe(r.ID, ""), cause)
}

// Client returns the server of a resource with a login.
func (c *Cluster) Client(ctx context.Context, cp *cmdutil.ControlPlane, r resolve.Resource) (Server, error) {
	found, err := c.Connection(ctx, cp, r)
	if err != nil {
		return Server{}, err
	}
	login, err := found.Login()
	if err != nil {
		return Server{}, cannotConnect(r, err)
	}

	s := found.server
	if !s.IsBundled() {
		c.suitOpenShift(s.security)
		if s.placement, err = c.Placement(ctx, r.Resource); err != nil {
			return Server{}, err
		}
	}
	return s.WithLogin(login, c.ClientImage), c.checkRights(ctx, s.namespace)
}

// LoginSecretUsage describes the flag for [Cluster.WithLoginSecret].
const LoginSecretUsage = "Secret in the source's namespace with the keys username and password of another user who reads the data"

// WithLoginSecret returns a server with the login in a Secret of its namespace. An empty name changes nothing.
func (c *Cluster) WithLoginSecret(ctx context.Context, s Server, name string) (Server, error) {
	switch {
	case name == "":
		return s, nil
	case s.Login == nil:
		return s, core.Errorf(core.CodeConflict, "the backups of %s use its recipe's credentials: leave out --login-secret", s.Resource.Name())
	}

	secret, err := c.typed.CoreV1().Secrets(s.namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return s, fmt.Errorf("cannot read the credentials in namespace %s: %w", s.namespace, err)
	}
	username, usernameErr := document.Line(secret.Data[corev1.BasicAuthUsernameKey])
	password, passwordErr := document.Line(secret.Data[corev1.BasicAuthPasswordKey])
	if err := cmp.Or(usernameErr, passwordErr); err != nil {
		return s, core.Errorf(core.CodeConflict, "cannot read the credentials in the Secret %s/%s: %w", s.namespace, name, err)
	}
	if username == "" || password == "" {
		return s, core.Errorf(core.CodeConflict, "the Secret %s/%s has no credentials: give it the keys username and password", s.namespace, name)
	}

	s.Login = new(s.Login.As(username, password))
	return s, nil
}

// recipeOf returns the spec of the Recipe that owns a resource, if one does. It fails in another cluster, where the resource's host name
// would lead to another server.
func (c *Cluster) recipeOf(ctx context.Context, r resolve.Resource) (radapp.RecipeSpec, error) {
	var object radapp.Recipe
	owner := r.Owner
	if owner == nil || owner.Kind != "Recipe" || r.Tags[radapp.TagRetained] != "" {
		return object.Spec, nil
	}

	live, err := c.dynamic.Resource(cmdutil.RecipesGVR).Namespace(owner.Namespace).Get(ctx, owner.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) || (err == nil && string(live.GetUID()) != owner.UID) {
		return object.Spec, core.Errorf(core.CodeNotFound, "the cluster at %s does not have the Recipe %s/%s that has requested %s in "+
			"cluster %q: select that cluster's context", c.Host, owner.Namespace, owner.Name, r.Name, owner.Cluster)
	} else if err != nil {
		return object.Spec, fmt.Errorf("cannot read the Recipe of %s: %w", r.Name, err)
	}
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(live.Object, &object)
	return object.Spec, err
}

// namespaceOf returns the namespace of a resource's owner, of the Secret that its recipe returns, of its application or of its environment.
// A recipe's other objects do not decide, because those of a shared server are in its administrator's namespace.
func namespaceOf(ctx context.Context, cp *cmdutil.ControlPlane, r resolve.Resource) (string, error) {
	if r.Owner != nil {
		return r.Owner.Namespace, nil
	}
	isReturned := func(name string) bool { return name == core.StringAt(r.Properties, "secrets", "name") }
	if secret, _ := findOutput(r.Resource, "core/Secret", isReturned); !secret.IsZero() {
		return secret.Scopes[0].Name, nil
	}

	for _, text := range append([]string{core.StringAt(r.Properties, "application")}, r.Environments...) {
		id, err := core.ParseID(text)
		if err != nil {
			continue
		}
		parent, err := cp.Names.Find(ctx, resolve.Filter{ReadOnly: true}, resolve.RefTo(id), resolve.Member)
		if err != nil {
			return "", fmt.Errorf("cannot find the namespace of %s: %w", r.Name, err)
		}
		if namespace := cmp.Or(recipe.NamespaceOf(parent.Properties), resolve.NamespaceOf(*parent.Resource)); namespace != "" {
			return namespace, nil
		}
	}
	return "", core.Errorf(core.CodeConflict, "%s has no namespace in which its client could run: give it an environment with one", r.Name)
}

// secretsInNamespace reads a resource's secrets from the cluster. The members of a team may do that, but may not call listSecrets.
func (c *Cluster) secretsInNamespace(ctx context.Context, r resolve.Resource, s Server, spec radapp.RecipeSpec) (map[string]any, error) {
	from := radapp.ValuesSource{SecretName: core.StringAt(r.Properties, "secrets", "name")}
	returned := core.StringAt(r.Properties, "status", "computedValues", "secrets", "name")
	switch {
	case spec.ValuesFrom != nil:
		from = *spec.ValuesFrom
	case spec.Values != nil:
		return nil, nil
	case spec.SecretName != "" && spec.SecretKeys == nil && from.SecretName == "" && r.Owner.Namespace == s.namespace:
		from.SecretName = spec.SecretName
	case returned != "" && from.SecretName == "":
		from.SecretName = returned
	case s.IsBundled() && from.SecretName == "":
		from = radapp.ValuesSource{SecretName: s.name, Keys: map[string]string{"password": "password"}}
	case from.SecretName == "":
		return nil, core.Errorf(core.CodeForbidden, "you may not list its secrets, and no Secret in namespace %s is known to have them: "+
			"give its Recipe a secretName without secretKeys", s.namespace)
	}

	secret, err := c.typed.CoreV1().Secrets(s.namespace).Get(ctx, from.SecretName, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("you may not list its secrets, and its Secret cannot be read: %w", err)
	}
	names := slices.Collect(maps.Keys(from.Keys))
	if len(names) == 0 {
		names = slices.Collect(maps.Keys(secret.Data))
	}
	if from.SecretName == spec.SecretName { // The key of another Recipe may have the address of another database.
		writers := recipespec.SecretWritersOf(secret.Annotations)
		names = slices.DeleteFunc(names, func(key string) bool { return writers.Keys[key] != "" && writers.Keys[key] != r.Owner.Name })
	}
	secrets := map[string]any{}
	for _, name := range names {
		secrets[name] = string(secret.Data[cmp.Or(from.Keys[name], name)])
	}
	return secrets, nil
}
