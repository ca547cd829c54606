package stack

import (
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
)

// neverCreated returns the indexes of the journal entries that were planned and
// certainly not created: the cluster refused them, or a dependency failed. After
// any other failure, such as a timeout, the object may exist.
func neverCreated(journal []core.Output) map[int]bool {
	absent := map[int]bool{}
	if len(createdEntries(journal)) == len(journal) {
		return absent
	}
	handles := make([]applier.Handle, len(journal))
	dependants := map[string][]int{}
	var blocked []int
	for i, o := range journal {
		h := &handles[i]
		if json.Unmarshal(o.Handle, h) != nil || h.Done {
			continue
		}
		if h.Error != nil {
			blocked = append(blocked, i)
			absent[i] = o.State != core.OutputCreated && strings.EqualFold(h.Scope.Extension, kubernetes) &&
				causedBy(h.Error, core.CodeInvalidTemplate, core.CodeForbidden, core.CodeConflict, core.CodeNotFound)
			continue
		}
		for _, id := range o.DependsOn {
			dependants[id.Key()] = append(dependants[id.Key()], i)
		}
	}
	for ; len(blocked) > 0; blocked = blocked[1:] {
		cause := blocked[0]
		for _, i := range dependants[journal[cause].ID.Key()] {
			if _, seen := absent[i]; !seen && handles[i].Run == handles[cause].Run {
				absent[i] = journal[i].State != core.OutputCreated
				blocked = append(blocked, i)
			}
		}
	}
	return absent
}
