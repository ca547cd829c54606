package adoption

import (
	"cmp"
	"context"
	"reflect"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// matchOrphans gives the variables of a held template the order that they have in the pods of a deleted workload of the
// same name. The order depends on the history of writes, and Kubernetes would replace the pods over a different one.
func (p *pass) matchOrphans(ctx context.Context) error {
	w := p.current
	if !p.session.inheritedSecret || w.kind == cronJobKind {
		return nil
	}
	var ops []op
	latest := int64(-1)
	err := eachRevision(ctx, p.r.Reader, w.object, func(s podSource) {
		var rank int64
		switch o := s.Object.(type) {
		case *appsv1.ReplicaSet:
			rank = int64(ptr.Deref(o.Spec.Replicas, 1))
		case *appsv1.ControllerRevision:
			rank = o.Revision
		}
		if found, ok := w.orderLike(s.spec); ok && rank > latest {
			ops, latest = found, rank
		}
	})
	if err != nil {
		return err
	}
	return p.jsonPatch(ctx, ops)
}

// orderLike returns the operations that order the variables as another pod has them. It reports false unless the
// variables differ at most in the positions of the injected ones.
func (w *Snapshot) orderLike(spec *corev1.PodSpec) (ops []op, ok bool) {
	others := containersOf(&corev1.PodTemplateSpec{Spec: *spec})
	if len(others) != len(w.containers) {
		return nil, false
	}
	for i, c := range w.containers {
		env := others[i].Env
		if others[i].Name != c.Name || !reflect.DeepEqual(w.injectedLast(env), w.injectedLast(c.Env)) {
			return nil, false
		}
		if !reflect.DeepEqual(env, c.Env) {
			ops = append(ops, op{Op: "replace", Path: c.pointer("env"), Value: env})
		}
	}
	return ops, true
}

// injectedLast returns the user's variables in their order, followed by the injected ones by name.
func (w *Snapshot) injectedLast(env []corev1.EnvVar) []corev1.EnvVar {
	key := func(e corev1.EnvVar) string {
		if isInjected(w.Name, e) {
			return e.Name
		}
		return ""
	}
	return slices.SortedStableFunc(slices.Values(env), func(a, b corev1.EnvVar) int { return cmp.Compare(key(a), key(b)) })
}
