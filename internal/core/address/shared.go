package address

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core/workload"
)

// This file decides which addresses are a workload's own, and which it has only because many workloads get the same settings.

// A list of at least minServices Services is shared if at least minHolders workloads have it.
const minHolders, minServices = 3, 5

// List names a mounted file, or the variables of a ConfigMap. It is zero for any other setting, which is always the workload's own.
type List struct {
	From Object
	// File is empty for variables.
	File string
}

// String returns the name of the file, or else of the ConfigMap.
func (l List) String() string {
	if l.File != "" {
		return "file " + l.File
	}
	return l.From.String()
}

func (s Setting) list() List {
	switch {
	case s.Name == "":
		return List{s.From, s.Key}
	case s.From.Kind == KindConfigMap:
		return List{From: s.From}
	}
	return List{}
}

// ServerTechnology returns the technology of a workload that is a recognized database, cache or broker, or nil. A Job with the image of
// a server runs one of its clients.
func ServerTechnology(kind *workload.Kind, pod *corev1.PodSpec) *Technology {
	if kind.Runs != workload.Continuously || len(pod.Containers) == 0 {
		return nil
	}
	return TechnologyOfImage(pod.Containers[0].Image)
}

// Holder has the lists of one workload. They are compared by the Services that they name, because charts often copy a file for each
// workload.
type Holder struct {
	// Technology is the result of [ServerTechnology].
	Technology *Technology
	lists      map[List]*heldList
}

// heldList is a list of one holder.
type heldList struct {
	// services has the names of the Services that count, and hosts the other addresses.
	services, hosts map[string]bool
	// equal is set by [Compare], unless the list has no Service that counts.
	equal *equalLists
}

// equalLists describes the lists that name the same Services.
type equalLists struct {
	key          string
	holders      map[*Holder]bool
	technologies map[*Technology]bool
	// hosts counts the lists that have each of the other addresses.
	hosts map[string]int
}

// Add records an address of the workload. service is the name of the Service that it leads to, also if that is the workload's own. It
// must be empty unless the Service and its target are in the workload's namespace and group, so that nothing hidden changes the result.
func (h *Holder) Add(c Candidate, service string) {
	if c.List == (List{}) {
		return
	}
	if h.lists == nil {
		h.lists = map[List]*heldList{}
	}

	l := h.lists[c.List]
	if l == nil {
		l = &heldList{services: map[string]bool{}, hosts: map[string]bool{}}
		h.lists[c.List] = l
	}
	if service != "" {
		l.services[service] = true
	} else {
		l.hosts[c.Host] = true
	}
}

// Compare finds the equal lists among the workloads of one namespace and group.
func Compare(holders []*Holder) {
	all := map[string]*equalLists{}
	for _, h := range holders {
		for _, l := range h.lists {
			if len(l.services) == 0 {
				continue
			}

			key := strings.Join(slices.Sorted(maps.Keys(l.services)), " ")
			if all[key] == nil {
				all[key] = &equalLists{key, map[*Holder]bool{}, map[*Technology]bool{}, map[string]int{}}
			}
			l.equal = all[key]
			l.equal.holders[h], l.equal.technologies[h.Technology] = true, true
			for host := range l.hosts {
				l.equal.hosts[host]++
			}
		}
	}
}

// Sharing says what an address means for a workload. It is zero for one of the workload's own.
type Sharing struct {
	// Key is set for a shared address. It is the same for the equal lists of one call of [Compare].
	Key string
	// Ignored is true for an address that a database, a cache or a broker has from the settings of workloads of another technology.
	Ignored bool
}

// IsOwn reports whether the address is the workload's own.
func (s Sharing) IsOwn() bool { return s == Sharing{} }

// SharingOf returns what an address means for the workload, after [Compare].
func (h *Holder) SharingOf(c Candidate) Sharing {
	l := h.lists[c.List]
	switch {
	case l == nil || l.equal == nil:
		return Sharing{}
	case l.hosts[c.Host] && l.equal.hosts[c.Host] == 1: // Only this copy of the list has the address.
		return Sharing{}
	case h.Technology != nil && len(l.equal.technologies) > 1:
		return Sharing{Ignored: true}
	case len(l.equal.holders) >= minHolders && len(l.services) >= minServices:
		return Sharing{Key: l.equal.key}
	}
	return Sharing{}
}
