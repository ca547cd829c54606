package deploy

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// namespaceType is the resource type of a Kubernetes namespace.
const namespaceType = "core/Namespace"

// missingNamespaces returns a warning for each previewed resource whose namespace neither exists nor is created
// by the run. Deploying such a resource fails unless the namespace is created first.
//
// It reports nothing if it cannot be certain: when a nested deployment or the name of a namespace is not known
// yet, or when the cluster does not allow reading namespaces.
func (r *run) missingNamespaces(ctx context.Context) (map[*node]string, error) {
	exists := map[string]bool{} // by namespace ID key
	var objects []*node
	unknown := false
	r.root.walk(func(n *node) {
		switch {
		case n.res.Deployment && !n.res.Existing:
			unknown = unknown || n.child == nil
		case n.res.Existing || n.res.Extension == nil || !strings.EqualFold(n.res.Extension.Provider, applier.ProviderKubernetes):
		case strings.EqualFold(n.res.Type, namespaceType) && (n.Ref.ID.IsZero() || n.res.Uncertain):
			unknown = true
		case strings.EqualFold(n.res.Type, namespaceType):
			exists[n.Ref.ID.Key()] = true
		case !n.Ref.ID.IsZero():
			objects = append(objects, n)
		}
	})
	if unknown {
		return nil, nil
	}
	out := map[*node]string{}
	found := map[string]bool{} // the scopes of the objects' IDs whose namespace exists
	for _, n := range objects {
		scope := n.Ref.ID.Scope().Key()
		if found[scope] {
			continue
		}

		ref, namespaced := namespaceRef(n.Ref)
		if !namespaced {
			continue
		}
		key := ref.ID.Key()
		if _, known := exists[key]; !known {
			_, err := n.Dest.Target.Get(ctx, ref)
			if ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
			exists[key] = !core.IsCode(err, core.CodeNotFound)
		}
		found[scope] = exists[key]
		if !exists[key] {
			out[n] = fmt.Sprintf("cluster %q has no namespace %q and the template does not create it, so this deployment would fail. "+
				"Create the namespace first (kubectl create namespace %s) or add it to the template",
				ref.ID.Plane.Name, ref.ID.Name(), ref.ID.Name())
		}
	}
	return out, nil
}

// namespaceRef returns a reference to an object's namespace, or false if the object is cluster-scoped.
func namespaceRef(ref extension.Ref) (extension.Ref, bool) {
	var ids struct {
		Metadata struct {
			Namespace string `json:"namespace"`
		} `json:"metadata"`
	}
	if json.Unmarshal(ref.Identifiers, &ids) != nil || ids.Metadata.Namespace == "" {
		return extension.Ref{}, false
	}
	name := ids.Metadata.Namespace
	return extension.Ref{
		ID: core.KubernetesID(ref.ID.Plane.Name, "", "", "Namespace", name), Type: namespaceType, APIVersion: "v1", ConfigID: ref.ConfigID,
		Identifiers: jsonvalue.MustEncode(map[string]any{"metadata": map[string]any{"name": name}}),
	}, true
}
