package records

import (
	"context"
	"maps"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// NewCache returns a cache of the converted records of a table, by name. Nobody may modify its maps. It leaves out the records that
// cannot be decoded. To save memory, their rows have only id, version and tags, so they must not be passed to [Table.Put].
func NewCache[T, V any](t Table[T], convert func(Record[T]) V) *changefeed.Cache[map[string]V] {
	s := source[T, V]{t, convert}
	return changefeed.NewCache(t.Feed, changefeed.Source[map[string]V]{
		Concerns: func(c store.Change) bool { return t.contains(c.ID) },
		Load:     s.load,
		Update:   s.update,
	})
}

// source reads a table for its cache.
type source[T, V any] struct {
	table   Table[T]
	convert func(Record[T]) V
}

func (s source[T, V]) load(ctx context.Context) (map[string]V, error) {
	byName := map[string]V{}
	err := store.VisitAll(ctx, s.table.Store, store.Query{Type: s.table.Type}, func(stored core.Resource, _ []core.Output) error {
		s.add(byName, stored)
		return nil
	})
	return byName, err
}

func (s source[T, V]) update(ctx context.Context, before map[string]V, changed []core.ID) (map[string]V, error) {
	byName := maps.Clone(before)
	for _, id := range changed {
		delete(byName, id.Name())

		stored, _, err := s.table.Store.Get(ctx, s.table.ID(id.Name()))
		if core.IsCode(err, core.CodeNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		s.add(byName, stored)
	}
	return byName, nil
}

func (s source[T, V]) add(byName map[string]V, stored core.Resource) {
	record, err := s.table.decode(stored)
	if err != nil {
		return
	}

	record.Row = Row{ID: stored.ID, ETag: stored.ETag, stored: core.Resource{Tags: stored.Tags}}
	byName[stored.ID.Name()] = s.convert(record)
}
