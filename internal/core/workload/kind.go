// Package workload is the one description of a Kubernetes workload: which kinds exist ([Kinds]), whether an object is
// adopted ([ParseIntent]), and how it is doing ([Workload.Assess]). It does no I/O.
//
// The controller, the deployment engine, the topology and the commands all read it, so they agree. The cases in
// internal/testenv/workloadtest are the specification that each of them is tested against.
package workload

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Kind describes a kind of workload.
type Kind struct {
	// Group and Name are the API group and the kind, which is served in version v1.
	Group, Name string
	// Resource is the plural in the paths of the API, and ShortName is kubectl's abbreviation, if there is one.
	Resource, ShortName string
	// Template is the path of the pod template, and Pause the path of the field with which a rollout is held.
	Template, Pause []string
	Runs            Runs

	// podOwner is the kind that controls the pods on behalf of the workload, if it does not control them itself.
	podOwner string
	// read extracts the facts about a rollout from an object.
	read func(fields) facts
}

// Runs says for how long the pods of a kind run.
type Runs int

// Values of Runs.
const (
	// Continuously means that pods which end are replaced.
	Continuously Runs = iota
	// ToCompletion means that the workload is done when its pods have succeeded.
	ToCompletion
	// OnSchedule means that the workload creates Jobs and has no pods of its own.
	OnSchedule
)

// The kinds of workloads.
var (
	Deployment = &Kind{
		Group: "apps", Name: "Deployment", Resource: "deployments", ShortName: "deploy", podOwner: "ReplicaSet", read: readDeployment,
		Template: []string{"spec", "template"}, Pause: []string{"spec", "paused"},
	}
	StatefulSet = &Kind{
		Group: "apps", Name: "StatefulSet", Resource: "statefulsets", ShortName: "sts", read: readStatefulSet,
		Template: []string{"spec", "template"}, Pause: []string{"spec", "updateStrategy", "rollingUpdate", "partition"},
	}
	DaemonSet = &Kind{
		Group: "apps", Name: "DaemonSet", Resource: "daemonsets", ShortName: "ds", read: readDaemonSet,
		Template: []string{"spec", "template"}, Pause: []string{"spec", "updateStrategy", "type"},
	}
	Job = &Kind{
		Group: "batch", Name: "Job", Resource: "jobs", Runs: ToCompletion, read: readJob,
		Template: []string{"spec", "template"}, Pause: []string{"spec", "suspend"},
	}
	CronJob = &Kind{
		Group: "batch", Name: "CronJob", Resource: "cronjobs", ShortName: "cj", Runs: OnSchedule, read: readCronJob,
		Template: []string{"spec", "jobTemplate", "spec", "template"}, Pause: []string{"spec", "suspend"},
	}

	// Kinds lists every kind of workload. If two have the same name, radial adopt proposes the earlier one.
	// Callers must not change the list.
	Kinds = []*Kind{Deployment, StatefulSet, DaemonSet, CronJob, Job}
)

// GroupVersionKind returns the type of the kind's objects.
func (k *Kind) GroupVersionKind() schema.GroupVersionKind {
	return schema.GroupVersionKind{Group: k.Group, Version: "v1", Kind: k.Name}
}

// GroupVersionResource returns the collection of the kind's objects.
func (k *Kind) GroupVersionResource() schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: k.Group, Version: "v1", Resource: k.Resource}
}

// Singular returns the name of the kind in lower case, as commands spell it.
func (k *Kind) Singular() string { return strings.ToLower(k.Name) }

// HasPods reports whether the kind's objects have pods of their own.
func (k *Kind) HasPods() bool { return k.Runs != OnSchedule }

// KindOf returns the kind with a group and a name, or nil. It ignores case, as resource ids do.
func KindOf(group, name string) *Kind {
	return findKind(func(k *Kind) bool { return strings.EqualFold(k.Group, group) && strings.EqualFold(k.Name, name) })
}

// KindNamed returns the kind with exactly this name, or nil.
func KindNamed(name string) *Kind { return findKind(func(k *Kind) bool { return k.Name == name }) }

// ParseKind returns the kind that kubectl would select for a word such as "deploy" or "jobs.batch", or nil.
func ParseKind(word string) *Kind {
	word = strings.ToLower(word)
	return findKind(func(k *Kind) bool {
		name := strings.TrimSuffix(word, "."+k.Group)
		return name != "" && (name == k.Singular() || name == k.Resource || name == k.ShortName)
	})
}

// Singulars returns [Kind.Singular] of every kind.
func Singulars() (all []string) {
	for _, k := range Kinds {
		all = append(all, k.Singular())
	}
	return all
}

func findKind(matches func(*Kind) bool) *Kind {
	if i := slices.IndexFunc(Kinds, matches); i >= 0 {
		return Kinds[i]
	}
	return nil
}
