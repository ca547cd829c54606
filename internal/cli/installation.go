package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// callProjectAPI sends a request to the API for organizations, projects and services.
func callProjectAPI(ctx context.Context, f *factory, method, path string, query url.Values, body, out any) error {
	cp, err := f.connect()
	if err != nil {
		return err
	}
	err = cp.api.CallJSON(ctx, method, path, query, body, out)
	if core.IsCode(err, core.CodeNotFound) {
		return withSuggestions(ctx, cp.names, method, path, err)
	}
	return err
}

// withSuggestions extends the error for a missing organization, project or service with similar names and the
// command that lists them.
func withSuggestions(ctx context.Context, res *resolver, method, path string, missing error) error {
	type lookup struct{ list, name, command string }
	var lookups []lookup
	switch parts := strings.Split(strings.Trim(path, "/"), "/"); {
	case parts[0] == "services" && len(parts) > 1:
		if len(parts) > 2 {
			lookups = append(lookups, lookup{"/services/" + parts[1], parts[2], "radial services list -p " + parts[1]})
		}
		lookups = append(lookups, lookup{"/projects", parts[1], "radial projects list"})
	case parts[0] == "projects" && len(parts) == 2 && method == http.MethodPost: // The project's organization is missing.
		lookups = append(lookups, lookup{"/organizations", "", "radial organizations list"})
	case (parts[0] == "projects" || parts[0] == "organizations") && len(parts) > 1:
		lookups = append(lookups, lookup{"/" + parts[0], parts[1], "radial " + parts[0] + " list"})
	}
	for _, p := range lookups {
		var all arm.Page[struct{ ID, Name string }]
		if res.api.CallJSON(ctx, http.MethodGet, p.list, nil, nil, &all) != nil {
			continue
		}
		var names []string
		for _, v := range all.Value {
			names = append(names, cmp.Or(v.ID, v.Name))
		}
		if slices.Contains(names, p.name) {
			continue
		}
		if similar := core.Nearest(p.name, names); p.name != "" && len(similar) > 0 {
			return fmt.Errorf("%w: did you mean %s? (see %s)", missing, strings.Join(similar, " or "), p.command)
		}
		return fmt.Errorf("%w (see %s)", missing, p.command)
	}
	return missing
}

// validateName rejects a name that is not a single URL path segment.
func validateName(what, name string) error {
	if name == "" || strings.ContainsAny(name, "/?#\\") || name == "." || name == ".." {
		return usagef("%q is not a valid %s name", name, what)
	}
	return nil
}

// checkName returns a PreRunE that applies validateName to the first argument.
func checkName(what string) func(*cobra.Command, []string) error {
	return func(_ *cobra.Command, args []string) error { return validateName(what, args[0]) }
}

func installationCommand(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "installation", Short: "Show the installation's version and cloud settings", Args: cobra.NoArgs,
		Long: `Show the platform version and the installation's cloud provider, account and location. Any member of
an organization can view them. The KMS key name is shown only to organization owners.`,
		RunE: func(c *cobra.Command, _ []string) error {
			var i arm.Installation
			if err := callProjectAPI(c.Context(), f, http.MethodGet, "/installation", nil, nil, &i); err != nil {
				return err
			}
			line := func(name, value string) string { return fmt.Sprintf("%-8s   %s\n", name, value) }
			text := line("platform", i.PlatformVersion)
			if i.Cloud == nil {
				return f.term.show(view{data: i, text: text + line("provider", "none")})
			}
			text += line("provider", i.Cloud.Provider) + line("account", i.Cloud.Account) + line("location", i.Cloud.Location)
			if key := i.Cloud.KMSKey; key != nil {
				text += line("kms key", cmp.Or(*key, "none"))
			}
			return f.term.show(view{data: i, text: text})
		},
	}
}
