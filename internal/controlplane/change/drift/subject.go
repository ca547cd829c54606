package drift

import (
	"cmp"
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
)

const (
	// parallelMembers limits the members that one request checks at a time.
	parallelMembers = 4
	// maxMergedObjects limits the objects in the report of a subject with members.
	maxMergedObjects = 200
)

// Requester is the caller of [Service.CheckAll].
type Requester struct {
	// Check is [Service.Check], in this process or in one with workers. Only it is called concurrently.
	Check func(context.Context, Request) (arm.DriftReport, error)
	// MayOperate reports whether the caller may have an owner checked, and Show is as in [Question].
	MayOperate func(core.ID) bool
	Show       func(core.ID, arm.DriftReport) (arm.DriftReport, bool)
}

// CheckAll checks or repairs a subject with its members, and returns one report. A subject is an owner, an application, an environment
// or a group. It waits for the repairs that it has asked for, at most for a minute after the last check.
func (s *Service) CheckAll(ctx context.Context, q Request, by Requester) (report arm.DriftReport, err error) {
	if err := s.checkBoundary(ctx, q.ID, by); err != nil {
		return report, err
	}

	report.ID = q.ID.String()
	if q.ID.IsResource() && !core.IsApplication(q.ID.Type()) && !core.IsEnvironment(q.ID.Type()) {
		// The subject comes first, because the objects of its members may need its own.
		if report, err = by.Check(ctx, q); err == nil {
			report, err = s.finish(ctx, q, by, report)
		}
		if err != nil {
			return report, err
		}
	}
	members, err := s.membersOf(ctx, q.ID, func(e indexed) bool { return e.id != report.ID })
	if err != nil || len(members) == 0 {
		return report, err
	}
	reports, requests := make([]arm.DriftReport, len(members)), make([]Request, len(members))
	checks, _ := task.WithLimit(ctx, parallelMembers)
	for i, e := range members {
		requests[i] = q
		requests[i].ID, _ = core.ParseID(e.id) // The index has formatted it.
		var allowed bool
		if reports[i], allowed = s.admit(q.ID, requests[i], by); allowed {
			checks.Go(func() error {
				reports[i] = s.checkMember(ctx, requests[i], by)
				return ctx.Err()
			})
		}
	}
	if err := checks.Wait(); err != nil {
		return report, err
	}
	waiting, cancel := context.WithTimeout(ctx, repairWait)
	defer cancel()
	for i := range members {
		if reports[i], err = s.finish(waiting, requests[i], by, reports[i]); err != nil && !core.IsCode(err, core.CodeNotFound) {
			return report, err
		}
	}
	return merge(report, reports), nil
}

// admit reports whether the caller may have a member checked, and otherwise returns its report. A member that the caller may not read
// is mentioned only if its subject lists it anyway.
func (s *Service) admit(subject core.ID, q Request, by Requester) (arm.DriftReport, bool) {
	report, visible := by.Show(q.ID, arm.DriftReport{ID: q.ID.String()})
	switch {
	case !visible && s.owns(subject):
		return q.unchecked(arm.DriftReport{}, "you may not read one of its resources", s.o.Now()), false
	case visible && !by.MayOperate(q.ID):
		return q.unchecked(report, "you may not change it: radial drift shows its last report", s.o.Now()), false
	}
	return report, visible
}

// checkMember checks one member, whose failure does not concern the others.
func (s *Service) checkMember(ctx context.Context, q Request, by Requester) arm.DriftReport {
	report, err := by.Check(ctx, q)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return q.unchecked(arm.DriftReport{ID: q.ID.String()}, core.Truncate(err.Error(), maxReason), s.o.Now())
	}
	return report
}

// finish waits for the repair that a request has started, and returns the report as its caller may see it.
func (s *Service) finish(ctx context.Context, q Request, by Requester, report arm.DriftReport) (_ arm.DriftReport, err error) {
	if q.Repair {
		waiting, cancel := context.WithTimeout(ctx, repairWait)
		defer cancel()
		report, err = s.awaitRepair(waiting, q.ID, report)
	}
	if len(report.Objects) > 0 {
		report, _ = by.Show(q.ID, report)
	}
	return report, err
}

// repairStates lists the states of repairs by rising precedence. A merged report has the highest state of its members.
var repairStates = []string{arm.RepairRepaired, arm.RepairIncomplete, arm.RepairStopped, arm.RepairRunning}

// merge adds the reports of its members to that of a subject.
func merge(all arm.DriftReport, members []arm.DriftReport) arm.DriftReport {
	all.Objects, all.Unchecked = slices.Clone(all.Objects), slices.Clone(all.Unchecked)
	for _, r := range members {
		name := ""
		if id, err := core.ParseID(r.ID); err == nil {
			name = id.Type() + "/" + id.Name() + ": "
		}
		for _, o := range r.Objects {
			o.Member = r.ID
			all.Objects = append(all.Objects, o)
		}
		for _, note := range r.Unchecked {
			all.Unchecked = append(all.Unchecked, name+note)
		}
		if all.Omitted += r.Omitted; !r.Detected.IsZero() && (all.Detected.IsZero() || r.Detected.Before(all.Detected)) {
			all.Detected = r.Detected
		}
		state := cmp.Or(all.Repair, &arm.DriftRepair{}).State
		if r.Repair != nil && slices.Index(repairStates, r.Repair.State) > slices.Index(repairStates, state) {
			all.Repair = r.Repair
		}
	}
	listed := min(len(all.Objects), maxMergedObjects)
	all.Objects, all.Omitted, all.Unchecked = all.Objects[:listed], all.Omitted+len(all.Objects)-listed, firstOf(all.Unchecked)
	if listed > 0 {
		all.Summary = summarize(all)
	}
	return all
}

// checkBoundary refuses a subject that reaches beyond the environment of the request. Even a check may lead to a repair.
func (s *Service) checkBoundary(ctx context.Context, subject core.ID, by Requester) error {
	b := boundary.From(ctx)
	if b.IsZero() {
		return nil
	}

	members, err := s.membersOf(ctx, subject, func(indexed) bool { return true })
	if err != nil {
		return err
	}
	ids := []core.ID{subject}
	for _, e := range members {
		if id, err := core.ParseID(e.id); err == nil && by.MayOperate(id) {
			ids = append(ids, id)
		}
	}
	b.Journal = subject
	return b.CheckStored(ctx, s.o.Store, ids...)
}
