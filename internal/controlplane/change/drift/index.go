package drift

import (
	"cmp"
	"context"
	"encoding/json"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/controlplane/model/driftpolicy"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// minListPause is the least time between two evaluations of one long poll.
const minListPause = 50 * time.Millisecond

// index holds what is known about every owner. The first use reads all of them, and each later one only those that have changed.
type index struct {
	// mu is held while the owners are used, because they are too many to copy for each change.
	mu extension.Mutex
	// owners is nil until the first use.
	owners *changefeed.Cache[ownersByKey]
}

type ownersByKey map[string]indexed

// indexed is an owner in the index. It is small, because most owners have nothing to report.
type indexed struct {
	id string
	// within holds the keys of its group, its application and its environments, and parent that of the resource whose recipe wrote it.
	within []string
	parent string
	// environment and mode determine the owner's drift mode. mode is the value of the owner's drift tag.
	environment, mode string
	// report is nil unless it lists drift or something that could not be checked. unchecked says why the owner is not checked at present, or
	// not wholly.
	report    *arm.DriftReport
	unchecked string
}

func (owners ownersByKey) put(r core.Resource) {
	state := baseline.StateOf(r)
	report := storedReport(r, state)
	e := indexed{
		id: report.ID, within: []string{r.ID.Scope().Key(), r.Application.Key()}, parent: strings.ToLower(r.Tags[resource.OwnerTag]),
		environment: report.Environment, mode: r.Tags[radapp.AnnotationDrift],
	}
	for _, environment := range deployment.EnvironmentsOf(r) {
		e.within = append(e.within, environment.Key())
	}
	if hasFindings(report) {
		e.report = new(report)
	} else if r.State != "" && !r.State.Terminal() {
		e.unchecked = isBusy
	} else if state.Unreachable {
		e.unchecked = "the credentials for some of its objects are not stored"
	}
	owners[r.ID.Key()] = e
}

// Question selects the content of an [arm.DriftList].
type Question struct {
	// Subject is an owner, an application, an environment or a group. It is zero for all owners.
	Subject core.ID
	// Unchecked adds the owners that are not checked on purpose or for the moment.
	Unchecked bool
	// Show returns a report as the caller may see it, or false to leave it out.
	Show func(core.ID, arm.DriftReport) (arm.DriftReport, bool)
	// Wait is how long the answer is delayed while it has the revision After.
	After string
	Wait  time.Duration
	// Stopping is closed to end the wait.
	Stopping <-chan struct{}
}

// List answers a question.
func (s *Service) List(ctx context.Context, q Question) (arm.DriftList, error) {
	waiting, cancel := context.WithTimeout(ctx, q.Wait)
	defer cancel()
	task.CancelOn(waiting, q.Stopping, cancel)
	for changes := s.o.Feed.SubscribeFromNow(); ; {
		began := time.Now()
		reports, err := s.reports(ctx, q)
		if err != nil {
			return arm.DriftList{}, err
		}
		list := arm.DriftList{Value: reports}
		h := fnv.New64a()
		_ = json.NewEncoder(h).Encode(list) // Wire types always encode.
		if list.Revision = strconv.FormatUint(h.Sum64(), 36); list.Revision != q.After {
			return list, nil
		}
		pause := max(4*time.Since(began), minListPause)
		if _, err := changes.Next(waiting); err != nil || core.Sleep(waiting, pause) != nil {
			return list, nil
		}
	}
}

// reports returns the present answer to a question.
func (s *Service) reports(ctx context.Context, q Question) ([]arm.DriftReport, error) {
	members, err := s.membersOf(ctx, q.Subject, func(e indexed) bool { return e.report != nil || q.Unchecked })
	reports, environments := []arm.DriftReport{}, map[string]json.RawMessage{"": nil}
	for _, e := range members {
		if _, known := environments[e.environment]; !known {
			id, _ := core.ParseID(e.environment) // The index has formatted it.
			environment, _, err := s.o.Store.Get(ctx, id)
			if err != nil && !core.IsCode(err, core.CodeNotFound) {
				return nil, err
			}
			environments[e.environment] = environment.Properties
		}
		report, ok := e.reportIn(environments[e.environment])
		if ok {
			id, _ := core.ParseID(e.id)
			if report, ok = q.Show(id, report); ok {
				reports = append(reports, report)
			}
		}
	}
	return reports, err
}

// reportIn returns the report of an owner, given the properties of its environment. It reports false if the report lists neither drift nor
// anything unchecked.
func (e indexed) reportIn(environment json.RawMessage) (arm.DriftReport, bool) {
	report := *cmp.Or(e.report, &arm.DriftReport{ID: e.id, Environment: e.environment})
	if report.Mode == "" {
		report.Mode = driftpolicy.Of(environment, map[string]string{radapp.AnnotationDrift: e.mode}).Mode
	}
	if e.report == nil && report.Mode == arm.DriftModeOff {
		report.Unchecked = []string{"its mode is off: radial drift check compares it nonetheless"}
	} else if e.unchecked != "" {
		report.Unchecked = []string{e.unchecked}
	}
	return report, hasFindings(report)
}

// membersOf brings the index up to date, and returns the wanted owners that a subject stands for, ordered by id. Those are the subject,
// what lies within it, the resources of a stack, and all that the recipes of any of them have written.
func (s *Service) membersOf(ctx context.Context, subject core.ID, wanted func(indexed) bool) (all []indexed, err error) {
	named, err := s.namedBy(ctx, subject)
	if err != nil {
		return nil, err
	}
	x := &s.index
	if err := x.mu.Lock(ctx); err != nil {
		return nil, err
	}
	defer x.mu.Unlock()

	if x.owners == nil {
		source := changefeed.Source[ownersByKey]{Concerns: changesResource, Load: s.loadOwners, Update: s.updateOwners}
		x.owners = changefeed.NewCache(s.o.Feed, source)
	}
	owners, err := x.owners.Get(context.WithoutCancel(ctx)) // A caller who gives up must not waste the work.
	if err != nil {
		return nil, err
	}

	subjectKey := subject.Key()
	for key, e := range owners {
		if !wanted(e) {
			continue
		}
		found := subject.IsZero()
		for depth := 0; !found && key != "" && depth <= resource.MaxRecipeDepth; depth++ {
			found, key = named[key] || slices.Contains(owners[key].within, subjectKey), owners[key].parent
		}
		if found {
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b indexed) int { return strings.Compare(strings.ToLower(a.id), strings.ToLower(b.id)) })
	return all, nil
}

// namedBy returns the key of a subject and, for a stack, those of its resources.
func (s *Service) namedBy(ctx context.Context, subject core.ID) (map[string]bool, error) {
	named := map[string]bool{subject.Key(): true}
	if !deployment.IsStack(subject) {
		return named, nil
	}
	outputs, err := s.o.Store.Outputs(ctx, subject)
	for _, o := range outputs {
		if o.Managed {
			named[s.canonical(o.ID).Key()] = true
		}
	}
	if core.IsCode(err, core.CodeNotFound) { // It was deleted during a long poll.
		err = nil
	}
	return named, err
}

func changesResource(c store.Change) bool { return c.Kind == store.ChangeState && c.ID.IsResource() }

func (s *Service) loadOwners(ctx context.Context) (ownersByKey, error) {
	owners := ownersByKey{}
	for _, name := range s.ownerTypes() {
		for r, err := range store.All(ctx, s.o.Store, store.Query{Type: name}) {
			if err != nil {
				return nil, err
			}
			owners.put(r)
		}
	}
	return owners, nil
}

func (s *Service) updateOwners(ctx context.Context, owners ownersByKey, changed []core.ID) (ownersByKey, error) {
	for _, id := range changed {
		if _, listed := owners[id.Key()]; !listed && !s.owns(id) {
			continue
		}

		r, _, err := s.o.Store.Get(ctx, id)
		switch {
		case core.IsCode(err, core.CodeNotFound):
			delete(owners, id.Key())
		case err != nil:
			return nil, err
		default:
			owners.put(r)
		}
	}
	return owners, nil
}

// awaitRepair returns the report of an owner when the repair in the given one has ended, or when ctx is done.
func (s *Service) awaitRepair(ctx context.Context, id core.ID, report arm.DriftReport) (arm.DriftReport, error) {
	if report.Repair == nil || report.Repair.State != arm.RepairRunning {
		return report, nil
	}
	_ = s.o.Feed.WaitOperation(ctx, report.Repair.Operation) // The report says whether it is still running.
	r, _, err := s.o.Store.Get(context.WithoutCancel(ctx), id)
	stored := storedReport(r, baseline.StateOf(r))
	stored.Mode = report.Mode
	return stored, err
}
