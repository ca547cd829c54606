package validation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

func annotationField(key string) string { return "metadata.annotations[" + key + "]" }

// checkAnnotationTypes finds the values for which Kubernetes would refuse the object.
func (c *checker) checkAnnotationTypes(o Object) {
	metadata, _ := o.Object["metadata"].(map[string]any)
	annotations, _ := metadata["annotations"].(map[string]any)
	for _, key := range slices.Sorted(maps.Keys(annotations)) {
		if _, isText := annotations[key].(string); !isText && annotations[key] != nil {
			c.fail(o, annotationField(key), "must be a string: put it in quotes")
		}
	}
}

// checkIgnoredConnections finds the connections that no controller would read. Another kind than a workload only gets a warning,
// because many charts give all their objects the same annotations.
func (c *checker) checkIgnoredConnections(o Object, isWorkload bool) {
	for _, key := range slices.Sorted(maps.Keys(o.GetAnnotations())) {
		domain, name, isConnection := strings.Cut(key, "/connection-")
		switch own := radapp.GroupVersion.Group; {
		case !isConnection:
		case domain == own && !isWorkload:
			c.warn(o, annotationField(key), "has no effect on this kind: Radial connects only "+strings.Join(workload.Singulars(), ", "))
		case domain != own && (domain == "radial.io" || core.Misspelt(domain, []string{own}) != ""):
			c.fail(o, annotationField(key), fmt.Sprintf("is unknown: did you mean %q?", radapp.AnnotationConnection+name))
		}
	}
}

func (c *checker) checkWorkload(ctx context.Context, o Object, w *workload.Workload) error {
	c.checkAnnotationTypes(o)
	c.checkPodTemplate(o, w)
	c.checkOrder(o, w)
	for _, problem := range w.Intent.Problems {
		isConnection := func(to workload.Connection) bool { return radapp.AnnotationConnection+to.Name == problem.Annotation }
		if !slices.ContainsFunc(w.Intent.Connections, isConnection) && !workload.OptedOut(w.Annotations) { // Those are checked below.
			c.fail(o, annotationField(problem.Annotation), problem.Message)
		}
	}

	var places []place
	if c.Server != nil && w.Intent.Adopted {
		var err error
		if places, err = c.placesOf(ctx, o, annotationField(radapp.AnnotationEnvironment), w.Intent.Environment); err != nil {
			return err
		}
	}
	for _, to := range w.Intent.Connections {
		c.report.Connections++
		if err := c.checkConnection(ctx, o, to, places); err != nil {
			return err
		}
	}
	return nil
}

func (c *checker) checkPodTemplate(o Object, w *workload.Workload) {
	pod := w.Template()
	for _, key := range slices.Sorted(maps.Keys(pod.Annotations)) {
		if strings.HasPrefix(key, radapp.AnnotationConnection) && w.Annotations[key] == "" {
			c.fail(o, strings.Join(w.Kind.Template, ".")+"."+annotationField(key),
				"has no effect on the pod template: move it to the annotations of the "+w.Kind.Name)
		}
	}

	var names []string
	for _, container := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		names = append(names, container.Name)
	}
	for _, name := range w.Intent.Containers {
		if !slices.Contains(names, name) {
			c.fail(o, annotationField(radapp.AnnotationContainers), fmt.Sprintf("there is no container %q%s", name, suggestion(name, names)))
		}
	}
}

func (c *checker) checkConnection(ctx context.Context, o Object, to workload.Connection, places []place) error {
	field, from := annotationField(radapp.AnnotationConnection+to.Name), c.namespaceOf(o)
	if !to.Valid() {
		c.fail(o, field, "must be the name of a Recipe in the same namespace, or NAMESPACE/NAME")
		return nil
	}

	key := to.Key(from)
	if recipe, found := c.findRecipe(key.Namespace, key.Name); found {
		allowed, _, _ := unstructured.NestedStringSlice(recipe.Object, "spec", "allowedNamespaces")
		if !mayBeSame(c.namespaceOf(recipe), from) && !slices.Contains(allowed, "*") && !slices.Contains(allowed, from) {
			c.fail(o, field, fmt.Sprintf("Recipe %s does not list namespace %s in its spec.allowedNamespaces", key, from))
		}
		return nil
	}
	if key.Namespace != from {
		c.warn(o, field, fmt.Sprintf("Recipe %s of another namespace is not in the input, so it was not checked", key))
		return nil
	}

	deployed, err := c.isDeployed(ctx, key.Name, places)
	if deployed {
		c.warn(o, field, fmt.Sprintf("Recipe %q is deployed, but not in the input: make sure that this change does not remove it", key.Name))
	} else if err == nil {
		advice := cmp.Or(suggestion(key.Name, slices.Collect(maps.Keys(c.recipes))), ": add it, or correct the name")
		c.fail(o, field, fmt.Sprintf("there is no Recipe %q%s", key.Name, advice))
	}
	return err
}

func (c *checker) findRecipe(namespace, name string) (Object, bool) {
	for _, recipe := range c.recipes[name] {
		if mayBeSame(c.namespaceOf(recipe), namespace) {
			return recipe, true
		}
	}
	return Object{}, false
}

// mayBeSame compares two namespaces. An empty one is that of the release, which may be any.
func mayBeSame(a, b string) bool { return a == b || a == "" || b == "" }

// isDeployed reports whether the control plane has the resource of a Recipe in each of some places.
func (c *checker) isDeployed(ctx context.Context, name string, places []place) (bool, error) {
	for _, at := range places {
		filter := resolve.Filter{Environment: at.environment.ID, Namespace: at.namespace}
		found, err := c.Server.names.Find(ctx, filter, resolve.Ref{Name: name}, resolve.Member)
		namesakes := resolve.Namesakes(err)
		if err == nil {
			namesakes = append(namesakes, found)
		} else if namesakes == nil && !core.IsCode(err, core.CodeNotFound) {
			return false, err
		}
		if !slices.ContainsFunc(namesakes, func(r resolve.Resource) bool { return r.Owner != nil && r.Owner.Kind == "Recipe" }) {
			return false, nil
		}
	}
	return len(places) > 0, nil
}
