package membership

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/store"
)

// Namespaces responds to a cluster's controller with the namespaces that the control plane needs access to.
func (a *API) Namespaces(w http.ResponseWriter, r *armhttp.Request) error {
	m, err := a.callingMember(r)
	if err != nil {
		return err
	}
	var out arm.ClusterNamespaces
	for _, typ := range []string{application.TypeEnvironment, application.TypeEnvironmentNext} {
		for environment, err := range store.All(r.Context(), a.Store, store.Query{Type: typ}) {
			if err != nil {
				return err
			}
			addNamespaces(r.Context(), &out, environment, m.Name)
		}
	}
	slices.Sort(out.Named)
	out.Named = slices.Compact(out.Named)
	if r.Query("inUse") == "true" {
		if _, out.InUse, err = a.usage(r.Context(), m.Name); err != nil {
			return err
		}
	}
	return armhttp.WriteJSON(w, http.StatusOK, out)
}

// addNamespaces adds the namespaces that an environment names in a cluster. An unreadable environment names none.
func addNamespaces(ctx context.Context, out *arm.ClusterNamespaces, environment core.Resource, cluster string) {
	if e, err := recipe.ReadEnvironment(ctx, environment, recipe.NoPacks); err == nil && core.SameCluster(e.Cluster, cluster) {
		out.Named = append(out.Named, e.Namespace)
	}
	listed, _ := application.ListedNamespaces(environment)
	for _, entry := range listed {
		if name, ok := strings.CutPrefix(entry, cluster+"/"); ok {
			out.Named = append(out.Named, name)
		}
	}
	out.Wildcard = out.Wildcard || application.HasWildcard(environment, cluster)
}

// usage returns the ids of the resources and stacks that have their owner or objects in a cluster, and the
// namespaces of those objects. It reads every resource.
func (a *API) usage(ctx context.Context, cluster string) (users, namespaces []string, err error) {
	seen := map[string]bool{}
	for page, err := range store.Pages(ctx, a.Store, store.Query{}) {
		if err != nil {
			return nil, nil, err
		}

		rows := page.Resources
		ids := make([]core.ID, len(rows))
		for i, r := range rows {
			ids[i] = r.ID
		}
		outputs, err := a.Store.OutputsOf(ctx, ids)
		if err != nil {
			return nil, nil, err
		}

		for _, r := range rows {
			uses := core.SameCluster(r.Owner.Cluster, cluster)
			for _, o := range append(stackOutputs(r), outputs[r.ID.Key()]...) {
				if o.Managed && strings.EqualFold(o.ID.Plane.Type, "kubernetes") && core.SameCluster(o.ID.Plane.Name, cluster) {
					uses = true
					if len(o.ID.Scopes) > 0 {
						seen[o.ID.Scopes[0].Name] = true
					}
				}
			}
			if uses {
				users = append(users, r.ID.String())
			}
		}
	}
	return users, slices.Sorted(maps.Keys(seen)), nil
}

// stackOutputs returns the objects that a stack manages, or nil if r is not a stack.
func stackOutputs(r core.Resource) (outputs []core.Output) {
	var record stack.Record
	if !strings.EqualFold(r.ID.Type(), stack.Type) || json.Unmarshal(r.Status, &record) != nil {
		return nil
	}
	for _, m := range record.Resources {
		if id, err := core.ParseID(m.Output); err == nil {
			outputs = append(outputs, core.Output{ID: id, Managed: true})
		}
	}
	return outputs
}
