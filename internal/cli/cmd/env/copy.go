package env

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmd/recipe"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
)

// copiedPaths lists the properties that a copy of an environment gets. "*" matches every name. All others are left out,
// so a property that is added to the type later is never copied by accident.
var copiedPaths = []string{
	"compute.kind", "compute.cluster", "providers.kubernetes.cluster", "simulated", "deletionPolicy", "approval",
	"recipes.*.*.templateKind", "recipes.*.*.templatePath", "recipes.*.*.templateVersion", "recipes.*.*.plainHttp",
	"recipes.*.*.deletionPolicy", "recipes.*.*.outputs", "recipes.*.*.parameters.*", "recipeParameters.*.*",
	"rules", "lockedParameters.*", "recipes.*.*.rules", "recipes.*.*.lockedParameters",
	"recipes.*.*.secretParameters", "recipes.*.*.publicParameters", "recipes.*.*.connectionSecrets",
	"drift.mode", "drift.interval", "drift.ignore", "recovery.window", "recovery.maxSize",
	"recipeConfig.bicep.signatureKeys", "recipeConfig.terraform.terraformrc.providerInstallation",
}

// ownPaths lists the properties that a copy gets values of its own for, or that the server sets.
var ownPaths = []string{
	"compute.namespace", "providers.kubernetes.namespace", "allowedNamespaces", "defaultGroup", "recipePacks", "extensions",
	"provisioningState", "status",
}

// omission is a setting that a copy does not get.
type omission struct {
	// Property is the dotted path of the setting in the properties.
	Property string `json:"property"`
	What     string `json:"what"`
	// Remedy says how to set it in the copy.
	Remedy string `json:"remedy"`

	// isSet reports whether the properties of an environment have the setting.
	isSet func(properties map[string]any) bool
}

// environmentCopy holds what a new environment gets from another.
type environmentCopy struct {
	id                 core.ID
	source, properties map[string]any
	// signatureKeys come from the bicepSettings of the source environment. The copy gets them in bicepSettings of its own.
	signatureKeys any
	omitted       []omission
}

// copyEnvironment prepares a copy of source with the given id. It writes nothing.
func copyEnvironment(ctx context.Context, res *resolve.Resolver, source resolve.Resource, id core.ID) (*environmentCopy, error) {
	for _, r := range recipe.Registrations(source.Resource) {
		if r.ConnectionSecrets != nil { // A new registration has it only if it states it.
			setup.Object(setup.Object(setup.Object(source.Properties, "recipes"), r.ResourceType), r.Name)["connectionSecrets"] = true
		}
	}
	c := copyProperties(source.Properties, id)
	for _, packID := range recipe.PackIDs(source.Resource) {
		pack, err := recipe.ReadPack(ctx, res, packID)
		if err != nil {
			return nil, fmt.Errorf("cannot read recipe pack %q of environment %q: %w", packID.Name(), source.Name, err)
		}
		c.addPack(pack)
	}
	if settingsID, err := core.ParseID(core.StringAt(source.Properties, "bicepSettings")); err == nil {
		settings, _, err := res.API.Get(ctx, settingsID, source.APIVersion)
		if err != nil {
			return nil, fmt.Errorf("cannot read the signature keys of environment %q: %w", source.Name, err)
		}
		c.signatureKeys = settings.Properties["signatureKeys"]
		if settings.Properties["registryAuthentications"] == nil {
			c.omitted = slices.DeleteFunc(c.omitted, func(o omission) bool { return o.Property == "bicepSettings" })
		}
	}
	c.omitCredentials(ctx, res, source.ParsedID)
	return c, nil
}

// omitCredentials names the clouds in which source has an identity and the copy has none. Their grants are no properties.
func (c *environmentCopy) omitCredentials(ctx context.Context, res *resolve.Resolver, source core.ID) {
	theirs, _ := res.API.CloudIdentity(ctx, source) // An older server has no identities.
	if len(theirs.Credentials) == 0 {
		return
	}
	own, _ := res.API.CloudIdentity(ctx, c.id) // The copy may not exist yet.
	for _, credential := range theirs.Credentials {
		cloud := credential.Properties.Cloud
		if !slices.ContainsFunc(own.Credentials, func(other arm.Credential) bool { return other.Properties.Cloud == cloud }) {
			c.omit([]string{"credentials", cloud}, "the identity in "+cloud,
				fmt.Sprintf("register a credential for it, or share this one with radial credential grant %s --name %s -e %s",
					cloud, credential.Name, c.id.Name()))
		}
	}
}

// copyProperties copies the properties that need no other resource.
func copyProperties(source map[string]any, id core.ID) *environmentCopy {
	c := &environmentCopy{id: id, source: source, properties: map[string]any{}}
	c.copyObject(nil, source)
	extensions, _ := source["extensions"].([]any)
	var labels []any
	for _, v := range extensions {
		extension, _ := v.(map[string]any)
		if kind := core.StringAt(extension, "kind"); kind == "kubernetesMetadata" {
			labels = append(labels, v)
		} else {
			c.omit([]string{"extensions", kind}, "the extension "+kind, c.editRemedy("extensions"))
		}
	}
	if labels != nil {
		c.properties["extensions"] = labels
	}
	return c
}

func (c *environmentCopy) copyObject(parent []string, object map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(object)) {
		path, v := append(slices.Clip(parent), name), object[name]
		nested, isObject := v.(map[string]any)
		switch {
		case matchesAny(ownPaths, path, false), isObject && len(nested) == 0 && !matchesAny(copiedPaths, path, false):
		case len(path) == 3 && path[0] == "recipes" && hasLogin(core.StringAt(nested, "templatePath")):
			c.omit(path, fmt.Sprintf("the recipe %s for %s, whose address has a login", path[2], path[1]), c.registerRemedy(path))
		case matchesAny(copiedPaths, path, false):
			c.copySetting(path, v)
		case isObject && (matchesAny(copiedPaths, path, true) || matchesAny(ownPaths, path, true) || matchesAny(describedPaths(), path, true)):
			c.copyObject(path, nested)
		default:
			c.omitSetting(path)
		}
	}
}

// copySetting copies the parts of a setting that are no secrets.
func (c *environmentCopy) copySetting(path []string, v any) {
	public, sealed := withoutSealedFields(path, v)
	if isSecretAt(path, public) {
		c.omitParameter(path, len(path)-1)
		return
	}
	for _, field := range sealed {
		c.omitParameter(field, len(path)-1)
	}
	into := c.properties
	for _, name := range path[:len(path)-1] {
		into = setup.Object(into, name)
	}
	into[path[len(path)-1]] = public
}

// withoutSealedFields returns a setting without the fields that the server hides, and their paths.
func withoutSealedFields(path []string, v any) (public any, sealed [][]string) {
	object, ok := v.(map[string]any)
	if !ok {
		return v, nil
	}
	rest := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		at := append(slices.Clip(path), name)
		if object[name] == secrecy.Placeholder || object[name] == nil && matchesAny([]string{"recipes.*.*.outputs.secrets.*"}, at, false) {
			sealed = append(sealed, at)
			continue
		}
		var inner [][]string
		rest[name], inner = withoutSealedFields(at, object[name])
		sealed = append(sealed, inner...)
	}
	return rest, sealed
}

// matchesAny reports whether a path matches one of the dotted patterns, or with asParent whether it leads to one.
func matchesAny(patterns, path []string, asParent bool) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		names := strings.Split(pattern, ".")
		if asParent && len(names) <= len(path) {
			return false
		} else if asParent {
			names = names[:len(path)]
		}
		return slices.EqualFunc(names, path, func(want, name string) bool { return want == "*" || want == name })
	})
}

// isSecretAt is like isSecret for the value of a property.
func isSecretAt(path []string, v any) bool {
	switch {
	case matchesAny([]string{"rules", "recipes.*.*.rules"}, path, false):
		return false
	case matchesAny([]string{"recipes.*.*.outputs"}, path, false):
		return outputsHaveLogin(v)
	}
	return isSecret(v)
}

// outputsHaveLogin reports whether a mapping of outputs has a URL whose login is written out, and not read from a chart's objects.
func outputsHaveLogin(outputs any) bool {
	return anyText(outputs, func(text string) bool {
		written, _, _ := strings.Cut(text, "{{")
		return hasUser(written)
	})
}

// hasSealedOutput reports whether a mapping of outputs has a secret that is written out, which the server shows as null.
func hasSealedOutput(outputs any) bool {
	mapping, _ := outputs.(map[string]any)
	secrets, _ := mapping["secrets"].(map[string]any)
	return slices.ContainsFunc(slices.Collect(maps.Values(secrets)), func(entry any) bool { return entry == nil })
}

// isSecret reports whether a value is sealed, which the server shows as null, or leads to secrets. The id of a resource
// does, because recipes may read what their environment refers to.
func isSecret(v any) bool {
	return v == nil || hasUser(v) || anyText(v, func(text string) bool { return strings.HasPrefix(strings.ToLower(text), "/planes/radius/") })
}

// hasUser reports whether a value has a URL with a user, which may be a token or come with a password.
func hasUser(v any) bool {
	return anyText(v, func(text string) bool {
		_, rest, _ := strings.Cut(text, "://")
		host, _, _ := strings.Cut(rest, "/")
		return strings.Contains(host, "@")
	})
}

// anyText reports whether a JSON value has a string that matches.
func anyText(v any, matches func(string) bool) bool {
	inside := func(v any) bool { return anyText(v, matches) }
	switch v := v.(type) {
	case string:
		return matches(v)
	case []any:
		return slices.ContainsFunc(v, inside)
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(v)), inside)
	}
	return false
}

// hasLogin reports whether the address of a template has a user, or a query that may be a token.
func hasLogin(address string) bool {
	_, query, _ := strings.Cut(address, "?")
	return hasUser(address) || slices.ContainsFunc(strings.Split(query, "&"), func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		return !slices.Contains([]string{"", "ref", "depth", "archive", "checksum", "tag", "digest", "version"}, name)
	})
}

// addPack lets the copy use a pack, unless that would give it secrets.
func (c *environmentCopy) addPack(pack resolve.Resource) {
	if !slices.ContainsFunc(recipe.PackRecipes(pack), func(r recipe.Registered) bool {
		return hasLogin(r.Path) || hasSealedOutput(r.Outputs) || secrecy.HasPlaceholder(r.Parameters) ||
			slices.ContainsFunc(slices.Collect(maps.Values(r.Parameters)), isSecret)
	}) {
		packs, _ := c.properties["recipePacks"].([]any)
		c.properties["recipePacks"] = append(packs, pack.ID)
		return
	}
	c.omitted = append(c.omitted, omission{
		Property: "recipePacks", What: fmt.Sprintf("the recipe pack %s, which has secrets", pack.Name),
		Remedy: fmt.Sprintf("to share them, run radial env update %s --recipe-pack %s", c.id.Name(), pack.Name),
		isSet: func(properties map[string]any) bool {
			packs, _ := properties["recipePacks"].([]any)
			return slices.Contains(packs, any(pack.ID))
		},
	})
}

func (c *environmentCopy) omit(path []string, what, remedy string) {
	c.omitted = append(c.omitted, omission{
		Property: strings.Join(path, "."), What: what, Remedy: remedy,
		isSet: func(properties map[string]any) bool {
			for _, name := range path[:len(path)-1] {
				properties, _ = properties[name].(map[string]any)
			}
			_, found := properties[path[len(path)-1]]
			return found
		},
	})
}

// omitParameter notes a secret that is left out. The name of its parameter starts at path[first].
func (c *environmentCopy) omitParameter(path []string, first int) {
	name := strings.Join(path[first:], ".")
	switch {
	case path[0] == "recipes" && first < len(path)-1 && (path[3] != "parameters" || !c.isChart(path)):
		c.omit(path, fmt.Sprintf("the secret %s of the recipe %s for %s", name, path[2], path[1]),
			c.registerRemedy(path)+", with all its parameters and results")
	case path[0] == "recipes":
		c.omit(path, fmt.Sprintf("the secret parameter %s of the recipe %s for %s", name, path[2], path[1]),
			fmt.Sprintf("radial recipe rollout %s/%s -e %s -p %s=VALUE", path[1], path[2], c.id.Name(), name))
	case path[0] == "recipeParameters":
		c.omit(path, fmt.Sprintf("the secret parameter %s for %s", name, path[1]),
			fmt.Sprintf("radial env update %s --recipe-parameter %s/%s=VALUE", c.id.Name(), path[1], name))
	default:
		c.omitSetting(path)
	}
}

// isChart reports whether a path is within the registration of a chart, in which a rollout can set one field of a parameter.
func (c *environmentCopy) isChart(path []string) bool {
	return strings.EqualFold(core.StringAt(c.source, path[0], path[1], path[2], "templateKind"), "helm")
}

func (c *environmentCopy) registerRemedy(path []string) string {
	return fmt.Sprintf("radial recipe register %s -e %s --resource-type %s --template-path PATH", path[2], c.id.Name(), path[1])
}

// described says what some settings are, and which flag of radial env update sets them if there is one.
var described = []struct{ path, what, flag string }{
	{"recipeConfig.bicep.authentication", "the logins for OCI registries", "--registry-secret HOST=SECRET"},
	{"recipeConfig.terraform.terraformrc.credentials", "the tokens for Terraform registries", "--terraform-registry-secret HOST=SECRET"},
	{"recipeConfig.terraform.authentication", "the logins for git servers", "--git-secret HOST=SECRET"},
	{"recipeConfig.terraform.backend", "the location of Terraform state, which is in the control plane until you set one", ""},
	{"recipeConfig.terraform.providers", "the configuration of Terraform providers", ""},
	{"recipeConfig.env", "the environment variables of recipes", ""},
	{"recipeConfig.envSecrets", "the secret environment variables of recipes", ""},
	{"terraformSettings", "the Terraform settings with their logins and the location of state", ""},
	{"bicepSettings", "the logins for OCI registries", ""},
	{"compute.identity", "the cloud identity", ""},
	{"providers.azure", "the Azure scope", "--azure-subscription-id ID --azure-resource-group GROUP"},
	{"providers.aws", "the AWS scope", "--aws-account-id ID --aws-region REGION"},
	{"allowedRoles", "the cloud roles that connections may ask for", "--allow-role ROLE"},
	{"oidcIssuers", "the issuers of ServiceAccount tokens", "--oidc-issuer CLUSTER=URL"},
}

func describedPaths() (paths []string) {
	for _, d := range described {
		paths = append(paths, d.path)
	}
	return paths
}

func (c *environmentCopy) omitSetting(path []string) {
	dotted := strings.Join(path, ".")
	what, remedy := "", c.editRemedy(dotted)
	for _, d := range described {
		if d.path == dotted {
			if what = d.what; d.flag != "" {
				remedy = "radial env update " + c.id.Name() + " " + d.flag
			}
		}
	}
	c.omit(path, cmp.Or(what, "the property "+dotted), remedy)
}

func (c *environmentCopy) editRemedy(path string) string {
	return fmt.Sprintf("radial env update %s --set %s=VALUE", c.id.Name(), path)
}
