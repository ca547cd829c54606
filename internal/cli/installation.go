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

// callProjectAPI asks a route of organizations, projects or services.
func callProjectAPI(ctx context.Context, f *factory, method, path string, query url.Values, body, out any) error {
	cp, err := f.connect()
	if err != nil {
		return err
	}
	err = cp.api.Plain(ctx, method, path, query, body, out)
	if core.IsCode(err, core.CodeNotFound) {
		return withSuggestions(ctx, cp.names, method, path, err)
	}
	return err
}

// withSuggestions says of an organization, project or service that does not exist which are close to it, and what lists them.
func withSuggestions(ctx context.Context, res *resolver, method, path string, missing error) error {
	type place struct{ list, name, command string }
	var places []place
	switch parts := strings.Split(strings.Trim(path, "/"), "/"); {
	case parts[0] == "services" && len(parts) > 1:
		if len(parts) > 2 {
			places = append(places, place{"/services/" + parts[1], parts[2], "radial services list -p " + parts[1]})
		}
		places = append(places, place{"/projects", parts[1], "radial projects list"})
	case parts[0] == "projects" && len(parts) == 2 && method == http.MethodPost: // it is its organization that is missing
		places = append(places, place{"/organizations", "", "radial organizations list"})
	case (parts[0] == "projects" || parts[0] == "organizations") && len(parts) > 1:
		places = append(places, place{"/" + parts[0], parts[1], "radial " + parts[0] + " list"})
	}
	for _, p := range places {
		var all arm.Page[struct{ ID, Name string }]
		if res.api.Plain(ctx, http.MethodGet, p.list, nil, nil, &all) != nil {
			continue
		}
		var names []string
		for _, v := range all.Value {
			names = append(names, cmp.Or(v.ID, v.Name))
		}
		if slices.Contains(names, p.name) {
			continue
		}
		if close := core.Nearest(p.name, names); p.name != "" && len(close) > 0 {
			return fmt.Errorf("%w: did you mean %s? (%s shows what there is)", missing, strings.Join(close, " or "), p.command)
		}
		return fmt.Errorf("%w (%s shows what there is)", missing, p.command)
	}
	return missing
}

// onlyName refuses what would be another path.
func onlyName(what, name string) error {
	if name == "" || strings.ContainsAny(name, "/?#\\") || name == "." || name == ".." {
		return usagef("%q is no name of a %s", name, what)
	}
	return nil
}

// checkName makes a PreRunE that applies onlyName to the first argument.
func checkName(what string) func(*cobra.Command, []string) error {
	return func(_ *cobra.Command, args []string) error { return onlyName(what, args[0]) }
}

func installationCommand(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "installation", Short: "What the installation names: its version and its cloud", Args: cobra.NoArgs,
		Long: `Shows the platform's version and the cloud that the installation names: provider, account and location. Any
member of an organization may see it; the name of the key is shown to owners of one.`,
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
