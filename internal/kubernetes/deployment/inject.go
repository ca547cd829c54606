package deployment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/core/redact"
)

var errAltered = errors.New("a mutating admission policy or webhook changes or removes them; " +
	"make it leave the CONNECTION_ variables and the annotation " + AnnotationHash + " alone")

const writtenUnheld = "This Deployment was written while nothing held it (is the admission policy holding.radapp.io installed?): " +
	"pods may have started without the variables of its connections."

// inject makes the template hold the injection, for the object it was planned
// for. It writes the Secret, then the references, then retires unused Secrets.
func (r *Reconciler) inject(ctx context.Context, d *appsv1.Deployment, s *session, in Intent, inj Injection, variables map[string]string, rep *report) (*appsv1.Deployment, error) {
	if err := r.writeSecret(ctx, d, inj, variables); err != nil {
		return nil, fmt.Errorf("cannot write the connection Secret: %w", err)
	}
	before := secretsOf(d.Name, &d.Spec.Template)
	settled := d.Spec.Paused || d.Status.ObservedGeneration == d.Generation
	outdated := !inj.Holds(d.Name, &d.Spec.Template)
	late := outdated && PauseOf(d) == Free && inj.Hash != "" && !injectedBefore(d.Name, in, &d.Spec.Template)
	s.swept = s.swept && !outdated
	d, err := r.writeTemplate(ctx, d, inj)
	if err != nil {
		return nil, fmt.Errorf("cannot set the connection variables: %w", err)
	}
	if late {
		r.eventf(d, corev1.EventTypeWarning, ReasonHeldLate, writtenUnheld+" They are there now")
	}
	if names := inj.misordered(d); len(names) > 0 {
		rep.warn(ConditionOrder, "variables of container "+strings.Join(names, ", ")+" refer to connection variables that are listed after them, "+
			"which Kubernetes does not expand; the next rollout corrects the order (kubectl rollout restart)")
	}
	if s.swept || len(before) == 0 && inj.Hash == "" {
		return d, nil
	}
	// An old Secret that cannot be cleaned up is no reason to hold the rollout. Only
	// the reason is logged, because a policy's message may quote the old data.
	if s.swept, err = r.retire(ctx, d, settled, before); superseded(err) {
		return nil, err
	} else if err != nil {
		r.Log.Warn("cannot clean up old connection Secrets", "namespace", d.Namespace, "deployment", d.Name, "reason", apierrors.ReasonForError(err))
	}
	if !s.swept {
		rep.sooner(again)
	}
	return d, nil
}

// writeSecret makes sure that the injection's Secret exists and is monitored.
func (r *Reconciler) writeSecret(ctx context.Context, d *appsv1.Deployment, inj Injection, variables map[string]string) error {
	key := kube.ObjectKeyFromObject(d)
	if len(inj.Variables) == 0 {
		r.secrets.Forget(key)
		return nil
	}
	version, err := r.ensureSecret(ctx, d, inj.Secret, variables)
	switch {
	case err == nil:
		r.secrets.Track(key, inj.Secret, version)
	case !superseded(err): // A policy may quote the data that it refuses.
		var values redact.Values
		values.Add(variables)
		return errors.New(values.Text(err.Error()))
	}
	return err
}

// writeTemplate brings the pod template up to date. It corrects the order of
// variables only during a hold, so that the order alone never restarts pods.
func (r *Reconciler) writeTemplate(ctx context.Context, d *appsv1.Deployment, inj Injection) (*appsv1.Deployment, error) {
	var err error
	switch {
	case !inj.Holds(d.Name, &d.Spec.Template):
		if PauseOf(d) == Free && len(inj.misordered(d)) > 0 {
			// Adding and ordering are two writes, and must be one rollout.
			if d, err = r.hold(ctx, d); err != nil {
				return nil, err
			}
		}
		if d, err = r.bring(ctx, d, inj); err == nil && !inj.Holds(d.Name, &d.Spec.Template) {
			err = errAltered
		}
	case len(inj.Overridden) > 0:
		// While the controller co-owns an overridden entry, its user cannot remove it.
		d, err = r.relinquish(ctx, d)
	}
	if err != nil || PauseOf(d) != Held {
		return d, err
	}
	return r.edit(ctx, d, inj.reorder(d))
}

// hold pauses a Deployment as admission does.
func (r *Reconciler) hold(ctx context.Context, d *appsv1.Deployment) (*appsv1.Deployment, error) {
	return r.patch(ctx, d, types.MergePatchType, marshal(map[string]any{
		"metadata": map[string]any{"uid": string(d.UID), "resourceVersion": d.ResourceVersion, "annotations": map[string]any{AnnotationHeld: "true"}},
		"spec":     map[string]any{"paused": true},
	}))
}

// holdLate pauses a Deployment that admission should have paused.
func (r *Reconciler) holdLate(ctx context.Context, d *appsv1.Deployment) (*appsv1.Deployment, error) {
	d, err := r.hold(ctx, d)
	if err != nil {
		return nil, fmt.Errorf("cannot hold the rollout: %w", err)
	}
	r.eventf(d, corev1.EventTypeWarning, ReasonHeldLate, writtenUnheld+" It is held now until they are there")
	return d, nil
}

// refersAhead reports whether a variable of the container uses $(NAME) of an
// injected variable that is not listed before it.
func (inj Injection) refersAhead(c corev1.Container) bool {
	listed := make(map[string]bool)
	for _, e := range c.Env {
		value := strings.ReplaceAll(e.Value, "$$", " ") // $$ is an escaped dollar sign.
		for _, rest := range strings.Split(value, "$(")[1:] {
			if name, _, ok := strings.Cut(rest, ")"); ok && !listed[name] && slices.Contains(inj.Variables[c.Name], name) {
				return true
			}
		}
		listed[e.Name] = true
	}
	return false
}

// misordered names the containers in which Kubernetes would not expand a
// reference to an injected variable.
func (inj Injection) misordered(d *appsv1.Deployment) []string {
	var names []string
	for _, c := range slices.Concat(d.Spec.Template.Spec.InitContainers, d.Spec.Template.Spec.Containers) {
		if inj.refersAhead(c) {
			names = append(names, c.Name)
		}
	}
	return names
}

// reorder returns the operations that move the injected variables of misordered
// containers to the front. A server-side apply can only add them at the end.
func (inj Injection) reorder(d *appsv1.Deployment) []op {
	var ops []op
	for path, c := range envPaths(d) {
		if !inj.refersAhead(c) {
			continue
		}
		front := 0
		for i, e := range c.Env {
			if isOurs(d.Name, e) {
				ops = append(ops, op{Op: "move", From: path + "/" + itoa(i), Path: path + "/" + itoa(front)})
				front++
			}
		}
	}
	return ops
}
