package resource

import (
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Redacted implements [extension.ResourceAPI]. It authorizes nothing, because its caller has just read or written the resource.
func (a *API) Redacted(ctx context.Context, id core.ID) ([]string, error) {
	r, _, err := a.provider.Store.Get(ctx, a.provider.CanonicalID(id))
	if core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	props, err := jsonvalue.Decode(r.Properties)
	if err != nil {
		return nil, err
	}
	status, err := ReadStatus(r)
	if err != nil {
		return nil, err
	}

	tv := a.provider.StoredVersion(r, nil)
	shown := jsonvalue.Clone(props)
	RedactProperties(shown, tv)
	pointers := extension.RedactedPointers(shown, props)

	_, sensitive := SplitSensitive(status.ComputedValues, tv)
	returned := slices.AppendSeq(slices.Collect(maps.Keys(sensitive)), maps.Keys(r.Secrets))
	slices.Sort(returned)
	for _, name := range slices.DeleteFunc(returned, IsInternalSecret) {
		pointers = append(pointers, "/"+core.EscapePointer(name))
		if tv != nil && tv.Schema != nil && tv.Schema.Declares(recipe.SecretsProperty) {
			pointers = append(pointers, "/"+recipe.SecretsProperty+"/"+core.EscapePointer(name))
		}
	}
	return pointers, nil
}
