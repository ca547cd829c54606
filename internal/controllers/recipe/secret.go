package recipe

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	"k8s.io/utils/ptr"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/deletion"
)

// annotationCreated marks a Secret that Radial has created for a Recipe, and that has no owner because it must last as long as the
// Recipe's resource, or as the last of several Recipes.
//
//radial:annotation on Secrets; by the controller
const annotationCreated = "radapp.io/created-for-recipe"

// secretData converts values to Secret data. Keys are property names with invalid characters replaced by "_".
// It returns an error if two properties map to the same key.
func secretData(values map[string]any) (map[string][]byte, error) {
	data := make(map[string][]byte, len(values))
	from := make(map[string]string, len(values))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] == nil {
			continue
		}
		key := strings.Map(func(r rune) rune {
			if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '-' || r == '_' || r == '.' {
				return r
			}
			return '_'
		}, name)
		if other, taken := from[key]; taken {
			return nil, fmt.Errorf("properties %q and %q both map to Secret key %q; rename one of them in the resource type",
				other, name, key)
		}
		from[key] = name
		data[key] = []byte(connection.Text(values[name]))
	}
	return data, nil
}

// isMadeFor reports whether the Secret was created for the Recipe, or for one that it has joined or replaced.
func isMadeFor(s *corev1.Secret, recipe *radapp.Recipe) bool {
	return isOwnedBy(s, recipe) || (s.Annotations[annotationCreated] != "" && writersOf(s).Has(recipe.Name))
}

func isOwnedBy(s *corev1.Secret, recipe *radapp.Recipe) bool {
	return slices.ContainsFunc(s.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == recipe.UID })
}

// leavesSecret reports whether the Secret outlives the Recipe. It then has no owner reference, which a foreground deletion would follow.
func leavesSecret(recipe *radapp.Recipe) bool {
	return isRetainedHook(recipe) || hasPolicyForget(recipe)
}

// mayOutliveRecipe reports whether the resource is a pending deletion, or is going to be one when the Recipe is gone. A foreground
// deletion must then not reach the Secret.
func (p *pass) mayOutliveRecipe() bool {
	return p.leavesPending || (p.parents.PostponesDeletions && p.r.Removed != nil)
}

// disown replaces the owner reference to one of some Recipes in a Secret, if there is one, with [annotationCreated].
func (p *pass) disown(ctx context.Context, s *corev1.Secret, recipes ...string) error {
	isRecipe := func(o metav1.OwnerReference) bool {
		return o.Kind == Kind && strings.HasPrefix(o.APIVersion, radapp.GroupVersion.Group+"/") && slices.Contains(recipes, o.Name)
	}
	if !slices.ContainsFunc(s.OwnerReferences, isRecipe) {
		return nil
	}
	patch := kube.MergeFromWithOptions(s.DeepCopy(), kube.MergeFromWithOptimisticLock{})
	s.OwnerReferences = slices.DeleteFunc(s.OwnerReferences, isRecipe)
	metav1.SetMetaDataAnnotation(&s.ObjectMeta, annotationCreated, "true")
	p.remember(func(known *state) { known.secret = nil }) // This change must not count as an overwrite.
	return p.r.cache.Patch(ctx, s, patch, kube.FieldOwner(fieldManager))
}

// secretPlan lists the changes that a Secret needs.
type secretPlan struct {
	create bool
	apply  bool
	drop   []string // These held keys are no longer in the connection data.
}

// planSecret compares a Secret with the desired data. s is nil if the Secret does not exist.
func planSecret(s *corev1.Secret, recipe *radapp.Recipe, data map[string][]byte) secretPlan {
	if s == nil {
		return secretPlan{create: true}
	}
	owned, writers := ownedKeys(s), writersOf(s)
	w := secretPlan{apply: !writers.Has(recipe.Name)}
	for key, value := range data {
		if !owned[key] || writers.Keys[key] != recipe.Name || !bytes.Equal(s.Data[key], value) {
			w.apply = true
		}
	}
	for _, key := range writers.KeysOf(recipe.Name) {
		if _, wanted := data[key]; !wanted {
			w.drop = append(w.drop, key)
		}
	}
	return w
}

// applySecret writes the resource's connection data to the Secret. If the Secret's name changed, it then cleans
// up the previous one.
func (p *pass) applySecret(ctx context.Context) error {
	name, old := p.recipe.Spec.SecretName, secretName(p.recipe)
	chosen, err := recipespec.ParseSecretKeys(p.recipe.Spec)
	if err != nil {
		return invalidSecretKeys(err)
	}
	withheld, err := p.withholdsSecret(ctx)
	if err != nil {
		return err
	}
	if withheld {
		return nil
	}

	var wrote *radapp.SecretStatus
	p.r.secrets.Forget(kube.ObjectKeyFromObject(p.recipe))
	if name != "" {
		values, err := pairing.Values(ctx, p.r.Server, p.outcome.Resource, p.desired.ID, p.desired.APIVersion)
		if err != nil {
			return err
		}
		if _, err := pairing.ResolveCloudAccess(ctx, p.r.live, p.recipe, p.desired.ID, p.recipe.Namespace, values); err != nil {
			return &waitingError{
				reason: radapp.ReasonSecretFailed, message: core.AsError(err).Message, after: min(p.r.MaxRetry, pairing.RefusalRetry), failed: true,
			}
		}
		p.values = values
		data, err := composeSecret(chosen, values)
		if err != nil {
			return err
		}
		if err := p.writeSecret(ctx, name, data); err != nil {
			return err
		}
		wrote = &radapp.SecretStatus{Name: name, Keys: slices.Sorted(maps.Keys(data))}
	}
	if old != "" && old != name {
		if err := p.cleanUpSecret(ctx, old); err != nil {
			return err
		}
	}
	// The status must name the old Secret until it has been cleaned up.
	p.recipe.Status.Secret, p.recipe.Status.Binding = wrote, nil
	if wrote != nil {
		p.recipe.Status.Binding = &radapp.Binding{Name: name}
	}
	return nil
}

// withholdsSecret reports whether all Secrets stay as they are, because writing one would let new pods reach a database that waits for its
// restore. A Secret that the Recipe has already filled is kept up to date, because running pods depend on it.
func (p *pass) withholdsSecret(ctx context.Context) (bool, error) {
	name := p.recipe.Spec.SecretName
	if !p.waitsForRestore() {
		return false, nil
	}
	if name == "" || name != secretName(p.recipe) {
		return true, nil
	}
	s, err := p.getSecret(ctx, name)
	if s == nil {
		return true, err
	}
	isFilled := slices.ContainsFunc(p.recipe.Status.Secret.Keys, func(key string) bool { return len(s.Data[key]) > 0 })
	return !isFilled, nil // Another Recipe may have created the Secret again.
}

func (p *pass) writeSecret(ctx context.Context, name string, data map[string][]byte) error {
	s, err := p.getSecret(ctx, name)
	if err != nil {
		return err
	}
	var version string
	if s != nil {
		if err := p.checkSecretConflict(ctx, s, slices.Sorted(maps.Keys(data))); err != nil {
			return err
		}
		if err := p.adjustOwner(ctx, s); err != nil {
			return p.secretError(name, err)
		}
		version = s.ResourceVersion
	}
	w, history := planSecret(s, p.recipe, data), p.historyOf(name)
	if w.create || w.apply {
		if err := p.admitWrite(history, s, data); err != nil {
			return err
		}
	}
	switch {
	case w.create:
		s = p.newSecret(name, data)
		err = p.r.cache.Create(ctx, s, kube.FieldOwner(fieldManager))
		version = s.ResourceVersion
		if apierrors.IsAlreadyExists(err) {
			// The Secret was created after the read. The next reconcile handles it.
			return apierrors.NewConflict(corev1.Resource("secrets"), name, err)
		}
	case len(w.drop) > 0 || w.apply:
		var saved savedKeys
		if saved, err = p.saveReplacedKeys(ctx, s, data); err != nil {
			return err
		}
		version, err = p.updateSecret(ctx, s, data, saved, w.drop)
	}
	if err != nil {
		return p.secretError(name, err)
	}
	if history.digest, history.lost = digestOf(data), false; w.create || w.apply {
		history.written = p.r.Now()
	}
	p.monitorSecret(s, version, history)
	return history.conflict(p.r.Now())
}

// adjustOwner keeps Kubernetes from deleting a Secret together with a Recipe that it must outlive.
func (p *pass) adjustOwner(ctx context.Context, s *corev1.Secret) error {
	if leavesSecret(p.recipe) && isMadeFor(s, p.recipe) {
		p.remember(func(known *state) { known.secret = nil }) // This change must not count as an overwrite.
		return detachSecret(ctx, p.r.cache, s, p.recipe)
	}

	outlived := writersOf(s)
	outlived.Remove(p.recipe.Name)
	if p.mayOutliveRecipe() {
		outlived.Add(p.recipe.Name, nil)
	}
	return p.disown(ctx, s, outlived.Recipes...)
}

// updateSecret writes data to an existing Secret, and releases the keys in drop. It returns the new resourceVersion.
func (p *pass) updateSecret(ctx context.Context, s *corev1.Secret, data map[string][]byte, saved savedKeys, drop []string) (string, error) {
	writers := writersOf(s)
	writers.Add(p.recipe.Name, slices.Collect(maps.Keys(data)))
	annotations := writers.Annotations()
	if len(saved) > 0 {
		annotations[annotationSavedKeys] = saved.String()
	}

	// Applying would remove the keys of other Recipes, because they have the same field manager.
	all := maps.Clone(data)
	for key := range ownedKeys(s) {
		if writers.Keys[key] != p.recipe.Name {
			all[key] = append([]byte{}, s.Data[key]...) // A nil value would be sent as null.
		}
	}

	// The resourceVersion precondition ensures that when two Recipes race for a Secret, the second sees the first.
	apply := corev1ac.Secret(s.Name, s.Namespace).WithUID(s.UID).WithResourceVersion(s.ResourceVersion).
		WithAnnotations(annotations).WithData(all)
	if err := p.r.cache.Apply(ctx, apply, kube.ForceOwnership, kube.FieldOwner(fieldManager)); err != nil {
		return "", err
	}
	s.ResourceVersion, s.Annotations = ptr.Deref(apply.ResourceVersion, ""), apply.Annotations

	// The old keys go last, so that a refusal of the new ones leaves the Secret as it was.
	if len(drop) > 0 {
		return p.releaseKeys(ctx, s, drop, false)
	}
	return s.ResourceVersion, nil
}

func (p *pass) newSecret(name string, data map[string][]byte) *corev1.Secret {
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: p.recipe.Namespace}, Data: data}
	writers := writersOf(s)
	writers.Add(p.recipe.Name, slices.Collect(maps.Keys(data)))
	setWriters(s, writers)

	switch {
	case leavesSecret(p.recipe):
	case p.mayOutliveRecipe():
		s.Annotations[annotationCreated] = "true"
	default:
		s.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(p.recipe, radapp.GroupVersion.WithKind(Kind))}
	}
	return s
}

// cleanUpSecret deletes a Secret that was created for the Recipe, unless others have keys in it. From any other Secret it releases only
// the Recipe's keys. A Secret that is kept on purpose keeps them too.
func (p *pass) cleanUpSecret(ctx context.Context, name string) error {
	s, err := p.getSecret(ctx, name)
	if err != nil || s == nil {
		return err
	}
	candidate := deletion.Candidate{Cause: deletion.Removed, Made: isMadeFor(s, p.recipe), Keep: deletion.KeptBy(s.Annotations)}
	writers := writersOf(s)
	if !candidate.Made && !writers.Has(p.recipe.Name) {
		return nil // Another Recipe or the user has taken the Secret over.
	}
	if p.successor != nil && p.successor.Spec.SecretName == name {
		return p.secretError(name, p.handOverSecret(ctx, s))
	}
	if recipespec.ReadsSecret(p.recipe.Spec, name) {
		candidate.Keep = deletion.Source
	}
	if leavesSecret(p.recipe) && !p.recipe.DeletionTimestamp.IsZero() {
		candidate.Keep = deletion.Retained
	}
	keys := writers.KeysOf(p.recipe.Name)
	if len(keys) < len(writers.Keys) {
		candidate.UsedBy = []string{"another Recipe"}
	}
	verdict := deletion.Decide(candidate)
	switch {
	case verdict.Action == deletion.Delete:
		err = p.r.cache.Delete(ctx, s, kube.Preconditions{UID: &s.UID, ResourceVersion: &s.ResourceVersion})
	case candidate.Keep != "":
		err = detachSecret(ctx, p.r.cache, s, p.recipe)
	default:
		_, err = p.releaseKeys(ctx, s, keys, true)
	}
	if err == nil {
		p.reportVerdict(verdict, "Secret "+name)
	}
	return p.secretError(name, kube.IgnoreNotFound(err))
}

// detachSecret removes the references to the Recipe from a Secret, which then outlives it.
func detachSecret(ctx context.Context, c kube.Client, s *corev1.Secret, recipe metav1.Object) error {
	patch := kube.MergeFromWithOptions(s.DeepCopy(), kube.MergeFromWithOptimisticLock{})
	s.OwnerReferences = slices.DeleteFunc(s.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == recipe.GetUID() })
	writers := writersOf(s)
	writers.Remove(recipe.GetName())
	setWriters(s, writers)
	delete(s.Annotations, annotationCreated)
	return c.Patch(ctx, s, patch, kube.FieldOwner(fieldManager))
}

// LeaveSecrets lets the Secrets of a Recipe outlive it. Without a controller its database does, and applications still read them.
func LeaveSecrets(ctx context.Context, c kube.Client, key kube.ObjectKey) error {
	var recipe unstructured.Unstructured
	recipe.SetGroupVersionKind(radapp.GroupVersion.WithKind(Kind))
	if err := c.Get(ctx, key, &recipe); err != nil {
		return kube.IgnoreNotFound(err)
	}

	for _, field := range [][]string{{"spec", "secretName"}, {"status", "secret", "name"}} {
		name := core.StringAt(recipe.Object, field...)
		if name == "" {
			continue
		}

		var s corev1.Secret
		err := c.Get(ctx, kube.ObjectKey{Namespace: key.Namespace, Name: name}, &s)
		if err == nil && metav1.IsControlledBy(&s, &recipe) {
			err = detachSecret(ctx, c, &s, &recipe)
		}
		if kube.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}

// getSecret reads a Secret from the API server. It returns nil if the Secret does not exist.
func (p *pass) getSecret(ctx context.Context, name string) (*corev1.Secret, error) {
	var s corev1.Secret
	err := p.r.live.Get(ctx, types.NamespacedName{Namespace: p.recipe.Namespace, Name: name}, &s)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, p.secretError(name, err)
	}
	return &s, nil
}

// secretError adds the Secret's name to an API server error. Conflicts are returned unchanged, so that they are
// retried.
func (p *pass) secretError(name string, err error) error {
	if err == nil || apierrors.IsConflict(err) {
		return err
	}
	wrapped := core.Errorf(core.CodeInternal, "cannot write Secret %s/%s: %w", p.recipe.Namespace, name, err)
	if apierrors.IsInvalid(err) || apierrors.IsForbidden(err) || apierrors.IsBadRequest(err) {
		return &waitingError{
			reason: radapp.ReasonSecretFailed, message: wrapped.Message, after: min(p.r.MaxRetry, pairing.RefusalRetry), failed: true,
		}
	}
	return wrapped
}

// removeSecrets removes the Recipe's data from every Secret that it may have written. That of a pending deletion stays, also if an
// earlier Recipe of this name has left it.
func (p *pass) removeSecrets(ctx context.Context) error {
	removed, err := p.r.Removed.Named(ctx, kube.ObjectKeyFromObject(p.recipe))
	if err != nil {
		return err
	}
	names := []string{p.recipe.Spec.SecretName, secretName(p.recipe)}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if name == "" || slices.ContainsFunc(removed, func(r pairing.RemovedRecipe) bool { return secretName(r.Recipe) == name }) {
			continue
		}
		if err := p.cleanUpSecret(ctx, name); err != nil {
			return err
		}
	}
	p.recipe.Status.Secret, p.recipe.Status.Binding = nil, nil
	return nil
}

func invalidSecretKeys(err error) error {
	return &stalledError{radapp.ReasonInvalidSpec, "no Secret is changed until spec.secretKeys is corrected: " + err.Error()}
}

// composeSecret returns the data of the Secret for a resource's values, or a [stalledError].
func composeSecret(keys recipespec.SecretKeys, values map[string]any) (map[string][]byte, error) {
	if len(keys) == 0 {
		data, err := secretData(values)
		if err != nil {
			return nil, &stalledError{radapp.ReasonSecretFailed, err.Error()}
		}
		return data, nil
	}

	data, err := keys.Data(values)
	if err != nil {
		return nil, invalidSecretKeys(err)
	}
	return data, nil
}
