package workload

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// UsesWorkload starts the value of a [radapp.AnnotationUses] annotation that names a workload instead of a Recipe.
const UsesWorkload = "workload:"

// AnnotationMoveTo holds the environment that replaces the one which the namespace has supplied. It applies only to a workload without
// connections, and to a Recipe whose resource holds no data. The command removes it once the object has moved.
//
//radial:annotation on workloads and Recipes; by `radial team create`
const AnnotationMoveTo = "radapp.io/move-to"

// AnnotationAdoptedFrom records what a Recipe was proposed for, so that a later run finds it after its spec was edited.
//
//radial:annotation on proposed Recipes; by `radial adopt`
const AnnotationAdoptedFrom = "radapp.io/adopted-from"

// Settings are the annotations with a fixed name that a user sets on a workload, and whose change holds its rollout. Callers must not
// change the list.
var Settings = []string{radapp.AnnotationEnabled, radapp.AnnotationApplication, radapp.AnnotationEnvironment, radapp.AnnotationContainers}

// ignoredAnnotations are valid radapp.io annotations that belong to other parts of Radial or to another
// controller that uses the prefix.
var ignoredAnnotations = []string{
	"radapp.io/identity", "radapp.io/protect", "radapp.io/configuration-hash", radapp.AnnotationOwner, radapp.AnnotationReadyTimeout,
	"radapp.io/former-owner", "radapp.io/recovery-paused", "radapp.io/claim-size", "radapp.io/placement",
	"radapp.io/delete-pvcs", "radapp.io/declared-replicas", "radapp.io/ancestry", AnnotationMoveTo,
	"radapp.io/initial-image", "radapp.io/recipe-revision",
}

// Connection is one declared connection.
type Connection struct {
	// Name is the part of the annotation after "radapp.io/connection-".
	Name string
	// Recipe is the name of a Recipe in the workload's namespace, or
	// "<namespace>/<name>" of one that allows this namespace.
	Recipe string
}

// Key returns the key of the connection's Recipe for a workload in namespace from.
func (c Connection) Key(from string) types.NamespacedName {
	if namespace, name, ok := strings.Cut(c.Recipe, "/"); ok {
		return types.NamespacedName{Namespace: namespace, Name: name}
	}
	return types.NamespacedName{Namespace: from, Name: c.Recipe}
}

// URLScheme is the scheme of the source of a connection to a workload of a given namespace: workload://NAME.NAMESPACE.
const URLScheme = "workload"

// WorkloadURL returns the source under which a connection to a workload is stored, or "" for any other connection. The graph resolves
// a URL by the workload's name. Unlike an id, it allows cycles and any order of creation.
func (c Connection) WorkloadURL() string {
	target, ok := strings.CutPrefix(c.Recipe, UsesWorkload)
	if !ok {
		return ""
	}
	if namespace, name, qualified := strings.Cut(target, "/"); qualified {
		return URLScheme + "://" + name + "." + namespace
	}
	return "http://" + target
}

// Valid reports whether the connection names something that can be a Recipe. An invalid value must not be shown,
// because a likely mistake is a URL with a password.
func (c Connection) Valid() bool {
	key := c.Key(metav1.NamespaceDefault)
	return len(validation.IsDNS1123Label(key.Namespace))+len(validation.IsDNS1123Subdomain(key.Name)) == 0
}

// Intent is the parsed form of a workload's annotations.
type Intent struct {
	// Adopted is true if the workload is enabled or has a connection, unless radapp.io/enabled is "false" or the
	// control plane has rendered it.
	Adopted bool
	// Application and Environment are names or full ids. Empty Selects the default.
	Application string
	Environment string
	// Connections are sorted by name.
	Connections []Connection
	// Cloud lists the connections to resources in Azure or AWS, whose Recipe is the resource's id or ARN. They provide no data.
	Cloud []Connection
	// Roles holds the entries of each radapp.io/iam- annotation, by the name of its connection.
	Roles map[string][]string
	// Uses are the connections that appear only in the graph. They inject nothing, so they never hold or start a
	// rollout, and they may name a workload instead of a Recipe.
	Uses []Connection
	// Containers names the containers that receive connection data. Nil means all.
	Containers []string
	// Problems lists the unknown or invalid radapp.io annotations, sorted by name.
	Problems []AnnotationProblem
}

// AnnotationProblem describes an unknown or invalid annotation.
type AnnotationProblem struct {
	Annotation string
	// Message explains the problem and suggests a fix.
	Message string
}

// OptedOut reports whether radapp.io/enabled is "false". Like the admission policy, it ignores case.
func OptedOut(annotations map[string]string) bool {
	return strings.ToLower(annotations[radapp.AnnotationEnabled]) == "false"
}

// FindingOff reports whether radapp.io/find-connections is "false", in any case.
func FindingOff(annotations map[string]string) bool {
	return strings.EqualFold(annotations[radapp.AnnotationFindConnections], "false")
}

// ParseIntent parses the annotations of a workload. It never fails: invalid annotations are listed in
// Problems and the others still apply.
func ParseIntent(annotations map[string]string) Intent {
	in := Intent{
		Application: strings.TrimSpace(annotations[radapp.AnnotationApplication]),
		Environment: strings.TrimSpace(annotations[radapp.AnnotationEnvironment]),
	}
	enabled := strings.EqualFold(annotations[radapp.AnnotationEnabled], "true")
	for _, k := range slices.Sorted(maps.Keys(annotations)) {
		v := annotations[k]
		switch {
		case !strings.HasPrefix(k, radapp.AnnotationPrefix):
		case k == radapp.AnnotationEnabled, k == radapp.AnnotationFindConnections:
			if !strings.EqualFold(v, "true") && !strings.EqualFold(v, "false") {
				in.addProblem(k, "%s is %q; it must be 'true' or 'false'", k, v)
			}
		case k == radapp.AnnotationApplication, k == radapp.AnnotationEnvironment, k == radapp.AnnotationStatus,
			k == radapp.AnnotationHeld, k == radapp.AnnotationResumeAfterUpgrade, slices.Contains(ignoredAnnotations, k):
		case strings.HasPrefix(k, radapp.AnnotationUses):
			in.addUse(k, v)
		case k == radapp.AnnotationContainers:
			for name := range strings.SplitSeq(v, ",") {
				if name = strings.TrimSpace(name); name != "" && !slices.Contains(in.Containers, name) {
					in.Containers = append(in.Containers, name)
				}
			}
		case strings.HasPrefix(k, radapp.AnnotationConnection) && k != radapp.AnnotationConnection:
			in.addConnection(k, v)
		case strings.HasPrefix(k, radapp.AnnotationIAM):
			in.addRoles(k, annotations)
		default:
			in.addProblem(k, "unknown annotation %s; did you mean %s?", k, suggestAnnotation(k))
		}
	}
	in.Adopted = (enabled || in.Connected()) && !OptedOut(annotations) && !radapp.Rendered(annotations)
	if !in.Adopted {
		in.Connections, in.Cloud = nil, nil
		in.Roles = nil
	}
	return in
}

// Connected reports whether the workload has a connection for which its rollouts are held.
func (in *Intent) Connected() bool { return len(in.Connections)+len(in.Cloud) > 0 }

// addConnection parses an annotation that starts with radapp.AnnotationConnection.
func (in *Intent) addConnection(annotation, value string) {
	c := Connection{Name: strings.TrimPrefix(annotation, radapp.AnnotationConnection), Recipe: strings.TrimSpace(value)}
	if strings.HasPrefix(strings.ToLower(c.Recipe), "/subscriptions/") || strings.HasPrefix(c.Recipe, "arn:") {
		in.Cloud = append(in.Cloud, c)
		return
	}
	if c.Recipe == "" || strings.Count(c.Recipe, "/") > 1 || strings.HasPrefix(c.Recipe, "/") || strings.HasSuffix(c.Recipe, "/") {
		in.addProblem(annotation, "%s is %q; it must be the name of a Recipe in the same namespace, or <namespace>/<recipe>", annotation, value)
	}
	in.Connections = append(in.Connections, c)
}

// addRoles parses an annotation that starts with radapp.AnnotationIAM. An empty one, as a chart may render it, asks for nothing.
func (in *Intent) addRoles(annotation string, annotations map[string]string) {
	name := strings.TrimPrefix(annotation, radapp.AnnotationIAM)
	if _, ok := annotations[radapp.AnnotationConnection+name]; !ok {
		in.addProblem(annotation, "%s names no connection; add %s%s, or correct its name", annotation, radapp.AnnotationConnection, name)
		return
	}
	for role := range strings.SplitSeq(annotations[annotation], ",") {
		if role = strings.TrimSpace(role); role != "" && !slices.Contains(in.Roles[name], role) {
			if in.Roles == nil {
				in.Roles = map[string][]string{}
			}
			in.Roles[name] = append(in.Roles[name], role)
		}
	}
}

// addUse parses an annotation that starts with radapp.AnnotationUses.
func (in *Intent) addUse(annotation, value string) {
	target := strings.TrimSpace(value)
	name, isWorkload := strings.CutPrefix(target, UsesWorkload)
	parts := strings.SplitN(name, "/", 2)
	invalid := slices.ContainsFunc(parts, func(part string) bool { return len(validation.IsDNS1123Subdomain(part)) > 0 })
	if invalid || (isWorkload && len(parts) == 2 && len(validation.IsDNS1123Label(parts[0])) > 0) {
		// The value is not quoted, because a likely mistake is a URL with a password.
		in.addProblem(annotation, "%s must be the name of a Recipe, <namespace>/<recipe>, %s<name> or %[2]s<namespace>/<name>",
			annotation, UsesWorkload)
		return
	}
	in.Uses = append(in.Uses, Connection{Name: strings.TrimPrefix(annotation, radapp.AnnotationUses), Recipe: target})
}

// Selects reports whether a container receives connection data.
func (in *Intent) Selects(container string) bool {
	return in.Containers == nil || slices.Contains(in.Containers, container)
}

func (in *Intent) addProblem(annotation, format string, args ...any) {
	in.Problems = append(in.Problems, AnnotationProblem{Annotation: annotation, Message: fmt.Sprintf(format, args...)})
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
	for _, known := range append(slices.Clone(Settings), radapp.AnnotationFindConnections) {
		if d := distance(suffix, strings.TrimPrefix(known, radapp.AnnotationPrefix)); least < 0 || d < least {
			best, least = known, d
		}
	}
	if word, name, ok := strings.Cut(suffix, "-"); ok && name != "" {
		if d := distance(word, "connection"); d < least {
			best = radapp.AnnotationConnection + name
		}
		if distance(word, "uses") <= 1 {
			best = radapp.AnnotationUses + name
		}
		if distance(word, "iam") <= 1 || word == "role" || word == "roles" {
			best = radapp.AnnotationIAM + name
		}
	}
	return best
}
