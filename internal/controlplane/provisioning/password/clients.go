package password

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/store"
)

// member is a resource that takes part in a rotation.
type member struct {
	core.Resource
	busy bool
	// opened is nil if the resource runs no recipe.
	opened *resource.Opened
	// objects are its outputs in Kubernetes namespaces.
	objects []core.Output
}

func (s API) load(ctx context.Context, id core.ID) (member, error) {
	stored, live, err := s.Store.Get(ctx, id)
	m := member{Resource: stored, busy: live != nil}
	if err != nil || !s.Provider.Types.Provisioned(id.Type()) {
		return m, err
	}
	if m.opened, err = s.Provider.Open(ctx, stored); err != nil {
		return m, err
	}

	outputs, err := s.Store.Outputs(ctx, id)
	m.objects = slices.DeleteFunc(outputs, func(o core.Output) bool {
		return !strings.EqualFold(o.ID.Plane.Type, "kubernetes") || len(o.ID.Scopes) == 0
	})
	return m, err
}

// clientsOf returns the resources that use a resource, and those that use a client whose own secrets may have the password.
func (s API) clientsOf(ctx context.Context, id core.ID) (clients []member, _ error) {
	seen := map[string]bool{id.Key(): true}
	for queue := []core.ID{id}; len(queue) > 0; queue = queue[1:] {
		users, err := s.Store.Dependents(ctx, store.DependentsQuery{Of: queue[0]})
		if err != nil {
			return nil, err
		}

		for _, user := range users.IDs {
			if seen[user.Key()] {
				continue
			}
			seen[user.Key()] = true

			m, err := s.load(ctx, user)
			if core.IsCode(err, core.CodeNotFound) {
				continue
			} else if err != nil {
				return nil, err
			}
			clients = append(clients, m)
			if m.returnsSecrets() {
				queue = append(queue, user)
			}
		}
	}
	return clients, nil
}

func (m member) returnsSecrets() bool {
	for name := range m.Secrets {
		if m.opened != nil && !resource.IsInternalSecret(name) {
			return true
		}
	}
	return false
}

func (s API) describe(ctx context.Context, m member) (c arm.RotationClient, err error) {
	c.ID = m.ID.String()
	if !m.Owner.IsZero() {
		c.Owner = (*arm.Owner)(&m.Owner)
		c.Namespaces = []string{m.Owner.Cluster + "/" + m.Owner.Namespace}
	}
	for _, o := range m.objects {
		if namespace := o.ID.Plane.Name + "/" + o.ID.Scopes[0].Name; !slices.Contains(c.Namespaces, namespace) {
			c.Namespaces = append(c.Namespaces, namespace)
		}
	}

	switch {
	case m.busy:
		c.Pending = true
	case m.opened != nil:
		c.Pending, c.Obstacle, err = s.Refreshes.Outlook(ctx, m.opened)
	case m.Owner.IsZero():
		c.Obstacle = "Radial does not provision it"
	}
	return c, err
}

// inventory returns the objects of a resource. The Secrets from which its recipe has read results precede the others.
func (m member) inventory(ownCluster string) (out arm.Rotation) {
	for _, s := range m.opened.Decoded.Sources {
		if s.Kind == "Secret" && !s.OnlyCopied {
			out.Secrets = append(out.Secrets, arm.RotationSecret{
				Cluster: core.ClusterFor(s.Scope.Cluster, "", ownCluster), Namespace: s.Namespace, Name: s.Name, UID: s.UID,
				Followed: true, Keys: s.Keys,
			})
		}
	}

	for _, o := range m.objects {
		handle, err := applier.ReadHandle(o)
		if err != nil || handle.Ref.UID == "" {
			continue
		}
		out.Objects = append(out.Objects, handle.Ref.UID)

		listed := slices.ContainsFunc(out.Secrets, func(s arm.RotationSecret) bool { return s.UID == handle.Ref.UID })
		if !listed && strings.EqualFold(o.ID.Type(), "core/Secret") {
			out.Secrets = append(out.Secrets, arm.RotationSecret{
				Cluster: o.ID.Plane.Name, Namespace: o.ID.Scopes[0].Name, Name: o.ID.Name(), UID: handle.Ref.UID,
			})
		}
	}
	return out
}
