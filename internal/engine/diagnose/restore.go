package diagnose

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/address"
)

// This file explains the clients that use a Recipe without a connection, through its Secret or its named Service. The controller does not
// hold them, so their conditions do not say that the database waits for a restore.

// recipeObject is a Recipe with the id by which it was read.
type recipeObject struct {
	*radapp.Recipe
	object *object
}

// recipesBeside returns the Recipes that match in the namespace of an object, as far as the caller may see them. Most workloads use none,
// so a failure to list them is not reported.
func (q *inquiry) recipesBeside(ctx context.Context, o *object, matches func(*radapp.Recipe) bool) (all []recipeObject) {
	items, _ := q.tryList(ctx, o, radapp.GroupVersion.Group, "Recipe", metav1.ListOptions{})
	for _, item := range items {
		r, err := decode[radapp.Recipe](item)
		if err != nil {
			continue
		}
		if matches(r) && q.probe(ctx, item.id) == nil {
			all = append(all, recipeObject{r, item})
		}
	}
	return all
}

func holdOf(r *radapp.Recipe) *metav1.Condition {
	return meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionWaitingForRestore)
}

func (q *inquiry) linkToRecipe(r recipeObject) link {
	l := q.linkTo(r.object.id)
	l.object = r.object
	return l
}

// waitsForRestore returns the root cause for a client of a Recipe that has a hold.
func (q *inquiry) waitsForRestore(r recipeObject) *link {
	return q.linkToRecipe(r).fails(radapp.ReasonWaitingForRestore, holdOf(r.Recipe).Message, nextSteps[radapp.ReasonWaitingForRestore])
}

// awaitedSecret returns the Recipe that has yet to write the Secret which a message of a pod's node calls missing, or nil. A Secret that
// somebody creates in its place would lead the pod to an empty database, or block the Recipe.
func (q *inquiry) awaitedSecret(ctx context.Context, pod *object, message string) *link {
	if !strings.Contains(message, "secret \"") {
		return nil
	}
	writers := q.recipesBeside(ctx, pod, func(r *radapp.Recipe) bool {
		return r.Spec.SecretName != "" && strings.Contains(message, fmt.Sprintf("secret %q not found", r.Spec.SecretName))
	})
	if len(writers) == 0 {
		return nil
	}

	r := writers[0]
	if holdOf(r.Recipe) != nil {
		return q.waitsForRestore(r)
	}
	return q.linkToRecipe(r).fails(radapp.ReasonRecipeNotReady, "it writes Secret "+r.Spec.SecretName+" itself, when its database is ready",
		"wait for it; if this lasts, run radial why recipe/"+r.Name+" -n "+r.Namespace)
}

// awaitedRestore returns a Recipe with a hold whose database the pods of a workload use, or nil. It notes each such hold, because pods that
// cannot reach their database may still be ready.
func (q *inquiry) awaitedRestore(ctx context.Context, o *object, pod *corev1.PodSpec) (first *link) {
	held := q.recipesBeside(ctx, o, func(r *radapp.Recipe) bool { return holdOf(r) != nil })
	if len(held) == 0 {
		return nil
	}

	client := address.Workload{Namespace: o.GetNamespace(), Name: o.GetName(), Pod: pod}
	var hosts []string
	for c := range client.Candidates(func(from address.Object) (map[string]string, bool) { return q.configMapData(ctx, o, from) }) {
		hosts = append(hosts, c.Host)
	}
	for _, r := range held {
		if !usesRecipe(r.Recipe, hosts, client.Sources()) {
			continue
		}
		l := q.waitsForRestore(r)
		warning := l.Cause
		warning.ID, warning.Reason = r.Status.Resource, radapp.ConditionDataAbandoned
		q.noteWarnings([]arm.Cause{warning})
		if first == nil {
			first = l
		}
	}
	return first
}

// configMapData is an [address.Reader] that reads no Secret.
func (q *inquiry) configMapData(ctx context.Context, near *object, from address.Object) (map[string]string, bool) {
	id := near.sibling("", from.Kind, from.Name)
	if from.Kind != address.KindConfigMap || q.probe(ctx, id) != nil {
		return nil, false
	}
	configMap, _ := q.get(ctx, id) // The probe has read it.
	data, _, _ := unstructured.NestedStringMap(configMap.Object, "data")
	return data, true
}

// usesRecipe reports whether a client names the Service of a Recipe, or reads its Secret. The host may be in a Secret, so one that gives
// the Recipe its password counts too.
func usesRecipe(r *radapp.Recipe, hosts []string, sources []address.Object) bool {
	reads := func(secret string) bool {
		return slices.Contains(sources, address.Object{Kind: address.KindSecret, Name: secret})
	}
	service := serviceNameOf(r)
	if reads(r.Spec.SecretName) || service == "" {
		return reads(r.Spec.SecretName)
	}

	qualified := service + "." + r.Namespace
	isService := func(host string) bool {
		return host == service || host == qualified || strings.HasPrefix(host, qualified+".svc")
	}
	return slices.ContainsFunc(hosts, isService) ||
		slices.ContainsFunc(r.Spec.ParametersFrom, func(from radapp.ValuesSource) bool { return reads(from.SecretName) })
}

func serviceNameOf(r *radapp.Recipe) string {
	if r.Spec.Parameters == nil {
		return ""
	}
	var parameters struct{ ServiceName string }
	_ = json.Unmarshal(r.Spec.Parameters.Raw, &parameters) // The Recipe's condition reports invalid parameters.
	return parameters.ServiceName
}
