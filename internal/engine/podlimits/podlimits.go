// Package podlimits predicts whether the LimitRanges and ResourceQuotas of a namespace admit the pods that replace running ones. A dry
// run cannot tell, because a quota would count both the old pod and the new.
package podlimits

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// Namespace holds the limits of a namespace.
type Namespace struct {
	Ranges []corev1.LimitRange
	Quotas []corev1.ResourceQuota
}

// CheckReplacement returns the reason for which a number of pods could not take the place of the running ones, or nil.
func (n Namespace) CheckReplacement(running []corev1.Pod, pod corev1.PodSpec, replicas int) error {
	pod = *pod.DeepCopy()
	for _, c := range containersOf(&pod) {
		if err := n.setDefaults(c); err != nil {
			return err
		}
	}

	for _, r := range n.Ranges {
		if err := checkRange(r, &pod); err != nil {
			return fmt.Errorf("LimitRange %s %w", r.Name, err)
		}
	}
	for _, q := range n.Quotas {
		if err := checkQuota(q, running, &pod, replicas); err != nil {
			return fmt.Errorf("ResourceQuota %s %w", q.Name, err)
		}
	}
	return nil
}

func containersOf(pod *corev1.PodSpec) (all []*corev1.Container) {
	for _, list := range [][]corev1.Container{pod.InitContainers, pod.Containers} {
		for i := range list {
			all = append(all, &list[i])
		}
	}
	return all
}

func namesIn(list corev1.ResourceList) []corev1.ResourceName { return slices.Sorted(maps.Keys(list)) }

func withDefaults(list, defaults corev1.ResourceList) corev1.ResourceList {
	merged := corev1.ResourceList{}
	maps.Copy(merged, defaults)
	maps.Copy(merged, list)
	return merged
}

// setDefaults completes a container as the API server does, and fails if that makes it invalid.
func (n Namespace) setDefaults(c *corev1.Container) error {
	own := &c.Resources
	own.Requests = withDefaults(own.Requests, own.Limits)
	for _, r := range n.Ranges {
		for _, item := range r.Spec.Limits {
			if item.Type == corev1.LimitTypeContainer {
				own.Requests, own.Limits = withDefaults(own.Requests, item.DefaultRequest), withDefaults(own.Limits, item.Default)
			}
		}

		for _, name := range namesIn(own.Limits) {
			if request, limit := own.Requests[name], own.Limits[name]; request.Cmp(limit) > 0 {
				return fmt.Errorf("LimitRange %s sets a default %s limit of %s, but container %s requests %s", r.Name, name, &limit, c.Name, &request)
			}
		}
	}
	return nil
}

func checkRange(r corev1.LimitRange, pod *corev1.PodSpec) error {
	for _, item := range r.Spec.Limits {
		switch item.Type {
		case corev1.LimitTypePod:
			if err := checkBounds(item, total(pod, requests), total(pod, limits)); err != nil {
				return fmt.Errorf("%w for a pod", err)
			}
		case corev1.LimitTypeContainer:
			for _, c := range containersOf(pod) {
				if err := checkBounds(item, c.Resources.Requests, c.Resources.Limits); err != nil {
					return fmt.Errorf("%w for container %s", err, c.Name)
				}
			}
		}
	}
	return nil
}

func checkBounds(item corev1.LimitRangeItem, requested, limited corev1.ResourceList) error {
	for _, name := range namesIn(item.Min) {
		if least := item.Min[name]; least.Cmp(requested[name]) > 0 {
			return fmt.Errorf("requires a %s request of at least %s", name, &least)
		}
	}
	for _, name := range namesIn(item.Max) {
		limit, isSet := limited[name]
		if most := item.Max[name]; !isSet || most.Cmp(limit) < 0 || most.Cmp(requested[name]) < 0 {
			return fmt.Errorf("requires a %s limit of at most %s", name, &most)
		}
	}
	for _, name := range namesIn(item.MaxLimitRequestRatio) {
		request, limit := requested[name], limited[name]
		ratio := item.MaxLimitRequestRatio[name]
		if limit.IsZero() || float64(limit.MilliValue())*1000 > float64(request.MilliValue())*float64(ratio.MilliValue()) {
			return fmt.Errorf("requires a %s limit of at most %s times the request", name, &ratio)
		}
	}
	return nil
}

// part selects the requests or the limits.
type part func(corev1.ResourceRequirements) corev1.ResourceList

func requests(r corev1.ResourceRequirements) corev1.ResourceList { return r.Requests }
func limits(r corev1.ResourceRequirements) corev1.ResourceList   { return r.Limits }

func sum(a, b corev1.ResourceList) corev1.ResourceList {
	all := withDefaults(a.DeepCopy(), nil)
	for name, amount := range b {
		both := all[name]
		both.Add(amount)
		all[name] = both
	}
	return all
}

// total returns the most that a pod needs at one time. An init container runs beside only the sidecars that precede it.
func total(pod *corev1.PodSpec, of part) corev1.ResourceList {
	lasting, peak := corev1.ResourceList{}, corev1.ResourceList{}
	for i, c := range containersOf(pod) {
		now := sum(lasting, of(c.Resources))
		if i >= len(pod.InitContainers) || (c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways) {
			lasting = now
		}
		for name, amount := range now {
			if amount.Cmp(peak[name]) > 0 {
				peak[name] = amount
			}
		}
	}

	if pod.Resources != nil {
		maps.Copy(peak, of(*pod.Resources))
	}
	return peak
}

// parseKey returns what a key of a quota counts, such as the limits of memory for limits.memory.
func parseKey(key corev1.ResourceName) (part, corev1.ResourceName) {
	if name, found := strings.CutPrefix(string(key), "limits."); found {
		return limits, corev1.ResourceName(name)
	}
	return requests, corev1.ResourceName(strings.TrimPrefix(string(key), "requests."))
}

func usage(pod *corev1.PodSpec, key corev1.ResourceName) resource.Quantity {
	if key == corev1.ResourcePods || key == "count/pods" {
		return *resource.NewQuantity(1, resource.DecimalSI)
	}
	of, name := parseKey(key)
	return total(pod, of)[name]
}

func checkQuota(q corev1.ResourceQuota, running []corev1.Pod, pod *corev1.PodSpec, replicas int) error {
	if !covers(q, pod) {
		return nil
	}
	for _, key := range namesIn(q.Spec.Hard) {
		of, name := parseKey(key)
		mandatory := pod.Resources == nil && (name == corev1.ResourceCPU || name == corev1.ResourceMemory)
		for _, c := range containersOf(pod) {
			if _, isSet := of(c.Resources)[name]; mandatory && !isSet {
				return fmt.Errorf("requires that container %s sets %s", c.Name, key)
			}
		}

		others := q.Status.Used[key]
		for _, old := range running {
			if covers(q, &old.Spec) {
				others.Sub(usage(&old.Spec, key))
			}
		}
		room, needed := q.Spec.Hard[key], usage(pod, key)
		if others.Sign() > 0 { // The status of a new quota may not count the running pods yet.
			room.Sub(others)
		}
		needed.Mul(int64(replicas))
		if !needed.IsZero() && needed.Cmp(room) > 0 {
			return fmt.Errorf("leaves them %s of %s, but they need %s", &room, key, &needed)
		}
	}
	return nil
}

// covers reports whether a pod without a deadline is in all scopes of a quota.
func covers(q corev1.ResourceQuota, pod *corev1.PodSpec) bool {
	var scopes []corev1.ScopedResourceSelectorRequirement
	for _, name := range q.Spec.Scopes {
		scopes = append(scopes, corev1.ScopedResourceSelectorRequirement{ScopeName: name, Operator: corev1.ScopeSelectorOpExists})
	}
	if q.Spec.ScopeSelector != nil {
		scopes = append(scopes, q.Spec.ScopeSelector.MatchExpressions...)
	}
	return !slices.ContainsFunc(scopes, func(s corev1.ScopedResourceSelectorRequirement) bool { return !inScope(s, pod) })
}

// inScope returns false for a scope that it does not know, so that no change is refused on a guess.
func inScope(s corev1.ScopedResourceSelectorRequirement, pod *corev1.PodSpec) bool {
	requested := total(pod, requests)
	bestEffort := requested.Cpu().IsZero() && requested.Memory().IsZero()

	switch s.ScopeName {
	case corev1.ResourceQuotaScopeNotTerminating:
		return true
	case corev1.ResourceQuotaScopeBestEffort:
		return bestEffort
	case corev1.ResourceQuotaScopeNotBestEffort:
		return !bestEffort
	case corev1.ResourceQuotaScopePriorityClass:
		named := pod.PriorityClassName != "" && (len(s.Values) == 0 || slices.Contains(s.Values, pod.PriorityClassName))
		return named == (s.Operator == corev1.ScopeSelectorOpIn || s.Operator == corev1.ScopeSelectorOpExists)
	}
	return false
}
