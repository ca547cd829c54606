package deploy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Azure deletes a group or a parent with all that it contains, so its deletions need facts that span resources.

// OrderInAzure completes the dependencies of resources that are deleted together, which are the indexes of those to delete
// later. ids holds their public IDs. Whatever a template has declared, a resource of Azure goes before what contains it, and a
// lock before what it protects.
func OrderInAzure(ids []string, dependencies [][]int) {
	index := map[string]int{}
	locks := map[int]bool{}
	for i, id := range ids {
		if kind, _ := extension.AzureName(id); extension.IsARMID(id) {
			index[strings.ToLower(id)], locks[i] = i, strings.EqualFold(kind, "Microsoft.Authorization/locks")
		}
	}
	if len(index) == 0 {
		return
	}
	for i, id := range ids {
		dependencies[i] = slices.DeleteFunc(dependencies[i], func(j int) bool { return locks[j] || extension.AzureContains(id, ids[j]) })
	}
	add := func(i, j int) {
		if !slices.Contains(dependencies[i], j) {
			dependencies[i] = append(dependencies[i], j)
		}
	}
	for i, id := range ids {
		for outer := extension.AzureParent(id); outer != "" && extension.IsARMID(id); outer = extension.AzureParent(outer) {
			if j, ok := index[strings.ToLower(outer)]; ok {
				add(i, j)
			}
		}
		for j := 0; locks[i] && j < len(ids); j++ {
			if !locks[j] && extension.AzureContains(extension.AzureParent(id), ids[j]) {
				add(i, j)
			}
		}
	}
}

// survivors holds the ARM IDs of the resources that a run was asked to delete and has left.
type survivors struct {
	mu  sync.Mutex
	ids []string
	// objects holds the names of the Kubernetes objects that were left, by the lower-case ARM ID of their cluster.
	objects map[string][]string
}

// noteObject adds an object if a verdict leaves it in a cluster of Azure, whose deletion would destroy it after all.
func (s *survivors) noteObject(cluster string, ref extension.Ref, v deletion.Verdict) {
	if cluster == "" || v.Action != deletion.Leave || v.Keep == deletion.Collected {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.objects == nil {
		s.objects = map[string][]string{}
	}
	key := strings.ToLower(cluster)
	s.objects[key] = append(s.objects[key], fmt.Sprintf("%s %q", kindName(ref.Type), ref.ID.Name()))
}

// note adds a resource if a verdict leaves it. One that was only planned is not added: it may be a part of its parent, and the
// parent's examination finds it otherwise.
func (s *survivors) note(ref extension.Ref, v deletion.Verdict) {
	armID, ok := extension.ARMID(ref.ID)
	if ok && ref.MayBeMade() && (v.Action == deletion.Leave || v.Gone == deletion.Superseded) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.ids = append(s.ids, armID)
	}
}

// within adds the names of the survivors that a resource contains to a list.
func (s *survivors) within(ref extension.Ref, names []string) []string {
	armID, ok := extension.ARMID(ref.ID)
	if !ok {
		return names
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range s.ids {
		if extension.AzureContains(armID, id) {
			names = append(names, extension.DescribeAzure(id))
		}
	}
	names = append(names, s.objects[strings.ToLower(armID)]...)
	slices.Sort(names)
	return slices.Compact(names)
}

// MayExistInAzure reports whether the handle describes a resource of Azure that its owner may have created.
func (h Handle) MayExistInAzure() bool { return extension.IsAzure(h.Scope) && h.Ref.MayBeMade() }

// locateInAzure sets the target of a resource of Azure. An owner can give one up even without an identity there.
func (c *candidate) locateInAzure(ctx context.Context, r *run, s extension.Scope) error {
	p := &destination{scope: s}
	var err error
	if extension.IsAzure(s) {
		err = r.targets.resolve(ctx, p)
	} else {
		p, err = r.azureDestination(ctx)
	}
	if c.unreachable = err != nil && c.keep != ""; c.unreachable {
		return context.Cause(ctx)
	}
	return c.locate(p, err)
}

// inAzure reports whether the entry is a resource of Azure.
func (m *removal) inAzure() bool {
	_, ok := extension.ARMID(m.d.Resource)
	return ok
}

// azureHandle returns the scope and the reference of the entry's resource. A stack has them in its journal, with the evidence
// that it has made the resource.
func (m *removal) azureHandle() Handle {
	r := m.f.r
	h, err := readHandle(r.previous[m.d.Resource.Key()])
	if err != nil || cmp.Or(r.req.Cause, deletion.Named) == deletion.Named {
		version := cmp.Or(m.d.APIVersion, h.Ref.APIVersion)
		return Handle{Ref: extension.Ref{ID: m.d.Resource, Type: m.d.Type, APIVersion: version, Owner: r.req.Owner}}
	}
	return h
}
