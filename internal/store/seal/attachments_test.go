package seal

import (
	"bytes"
	"path/filepath"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/backup"
	"github.com/radial-project/radial/internal/store/sqlite"
)

func TestAttachmentsSurviveRotationAndBackup(t *testing.T) {
	f, ctx, id := newFixture(t), t.Context(), rowID(1)
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(f.Accept(ctx, store.Write{Resource: core.Resource{ID: id, State: core.StateAccepted},
		Operation: &core.Operation{ID: "op", ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted, Created: f.now}}))
	check(f.Lease(ctx, store.Lease{Worker: "w", Max: 1, Now: f.now, Until: f.now.Add(time.Minute)}))
	a := Attachments{Sealer: f.sealer(), Store: f.Store, Resource: id, Operation: "op", Fence: 1}
	check(nil, a.Write(ctx, map[string][]byte{"before": []byte("canary")}))

	k := f.rotator("other replica", f.sealer(), nil)
	check(k.Rotate(ctx))
	check(k.Advance(ctx))
	check(nil, a.Write(ctx, map[string][]byte{"after": []byte("canary")})) // The writer has missed the rotation.
	f.now = f.now.Add(2 * time.Hour)
	check(k.Advance(ctx))
	if versions, err := f.Versions(ctx); err != nil || !isDestroyed(versions[0]) {
		t.Fatalf("the first keyset was not destroyed (error: %v)", err)
	}

	var file bytes.Buffer
	check(backup.Write(ctx, f.Store, &file, f.now, "", nil))
	restored, err := sqlite.Open(ctx, filepath.Join(t.TempDir(), "restored.db"), sqlite.Options{})
	check(nil, err)
	defer restored.Close()
	check(backup.Restore(ctx, restored, &file, nil))
	a.Store, a.Sealer = restored, openSealer(t, restored, f.kek)
	for _, name := range []string{"before", "after"} {
		if plain, err := a.Read(ctx, name); string(plain) != "canary" {
			t.Errorf("%s = %q, %v", name, plain, err)
		}
		stored, err := restored.Attachment(ctx, id, name)
		check(nil, err)
		stored.Resource = rowID(2)
		if _, err := a.Sealer.openAttachment(stored); err == nil || !IsSealed(stored.Sealed) {
			t.Errorf("%s is not sealed for its own resource", name)
		}
	}
}
