//go:build integration

package kubernetes

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

var removed = extension.Inquiry{Cause: deletion.Removed}

func (b *fixture) examine(target *Target, ref extension.Ref, q extension.Inquiry) extension.Finding {
	b.Helper()
	f, err := target.Examine(b.Context(), ref, q)
	if err != nil {
		b.Fatal(err)
	}
	return f
}

// The name contains "uid", as does the message about a replaced object.
func TestDeleteFailsIfTheObjectWasKeptAfterItsExamination(t *testing.T) {
	b := newFixture(t, Options{})
	ref := b.apply(configMap("guide", nil)).Ref
	ref.Version = b.examine(b.target, ref, removed).Version
	if _, err := b.client.CoreV1().ConfigMaps(b.namespace).Patch(t.Context(), "guide", types.MergePatchType,
		[]byte(`{"metadata":{"annotations":{"`+helmPolicy+`":"keep"}}}`), metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := b.target.Delete(t.Context(), ref); !errors.Is(err, extension.ErrChanged) {
		t.Fatalf("Delete returned %v, want ErrChanged", err)
	}
	if f := b.examine(b.target, ref, removed); f.Keep != deletion.HelmPolicy {
		t.Errorf("got %+v, want the object kept by its annotation", f)
	}
}

func TestOnlyItsFormerOwnerTakesALeftObjectBack(t *testing.T) {
	b := newFixture(t, Options{})
	ref := b.apply(configMap("c", nil)).Ref
	if err := b.target.Detach(t.Context(), ref); err != nil {
		t.Fatal(err)
	}
	_, err := b.target.Apply(t.Context(), withOwner(ownerB, configMap("c", nil)))
	wantError(t, err, core.CodeConflict, "not taken over")
	if again := b.apply(configMap("c", nil)).Ref; again.UID != ref.UID || b.examine(b.target, again, removed).Keep != "" {
		t.Errorf("got %+v, want the same object with its owner's mark", again)
	}
}

func TestManyObjectsAreExaminedWithOneList(t *testing.T) {
	b := newFixture(t, Options{})
	target, w := b.recordedTarget(Options{})
	target = target.ForRun(&extension.RunCache{}, extension.Unrestricted)
	var refs []extension.Ref
	for i := range 3 * prefetchThreshold {
		refs = append(refs, b.apply(configMap(fmt.Sprint("c", i), nil)).Ref)
	}
	for _, ref := range refs {
		if f := b.examine(target, ref, removed); f.UID != ref.UID || f.Version == "" {
			t.Errorf("got %+v for %s, want its UID and version", f, ref.ID)
		}
	}
	reads := slices.DeleteFunc(w.since(0), func(call string) bool { return !strings.Contains(call, "/configmaps") })
	if len(reads) != prefetchThreshold {
		t.Errorf("sent %v, want %d requests", reads, prefetchThreshold)
	}
}
