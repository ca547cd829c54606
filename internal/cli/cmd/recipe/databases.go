package recipe

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/recipes"
)

// inheritOwner returns a registration with the unprivilegedOwner that it inherits in an environment, if its template has that parameter.
// Otherwise it returns r, and the server's check warns of a superuser.
func inheritOwner(ctx context.Context, cp *cmdutil.ControlPlane, env resolve.Resource, r setup.Registration) setup.Registration {
	effective, err := recipeset.InEffect(ctx, cp.Names, env.Resource)
	from, value := ownerSource(effective.Recipes, r)
	if err != nil || from == "" {
		return r
	}

	heir := r
	heir.Parameters = map[string]any{recipes.ParameterUnprivilegedOwner: value}
	maps.Copy(heir.Parameters, r.Parameters)
	var checks arm.RecipeChecks
	err = cp.API.Action(ctx, env.ParsedID, "checkRecipes", setup.CoreVersion, arm.RecipeCheckRequest{Recipes: asRecipes(heir)}, &checks)
	if err != nil {
		return r
	}
	mayBeUnread := slices.ContainsFunc(checks.Recipes, func(c arm.RecipeCheck) bool { return c.Warning != "" })
	if mayBeUnread && product.GuessFromPath(r.Path) == "" {
		return r
	}

	fmt.Fprintln(cp.Term.Err, ui.Printable(fmt.Sprintf("The registration takes %s=%t from recipe %q of environment %q.",
		recipes.ParameterUnprivilegedOwner, value, from, env.Name)))
	return heir
}

// ownerSource returns the name and the value of the recipe from which a registration inherits unprivilegedOwner, or "". That is the
// one which it replaces, so that repeating a command changes nothing, and for a new one the type's default.
func ownerSource(all []recipeset.Registered, r setup.Registration) (name string, value bool) {
	_, given := r.Parameters[setup.KeyOf(r.Parameters, recipes.ParameterUnprivilegedOwner)]
	if _, optional := recipes.FindOptional(r.Path); given || optional {
		return "", false
	}

	for _, name := range []string{r.Name, recipe.DefaultName} {
		i := slices.IndexFunc(all, func(o recipeset.Registered) bool {
			return o.Name == name && resolve.IsType(r.ResourceType, o.ResourceType)
		})
		if i < 0 {
			continue
		}
		if value, set := all[i].Parameters[setup.KeyOf(all[i].Parameters, recipes.ParameterUnprivilegedOwner)].(bool); set {
			return name, value
		}
		break
	}
	return "", false
}

// keepClientsConnected returns the parameters for a change of a registration. If sslMode alone would make the clients of a shared server
// begin to verify it, they get clientSslMode=require, because nothing has given those clients a file with the CA.
func keepClientsConnected(notes io.Writer, current setup.Template, path string, parameters map[string]any) map[string]any {
	_, chosen := parameters[setup.KeyOf(parameters, "clientSslMode")]
	if chosen || !isSharedServer(current) || clientsVerify(current) || !clientsVerify(setup.Template{Path: path, Parameters: parameters}) {
		return parameters
	}

	parameters = maps.Clone(parameters)
	parameters["clientSslMode"] = "require"
	fmt.Fprintln(notes, "The change takes clientSslMode=require, so that only Radial verifies the server. When all clients have the CA, "+
		"add -p clientSslMode=verify-full (docs/guides/shared-postgresql.md#tls).")
	return parameters
}

// lockedOutClients returns a warning if a registration makes the clients of a shared server begin to verify its certificate.
func lockedOutClients(current, next setup.Template) []string {
	if !clientsVerify(next) || clientsVerify(current) {
		return nil
	}
	return []string{"every client now gets a URL that verifies the server, and psql and other users of libpq then fail unless " +
		"PGSSLROOTCERT names a file with the CA. Until all have that, add -p clientSslMode=require (docs/guides/shared-postgresql.md#tls)."}
}

func isSharedServer(t setup.Template) bool {
	r, _ := recipes.FindOptional(t.Path)
	return r.Dir == "postgresql-shared"
}

func clientsVerify(t setup.Template) bool {
	if !isSharedServer(t) {
		return false
	}
	if mode, set := t.Parameters[setup.KeyOf(t.Parameters, "clientSslMode")]; set {
		return mode == "verify-ca" || mode == "verify-full"
	}
	return t.Parameters[setup.KeyOf(t.Parameters, "sslMode")] == "verify-full"
}
