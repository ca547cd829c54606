package applier

import (
	"slices"

	"github.com/radial-project/radial/internal/core/deletion"
)

// deletionOrder returns for each removal the indexes of those that must be deleted before it. The order of a template's own
// entries is its author's. Any other is completed with what the targets know, and has no cycles.
func deletionOrder(list []*removal, cause deletion.Cause) (dependents [][]int) {
	dependencies := make([][]int, len(list))
	for i, m := range list {
		dependencies[i] = slices.Clone(m.dependencies)
	}

	if cause != deletion.Named {
		orderByContainment(list, dependencies)
		breakCycles(dependencies)
	}

	dependents = make([][]int, len(list))
	for i := range list {
		for _, j := range dependencies[i] {
			dependents[j] = append(dependents[j], i)
		}
	}
	return dependents
}

// orderByContainment corrects the dependencies of removals. Whatever was declared, a resource goes before what contains it or its
// scope, and a lock before what it protects.
func orderByContainment(list []*removal, dependencies [][]int) {
	index, content := map[string]int{}, map[string][]int{}
	for i, m := range list {
		index[m.ref.ID.Key()] = i
		for _, id := range m.relations.Containers {
			content[id.Key()] = append(content[id.Key()], i)
		}
	}

	for i, m := range list {
		dependencies[i] = slices.DeleteFunc(dependencies[i], func(j int) bool {
			return list[j].relations.Lock || slices.ContainsFunc(list[j].relations.Containers, m.ref.ID.Equal)
		})
		for _, id := range slices.Concat(m.relations.Containers, m.scopeLineage) {
			if j, ok := index[id.Key()]; ok {
				dependencies[i] = append(dependencies[i], j)
			}
		}
		if !m.relations.Lock || len(m.relations.Containers) == 0 {
			continue
		}
		for _, j := range content[m.relations.Containers[0].Key()] {
			if !list[j].relations.Lock {
				dependencies[i] = append(dependencies[i], j)
			}
		}
	}
}

// breakCycles drops the dependencies that would form a cycle. Entries from different updates may contradict
// each other, and deletion must still terminate.
func breakCycles(deps [][]int) {
	const (
		unseen = iota
		open
		done
	)
	state := make([]int, len(deps))
	var visit func(i int)
	visit = func(i int) {
		state[i] = open
		kept := deps[i][:0]
		for _, j := range deps[i] {
			if state[j] == unseen {
				visit(j)
			}
			if state[j] == done {
				kept = append(kept, j)
			}
		}
		deps[i], state[i] = kept, done
	}

	for i := range deps {
		if state[i] == unseen {
			visit(i)
		}
	}
}
