package adoption

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/workload"
)

// The functions in this file are pure: they use neither a cluster nor a clock.

// writePlan describes the writes with which a pass carries out its decision.
type writePlan struct {
	// inject means that the connection data is written and a held rollout is then released.
	inject bool
	// outdated means that the pod template differs from the injection.
	outdated bool
	// missedHold means that admission let a rollout start without connection data.
	missedHold bool
	// grace is the remaining time before an unready status is written.
	grace time.Duration
}

// planWrites chooses the writes for a workload that has not been Ready for the duration unready.
func planWrites(d decision, w *Snapshot, in workload.Intent, inj injection, rep *report, unready time.Duration) writePlan {
	// Helm 3 removes the hash with a chart's last pod annotation, also in a write that bypasses the webhook.
	hasVariables := injectedBefore(w.Name, in, w.template) || w.bypassesHold() || (w.dataHash == "" && len(w.injected) > 0)
	plan := writePlan{
		outdated:   !inj.appliedTo(w.Name, w.template),
		missedHold: w.pause == notPaused && !w.held() && in.Connected() && !hasVariables,
	}
	if !rep.ready() {
		plan.grace = max(unreadyGrace-unready, 0)
	}

	// An operation on the container resource usually finishes in milliseconds, and then one patch both releases
	// the rollout and reports Ready. A slow operation does not delay the rollout.
	awaitOperation := rep.updating && plan.grace > 0
	plan.inject = d.proceeds() && !awaitOperation
	return plan
}

// injection describes the variables that each container of a pod template must read from the connection Secret.
// The zero value injects nothing.
type injection struct {
	// Secret is the name of the connection Secret. It includes Hash, the hash of the Secret's content.
	Secret string
	Hash   string
	// Variables maps each container that receives variables to their sorted names.
	Variables map[string][]string
	// References has the sources of the variables that come from another Secret.
	References map[string]corev1.SecretKeySelector
	// Overridden are variables that the user set, as "container: NAME".
	Overridden []string
	// Skipped has a message for each variable that would prevent a process from starting.
	Skipped []string
	// Unknown lists the names in radapp.io/containers that match no container.
	Unknown []string
	// NoTarget means that none of the named containers exists, so nothing would receive the data.
	NoTarget bool
	// Label means that the pods need the label of Azure Workload Identity.
	Label bool
}

// source returns the key of a Secret that a variable must refer to.
func (inj injection) source(variable string) corev1.SecretKeySelector {
	return cmp.Or(inj.References[variable], keyOfSecret(inj.Secret, variable))
}

// planVariables decides which of the given variables each container receives.
func planVariables(workload string, in workload.Intent, template *corev1.PodTemplateSpec, data map[string]string, hash string) injection {
	if !in.Connected() {
		return injection{}
	}
	inj := injection{Hash: hash, Secret: connection.SecretName(workload, hash), Variables: map[string][]string{}}
	names, skipped := connection.Usable(data)
	inj.Skipped = skipped
	all := containersOf(template)
	for _, want := range in.Containers {
		if !slices.ContainsFunc(all, func(c podContainer) bool { return c.Name == want }) {
			inj.Unknown = append(inj.Unknown, want)
		}
	}
	inj.NoTarget = len(in.Containers) > 0 && len(inj.Unknown) == len(in.Containers)
	for _, c := range all {
		if !in.Selects(c.Name) {
			continue
		}
		own := make(map[string]bool)
		for _, e := range c.Env {
			if !isInjected(workload, e) && !isCopied(workload, template, e) {
				own[e.Name] = true
			}
		}
		injected, overridden := connection.Partition(names, func(name string) bool { return own[name] })
		for _, name := range overridden {
			inj.Overridden = append(inj.Overridden, c.Name+": "+name)
		}
		if len(injected) > 0 {
			inj.Variables[c.Name] = injected
		}
	}
	return inj
}

// needsVariable reports whether a connected container refers to a variable that it does not set itself.
func needsVariable(workload string, in workload.Intent, template *corev1.PodTemplateSpec, variable string) bool {
	isOwn := func(e corev1.EnvVar) bool {
		return e.Name == variable && !isInjected(workload, e) && !isCopied(workload, template, e)
	}
	return slices.ContainsFunc(containersOf(template), func(c podContainer) bool {
		return in.Selects(c.Name) && connection.Refers(variable, expandedTexts(c.Container)...) && !slices.ContainsFunc(c.Env, isOwn)
	})
}

// expandedTexts returns the fields of a container in which Kubernetes expands $(NAME).
func expandedTexts(c *corev1.Container) []string {
	texts := slices.Concat(c.Command, c.Args)
	for _, e := range c.Env {
		texts = append(texts, e.Value)
	}
	return texts
}

// appliedTo reports whether a template has the injection's hash, all of its variables and no other injected
// ones. A rollout is released only when this is true.
func (inj injection) appliedTo(workload string, template *corev1.PodTemplateSpec) bool {
	if template.Annotations[connection.HashAnnotation] != inj.Hash || (inj.Label && !hasLabel(template)) {
		return false
	}
	for _, c := range containersOf(template) {
		want := inj.Variables[c.Name]
		var have []string
		for _, e := range c.Env {
			if !isInjected(workload, e) {
				continue
			}
			if secretRef(e).Name != inj.source(e.Name).Name {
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

// injectedBefore reports whether a template has connection data from an earlier injection, even if it is
// outdated. This distinguishes a rollout that admission missed from a workload whose data has changed.
func injectedBefore(workload string, in workload.Intent, template *corev1.PodTemplateSpec) bool {
	hash := template.Annotations[connection.HashAnnotation]
	switch hash {
	case "":
		return false
	case connection.EmptyHash:
		return true // The connections had no data.
	}
	for _, c := range containersOf(template) {
		if !in.Selects(c.Name) {
			continue
		}
		for _, e := range c.Env {
			if isInjected(workload, e) && e.ValueFrom.SecretKeyRef.Name == connection.SecretName(workload, hash) {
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

// misordered returns the containers in which Kubernetes would not expand a reference to an injected variable.
func (inj injection) misordered(w *Snapshot) []string {
	var names []string
	for _, c := range w.containers {
		if inj.refersAhead(c) {
			names = append(names, c.Name)
		}
	}
	return names
}
