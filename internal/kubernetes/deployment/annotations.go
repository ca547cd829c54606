package deployment

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// The other annotations are in api/radapp. docs/spec/deployment.md describes them all.
const (
	annotationApplication = "radapp.io/application"
	annotationEnvironment = "radapp.io/environment"
	annotationContainers  = "radapp.io/containers"

	// Finalizer keeps a Deployment until the control plane has accepted the
	// deletion of its container.
	Finalizer = "radapp.io/deployment-finalizer"
	// FieldManager owns what the controller applies.
	FieldManager = "radial-controller"
)

// reserved are names of the prefix that other parts of Radial read, or that
// another controller of the same prefix writes: known here, and not read.
var reserved = []string{
	"radapp.io/identity", "radapp.io/protect", "radapp.io/configuration-hash", radapp.AnnotationOwner, radapp.AnnotationReadyTimeout,
}

// connectionRef is one declared connection.
type connectionRef struct {
	// Name as written after the prefix.
	Name string
	// Recipe is the name of a Recipe in the Deployment's namespace, or
	// "<namespace>/<name>" of one that allows this namespace.
	Recipe string
}

// recipeKey is the connection's Recipe, for a Deployment in a namespace.
func (c connectionRef) recipeKey(from string) types.NamespacedName {
	if namespace, name, ok := strings.Cut(c.Recipe, "/"); ok {
		return types.NamespacedName{Namespace: namespace, Name: name}
	}
	return types.NamespacedName{Namespace: from, Name: c.Recipe}
}

// intent is what the annotations of a Deployment ask for.
type intent struct {
	// Adopted: part of the catalogue. A connection is enough; 'false' wins.
	Adopted bool
	// Application and Environment are names or full ids, "" for the defaults.
	Application string
	Environment string
	// Connections in the order of their names.
	Connections []connectionRef
	// Containers that get the data, nil for all.
	Containers []string
	// Faults are annotations of our prefix that say nothing, in order.
	Faults []annotationFault
}

// annotationFault is an annotation that cannot be understood.
type annotationFault struct {
	Annotation string
	// Message says what is wrong and what was probably meant.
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

// switchedOff is 'false' in any case, as the admission policy reads it.
func switchedOff(annotations map[string]string) bool {
	return strings.ToLower(annotations[radapp.AnnotationEnabled]) == "false"
}

// parseIntent reads the annotations of a Deployment. It fails at nothing: what
// it cannot read becomes a Fault, and the rest holds.
func parseIntent(annotations map[string]string) intent {
	in := intent{
		Application: strings.TrimSpace(annotations[annotationApplication]), Environment: strings.TrimSpace(annotations[annotationEnvironment]),
	}
	var enabled bool
	for _, k := range sortedKeys(annotations) {
		v := annotations[k]
		switch {
		case !strings.HasPrefix(k, radapp.AnnotationPrefix):
		case k == radapp.AnnotationEnabled:
			switch strings.ToLower(v) {
			case "true":
				enabled = true
			case "false":
			default:
				in.fault(k, "%s is %q; it must be 'true' or 'false'", k, v)
			}
		case k == annotationApplication, k == annotationEnvironment, k == radapp.AnnotationStatus, k == radapp.AnnotationHeld,
			slices.Contains(reserved, k):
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
				in.fault(k, "%s is %q; it must be the name of a Recipe in the Deployment's namespace, or <namespace>/<recipe>", k, v)
			}
			in.Connections = append(in.Connections, connectionRef{Name: name, Recipe: recipe})
		default:
			in.fault(k, "%s is not an annotation that Radial knows; did you mean %s?", k, nearest(k))
		}
	}
	in.Adopted = (enabled || len(in.Connections) > 0) && !switchedOff(annotations)
	if !in.Adopted {
		in.Connections = nil
	}
	return in
}

func (in *intent) fault(annotation, format string, args ...any) {
	in.Faults = append(in.Faults, annotationFault{Annotation: annotation, Message: fmt.Sprintf(format, args...)})
}

// nearest is the annotation that was probably meant: the one with the smallest
// edit distance. A connection is compared without its name, which it keeps.
func nearest(key string) string {
	given := strings.TrimPrefix(key, radapp.AnnotationPrefix)
	if given == "connection" || given == "connection-" {
		return radapp.AnnotationConnection + "<name>"
	}
	distance := func(a, b string) int { return core.Distance(a, b, len(a)+len(b)) }
	best, least := "", -1
	for _, known := range []string{radapp.AnnotationEnabled, annotationApplication, annotationEnvironment, annotationContainers} {
		if d := distance(given, strings.TrimPrefix(known, radapp.AnnotationPrefix)); least < 0 || d < least {
			best, least = known, d
		}
	}
	if word, name, ok := strings.Cut(given, "-"); ok && name != "" {
		if d := distance(word, "connection"); d < least {
			best = radapp.AnnotationConnection + name
		}
	}
	return best
}
