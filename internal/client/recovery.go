package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"path"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Deleted returns the data that can be recovered for a resource, a stack, a group or an environment, or all if id is zero.
func (c *Client) Deleted(ctx context.Context, id core.ID) (list arm.DeletedList, err error) {
	query := url.Values{}
	if !id.IsZero() {
		query.Set("id", id.String())
	}
	_, err = c.callJSON(ctx, http.MethodGet, arm.DeletedPath, query, nil, nil, &list)
	return list, err
}

// Undelete starts the operation that brings an entry of [Client.Deleted] back, and returns its name. volumes chooses among
// those of an operator, or among several of one PVC.
func (c *Client) Undelete(ctx context.Context, name string, volumes ...string) (operation string, _ error) {
	query := versionQuery(apiVersionUCP)
	query["volume"] = volumes
	a, err := c.call(ctx, http.MethodPost, arm.DeletedPath+"/"+name+"/undelete", query, nil, json.RawMessage("{}"))
	if err != nil {
		return "", err
	}
	status, err := url.Parse(a.Header.Get("Azure-AsyncOperation"))
	if err != nil {
		return "", core.Errorf(core.CodeInternal, "the undeletion has started an operation that cannot be polled: %w", err)
	}
	return path.Base(status.Path), nil
}

// Expunge deletes the data of an entry of [Client.Deleted] for good, and waits until a cloud has done so.
func (c *Client) Expunge(ctx context.Context, name string) error {
	for begun := false; ; begun = true {
		err := c.postToEntry(ctx, name, "expunge")
		if begun && core.IsCode(err, core.CodeNotFound) {
			return nil
		} else if !core.IsCode(err, core.CodePurgeInProgress) {
			return err
		}
	}
}

// ForgetEntry gives up the data of an entry outside the cluster, without destroying it.
func (c *Client) ForgetEntry(ctx context.Context, name string) error {
	return c.postToEntry(ctx, name, arm.ActionForget)
}

func (c *Client) postToEntry(ctx context.Context, name, action string) error {
	_, err := c.call(ctx, http.MethodPost, arm.DeletedPath+"/"+name+"/"+action, versionQuery(apiVersionUCP), nil, json.RawMessage("{}"))
	return err
}

// DeletionOutlook returns what the deletion of a resource, a stack, an application, an environment or a group would do to data.
// With cascade, it fails if the cascading deletion would be refused.
func (c *Client) DeletionOutlook(ctx context.Context, id core.ID, cascade bool) (outlook arm.DeletionOutlook, err error) {
	query := url.Values{"id": {id.String()}}
	if cascade {
		query.Set("cascade", "true")
	}
	_, err = c.callJSON(ctx, http.MethodGet, arm.OutlookPath, query, nil, nil, &outlook)
	return outlook, err
}

// RecoverySettings returns the recovery windows of the environments.
func (c *Client) RecoverySettings(ctx context.Context) (settings arm.RecoverySettings, err error) {
	_, err = c.callJSON(ctx, http.MethodGet, arm.RecoveryPath, nil, nil, nil, &settings)
	return settings, err
}

// Placements returns where the namespace of the context has a live, retained or recoverable resource of a Recipe.
func (c *Client) Placements(ctx context.Context, resourceType, name string) ([]arm.Placement, error) {
	var list arm.PlacementList
	_, err := c.callJSON(ctx, http.MethodGet, arm.PlacementsPath, url.Values{"type": {resourceType}, "name": {name}}, nil, nil, &list)
	return list.Value, err
}

// NamespaceTeam returns the team of the context's namespace. It is nil if there is none, or if that uses the environment "default".
func (c *Client) NamespaceTeam(ctx context.Context) (*arm.NamespaceTeam, error) {
	var list arm.PlacementList
	_, err := c.callJSON(ctx, http.MethodGet, arm.PlacementsPath, nil, nil, nil, &list)
	return list.Team, err
}
