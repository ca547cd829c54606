package cmdutil

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// CallProjectAPI sends a request to the API for organizations, projects and services.
func (f *Factory) CallProjectAPI(ctx context.Context, method, path string, query url.Values, body, out any) error {
	cp, err := f.Connect()
	if err != nil {
		return err
	}
	err = cp.API.CallJSON(ctx, method, path, query, body, out)
	if core.IsCode(err, core.CodeNotFound) {
		return withSuggestions(ctx, cp.Names, method, path, err)
	}
	return err
}

// withSuggestions extends the error for a missing organization, project or service with similar names and the
// command that lists them.
func withSuggestions(ctx context.Context, res *resolve.Resolver, method, path string, missing error) error {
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
		if res.API.CallJSON(ctx, http.MethodGet, p.list, nil, nil, &all) != nil {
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

// ValidateName rejects a name that is not a single URL path segment.
func ValidateName(what, name string) error {
	if name == "" || strings.ContainsAny(name, "/?#\\") || name == "." || name == ".." {
		return exit.Usagef("%q is not a valid %s name", name, what)
	}
	return nil
}

// CheckName returns a PreRunE that applies ValidateName to the first argument.
func CheckName(what string) func(*cobra.Command, []string) error {
	return func(_ *cobra.Command, args []string) error { return ValidateName(what, args[0]) }
}

// FromProjectAPI returns the names in a list of organizations, projects, members or services.
func FromProjectAPI[T any](ctx context.Context, r CompletionRequest, path string) ([]string, error) {
	return FromServer(r, func(cp *ControlPlane) ([]T, error) {
		var page arm.Page[T]
		err := cp.API.CallJSON(ctx, http.MethodGet, path, nil, nil, &page)
		return page.Value, err
	}, func(item T) string { return ui.NameOf(item) })
}

// CompleteOrganizations completes the user's organizations.
func CompleteOrganizations(ctx context.Context, r CompletionRequest) ([]string, error) {
	return FromProjectAPI[arm.Organization](ctx, r, "/organizations")
}

var errNoProject = exit.Usagef("a project is required: set --project or RADIAL_PROJECT")

// Project returns the project that the value of --project or the environment selects, or "".
func (f *Factory) Project(flag string) string { return cmp.Or(flag, f.Getenv("RADIAL_PROJECT")) }

// ServiceProjectFlag adds --project to a command whose argument may be a service. The shorthand may be empty.
func (f *Factory) ServiceProjectFlag(c *cobra.Command, project *string, shorthand string) {
	c.Flags().StringVarP(project, "project", shorthand, "", "`project` of a service (default: $RADIAL_PROJECT)")
	f.CompleteFlag(c, "project", CompleteProjects)
}

// ServiceID checks the names of a project and its service, and returns the id of the service.
func ServiceID(project, name string) (core.ID, error) {
	if project == "" {
		return core.ID{}, errNoProject
	}
	id := core.GroupID(v1alpha1.Namespace(project)).Resource("Radial.Services/services", name)
	return id, cmp.Or(ValidateName("project", project), ValidateName("service", name))
}

// ProjectFlag adds --project. Before the command runs, it validates the project name and the first argument, if
// any. noun describes that argument in errors.
func ProjectFlag(f *Factory, c *cobra.Command, project *string, noun string) {
	c.Flags().StringVarP(project, "project", "p", "", "`project` to use (default: $RADIAL_PROJECT)")
	f.CompleteFlag(c, "project", CompleteProjects)
	c.PreRunE = func(_ *cobra.Command, args []string) error {
		if *project = f.Project(*project); *project == "" {
			return errNoProject
		}
		if err := ValidateName("project", *project); err != nil || len(args) == 0 {
			return err
		}
		return ValidateName(noun, args[0])
	}
}

// CompleteProjects completes the user's projects.
func CompleteProjects(ctx context.Context, r CompletionRequest) ([]string, error) {
	return FromProjectAPI[arm.Project](ctx, r, "/projects")
}

// SelectedProject returns the project of a command line that is being completed.
func SelectedProject(r CompletionRequest) (string, error) {
	project := cmp.Or(r.Flag("project"), r.Getenv("RADIAL_PROJECT"))
	return project, ValidateName("project", project)
}

// ServicePath returns the path of a service in the API.
func ServicePath(project, name string) string { return "/services/" + project + "/" + name }

// CompleteServices completes the services of the selected project.
func CompleteServices(ctx context.Context, r CompletionRequest) ([]string, error) {
	project, err := SelectedProject(r)
	if err != nil {
		return nil, err
	}
	return FromProjectAPI[arm.Service](ctx, r, "/services/"+project)
}
