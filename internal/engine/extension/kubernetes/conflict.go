package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/extension"
)

const replicasPointer = "/spec/replicas"

var replicasPath = fieldpath.MakePathOrDie("spec", "replicas")

// contest is what is known about a field that a write would change, and that another manager has.
type contest struct {
	manager manager
	// shared reports that Radial manages the field too.
	shared bool
	// undone is true if the live value is one that Radial has applied before. redeclared is true if the declared value is such a value.
	undone, redeclared bool
	// replicas marks the number of replicas. autoscaled reports that a program decides it, and deletesData that the declared one
	// would delete claims.
	replicas, autoscaled, deletesData bool
	// stopped reports that there are no replicas, and that the write must not start any.
	stopped bool
	// rewritten reports that a platform completes the field; see [rewritesSelector].
	rewritten bool
	ignored   bool
	// forced reports that the write may take the changes of others.
	forced bool
}

// outcome says who gets a contested field. If several managers have it, the greatest outcome counts.
type outcome int

const (
	take outcome = iota
	refuse
	leave
	// leaveAndWarn leaves a field although the user would expect the declared value.
	leaveAndWarn
)

// decide is the one rule for contested fields.
func (c contest) decide() outcome {
	m := c.manager
	switch {
	case m.name == fieldManager, m.name == proxyManager: // An earlier recipe of the same owner has set it.
		return take
	case (c.autoscaled || c.stopped || c.rewritten) && c.redeclared:
		return leave
	case c.autoscaled, c.stopped:
		return leaveAndWarn
	case c.rewritten:
		return take // The platform completes the new value again.
	case c.undone && !m.isRadial() && (m.isManual() || !c.shared): // A program that applies the same value has asked to keep it.
		return take
	case c.ignored && c.redeclared:
		return leave
	case c.ignored, c.replicas && c.redeclared && (!c.forced || c.deletesData):
		return leaveAndWarn
	case c.forced:
		return take
	}
	return refuse
}

// contestOf gathers the facts about a field of another manager.
func (w *overwrite) contestOf(ctx context.Context, m manager, path fieldpath.Path) (c contest, err error) {
	actual, pointer := locate(w.live.Object, path)
	declared, _ := locate(w.declared, path)
	c = contest{
		manager: m, shared: w.own.Has(path), undone: w.wasApplied(ctx, path, actual), redeclared: w.wasApplied(ctx, path, declared),
		replicas: pointer == replicasPointer, rewritten: rewritesSelector(w.live, m, pointer, declared, actual),
		ignored: w.ignores(pointer), forced: w.isForced(),
	}
	if c.replicas {
		c.stopped = w.keepsStopped()
		c.deletesData = len(dataloss.Consequences(w.id, w.live.Object, w.declared, nil)) > 0
		c.autoscaled, err = w.t.isAutoscaled(ctx, w.live, slices.Contains(w.a.conflicts.Scaled, w.id.Key()))
	}
	return c, err
}

func (w *overwrite) isForced() bool { return w.a.conflicts.Force || w.a.conflicts.Repair && !w.a.guest }

func (w *overwrite) ignores(pointer string) bool {
	return w.a.conflicts.Ignored != nil && w.a.conflicts.Ignored(w.id, pointer)
}

// wasApplied reports whether Radial has last declared a value for a field.
func (w *overwrite) wasApplied(ctx context.Context, path fieldpath.Path, v any) bool {
	return w.lastApplied != "" && hasFingerprint(w.lastApplied, w.a.fingerprint(ctx, path, v))
}

// settleConflicts decides about the fields for which the cluster has refused an apply. It fails unless all can be taken or left.
func (w *overwrite) settleConflicts(ctx context.Context, refusal error) error {
	causes := conflictsIn(refusal)
	contested, outcomes := map[string]fieldpath.Path{}, map[string]outcome{}
	for _, cause := range causes {
		contested[cause.Field] = nil
	}
	var warned []fieldConflict
	for _, m := range w.others {
		for _, path := range pathsOf(m.fields()) {
			name := path.String()
			if _, listed := contested[name]; !listed {
				continue
			}
			c, err := w.contestOf(ctx, m, path)
			if err != nil {
				return err
			}
			contested[name], outcomes[name] = path, max(outcomes[name], c.decide())
			if c.decide() == leaveAndWarn {
				warned = append(warned, fieldConflict{name, m})
			}
		}
	}
	var refused []fieldConflict
	for _, cause := range causes {
		switch path := contested[cause.Field]; {
		case path == nil: // The object has changed since it was read.
			return errStale
		case outcomes[cause.Field] == refuse:
			i := slices.IndexFunc(w.others, func(m manager) bool {
				return m.fields().Has(path) && strings.Contains(cause.Message, fmt.Sprintf("%q", m.name))
			})
			refused = append(refused, fieldConflict{cause.Field, w.others[max(i, 0)]})
		case outcomes[cause.Field] != take:
			w.leave(ctx, path)
		}
	}
	for _, c := range warned {
		w.warn(c)
	}
	return w.conflictError(refused)
}

// conflictsIn returns the conflicts with other field managers that an error lists.
func conflictsIn(err error) []metav1.StatusCause {
	var response apierrors.APIStatus
	if !apierrors.IsConflict(err) || !errors.As(err, &response) || response.Status().Details == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(response.Status().Details.Causes), func(cause metav1.StatusCause) bool {
		return cause.Type != metav1.CauseTypeFieldManagerConflict
	})
}

// isFieldConflict reports whether err is a conflict with another field manager.
func isFieldConflict(err error) bool { return len(conflictsIn(err)) > 0 }

// fieldConflict names a field and the manager that has changed it.
type fieldConflict struct {
	field   string
	manager manager
}

// maxNamedConflicts limits the fields in one message, whose end says what to do.
const maxNamedConflicts = 5

// conflictError returns the error for the fields that a write may not take, or nil if there are none.
func (w *overwrite) conflictError(refused []fieldConflict) error {
	if len(refused) == 0 {
		return nil
	}
	var parts []string
	for _, c := range refused[:min(len(refused), maxNamedConflicts)] {
		parts = append(parts, fmt.Sprintf("field %s: conflict with %q", c.field, c.manager.name))
	}
	if more := len(refused) - len(parts); more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	err := core.Errorf(core.CodeConflict, "another client has changed %s in cluster %q: %s. To overwrite that, deploy again with "+
		"--force-conflicts (in the API, ?forceConflicts=true; on a Recipe or a DeploymentTemplate, the annotation %s=true)",
		w.a.description, w.t.c.name, strings.Join(parts, "; "), radapp.AnnotationForceConflicts)
	err.Info = append(err.Info, core.ErrorInfo{Type: extension.InfoFieldConflict, Info: map[string]any{}})
	return err
}

// rewritesSelector reports whether a platform has set a selector of a webhook, as AKS does to exempt its own namespaces. Of the
// programs that are not known to do so, that counts only if they have kept the declared requirements.
func rewritesSelector(o *unstructured.Unstructured, m manager, pointer string, declared, actual any) bool {
	steps := strings.Split(pointer, "/")
	if o.GroupVersionKind().Group != "admissionregistration.k8s.io" || len(steps) != 4 || steps[1] != "webhooks" ||
		steps[3] != "namespaceSelector" && steps[3] != "objectSelector" || m.name == "" || m.isKubectl() {
		return false
	}
	return m.name == "admissionsenforcer" || includes(actual, declared)
}

// includes reports whether a value has all the fields and list items of another.
func includes(whole, part any) bool {
	switch part := part.(type) {
	case map[string]any:
		fields, _ := whole.(map[string]any)
		for name, v := range part {
			if !includes(fields[name], v) {
				return false
			}
		}
		return true
	case []any:
		items, _ := whole.([]any)
		return !slices.ContainsFunc(part, func(v any) bool {
			return !slices.ContainsFunc(items, func(item any) bool { return sameValue(item, v) })
		})
	}
	return sameValue(whole, part)
}
