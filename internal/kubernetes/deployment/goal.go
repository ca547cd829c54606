package deployment

import (
	"context"
	"encoding/json"
	"reflect"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/kubernetes/pairing"
)

const (
	containerType    = "Applications.Core/containers"
	containerVersion = "2023-10-01-preview"
)

// containerID is the deterministic id of a Deployment's container.
func containerID(group core.ID, name string) core.ID { return group.Resource(containerType, name) }

// goal is the container resource as it should be. ok is false while it
// cannot be told, because a Recipe's id is not known yet or, for a container
// that exists, a Recipe is missing: its edge is not taken away for a moment's
// absence.
func (r *Reconciler) goal(d *appsv1.Deployment, in Intent, p pairing.Parents, recipes []recipeView, exists bool) (pairing.Goal, bool) {
	connections := map[string]any{}
	for _, v := range recipes {
		switch {
		case !v.id.IsZero():
			connections[v.Name] = map[string]any{"source": v.id.String()}
		case v.found || v.reason == ReasonRecipeNotFound && exists:
			return pairing.Goal{}, false
		}
	}
	image := ""
	if cs := d.Spec.Template.Spec.Containers; len(cs) > 0 {
		image = cs[0].Image
	}
	properties := map[string]any{
		"application":          p.Application.String(),
		"environment":          p.Environment.String(),
		"resourceProvisioning": "manual",
		"container":            map[string]any{"image": image},
		"resources":            []any{map[string]any{"id": core.KubernetesID(r.Cluster, d.Namespace, "apps", Kind, d.Name).String()}},
	}
	if len(connections) > 0 {
		properties["connections"] = connections
	}
	return pairing.Goal{
		ID: containerID(p.Group, d.Name), APIVersion: containerVersion, RetryOn: p.ETag,
		Body: arm.Put{
			Resource: arm.Resource{
				Properties: properties,
				Owner:      &arm.Owner{Cluster: r.Cluster, Namespace: d.Namespace, Kind: Kind, Name: d.Name, UID: string(d.UID)},
			},
			ImplicitParents: true,
		},
	}, true
}

// covers reports whether a live resource is this object's and has every value
// of the goal, so that a controller that has just started need not PUT it.
func covers(g pairing.Goal, live *arm.Resource) bool {
	if live == nil || live.Owner == nil || live.Owner.UID != g.Body.Owner.UID {
		return false
	}
	raw, err := json.Marshal(g.Body.Properties)
	if err != nil {
		return false
	}
	var want map[string]any
	if document.Unmarshal(raw, &want) != nil {
		return false
	}
	// A connection too many is an edge too many.
	if reflect.ValueOf(live.Properties["connections"]).IsValid() != reflect.ValueOf(want["connections"]).IsValid() {
		return false
	}
	if have, ok := live.Properties["connections"].(map[string]any); ok && len(have) != len(want["connections"].(map[string]any)) {
		return false
	}
	return subset(want, live.Properties)
}

func subset(want, have any) bool {
	w, ok := want.(map[string]any)
	if !ok {
		return reflect.DeepEqual(want, have)
	}
	h, ok := have.(map[string]any)
	if !ok {
		return false
	}
	for k := range w {
		if !subset(w[k], h[k]) {
			return false
		}
	}
	return true
}

// values asks what a connection carries.
func (r *Reconciler) values(ctx context.Context, v recipeView) (map[string]any, error) {
	res, _, err := r.API.Get(ctx, v.id, v.version)
	if err != nil {
		return nil, err
	}
	if s := client.State(res); !s.Terminal() {
		return nil, core.Errorf(core.CodeConflict, "%s is %s", v.id, s)
	}
	var secrets map[string]any
	err = r.API.Action(ctx, v.id, "listSecrets", v.version, nil, &secrets)
	if err != nil && !core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, core.CodeMethodNotAllowed) {
		return nil, err
	}
	status, _ := res.Properties["status"].(map[string]any)
	computed, _ := status["computedValues"].(map[string]any)
	return connection.Values(res.Properties, computed, secrets), nil
}
