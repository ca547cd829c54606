package scope

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// ClusterFinder finds a cluster by the ID of an environment or of a member cluster (/planes/kubernetes/<name>). Only
// the ID is stored, so an environment always resolves to its current cluster and namespace.
type ClusterFinder struct {
	// Load reads an environment with the caller's permissions, or returns a NotFound error.
	Load func(ctx context.Context, id core.ID) (core.Resource, error)
}

// Find implements [Finder].
func (f ClusterFinder) Find(ctx context.Context, s extension.Scope, _ extension.Secrets) (Location, error) {
	id, err := core.ParseID(s.ID)
	if err != nil {
		return Location{}, core.Errorf(core.CodeInvalidTemplate, "invalid ID for a scope of type %s: %w", TypeRadial, err)
	}
	if strings.EqualFold(id.Plane.Type, "kubernetes") && len(id.Scopes) == 0 && id.Provider == "" {
		return Location{Member: id.Plane.Name}, nil
	}
	if !id.IsResource() || !core.IsEnvironment(id.Type()) {
		return Location{}, core.Errorf(core.CodeInvalidTemplate,
			"%s is not a valid scope of type %s: expected the ID of an environment "+
				"(…/providers/Applications.Core/environments/<name>) or a cluster (/planes/kubernetes/<name>)", s.ID, TypeRadial).WithTarget(s.ID)
	}
	if f.Load == nil {
		return Location{}, core.Errorf(core.CodeTarget, "the environment %s cannot be read without a control plane", s.ID).WithTarget(s.ID)
	}
	r, err := f.Load(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return Location{}, core.Errorf(core.CodeTarget,
			"the environment %s does not exist, so its resources cannot be located: recreate it, "+
				"or point the scope to their cluster (/planes/kubernetes/<name>); nothing was changed", s.ID).WithTarget(s.ID)
	}
	if err != nil {
		return Location{}, core.Errorf(core.CodeTarget, "the environment %s cannot be read: %w", s.ID, err).WithTarget(s.ID)
	}
	type location struct{ Namespace, Cluster string }
	var props struct {
		Simulated bool     `json:"simulated"`
		Compute   location `json:"compute"`
		Providers struct {
			Kubernetes location `json:"kubernetes"`
		} `json:"providers"`
	}
	if err := json.Unmarshal(r.Properties, &props); err != nil {
		return Location{}, core.Errorf(core.CodeTarget, "the environment %s has invalid properties", s.ID).WithTarget(s.ID)
	}
	if props.Simulated {
		return Location{}, core.Errorf(core.CodeTarget, "the environment %s is simulated: resources cannot be created in it", s.ID).
			WithTarget(s.ID)
	}
	return Location{
		Member:    cmp.Or(props.Providers.Kubernetes.Cluster, props.Compute.Cluster, core.LocalCluster),
		Namespace: cmp.Or(props.Providers.Kubernetes.Namespace, props.Compute.Namespace),
	}, nil
}
