package manifest

import (
	"bytes"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// CheckEnums refuses enum values of the wrong type in the schemas that m adds to
// old or changes. m must be the result of [Parse], or of [Revise] with old, which may be nil.
func (m *Manifest) CheckEnums(old *Manifest) error {
	for _, name := range slices.Sorted(maps.Keys(m.Types)) {
		var before map[string]*APIVersion
		if old != nil && old.Types[name] != nil {
			before = old.Types[name].APIVersions
		}
		versions := m.Types[name].APIVersions
		for _, v := range slices.Sorted(maps.Keys(versions)) {
			if before[v] != nil && bytes.Equal(before[v].Schema, versions[v].Schema) {
				continue
			}
			if err := versions[v].enumError; err != nil {
				return core.Errorf(core.CodeInvalidContent, "the schema of %s/%s@%s is not valid and nothing was changed: %w",
					m.Namespace, name, v, err).WithDetails(core.AsError(err).Details...)
			}
		}
	}
	return nil
}
