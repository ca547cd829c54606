package recipe

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

// reasonKeysSaved is the reason of the event that says where the earlier values of a Secret are.
const reasonKeysSaved = "SecretKeysSaved"

// replacedKeys returns the values that someone else has put into a Secret, and that data would overwrite. A key that the Recipe has
// written before does not count, so that a fight over it makes no copies.
func replacedKeys(s *corev1.Secret, recipe *radapp.Recipe, data map[string][]byte) map[string][]byte {
	written := ownedKeys(s)
	if status := recipe.Status.Secret; status != nil && status.Name == s.Name {
		for _, key := range status.Keys {
			written[key] = true
		}
	}

	replaced := map[string][]byte{}
	for key, value := range data {
		if old := s.Data[key]; len(old) > 0 && !written[key] && !bytes.Equal(old, value) {
			replaced[key] = old
		}
	}
	return replaced
}

// savedName names the copy of replaced keys. It is the same for each attempt of one overwrite, and differs for a later overwrite.
func savedName(s *corev1.Secret, recipe *radapp.Recipe, replaced map[string][]byte) string {
	sum := sha256.Sum256(fmt.Appendln(nil, s.UID, recipe.UID, recipe.Generation, slices.Sorted(maps.Keys(replaced))))
	suffix := fmt.Sprintf("-saved-%x", sum[:5])
	prefix := s.Name[:min(len(s.Name), validation.DNS1123SubdomainMaxLength-len(suffix))]
	return strings.TrimRight(prefix, ".") + suffix
}

// saveReplacedKeys copies what data would overwrite into a Secret without an owner, because it may be the only copy of a password.
func (p *pass) saveReplacedKeys(ctx context.Context, s *corev1.Secret, data map[string][]byte) error {
	replaced := replacedKeys(s, p.recipe, data)
	if len(replaced) == 0 {
		return nil
	}

	name := savedName(s, p.recipe, replaced)
	saved := corev1ac.Secret(name, s.Namespace).WithData(replaced)
	if err := p.r.cache.Apply(ctx, saved, kube.FieldOwner(fieldManager)); err != nil {
		return p.secretError(name, err)
	}

	p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, reasonKeysSaved, "Provision",
		"the values that the Recipe overwrites in its Secret were saved; to restore them, remove spec.secretName or the Recipe, and run: "+
			"kubectl -n %[1]s get secret %[2]s -o jsonpath='data: {.data}' | kubectl -n %[1]s patch secret %[3]s --patch-file /dev/stdin",
		s.Namespace, name, s.Name)
	return nil
}
