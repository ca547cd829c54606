package drift

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/runtime/task"
)

// probeTimeout limits the reads by which a write finds out whether its objects are intact.
const probeTimeout = 20 * time.Second

// Judge says what the write of a resource does if its recipe and its inputs are unchanged. It reads each object once, and compares only
// those that may differ. The other resources of a Terraform module count as they were last reported, because only a plan reads them.
func (s *Service) Judge(ctx context.Context, r core.Resource, outputs []core.Output) (baseline.Verdict, error) {
	if s.o.Resolver == nil {
		return baseline.Verdict{}, nil
	}
	ctx, _ = redact.With(ctx) // The secrets of the last run are not those of the next.
	return s.judge(ctx, r, outputs, false, 0)
}

func (s *Service) judge(ctx context.Context, r core.Resource, outputs []core.Output, forced bool, depth int) (baseline.Verdict, error) {
	o, err := s.ownerOf(ctx, r, outputs)
	if err != nil || o.state.Outdated != "" {
		return baseline.Verdict{Run: true}, err
	}
	forced = forced || depth == 0 && o.forced || o.policy.Force || o.policy.Mode == arm.DriftModeRepair
	v, holdsBack := s.judgeObjects(ctx, o, forced)
	for _, it := range o.items {
		if holdsBack || !it.isChild() || depth == resource.MaxRecipeDepth {
			continue
		}
		child, _, err := s.load(ctx, s.canonical(it.handle.Ref.ID))
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return v, err
		}
		if child == nil {
			continue
		}
		inner := baseline.Verdict{Run: true}
		if child.State == core.StateSucceeded {
			if inner, err = s.judge(ctx, child.Resource, child.outputs(), forced, depth+1); err != nil {
				return v, err
			}
		}
		v.Run, v.Warning = v.Run || inner.Run, cmp.Or(v.Warning, inner.Warning)
	}
	return v, context.Cause(ctx)
}

// outputs returns the inventory entries of the items.
func (o *owner) outputs() (all []core.Output) {
	for _, it := range o.items {
		all = append(all, it.Output)
	}
	return all
}

// judgeObjects is [Service.Judge] without the resources that a recipe writes. It also reports whether a run must not happen.
func (s *Service) judgeObjects(ctx context.Context, o *owner, forced bool) (v baseline.Verdict, holdsBack bool) {
	suspects, restored, err := (&inspection{Service: s, owner: o}).probe(ctx)
	if errors.Is(err, errRebuilt) || core.IsCode(err, extension.CodeWrongTarget) || errors.Is(err, extension.ErrClusterRemoved) {
		return baseline.Verdict{Run: true}, false // The last run says nothing about another cluster.
	}
	if err != nil {
		return baseline.Verdict{Warning: "it was not checked for drift: " + describeFailure(ctx, "its objects", err)}, false
	}
	if len(suspects) == 0 && !hasFindings(o.state.Report) {
		return v, false
	}
	limited, cancel := context.WithTimeout(ctx, CheckTimeout)
	defer cancel()
	in := s.inspect(limited, o, suspects)
	v.Run = restored // Its outputs may have changed, and its inventory must know the new object.
	if len(in.failures) > 0 {
		v.Warning = "it was not checked for drift: " + in.failures[0]
	}
	for _, f := range in.findings {
		text := "it has drifted: " + summarize(arm.DriftReport{Objects: []arm.DriftedObject{f.DriftedObject}})
		isScaled := len(f.Fields) == 1 && strings.HasSuffix(f.Fields[0].Path, "/replicas")
		switch {
		case in.module && f.Unrepairable != "", f.HoldsData && f.Unrepairable != deployAgain:
			return baseline.Verdict{Warning: text + "; " + obstacle(f, false)}, true
		case isScaled && !forced, f.Unrepairable == cannotCompare:
			v.Warning = text
		default:
			v.Run = true
		}
	}
	return v, false
}

// probe returns the keys of the items that may differ from what was applied. It also reports whether somebody has put a copy in the
// place of an object.
func (in *inspection) probe(ctx context.Context) (suspects map[string]bool, restored bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	suspects = map[string]bool{}
	reads, ctx := task.WithLimit(ctx, parallelReads)
	for _, it := range in.owner.items {
		if !it.watchable() && !it.planned {
			suspects[it.ID.Key()] = true
		}
	}
	for _, it := range slices.DeleteFunc(slices.Clone(in.owner.items), func(it item) bool { return !it.watchable() }) {
		reads.Go(func() error {
			live, err := in.readAsServer(ctx, it)
			if err == nil {
				err = checkNotRebuilt(ctx, live)
			}
			in.mu.Lock()
			defer in.mu.Unlock()
			if err == nil && (!live.Exists() || !it.expectation().isMet(live.Observation())) {
				suspects[it.ID.Key()], restored = true, restored || live.IsOwn() && live.Observation().UID != it.handle.Ref.UID && !it.planned
			}
			return err
		})
	}
	err := reads.Wait()
	return suspects, restored, err
}

// errRebuilt ends the probe of objects whose cluster was replaced by another.
var errRebuilt = errors.New("the cluster was rebuilt")

func checkNotRebuilt(ctx context.Context, live kubernetes.Live) error {
	rebuilt, err := live.IsInRebuiltCluster(ctx)
	if rebuilt {
		return errRebuilt
	}
	return err
}
