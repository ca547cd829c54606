package container

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// Labels of rendered objects.
const (
	// labelApplication holds the name of the application. Clients use it to find pods.
	//
	//radial:label on objects of containers and of the bundled recipes for Radius.Compute and Radius.Security; by the server or the recipe
	labelApplication = radapp.AnnotationPrefix + "application"
	// labelResource holds the name of the resource. Clients use it to find pods for logs and port forwarding.
	//
	//radial:label on objects of containers and of the bundled recipes for Radius.Compute and Radius.Security; by the server or the recipe
	labelResource  = radapp.AnnotationPrefix + "resource"
	labelManagedBy = "app.kubernetes.io/managed-by"
	managedBy      = "radial"
)

// maxLabelLength is the maximum length of a label value.
const maxLabelLength = 63

// commonMetadata holds the labels and annotations of the rendered objects. The container's values override the
// application's, which override the environment's.
type commonMetadata struct {
	application         string
	labels, annotations map[string]string
}

// apply merges the labels and annotations into o, overriding those from the base, and sets its name. The name
// is empty for a pod template.
func (m commonMetadata) apply(o *metav1.ObjectMeta, name string) {
	if name != "" {
		o.Name = name
	}
	o.Labels = merge(o.Labels, m.labels)
	o.Annotations = merge(o.Annotations, m.annotations)
	if name == "" { // The ready timeout applies to the Deployment, not to its pods.
		delete(o.Annotations, radapp.AnnotationReadyTimeout)
	}
}

// merge combines maps, with later ones taking precedence. It returns nil if all are empty.
func merge(layers ...map[string]string) map[string]string {
	var out map[string]string
	for _, l := range layers {
		if len(l) > 0 && out == nil {
			out = map[string]string{}
		}
		maps.Copy(out, l)
	}
	return out
}

// readMetadata collects the labels and annotations from the extensions. A container may have at most one
// extension of each kind.
func (b *builder) readMetadata() error {
	b.meta.application = labelValue(b.in.ID.Name())
	if b.in.Application != nil {
		b.meta.application = labelValue(b.in.Application.ID.Name())
	}
	layers := []struct {
		source     string
		extensions []extensionSpec
	}{
		{"environment " + b.in.Environment.ID.Name(), extensionsOf(&b.in.Environment)}, {"", extensionsOf(b.in.Application)},
		{"properties", b.props.Extensions},
	}
	if b.in.Application != nil {
		layers[1].source = "application " + b.in.Application.ID.Name()
	}
	b.meta.labels = map[string]string{
		"app.kubernetes.io/name": b.name, "app.kubernetes.io/part-of": b.meta.application, labelManagedBy: managedBy,
	}
	for _, l := range layers {
		seen := map[string]bool{}
		for _, x := range l.extensions {
			if l.source == "properties" && seen[x.Kind] {
				return invalidProperty("extensions", "there are two extensions of kind %s: merge them", x.Kind)
			}
			seen[x.Kind] = true
			if x.Kind != extensionMetadata {
				continue
			}
			for _, entries := range []map[string]string{x.Labels, x.Annotations} {
				if key := reservedKey(entries); key != "" {
					return invalidProperty("extensions", "%s in the %s extension (%s) is reserved for Radial: remove it. "+
						"A container is configured by its properties and needs no adoption annotations", key, extensionMetadata, l.source)
				}
			}
			b.meta.labels = merge(b.meta.labels, x.Labels)
			b.meta.annotations = merge(b.meta.annotations, x.Annotations)
		}
	}
	b.meta.labels = merge(b.meta.labels, map[string]string{labelApplication: b.meta.application, labelResource: b.name})
	return nil
}

// reservedKey returns the first label or annotation key that is reserved for Radial, or "" if there is none.
// Users may set the ready timeout.
func reservedKey(entries map[string]string) string {
	for _, k := range slices.Sorted(maps.Keys(entries)) {
		if strings.HasPrefix(k, radapp.AnnotationPrefix) && k != radapp.AnnotationReadyTimeout {
			return k
		}
	}
	return ""
}

// extensionsOf reads the extensions of an application or an environment.
func extensionsOf(r *core.Resource) []extensionSpec {
	var props struct {
		Extensions []extensionSpec `json:"extensions"`
	}
	if r == nil || len(r.Properties) == 0 || json.Unmarshal(r.Properties, &props) != nil {
		return nil
	}
	return props.Extensions
}

// labelValue converts a name to a label value.
func labelValue(name string) string {
	name = strings.ToLower(name)
	if len(name) > maxLabelLength {
		name = name[:maxLabelLength]
	}
	return strings.Trim(name, "-._")
}
