package change

import (
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/extensionid"
)

// WithConsequences returns the change of the object with an ID, followed by the deletions that are made because of it. The
// arguments are those of [dataloss.Consequences].
func (c Change) WithConsequences(id core.ID, before, after map[string]any) []Change {
	c.Eviction = dataloss.EvictionChangeOf(before, after)
	all := []Change{c}
	if c.Action != Update {
		return all
	}

	for _, deleted := range dataloss.Consequences(id, before, after, c.Unknown) {
		if !deleted.ID.Equal(id) {
			all = append(all, Change{ID: deleted.ID, Affected: c.Affected.sibling(deleted.ID), Reason: Consequence})
		}
		last := &all[len(all)-1]
		last.Set(Delete, last.Reason, deleted.By+" deletes it and its data because "+deleted.Why)
		if deleted.Potential {
			last.Set(Unknown, last.Reason, deleted.By+" deletes it and its data if "+deleted.Why)
		}
	}
	return all
}

// sibling describes another object of the core group in the scope and the namespace of a Kubernetes object.
func (a Affected) sibling(id core.ID) Affected {
	name, err := extensionid.Parse(a.ID)
	if err != nil { // The changes of recipes have only the IDs of the graph.
		return Affected{}
	}
	for i, part := range name.Parts {
		switch {
		case strings.EqualFold(part.Key, extensionid.KeyType):
			name.Parts[i].Value = id.Type()
		case strings.EqualFold(part.Key, extensionid.KeyName):
			name.Parts[i].Value = id.Name()
		}
	}
	metadata := map[string]string{"name": id.Name(), "namespace": id.Scopes[0].Name}
	identifiers, _ := json.Marshal(map[string]any{"metadata": metadata}) // Strings are always encoded.
	return Affected{
		Scope: a.Scope, ID: name.String(), Extension: a.Extension, Version: a.Version, Config: a.Config, Type: id.Type(), APIVersion: "v1",
		Identifiers: identifiers, Output: id.String(),
	}
}
