package applier

import (
	"cmp"
	"context"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
)

// checkPlanned asks the plan check of the operation about the write of a Kubernetes object that a deployment or a stack declares. The
// objects of recipes are checked before their recipe runs.
func (it *Item) checkPlanned(ctx context.Context, res extension.Resource) error {
	b := it.r.applier.execution.PlanCheck()
	if b == plancheck.None || it.r.req.Kind != "" || !strings.EqualFold(it.Provider, ProviderKubernetes) {
		return nil
	}

	c := &change.Change{Affected: it.DescribePlanned()}
	return b.CheckWrite(c.Affected.Key(), func() (plancheck.Object, error) {
		res.Mode, res.UID = extension.WhatIf, ""
		s, err := it.Dest.Target.Preview(ctx, res)
		o := plancheck.Object{Name: c.Affected.ID, UID: s.Ref.UID, Missing: s.Ref.UID == ""}
		if err != nil || o.Missing || s.Properties == nil {
			return o, err
		}
		before := s.Before
		if before == nil {
			live, err := it.Dest.Target.Get(ctx, it.Reference())
			if o.Missing = core.IsCode(err, core.CodeNotFound); o.Missing {
				return o, nil
			} else if err != nil {
				return o, err
			}
			before, o.UID = live.Properties, cmp.Or(live.Ref.UID, o.UID)
		}
		annotation := func(key string) string { return core.StringAt(before, "metadata", "annotations", key) }
		if annotation(radapp.AnnotationRecovered) != "" && annotation(radapp.AnnotationOwner) == "" { // Radial has put it there for this run.
			return o, nil
		}
		c.Delta = diffObjects("", predictableFields(before, s.Metadata), predictableFields(s.Properties, s.Metadata))
		redactChange(ctx, c)
		o.Delta = c.Delta
		return o, nil
	})
}

// CompareResources lists the differences between two states of a control plane resource, as a preview does.
func CompareResources(before, after map[string]any) []arm.PropertyChange {
	return diffObjects("", writableFields(before), writableFields(after))
}
