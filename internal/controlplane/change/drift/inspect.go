package drift

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store/seal"
)

// parallelReads limits the objects that one check compares at a time.
const parallelReads = 8

// finding is a drifted object.
type finding struct {
	arm.DriftedObject
	// repair restores the object. It is nil if the object is unrepairable, or belongs to a Terraform module.
	repair repairFunc
	// external is set for a resource of Azure or of a third-party extension.
	external *item
	// release, if set, lets the next run restore an unrepairable object without a conflict.
	release func(context.Context) error
}

type repairFunc func(context.Context, *worker.Inventory) error

// inspection is the state of one comparison of an owner.
type inspection struct {
	*Service
	owner *owner
	// record is nil if it is not known what was applied. derived is true if it comes from a preview of the recipe.
	record  *baseline.Record
	derived bool
	access  baseline.Access
	cache   extension.RunCache

	mu       sync.Mutex
	findings []finding
	// omitted counts the objects that the last report left out, if none can be compared now.
	omitted int
	// failures say what could not be compared this time, and skipped what never can.
	failures, skipped []string
	// module is true if the findings come from the plan of a Terraform module, and restored if that plan changes no resource.
	module, restored bool
	// deleted is the next value of [baseline.State].Deleted. It stays as it was if the module cannot be compared.
	deleted map[string]baseline.Deletion
	// scaled is the next value of [baseline.State].Scaled.
	scaled []string
	// replaced is what the repair has recreated.
	replaced replacements
}

// inspect compares the objects of an owner that only selects or that its report lists. With a nil selection it compares all.
func (s *Service) inspect(ctx context.Context, o *owner, only map[string]bool) *inspection {
	in := &inspection{Service: s, owner: o, deleted: o.state.Deleted, scaled: slices.Clone(o.state.Scaled)}
	last := o.state.Report
	items := slices.DeleteFunc(slices.Clone(o.items), func(it item) bool {
		return only != nil && !only[it.ID.Key()] && last.Omitted == 0 && len(last.Unchecked) == 0 && !lists(last, it)
	})
	var err error
	switch {
	case s.o.Resolver == nil:
	case slices.ContainsFunc(o.items, func(it item) bool { return it.planned }):
		err = in.inspectModule(ctx)
	case len(items) > 0:
		if err = in.open(ctx, slices.ContainsFunc(items, item.isObject)); err == nil {
			in.inspectItems(ctx, items)
		}
	}
	if err != nil {
		in.failures = append(in.failures, describeFailure(ctx, "its objects", err))
		for _, object := range last.Objects {
			in.findings = append(in.findings, unconfirmed(object))
		}
		in.omitted = last.Omitted
	}
	slices.Sort(in.failures)
	slices.Sort(in.skipped)
	return in
}

func lists(report arm.DriftReport, it item) bool {
	return slices.ContainsFunc(report.Objects, func(o arm.DriftedObject) bool { return o.ID == it.publicID() })
}

// unconfirmed returns the finding for an object that had drifted and cannot be compared now.
func unconfirmed(o arm.DriftedObject) finding {
	o.Unrepairable = cannotCompare
	return finding{DriftedObject: o}
}

func describeFailure(ctx context.Context, what string, err error) string {
	return core.Truncate(redact.Text(ctx, fmt.Sprintf("%s: %v", what, err)), maxReason)
}

// open loads what was applied, and obtains the authority to look at it.
func (in *inspection) open(ctx context.Context, hasObjects bool) (err error) {
	o := in.owner
	if in.record, err = baseline.Load(ctx, seal.Attachments{Sealer: in.o.Sealer, Store: in.o.Store, Resource: o.ID}, o.state); err != nil {
		return err
	}
	if in.record == nil && hasObjects && !deployment.IsStack(o.ID) {
		in.derive(ctx)
	}
	if in.record == nil {
		in.skipped = append(in.skipped, "changed fields: an earlier version applied the objects, so the next run must record them")
	}
	switch {
	case deployment.IsStack(o.ID):
		in.access, err = in.o.Stacks.Reach(o.Resource, in.record)
	case in.record == nil: // The server itself only looks whether its inventory exists.
		in.access.Resolver = extension.WithGuard(in.o.Resolver, recipe.InventoryGuard)
	default:
		in.access, err = in.o.Resources.Reach(ctx, o.Resource, in.record.Authority, in.o.Resolver)
	}
	return err
}

// derive takes the record of a resource that has none from previews of its recipe, if they repeat the last run. Objects that differ
// between two previews have generated values, so it remains unknown how they were applied.
func (in *inspection) derive(ctx context.Context) {
	var records [2]*baseline.Record
	for i := range records {
		var applied baseline.Collector
		_, authority, err := preview.ReadOnly(in.o.Resources).PreviewLastRun(ctx, in.owner.Resource, time.Time{}, applied.Add)
		if err != nil {
			if !errors.Is(err, recipe.ErrOutdated) && !errors.Is(err, recipe.ErrNoPreview) {
				in.failures = append(in.failures, describeFailure(ctx, "changed fields", err))
			}
			return
		}
		records[i] = applied.Record(ctx, false)
		records[i].Authority = authority
	}
	for key, o := range records[0].Objects {
		if !reflect.DeepEqual(o.Properties, records[1].Objects[key].Properties) {
			records[0].Objects[key] = baseline.Object{}
		}
	}
	in.record, in.derived = records[0], true
}

func (in *inspection) inspectItems(ctx context.Context, items []item) {
	found, failed := make([]*finding, len(items)), make([]bool, len(items))
	group, _ := task.WithLimit(ctx, parallelReads)
	for i, it := range items {
		var applied baseline.Object
		if in.record != nil {
			var ok bool
			if applied, ok = in.record.Objects[it.ID.Key()]; !ok && !in.derived {
				continue // The entry is not part of the template, as the policy of a stack's deny settings.
			}
		}
		group.Go(func() error {
			err := task.Catch(func() (err error) {
				found[i], err = in.inspectItem(ctx, it, applied)
				return err
			})
			if failed[i] = err != nil; failed[i] {
				in.note(&in.failures, describeFailure(ctx, title(it.describe("")), err))
				if j := slices.IndexFunc(in.owner.state.Report.Objects, func(o arm.DriftedObject) bool { return o.ID == it.publicID() }); j >= 0 {
					found[i] = new(unconfirmed(in.owner.state.Report.Objects[j]))
				}
			}
			return nil
		})
	}
	_ = group.Wait() // Each comparison has noted its own error.
	blockChildren(items, found, failed)
	for _, f := range found {
		if f != nil {
			in.findings = append(in.findings, *f)
		}
	}
}

func (in *inspection) note(list *[]string, text string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	*list = append(*list, text)
}

// wasScaled reports whether an earlier check has seen that an autoscaler scales an object.
func (in *inspection) wasScaled(it item) bool {
	return slices.Contains(in.owner.state.Scaled, it.ID.Key())
}

// noteScaled remembers whether an autoscaler was the last to set the replicas of an object.
func (in *inspection) noteScaled(ctx context.Context, it item, live kubernetes.Live) error {
	scaled, err := live.IsScaled(ctx, in.wasScaled(it))
	if err != nil {
		return err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if i, found := slices.BinarySearch(in.scaled, it.ID.Key()); scaled && !found {
		in.scaled = slices.Insert(in.scaled, i, it.ID.Key())
	} else if found && !scaled {
		in.scaled = slices.Delete(in.scaled, i, i+1)
	}
	return nil
}

func (in *inspection) skip(it item, why string) {
	in.note(&in.skipped, title(it.describe(""))+": "+why)
}

// inspectItem returns the drift of one item, or nil if it has none.
func (in *inspection) inspectItem(ctx context.Context, it item, applied baseline.Object) (*finding, error) {
	switch {
	case in.owner.policy.Ignores(it.target(), ""):
		return nil, nil
	case applied.NeedsCredentials, it.handle.Scope.Fingerprint != "":
		in.skip(it, "its credentials are not stored")
		return nil, nil
	case it.isChild():
		return in.inspectChild(ctx, it, applied)
	case it.isObject():
		return in.inspectObject(ctx, it, applied)
	case applied.Properties == nil && (in.record == nil || in.derived):
		in.skip(it, "it is not known what was applied")
		return nil, nil
	}
	return in.inspectExternal(ctx, it, applied)
}

// ignoring returns the test for the differences of an item that are no drift.
func (in *inspection) ignoring(it item) func(extension.Difference) bool {
	return func(d extension.Difference) bool {
		return in.owner.policy.Ignores(it.target(), d.Path) || in.owner.failed && d.Manager == "" // The failed run may have removed it.
	}
}
