package recipe

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
)

// This file tells which Recipe has which key of a Secret. All Recipes write as one field manager, and the Secret's annotations tell them
// apart, because those outlast a backup and can pass to a successor.

// ownedKeys returns the keys of a Secret that the controller's field manager owns.
func ownedKeys(s *corev1.Secret) map[string]bool {
	owned := map[string]bool{}
	for _, m := range s.ManagedFields {
		var fields fieldpath.Set
		if m.Manager != fieldManager || m.FieldsV1 == nil || fields.FromJSON(bytes.NewReader(m.FieldsV1.GetRawBytes())) != nil {
			continue
		}
		for key := range s.Data {
			if fields.Has(fieldpath.MakePathOrDie("data", key)) {
				owned[key] = true
			}
		}
	}
	return owned
}

// writersOf returns the writers of a Secret. One of 0.8.0 or earlier lists no keys, and its only Recipe has all that the controller holds.
func writersOf(s *corev1.Secret) recipespec.SecretWriters {
	w := recipespec.SecretWritersOf(s.Annotations)
	if len(w.Keys) > 0 || len(w.Recipes) != 1 {
		return w
	}

	for key := range ownedKeys(s) {
		w.Keys[key] = w.Recipes[0]
	}
	for key := range savedKeysOf(s) {
		w.Keys[key] = w.Recipes[0]
	}
	return w
}

// setWriters changes the annotations of a Secret.
func setWriters(s *corev1.Secret, w recipespec.SecretWriters) {
	for name, value := range w.Annotations() {
		if value == "" {
			delete(s.Annotations, name)
		} else {
			metav1.SetMetaDataAnnotation(&s.ObjectMeta, name, value)
		}
	}
}

// checkSecretConflict returns a stalledError if another Recipe writes one of some keys of the Secret.
func (p *pass) checkSecretConflict(ctx context.Context, s *corev1.Secret, keys []string) error {
	writers := writersOf(s)
	taken := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return writers.Keys[key] == p.recipe.Name })
	for _, name := range writers.Recipes {
		if name == p.recipe.Name || len(taken) == 0 {
			continue
		}
		var other radapp.Recipe
		err := p.r.live.Get(ctx, types.NamespacedName{Namespace: s.Namespace, Name: name}, &other)
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return err
		}

		claimed := claimedKeys(&other, s.Name, writers)
		if i := slices.IndexFunc(taken, func(key string) bool { return slices.Contains(claimed, key) }); i >= 0 {
			return &stalledError{radapp.ReasonSecretConflict, fmt.Sprintf("key %s of Secret %s is already written by Recipe %s; "+
				"change spec.secretKeys or spec.secretName, or this Recipe takes over when the other stops writing it", taken[i], s.Name, name)}
		}
	}
	return nil
}

// claimedKeys returns the keys of a Secret that a Recipe has not given up. A key that its spec no longer lists is free at once, so that
// two Recipes can exchange keys.
func claimedKeys(r *radapp.Recipe, secret string, writers recipespec.SecretWriters) []string {
	chosen := chosenKeys(r)
	switch {
	case r.Spec.SecretName == secret && len(chosen) > 0:
		return chosen
	case secretName(r) == secret:
		return append(writers.KeysOf(r.Name), r.Status.Secret.Keys...)
	case r.Spec.SecretName == secret:
		return writers.KeysOf(r.Name)
	}
	return nil
}

// chosenKeys returns those of spec.secretKeys. There are none if it is invalid, because the Secret then stays as it is.
func chosenKeys(r *radapp.Recipe) []string {
	chosen, _ := recipespec.ParseSecretKeys(r.Spec)
	return slices.Sorted(maps.Keys(chosen))
}
