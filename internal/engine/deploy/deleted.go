package deploy

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// deletedResources returns the entries of the deletedResources of all deployments in the run.
func (r *run) deletedResources() (list []applier.NamedRemoval) {
	index := map[*template.Deletion]int{}
	for _, f := range r.root.frames() {
		for _, entry := range f.expansion.Deleted {
			index[entry] = len(list)
			list = append(list, f.removalOf(entry))
		}
	}

	for entry, i := range index {
		for _, dependency := range entry.DependsOn {
			list[i].Dependencies = append(list[i].Dependencies, index[dependency])
		}
	}
	return list
}

// removalOf returns the removal of an entry, without its dependencies.
func (f *frame) removalOf(entry *template.Deletion) applier.NamedRemoval {
	m := applier.NamedRemoval{Path: f.path, Errorf: entry.Errorf}
	m.Affected, m.Owner = f.describeEntry(entry)
	if entry.Detach {
		m.Keep = deletion.Detached
	}

	x := entry.Extension
	if x == nil {
		return m
	}

	m.Destination = func(ctx context.Context) (*applier.Destination, error) {
		p, err := f.r.ResolveOnce(ctx, x, func(ctx context.Context) (*applier.Destination, error) { return f.destinationOf(ctx, x) })
		if f.r.mode != applier.Write && template.NeedsRuntime(err) {
			return nil, applier.ErrUnknownTarget
		}
		return p, err
	}
	return m
}

// describeEntry returns the resource that an entry of deletedResources names, and the owner whose mark identifies it.
func (f *frame) describeEntry(entry *template.Deletion) (a Affected, owner core.ID) {
	a = Affected{ID: entry.Text(), Type: entry.Type, APIVersion: entry.APIVersion}
	x := entry.Extension
	if x == nil {
		return a, f.r.req.Owner
	}
	a.Extension, a.Version = x.Provider, x.Version
	if p, err := f.r.readDestination(x, x.Config); err == nil {
		a.Scope = p.ResultScope()
	}
	if len(entry.Identifiers) > 0 {
		a.Identifiers = jsonvalue.MustEncode(entry.Identifiers)
	}
	identity := map[string]string{}
	for name, v := range entry.Identity {
		identity[strings.ToLower(name)], _ = v.(string)
	}
	if identity["uid"] != "" || identity["configid"] != "" {
		a.Identity = &Identity{ConfigID: identity["configid"], UID: identity["uid"]}
	}
	if id, err := core.ParseID(identity["owner"]); err == nil {
		owner = id
	} else if len(identity) > 0 {
		owner = f.r.req.Owner
	}
	return a, owner
}
