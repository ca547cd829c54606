package upgrade

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

const (
	deploymentType = "Microsoft.Resources/deployments"
	stackType      = "Microsoft.Resources/deploymentStacks"
)

// installation is what a control plane holds. It is read through the routes that every release has.
type installation struct {
	// resources holds the resources of all types, with the deployments and the stacks.
	resources []arm.Resource
	// These fields describe one user-defined type, one member cluster and one organization. Each is empty if there is none.
	ownType, member, organization string
}

// checkOwner fails unless the caller sees the whole installation. In every release, only Owners of the plane read the audit log.
func checkOwner(ctx context.Context, api *client.Client) error {
	_, err := api.AuditRecords(ctx, client.AuditQuery{Limit: 1})
	if core.IsCode(err, core.CodeForbidden) {
		return core.Errorf(core.CodeForbidden, "only an Owner of the installation sees all of it: "+
			"ask one to run this command, or read docs/reference/upgrade-notes.md")
	}
	return unlessMissing(err)
}

// unlessMissing returns an error unless it says that the server has no such route. For such a route, all but root get 403.
func unlessMissing(err error) error {
	if client.IsUnknownRoute(err) || core.CodeOf(err).Status() == http.StatusForbidden {
		return nil
	}
	return err
}

// findRelease returns the commit of the server's release, or "" if it is newer than all of them.
func findRelease(ctx context.Context, api *client.Client) (commit string, _ error) {
	var info struct {
		Release string `json:"release"`
	}
	if err := unlessMissing(api.CallJSON(ctx, http.MethodGet, "/version", nil, nil, &info)); err != nil {
		return "", err
	}
	if info.Release != "" {
		return CommitOf(info.Release), nil
	}

	// The servers up to 0.4.0 do not name their release, and differ in their routes.
	for _, r := range releases() {
		if r.Lacks == "" {
			commit = r.Commit
			continue
		}

		_, err := api.Raw(ctx, http.MethodGet, r.Lacks, url.Values{"api-version": {setup.CoreVersion}}, nil)
		if err == nil || unlessMissing(err) != nil {
			return commit, err
		}
		commit = r.Commit
	}
	return commit, nil
}

func readInstallation(ctx context.Context, res *resolve.Resolver) (*installation, error) {
	i := &installation{}
	types, err := res.Types(ctx)
	if err == nil {
		i.resources, err = res.List(ctx, resolve.AnyGroup, types...)
	}
	if err != nil {
		return nil, err
	}
	for _, t := range types {
		if family, _, _ := strings.Cut(t.Name, "."); !slices.Contains([]string{"Applications", "Radius", "System", "Microsoft"}, family) {
			i.ownType = cmp.Or(i.ownType, t.Name)
		}
	}
	if err := i.readTemplates(ctx, res); err != nil {
		return nil, err
	}
	clusters, err := res.API.Clusters(ctx)
	if err := unlessMissing(err); err != nil {
		return nil, fmt.Errorf("cannot list the clusters: %w", err)
	}
	if len(clusters) > 0 {
		i.member = "cluster " + clusters[0].Name
	}
	var organizations arm.Page[arm.Organization]
	if err := unlessMissing(res.API.CallJSON(ctx, http.MethodGet, "/organizations", nil, nil, &organizations)); err != nil {
		return nil, fmt.Errorf("cannot list the organizations: %w", err)
	}
	if len(organizations.Value) > 0 {
		i.organization = "organization " + organizations.Value[0].ID
	}
	return i, nil
}

// readTemplates adds the deployments and the stacks, which the first release lists only by group.
func (i *installation) readTemplates(ctx context.Context, res *resolve.Resolver) error {
	groups, err := res.Groups(ctx)
	if err != nil {
		return err
	}
	for _, group := range groups {
		for _, resourceType := range []string{deploymentType, stackType} {
			list, err := res.API.List(ctx, core.GroupID(group.Name).Resource(resourceType, "").String(), client.APIVersionStacks)
			if err != nil && !core.IsCode(err, core.CodeNotFound) {
				return err
			}
			i.resources = append(i.resources, list...)
		}
	}
	return nil
}
