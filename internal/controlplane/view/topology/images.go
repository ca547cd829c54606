package topology

// This file finds the images that workloads run.

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/address"
	"github.com/radial-project/radial/internal/core/workload"
)

// maxImages limits the containers of one node, and the earlier images of each.
const maxImages = 8

// container is a container of a pod or of a pod template.
type container struct {
	name, image string
	// isDefault is true for the one that kubectl selects by its annotation.
	isDefault bool
}

// containersAt returns the first containers of the pod or the pod template at a path, without the init containers.
func containersAt(u *unstructured.Unstructured, path ...string) (containers []container) {
	value, _, _ := unstructured.NestedFieldNoCopy(u.Object, append(slices.Clip(path), "spec", "containers")...)
	list, _ := value.([]any)
	preferred := text(u, append(slices.Clip(path), "metadata", "annotations", workload.AnnotationDefaultContainer)...)
	for _, item := range list[:min(len(list), maxImages)] {
		fields, _ := item.(map[string]any)
		name := core.StringAt(fields, "name")
		containers = append(containers, container{name, v1alpha1.Clean(core.StringAt(fields, "image")), name == preferred})
	}
	return containers
}

// imagesOf returns the images of a workload. Its pods count only during a rollout, because an admission webhook may have replaced
// their images by those of a mirror. pods is nil for a kind without any.
func imagesOf(key string, o *object, pods *watch) (images []arm.ContainerImage) {
	for _, c := range o.containers {
		image := arm.ContainerImage{Container: c.name, Image: c.image, Default: c.isDefault}
		if o.rollingOut && pods != nil {
			image.Earlier = otherImages(c, pods, pods.pods[key])
		}
		images = append(images, image)
	}
	return images
}

// mainImageOf returns the image of a node's default container, or else of the one with its name, or else of its first one. It is nil if the
// node has none.
func mainImageOf(n arm.TopologyNode) *arm.ContainerImage {
	if len(n.Images) == 0 {
		return nil
	}
	if i := slices.IndexFunc(n.Images, func(i arm.ContainerImage) bool { return i.Default }); i >= 0 {
		return &n.Images[i]
	}
	return &n.Images[max(slices.IndexFunc(n.Images, func(i arm.ContainerImage) bool { return i.Container == n.Name }), 0)]
}

// technologyOf returns the title of the technology that a node's main image is known for, or "".
func technologyOf(n arm.TopologyNode) string {
	main := mainImageOf(n)
	if main == nil {
		return ""
	}
	if t := address.TechnologyOfImage(main.Image); t != nil {
		return t.Title
	}
	return ""
}

// otherImages returns the images other than its own that a container has in some pods.
func otherImages(c container, w *watch, pods []string) (images []string) {
	for _, key := range pods {
		for _, running := range w.objects[key].containers {
			if running.name == c.name && running.image != c.image && !slices.Contains(images, running.image) {
				images = append(images, running.image)
			}
		}
	}
	slices.Sort(images)
	return images[:min(len(images), maxImages)]
}

// createdImages returns the images of the workloads that Radial created for a resource. Jobs and CronJobs, such as those of
// backups, count only if nothing runs continuously.
func (b builder) createdImages(r *record) []arm.ContainerImage {
	var continuous, others []arm.ContainerImage
	for _, l := range r.links {
		if !l.workload || l.relation == listed || len(continuous) >= maxImages {
			continue
		}
		id, _ := core.ParseID(l.id) // It is the id of a workload.
		s, _ := watchKeyOf(id)
		b.read(l.key)
		switch state := b.live(s, l.key, true); {
		case state.object == nil || l.relation == planned && state.object.createdFor != r.key:
		case workload.KindOf(s.group, s.kind).Runs == workload.Continuously:
			continuous = append(continuous, state.images...)
		default:
			others = append(others, state.images...)
		}
	}
	if len(continuous) == 0 {
		continuous = others
	}
	return continuous[:min(len(continuous), maxImages)]
}
