package deployment

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core/connection"
)

// The functions in this file have no effects: they use neither a cluster nor a clock.

// decision says what a pass does to a managed workload.
type decision struct {
	// inject says to write the connection data, and then to release the rollout if it is held.
	inject bool
	// outdated says that the pod template differs from the injection.
	outdated bool
	// missedHold says that admission let a rollout start without connection data.
	missedHold bool
	// grace is how much longer a status that is not Ready stays unwritten.
	grace time.Duration
}

// decide chooses what to do with a workload that has not been Ready for the duration unready.
func decide(w *Snapshot, in intent, inj injection, rep *report, unready time.Duration) decision {
	d := decision{
		outdated:   !inj.Holds(w.Name, w.template),
		missedHold: w.pause == notPaused && len(in.Connections) > 0 && !injectedBefore(w.Name, in, w.template),
	}
	if !rep.ready() {
		d.grace = max(unreadyGrace-unready, 0)
	}
	// An operation on the container resource usually ends in milliseconds, and then one patch both releases the
	// rollout and reports Ready. A slow operation does not delay the rollout.
	awaitOperation := rep.updating && d.grace > 0
	d.inject = !rep.blocked && !awaitOperation
	return d
}

// injection is what a pod template must hold: for each container by name, the
// names of the variables it takes from the Secret. The zero value is nothing.
type injection struct {
	// Secret is named by its content; Hash is that content's.
	Secret string
	Hash   string
	// Variables are the sorted names for each container that gets any.
	Variables map[string][]string
	// Overridden are variables that the user set, as "container: NAME".
	Overridden []string
	// Skipped has a message for each variable that no process could start with.
	Skipped []string
	// Unknown are names of radapp.io/containers that no container has.
	Unknown []string
	// Missed says that none of the named containers exists, so that nothing
	// would get the data.
	Missed bool
}

// planVariables decides what a template must hold of the given variables.
func planVariables(deployment string, in intent, template *corev1.PodTemplateSpec, data map[string]string, hash string) injection {
	if len(in.Connections) == 0 {
		return injection{}
	}
	inj := injection{Hash: hash, Secret: connection.SecretName(deployment, hash), Variables: map[string][]string{}}
	names, skipped := connection.Usable(data)
	inj.Skipped = skipped
	all := containersOf(template)
	for _, want := range in.Containers {
		if !slices.ContainsFunc(all, func(c podContainer) bool { return c.Name == want }) {
			inj.Unknown = append(inj.Unknown, want)
		}
	}
	inj.Missed = len(in.Containers) > 0 && len(inj.Unknown) == len(in.Containers)
	for _, c := range all {
		if in.Containers != nil && !slices.Contains(in.Containers, c.Name) {
			continue
		}
		own := make(map[string]bool)
		for _, e := range c.Env {
			if !isInjected(deployment, e) && !isCopied(deployment, template, e) {
				own[e.Name] = true
			}
		}
		taken, overridden := connection.Share(names, func(name string) bool { return own[name] })
		for _, name := range overridden {
			inj.Overridden = append(inj.Overridden, c.Name+": "+name)
		}
		if len(taken) > 0 {
			inj.Variables[c.Name] = taken
		}
	}
	return inj
}

// Holds reports whether a template holds the injection: every entry of it, its
// hash, and no other entry of ours. It is the fact that a release rests on.
func (inj injection) Holds(deployment string, template *corev1.PodTemplateSpec) bool {
	if template.Annotations[connection.HashAnnotation] != inj.Hash {
		return false
	}
	for _, c := range containersOf(template) {
		want := inj.Variables[c.Name]
		var have []string
		for _, e := range c.Env {
			if !isInjected(deployment, e) {
				continue
			}
			if secretRef(e).Name != inj.Secret {
				return false
			}
			have = append(have, e.Name)
		}
		slices.Sort(have)
		if !slices.Equal(have, want) {
			return false
		}
	}
	return true
}

// injectedBefore reports whether a template carries a complete injection of
// some earlier time: pods of it run with data, if not the present. It tells a
// rollout that admission missed from one whose data moves on.
func injectedBefore(deployment string, in intent, template *corev1.PodTemplateSpec) bool {
	hash := template.Annotations[connection.HashAnnotation]
	switch hash {
	case "":
		return false
	case connection.None:
		return true // the connections carried nothing
	}
	for _, c := range containersOf(template) {
		if in.Containers != nil && !slices.Contains(in.Containers, c.Name) {
			continue
		}
		for _, e := range c.Env {
			if isInjected(deployment, e) && e.ValueFrom.SecretKeyRef.Name == connection.SecretName(deployment, hash) {
				return true
			}
		}
	}
	return false
}

// refersAhead reports whether a variable of the container uses $(NAME) of an
// injected variable that is not listed before it.
func (inj injection) refersAhead(c podContainer) bool {
	listed := make(map[string]bool)
	for _, e := range c.Env {
		value := strings.ReplaceAll(e.Value, "$$", " ") // $$ is an escaped dollar sign.
		for _, rest := range strings.Split(value, "$(")[1:] {
			if name, _, ok := strings.Cut(rest, ")"); ok && !listed[name] && slices.Contains(inj.Variables[c.Name], name) {
				return true
			}
		}
		listed[e.Name] = true
	}
	return false
}

// misordered names the containers in which Kubernetes would not expand a
// reference to an injected variable.
func (inj injection) misordered(w *Snapshot) []string {
	var names []string
	for _, c := range w.containers {
		if inj.refersAhead(c) {
			names = append(names, c.Name)
		}
	}
	return names
}
