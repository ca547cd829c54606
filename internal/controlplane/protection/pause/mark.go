package pause

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/google/uuid"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/records"
)

// markTimeout limits a read or a write of the cluster's mark.
const markTimeout = 5 * time.Second

var markResource = radapp.GroupVersion.WithResource("storemarks")

// mark identifies a store and says how far it has come. The zero value means that there is none.
type mark struct {
	Store string `json:"store"`
	// Generation is 1 until the cluster has had a mark.
	Generation int64 `json:"generation"`
}

func newMark() mark { return mark{Store: uuid.NewString(), Generation: 1} }

// covers reports whether other is this mark or an earlier one of the same store.
func (m mark) covers(other mark) bool {
	return m.Store == other.Store && m.Generation >= other.Generation
}

// state is the store's record.
type state struct {
	Mark mark `json:"mark"`
	// Reason and Since are set during a pause.
	Reason string    `json:"reason,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	// Accepted is the mark that the cluster had at the time Resumed, when the last pause ended.
	Accepted mark      `json:"accepted,omitzero"`
	Resumed  time.Time `json:"resumed,omitzero"`
}

func (s state) message() string {
	switch s.Reason {
	case arm.PauseOlderStore:
		return "Radial is paused, because its database is older than the cluster"
	case arm.PauseMarkMissing:
		return "Radial is paused, because its cluster has lost the StoreMark, and its database may be older than the member clusters"
	}
	return "Radial is paused, because its database is not the one with which the cluster was last changed"
}

// clusterMark is the mark of a cluster as it was read.
type clusterMark struct {
	mark
	cluster dynamic.Interface
	// object is nil if the cluster has no mark.
	object *unstructured.Unstructured
}

// clusterError is a failed request to the cluster. compared means that the marks were compared before it.
type clusterError struct {
	error
	compared bool
}

// readRecord returns the store's record, or a new one without a mark.
func (s *Service) readRecord(ctx context.Context) (records.Record[state], error) {
	stored, err := s.table.Get(ctx, recordName)
	if core.IsCode(err, core.CodeNotFound) {
		owner := store.RecordOwner{Resource: armhttp.LocalPlane, Time: s.o.Now().UTC()}
		return records.Record[state]{Row: s.table.NewRow(recordName, owner)}, nil
	}
	return stored, err
}

func (s *Service) readMark(ctx context.Context) (found clusterMark, err error) {
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	if found.cluster, err = s.o.Connect(ctx, s.o.Cluster); err != nil {
		return found, &clusterError{error: err}
	}

	object, err := found.cluster.Resource(markResource).Get(ctx, s.o.Mark, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return found, nil
	} else if err != nil {
		return found, &clusterError{error: fmt.Errorf("cannot read the StoreMark %s: %w", s.o.Mark, err)}
	}
	found.object = object
	found.Store = core.StringAt(object.Object, "spec", "store")
	found.Generation, _, _ = unstructured.NestedInt64(object.Object, "spec", "generation") // The CRD requires it.
	return found, nil
}

// writeMark replaces the mark that was found. It fails with [store.CodeChanged] if another replica has done so first.
func (s *Service) writeMark(ctx context.Context, found clusterMark, next mark) (err error) {
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	marks, spec := found.cluster.Resource(markResource), map[string]any{"store": next.Store, "generation": next.Generation}
	if found.object == nil {
		object := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
		object.SetGroupVersionKind(radapp.GroupVersion.WithKind("StoreMark"))
		object.SetName(s.o.Mark)
		_, err = marks.Create(ctx, object, metav1.CreateOptions{})
	} else {
		found.object.Object["spec"] = spec
		_, err = marks.Update(ctx, found.object, metav1.UpdateOptions{})
	}

	switch {
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err):
		return core.Errorf(store.CodeChanged, "the StoreMark %s has changed", s.o.Mark)
	case err != nil:
		return &clusterError{error: fmt.Errorf("cannot write the StoreMark %s: %w", s.o.Mark, err), compared: true}
	}
	s.written.Store(&next)
	return nil
}

// sync compares the marks. It then stores a pause, or gives the cluster the store's mark, with the next generation if advance is set.
// It returns a failure of the cluster apart from other errors.
func (s *Service) sync(ctx context.Context, advance bool) (*clusterError, error) {
	err := store.Retry(ctx, "store mark", s.table.ID(recordName), func() error { return s.syncOnce(ctx, advance) })
	failure, inCluster := errors.AsType[*clusterError](err)
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil && !inCluster:
		return nil, core.Errorf(core.CodeUnavailable, "cannot compare Radial's database with the cluster: %w", err)
	}
	s.markError.Store(failure)
	return failure, nil
}

func (s *Service) syncOnce(ctx context.Context, advance bool) error {
	stored, err := s.readRecord(ctx)
	if err != nil || stored.Summary.Reason != "" {
		return err
	}
	found, err := s.readMark(ctx)
	if err != nil {
		return err
	}

	next := stored.Summary
	switch next.Reason, err = s.reasonToPause(ctx, next, found); {
	case err != nil:
		return err
	case next.Reason != "":
		next.Since = s.o.Now().UTC()
	case next.Mark.Store == "":
		next.Mark = newMark()
	case advance && found.object != nil:
		next.Mark.Generation++
	}

	// If another replica has advanced both marks between the two reads, this write fails, and no pause is stored.
	if next != stored.Summary {
		if _, err := s.table.Put(admission.WithoutQuota(ctx), stored.Row, next); err != nil {
			return err
		}
	}
	if next.Reason != "" || next.Mark == found.mark {
		return nil
	}
	return s.writeMark(ctx, found, next.Mark)
}

// reasonToPause returns "" if the store knows all that the cluster shows.
func (s *Service) reasonToPause(ctx context.Context, stored state, found clusterMark) (string, error) {
	switch {
	case found.object == nil:
		return s.reasonWithoutMark(ctx, stored, found.cluster)
	case stored.Mark.covers(found.mark), stored.Accepted.covers(found.mark):
		return "", nil
	case stored.Mark.Store == found.Store:
		return arm.PauseOlderStore, nil
	}
	return arm.PauseOtherStore, nil
}

// reasonWithoutMark judges a cluster that is new, was rebuilt, or has only known the releases up to 0.4.0.
func (s *Service) reasonWithoutMark(ctx context.Context, stored state, cluster dynamic.Interface) (string, error) {
	if stored.Mark.Generation > 1 { // Members outlive a rebuilt cluster, and have no marks of their own.
		if hasMembers, err := s.hasAny(ctx, auth.TypeCluster); hasMembers || err != nil {
			return arm.PauseMarkMissing, err
		}
	}
	if used, err := s.hasAny(ctx, store.TypeGroup); used || stored.Mark.Store != "" || err != nil {
		return "", err
	}

	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	reason := ""
	err := eachObject(ctx, cluster.Resource(recipeResource), "", func(recipe *unstructured.Unstructured) {
		if isProvisioned(recipe) {
			reason = arm.PauseOtherStore
		}
	})
	if reason == "" && err != nil {
		return "", &clusterError{error: fmt.Errorf("cannot list the Recipes: %w", err)}
	}
	return reason, nil
}

func (s *Service) hasAny(ctx context.Context, resourceType string) (bool, error) {
	page, err := s.o.Store.List(ctx, store.Query{Type: resourceType, Limit: 1, Fields: store.OnlyID})
	return len(page.Resources) > 0, err
}

// EarlierStore reports whether the cluster shows that another store, or a later state of this one, has changed it. That stays true after
// the pause. It writes nothing, and fails if the cluster cannot be read.
func (s *Service) EarlierStore(ctx context.Context) (bool, error) {
	if s.o.Mark == "" {
		return false, nil
	}
	found, err := s.readMark(ctx) // It comes first, so that another replica cannot put it ahead of the record.
	if err != nil {
		return false, err
	}
	stored, err := s.readRecord(ctx)
	if err != nil {
		return false, err
	}

	reason, err := s.reasonToPause(ctx, stored.Summary, found)
	return reason != "" || stored.Summary.Reason != "" || !stored.Summary.Resumed.IsZero(), err
}

// endPause accepts the cluster's mark. The store gets a new id, so that the store which it replaces pauses if it ever returns.
func (s *Service) endPause(ctx context.Context) error {
	return store.Retry(ctx, "store mark", s.table.ID(recordName), func() error {
		stored, err := s.readRecord(ctx)
		if err != nil || stored.Summary.Reason == "" {
			return err
		}
		found, err := s.readMark(ctx)
		if err != nil {
			return core.Errorf(core.CodeConflict, "Radial stays paused until it can read its cluster: %w", err)
		}

		_, err = s.table.Put(admission.WithoutQuota(ctx), stored.Row, state{Mark: newMark(), Accepted: found.mark, Resumed: s.o.Now().UTC()})
		return err
	})
}

// NoteRunningEntries sets [radapp.AnnotationRunningEntries] on the mark, if there is one.
func (s *Service) NoteRunningEntries(ctx context.Context, count int) error {
	if s.o.Mark == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()

	cluster, err := s.o.Connect(ctx, s.o.Cluster)
	if err != nil {
		return err
	}
	object, err := cluster.Resource(markResource).Get(ctx, s.o.Mark, metav1.GetOptions{})
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		return nil
	} else if err != nil {
		return err
	}

	text := strconv.Itoa(count)
	if cmp.Or(object.GetAnnotations()[radapp.AnnotationRunningEntries], "0") != text {
		object.SetAnnotations(labels.Merge(object.GetAnnotations(), labels.Set{radapp.AnnotationRunningEntries: text}))
		_, err = cluster.Resource(markResource).Update(ctx, object, metav1.UpdateOptions{})
	}
	return err
}
