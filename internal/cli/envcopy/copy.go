package envcopy

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// Copy is an environment as radial env create --from would create it.
type Copy struct {
	arm.Resource
	draft *Draft
}

// New prepares a copy of source whose default group has its name. It writes nothing.
func New(ctx context.Context, res *resolve.Resolver, source resolve.Resource, id core.ID, namespace core.Namespace) (*Copy, error) {
	draft, err := NewDraft(ctx, res, source, id)
	if err != nil {
		return nil, err
	}
	c := &Copy{arm.Resource{ID: id.String(), Name: id.Name(), Type: id.Type(), Location: "global", Properties: draft.Properties}, draft}
	envsettings.ChangeNamespaces(&c.Resource, namespace.Name, []string{namespace.String()}, nil)
	c.Properties["defaultGroup"] = id.Name()
	return c, nil
}

// Create stores the environment, but neither its group nor its namespace. It fails if the environment exists.
func (c *Copy) Create(ctx context.Context, cp *cmdutil.ControlPlane) error {
	_, err := c.draft.Create(ctx, cp, &c.Resource, client.Precondition{IfNoneMatch: "*"})
	return err
}

// Omitted describes each setting that the copy does not get, and how to set it.
func (c *Copy) Omitted() (texts []string) {
	for _, left := range c.draft.Omitted {
		texts = append(texts, left.What+": "+left.Remedy)
	}
	return texts
}
