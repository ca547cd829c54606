package client

import (
	"context"
	"net/http"
	"net/url"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Rotation returns the Secrets and the clients of a resource.
func (c *Client) Rotation(ctx context.Context, id core.ID) (r arm.Rotation, err error) {
	_, err = c.callJSON(ctx, http.MethodGet, arm.RotationPath, url.Values{"id": {id.String()}}, nil, nil, &r)
	return r, err
}

// StartRotation obtains the approvals that the rotation of a resource's password needs. It can be repeated.
func (c *Client) StartRotation(ctx context.Context, id core.ID) error {
	_, err := c.callWithin(ctx, previewTimeout, http.MethodPost, arm.RotationPath+"/start", url.Values{"id": {id.String()}}, nil, nil)
	return err
}

// DeliverRotation has the recipe of a resource read its password again.
func (c *Client) DeliverRotation(ctx context.Context, id core.ID, step string) (d arm.RotationDelivery, err error) {
	_, err = c.callJSON(ctx, http.MethodPost, arm.RotationPath+"/deliver", url.Values{"id": {id.String()}, "step": {step}}, nil, nil, &d)
	return d, err
}

// FinishRotation records that the old password of a resource has ended, unless the result names an earlier operation.
func (c *Client) FinishRotation(ctx context.Context, id core.ID) (d arm.RotationDelivery, err error) {
	_, err = c.callJSON(ctx, http.MethodPost, arm.RotationPath+"/finish", url.Values{"id": {id.String()}}, nil, nil, &d)
	return d, err
}
