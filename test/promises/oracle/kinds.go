package oracle

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
)

// Kinds has the paths of kinds by their names. Each has %s in place of the namespace.
type Kinds map[string]string

// ignoredKinds are those that Kubernetes derives from other objects, and those in which people make requests and get answers.
var ignoredKinds = []string{
	"Pod", "ReplicaSet", "ControllerRevision", "Endpoints", "EndpointSlice", "Event", "Recipe", "DeploymentTemplate", "DeploymentResource",
}

// Discover returns the other kinds that the cluster serves in namespaces, besides those that every snapshot has.
func (r Reader) Discover(ctx context.Context) (Kinds, error) {
	var index struct {
		Groups []struct{ PreferredVersion struct{ GroupVersion string } }
	}
	if err := r.get(ctx, "apis", &index); err != nil {
		return nil, err
	}

	roots := []string{"api/v1"}
	for _, g := range index.Groups {
		roots = append(roots, "apis/"+g.PreferredVersion.GroupVersion)
	}

	found := Kinds{}
	for _, root := range roots {
		var served struct {
			Resources []struct {
				Name, Kind string
				Namespaced bool
				Verbs      []string
			}
		}
		if err := r.get(ctx, root, &served); err != nil {
			return nil, err
		}

		for _, resource := range served.Resources {
			listable := resource.Namespaced && slices.Contains(resource.Verbs, "list")
			if listable && !slices.Contains(ignoredKinds, resource.Kind) && !observed(resource.Kind) {
				found[resource.Kind] = root + "/%s/" + resource.Name
			}
		}
	}
	return found, nil
}

// readOthers adds the objects of the discovered kinds. Their content is all but their status and their bookkeeping.
func (r Reader) readOthers(ctx context.Context, s Snapshot, namespace string, public io.Writer) error {
	for kind, path := range r.Others {
		var list struct{ Items []map[string]json.RawMessage }
		if err := r.get(ctx, fmt.Sprintf(path, "namespaces/"+namespace), &list); err != nil {
			return err
		}

		for _, fields := range list.Items {
			var m manifest
			if err := json.Unmarshal(fields["metadata"], &m.Metadata); err != nil {
				return err
			}
			if m.Metadata.Labels[UserLabel] != "" {
				continue
			}

			fmt.Fprintf(public, "%s\n", fields)
			delete(fields, "metadata")
			delete(fields, "status")

			o := s.describe(kind, m)
			o.Content = fmt.Sprintf("%s %s", o.Fields, fields)
			s.Objects[kind+"/"+m.Metadata.Name] = o
		}
	}
	return nil
}
