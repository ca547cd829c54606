package env

import (
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
)

// roleFlags are the flags of radial env update that decide which cloud roles connections may ask for.
type roleFlags struct{ allow, disallow, issuers []string }

func (o *roleFlags) addTo(c *cobra.Command) {
	c.Flags().StringArrayVar(&o.allow, "allow-role", nil,
		"cloud role that connections may get, as ROLE for what their recipe has created or as ROLE=SCOPE (may be repeated)")
	c.Flags().StringArrayVar(&o.disallow, "disallow-role", nil,
		"entry to remove from the allowed roles, as it was allowed; workloads lose the role at once (may be repeated)")
	c.Flags().StringArrayVar(&o.issuers, "oidc-issuer", nil,
		"issuer of a member cluster's ServiceAccount tokens, as CLUSTER=URL; CLUSTER= removes it (may be repeated)")
}

// count returns the number of flags that were given.
func (o *roleFlags) count() int { return len(o.allow) + len(o.disallow) + len(o.issuers) }

// apply changes the properties of an environment.
func (o *roleFlags) apply(properties map[string]any) error {
	entries, _ := properties["allowedRoles"].([]any)
	find := func(flag string) int {
		return slices.IndexFunc(entries, func(entry any) bool { return strings.EqualFold(formatRole(entry), strings.TrimSuffix(flag, "/")) })
	}
	for _, flag := range o.disallow {
		if find(flag) < 0 { // Reporting success would suggest that the role is gone.
			return exit.Usagef("invalid value for --disallow-role: the environment has no entry %q (allowed roles: %s)", flag,
				describeRoles(properties))
		}
		for i := find(flag); i >= 0; i = find(flag) {
			entries = slices.Concat(entries[:i], entries[i+1:])
		}
	}
	for _, flag := range o.allow {
		role, scope, scoped := strings.Cut(strings.TrimSuffix(flag, "/"), "=")
		entry := map[string]any{"role": role}
		validScope := (identity.ValidScope(scope) || identity.IsRecipeScope(scope)) && role != identity.SecretAccess
		if !identity.ValidRole(role) || (scoped && !validScope) {
			return exit.Usagef("invalid value for --allow-role: use ROLE or ROLE=SCOPE, such as " +
				"'Key Vault Secrets User=/subscriptions/ID/resourceGroups/NAME' or s3-read=arn:aws:s3:::NAME, without wildcards")
		} else if scoped {
			entry["scope"] = scope
		}
		if find(flag) < 0 {
			entries = append(entries, entry)
		}
	}
	if properties["allowedRoles"] = entries; len(entries) == 0 {
		delete(properties, "allowedRoles")
	}
	return o.applyIssuers(properties)
}

func (o *roleFlags) applyIssuers(properties map[string]any) error {
	for _, flag := range o.issuers {
		cluster, issuer, ok := strings.Cut(flag, "=")
		u, err := url.Parse(issuer)
		if !ok || cluster == "" || strings.ContainsAny(cluster, ":/") ||
			issuer != "" && (err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil) {
			return exit.Usagef("invalid value for --oidc-issuer: use CLUSTER=URL with an https URL, such as %s=https://issuer.example.com/",
				core.LocalCluster)
		}
		issuers := setup.Object(properties, "oidcIssuers")
		if issuers[strings.ToLower(cluster)] = issuer; issuer == "" {
			delete(issuers, strings.ToLower(cluster))
		}
	}
	return nil
}

// formatRole returns an entry of allowedRoles as the flags spell it.
func formatRole(entry any) string {
	fields, _ := entry.(map[string]any)
	if scope := core.StringAt(fields, "scope"); scope != "" {
		return core.StringAt(fields, "role") + "=" + scope
	}
	return core.StringAt(fields, "role")
}

// describeRoles lists the allowed roles of an environment.
func describeRoles(properties map[string]any) string {
	entries, _ := properties["allowedRoles"].([]any)
	if len(entries) == 0 {
		return "none"
	}
	texts := make([]string, len(entries))
	for i, entry := range entries {
		texts[i] = formatRole(entry)
	}
	return strings.Join(texts, ", ")
}
