package adoption

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// The other annotations are in api/radapp. docs/reference/kinds/deployment.md describes them all.
const (
	annotationApplication = "radapp.io/application"
	annotationEnvironment = "radapp.io/environment"
	annotationContainers  = "radapp.io/containers"

	// Finalizer blocks the deletion of a workload until the control plane has accepted the deletion of its
	// container resource.
	Finalizer = "radapp.io/deployment-finalizer"
	// FieldManager is the field manager of the controller's writes.
	FieldManager = "radial-controller"
)

// ignoredAnnotations are valid radapp.io annotations that belong to other parts of Radial or to another
// controller that uses the prefix.
var ignoredAnnotations = []string{
	"radapp.io/identity", "radapp.io/protect", "radapp.io/configuration-hash", radapp.AnnotationOwner, radapp.AnnotationReadyTimeout,
}

// connectionRef is one declared connection.
type connectionRef struct {
	// Name is the part of the annotation after "radapp.io/connection-".
	Name string
	// Recipe is the name of a Recipe in the workload's namespace, or
	// "<namespace>/<name>" of one that allows this namespace.
	Recipe string
}

// recipeKey returns the key of the connection's Recipe for a workload in namespace from.
func (c connectionRef) recipeKey(from string) types.NamespacedName {
	if namespace, name, ok := strings.Cut(c.Recipe, "/"); ok {
		return types.NamespacedName{Namespace: namespace, Name: name}
	}
	return types.NamespacedName{Namespace: from, Name: c.Recipe}
}

// intent is the parsed form of a workload's annotations.
type intent struct {
	// Adopted is true if the workload is enabled or has a connection, unless radapp.io/enabled is "false".
	Adopted bool
	// Application and Environment are names or full ids. Empty selects the default.
	Application string
	Environment string
	// Connections are sorted by name.
	Connections []connectionRef
	// Uses are the connections that appear only in the graph.
	Uses []connectionRef
	// Containers names the containers that receive connection data. Nil means all.
	Containers []string
	// Problems lists the unknown or invalid radapp.io annotations, sorted by name.
	Problems []annotationProblem
}

// annotationProblem describes an unknown or invalid annotation.
type annotationProblem struct {
	Annotation string
	// Message explains the problem and suggests a fix.
	Message string
}

// hasPrefix reports whether the name of any annotation starts with prefix.
func hasPrefix(annotations map[string]string, prefix string) bool {
	for k := range annotations {
		if strings.HasPrefix(k, prefix) {
			return true
		}
	}
	return false
}

// optedOut reports whether radapp.io/enabled is "false". Like the admission policy, it ignores case.
func optedOut(annotations map[string]string) bool {
	return strings.ToLower(annotations[radapp.AnnotationEnabled]) == "false"
}

// parseIntent parses the annotations of a workload. It never fails: invalid annotations are listed in
// Problems and the others still apply.
func parseIntent(annotations map[string]string) intent {
	in := intent{
		Application: strings.TrimSpace(annotations[annotationApplication]), Environment: strings.TrimSpace(annotations[annotationEnvironment]),
	}
	var enabled bool
	for _, k := range slices.Sorted(maps.Keys(annotations)) {
		v := annotations[k]
		switch {
		case !strings.HasPrefix(k, radapp.AnnotationPrefix):
		case k == radapp.AnnotationEnabled:
			switch strings.ToLower(v) {
			case "true":
				enabled = true
			case "false":
			default:
				in.addProblem(k, "%s is %q; it must be 'true' or 'false'", k, v)
			}
		case k == annotationApplication, k == annotationEnvironment, k == radapp.AnnotationStatus, k == radapp.AnnotationHeld,
			slices.Contains(ignoredAnnotations, k):
		case strings.HasPrefix(k, annotationUses):
			in.addUse(k, v)
		case k == annotationContainers:
			for name := range strings.SplitSeq(v, ",") {
				if name = strings.TrimSpace(name); name != "" && !slices.Contains(in.Containers, name) {
					in.Containers = append(in.Containers, name)
				}
			}
		case strings.HasPrefix(k, radapp.AnnotationConnection) && k != radapp.AnnotationConnection:
			name := strings.TrimPrefix(k, radapp.AnnotationConnection)
			recipe := strings.TrimSpace(v)
			if recipe == "" || strings.Count(recipe, "/") > 1 || strings.HasPrefix(recipe, "/") || strings.HasSuffix(recipe, "/") {
				in.addProblem(k, "%s is %q; it must be the name of a Recipe in the same namespace, or <namespace>/<recipe>", k, v)
			}
			in.Connections = append(in.Connections, connectionRef{Name: name, Recipe: recipe})
		default:
			in.addProblem(k, "unknown annotation %s; did you mean %s?", k, suggestAnnotation(k))
		}
	}
	in.Adopted = (enabled || len(in.Connections) > 0) && !optedOut(annotations)
	if !in.Adopted {
		in.Connections = nil
	}
	return in
}

// selects reports whether a container receives connection data.
func (in *intent) selects(container string) bool {
	return in.Containers == nil || slices.Contains(in.Containers, container)
}

func (in *intent) addProblem(annotation, format string, args ...any) {
	in.Problems = append(in.Problems, annotationProblem{Annotation: annotation, Message: fmt.Sprintf(format, args...)})
}

// suggestAnnotation returns the known annotation with the smallest edit distance to key. The name of a
// connection is left out of the comparison and preserved in the result.
func suggestAnnotation(key string) string {
	suffix := strings.TrimPrefix(key, radapp.AnnotationPrefix)
	if suffix == "connection" || suffix == "connection-" {
		return radapp.AnnotationConnection + "<name>"
	}
	distance := func(a, b string) int { return core.Distance(a, b, len(a)+len(b)) }
	best, least := "", -1
	for _, known := range []string{radapp.AnnotationEnabled, annotationApplication, annotationEnvironment, annotationContainers} {
		if d := distance(suffix, strings.TrimPrefix(known, radapp.AnnotationPrefix)); least < 0 || d < least {
			best, least = known, d
		}
	}
	if word, name, ok := strings.Cut(suffix, "-"); ok && name != "" {
		if d := distance(word, "connection"); d < least {
			best = radapp.AnnotationConnection + name
		}
		if distance(word, "uses") <= 1 {
			best = annotationUses + name
		}
	}
	return best
}
