package seal

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// fixture is a store with a fake clock.
type fixture struct {
	t        testing.TB
	dir      string
	database string
	kek      KEK
	feed     *changefeed.Broker
	store.Store
	now time.Time
}

var rowSchema = func() *schema.Schema {
	s, err := schema.Compile(json.RawMessage(`{"type":"object","properties":{
		"password":{"type":"string","x-radius-sensitive":true},
		"host":{"type":"string"},
		"list":{"type":"array","items":{"type":"object","properties":{"value":{"type":"string","x-radius-sensitive":true}}}},
		"data":{"type":"object","additionalProperties":{"type":"object","properties":{
			"a.b":{"type":"object","x-radius-sensitive":true,"properties":{"x":{"type":"integer"}}}}}}}}`))
	if err != nil {
		panic(err)
	}
	return s
}()

func newFixture(t testing.TB) *fixture {
	t.Helper()
	f := &fixture{t: t, dir: t.TempDir(), kek: testKey(t, 1), now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}
	if pgtest.Selected() {
		f.database = pgtest.Database(t)
	}
	f.open()
	t.Cleanup(func() { _ = f.Close() })
	for _, id := range []core.ID{{Plane: core.Segment{Type: "radius", Name: "local"}}, core.GroupID("g")} {
		f.accept(core.Resource{ID: id, State: core.StateSucceeded, Properties: []byte("{}")}, "*")
	}
	return f
}

func (f *fixture) open() {
	f.t.Helper()
	f.feed = changefeed.New()
	ctx, clock := context.Background(), func() time.Time { return f.now }
	var err error
	if pgtest.Selected() {
		f.Store, err = postgres.Open(ctx, f.database, postgres.Options{Listener: f.feed.Publish, Clock: clock})
	} else {
		f.Store, err = sqlite.Open(ctx, filepath.Join(f.dir, "radial.db"), sqlite.Options{Listener: f.feed.Publish, Clock: clock})
	}
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) accept(r core.Resource, expect string) core.Resource {
	f.t.Helper()
	out, err := f.Accept(context.Background(), store.Write{Resource: r, Expect: expect, Now: f.now})
	if err != nil {
		f.t.Fatal(err)
	}
	return out
}

func (f *fixture) sealer() *Sealer {
	f.t.Helper()
	return openSealer(f.t, f.Store, f.kek)
}

func (f *fixture) rotator(name string, s *Sealer, backend RotationStore) *KeyRotator {
	if backend == nil {
		backend = f.Store
	}
	k := NewKeyRotator(KeyRotatorOptions{
		Store: backend, Sealer: s, Name: name, MaxAge: -1, Grace: time.Hour, Rate: 1e6, Now: func() time.Time { return f.now },
	})
	return k
}

func rowID(i int) core.ID {
	return core.GroupID("g").Resource("Applications.Core/extenders", fmt.Sprintf("r%03d", i))
}

// sealedRow returns a resource with several secrets, sealed by s.
func sealedRow(t testing.TB, s *Sealer, i int) core.Resource {
	t.Helper()
	props := map[string]any{
		"host": "h", "password": fmt.Sprintf("canary-password-%d", i), "list": []any{map[string]any{"value": fmt.Sprintf("canary-item-%d", i)}},
		"data": map[string]any{"m": map[string]any{"a.b": map[string]any{"x": i}}},
	}
	r := core.Resource{ID: rowID(i), State: core.StateSucceeded}
	if err := rowSchema.WalkSensitive(props, func(path string, v any) (any, error) { return s.Seal(r.ID, path, v) }); err != nil {
		t.Fatal(err)
	}
	var err error
	if r.Properties, err = json.Marshal(props); err != nil {
		t.Fatal(err)
	}
	sealed, err := s.Seal(r.ID, SecretPath("url"), fmt.Sprintf("canary-secret-%d", i))
	if err != nil {
		t.Fatal(err)
	}
	r.Secrets = map[string]json.RawMessage{"url": sealed}
	s.Stamp(&r)
	return r
}

// verifyRow returns an error unless r opens to the values of sealedRow i.
func verifyRow(s *Sealer, r core.Resource, i int) error {
	var props map[string]any
	if err := json.Unmarshal(r.Properties, &props); err != nil {
		return err
	}
	if err := rowSchema.WalkSensitive(props, func(path string, v any) (any, error) { return s.Open(r.ID, path, v) }); err != nil {
		return err
	}
	v, err := s.Open(r.ID, SecretPath("url"), r.Secrets["url"])
	if err != nil {
		return err
	}
	raw, err := json.Marshal(props)
	want := fmt.Sprintf(`{"data":{"m":{"a.b":{"x":%d}}},"host":"h","list":[{"value":"canary-item-%d"}],"password":"canary-password-%d"}`,
		i, i, i)
	if err != nil || string(raw) != want || v != fmt.Sprintf("canary-secret-%d", i) {
		return fmt.Errorf("row opens to %s and %v, want %s", raw, v, want)
	}
	return nil
}

// wantReadable checks that s opens the first n rows, and returns their ciphertexts.
func (f *fixture) wantReadable(s *Sealer, n int, when string) (texts []string) {
	f.t.Helper()
	for i := range n {
		r, _, err := f.Get(context.Background(), rowID(i))
		if err == nil {
			err = verifyRow(s, r, i)
		}
		if err != nil {
			f.t.Fatalf("%s, row %d: %v", when, i, err)
		}
		texts = append(texts, ciphertexts(r)...)
	}
	return texts
}

func ciphertexts(r core.Resource) (out []string) {
	for _, raw := range append([]json.RawMessage{r.Properties}, r.Secrets["url"]) {
		for _, part := range strings.Split(string(raw), `"$sealed":"`)[1:] {
			text, _, _ := strings.Cut(part, `"`)
			out = append(out, text)
		}
	}
	return out
}

// storedBytes returns the content of the SQLite files. PostgreSQL retains overwritten data in its log and until
// a vacuum, so for PostgreSQL it returns only the data that queries can read.
func (f *fixture) storedBytes() []byte {
	f.t.Helper()
	if pgtest.Selected() {
		page, err := f.List(context.Background(), store.Query{})
		if err != nil {
			f.t.Fatal(err)
		}
		versions, err := f.Versions(context.Background())
		if err != nil {
			f.t.Fatal(err)
		}
		var out []byte
		for _, r := range page.Resources {
			out = append(out, r.Properties...)
			for _, s := range r.Secrets {
				out = append(out, s...)
			}
		}
		for _, v := range versions {
			out = append(out, v.Wrapped...)
		}
		return out
	}
	paths, err := filepath.Glob(filepath.Join(f.dir, "radial.db*"))
	if err != nil || len(paths) == 0 {
		f.t.Fatalf("found no database files: %v", err)
	}
	var out []byte
	for _, p := range paths {
		b, err := os.ReadFile(p)
		if err != nil {
			f.t.Fatal(err)
		}
		out = append(out, b...)
	}
	return out
}

func (f *fixture) states() (out []string) {
	f.t.Helper()
	versions, err := f.Versions(context.Background())
	if err != nil {
		f.t.Fatal(err)
	}
	for _, v := range versions {
		state := string(v.State)
		if isDestroyed(v) {
			state = "Destroyed"
		}
		out = append(out, state)
	}
	return out
}

func (f *fixture) wantStates(when string, want ...string) {
	f.t.Helper()
	if got := f.states(); !slices.Equal(got, want) {
		f.t.Fatalf("%s: versions are %v, want %v", when, got, want)
	}
}

func must[T any](t testing.TB) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func TestRotationResealsRowsAndDestroysOldKeys(t *testing.T) {
	const rows = 25
	ctx := context.Background()
	f := newFixture(t)
	a, b := f.sealer(), f.sealer()
	ka, kb := f.rotator("a", a, nil), f.rotator("b", b, nil)
	etags := map[int]string{}
	for i := range rows {
		etags[i] = f.accept(sealedRow(t, a, i), "").ETag
	}
	for _, k := range []*KeyRotator{ka, kb} {
		if err := k.Acknowledge(ctx); err != nil {
			t.Fatal(err)
		}
	}
	old := f.wantReadable(b, rows, "before the rotation")
	advance := func(want bool) {
		t.Helper()
		if more := must[bool](t)(ka.Advance(ctx)); more != want {
			t.Fatalf("more is %t, want %t; versions are %v", more, want, f.states())
		}
	}
	advance(false)

	must[store.Keyset](t)(ka.Rotate(ctx))
	if _, err := ka.Rotate(ctx); !core.IsCode(err, core.CodeConflict) {
		t.Errorf("Rotate during a rotation = %v, want Conflict", err)
	}
	if err := ka.Acknowledge(ctx); err != nil {
		t.Fatal(err)
	}
	advance(true)
	f.wantStates("while b has not acknowledged", "Primary", "Added")
	if s := must[Status](t)(ka.Status(ctx)); !slices.Equal(s.Waiting, []string{"b"}) || s.Key != "the test" {
		t.Errorf("status = %+v, want the test key and replica b waiting", s)
	}
	f.wantReadable(a, rows, "added")
	if err := kb.Acknowledge(ctx); err != nil {
		t.Fatal(err)
	}
	leased := f.leaseRow(a, rows) // One more row is leased by a worker.
	advance(true)
	f.wantStates("promoted, with one row leased", "Retired", "Primary")
	f.wantReadable(b, rows, "before b learns of the promotion")
	if r := sealedRow(t, b, rows+1); r.Keyset != 1 {
		t.Errorf("b seals with version %d before it learns of the promotion, want 1", r.Keyset)
	}
	r, _, err := f.Get(ctx, rowID(rows))
	if err != nil || r.Keyset != 1 {
		t.Errorf("the leased row has version %d (%v), want 1", r.Keyset, err)
	}
	f.complete(leased)
	advance(false)
	f.wantStates("after resealing", "Disabled", "Primary")
	for i := range rows {
		r, _, err := f.Get(ctx, rowID(i))
		if err != nil || r.ETag != etags[i] || r.Keyset != 2 {
			t.Errorf("row %d has ETag %q, want %q; version %d, want 2; error %v", i, r.ETag, etags[i], r.Keyset, err)
		}
	}
	fresh := f.wantReadable(b, rows, "after resealing")
	files := f.storedBytes()
	for _, text := range old {
		if bytes.Contains(files, []byte(text)) {
			t.Fatalf("the store still contains a ciphertext of the old key")
		}
	}
	for _, text := range fresh {
		if !bytes.Contains(files, []byte(text)) {
			t.Fatalf("the store is missing a ciphertext of the new key")
		}
	}
	if bytes.Contains(files, []byte("canary")) {
		t.Error("the store contains a secret in plaintext")
	}
	versions := must[[]store.Keyset](t)(f.Versions(ctx))
	wrapped := versions[0].Wrapped
	f.now = f.now.Add(time.Hour)
	advance(false)
	f.wantStates("after the grace period", "Destroyed", "Primary")
	if bytes.Contains(f.storedBytes(), wrapped) {
		t.Error("the store still contains the wrapped form of the destroyed key")
	}
	if v := must[*Sealer](t)(Open(ctx, f.Store, f.kek)); v.ring.Load().versions[1] != nil {
		t.Error("a new process has the destroyed key")
	}

	// MaxAge triggers a second rotation.
	ka.opts.MaxAge = 90 * 24 * time.Hour
	f.now = f.now.Add(ka.opts.MaxAge)
	if err := errors.Join(ka.Acknowledge(ctx), kb.Acknowledge(ctx)); err != nil {
		t.Fatal(err)
	}
	advance(true) // Replica b has not loaded the new version.
	f.wantStates("after MaxAge", "Destroyed", "Primary", "Added")
	if err := kb.Acknowledge(ctx); err != nil {
		t.Fatal(err)
	}
	advance(false)
	f.wantStates("twice", "Destroyed", "Disabled", "Primary")
	f.now = f.now.Add(time.Hour)
	advance(false)
	f.wantReadable(f.sealer(), rows, "after two rotations, in a new process")
	f.wantReadable(b, rows, "after two rotations")
}

// leaseRow creates a row and leases its operation.
func (f *fixture) leaseRow(s *Sealer, i int) store.Leased {
	f.t.Helper()
	ctx := context.Background()
	r := sealedRow(f.t, s, i)
	r.State = core.StateAccepted
	op := &core.Operation{
		ID: fmt.Sprintf("op-%d", i), ResourceID: r.ID, Verb: core.VerbPut, State: core.StateAccepted, Group: "g",
		Created: f.now, Deadline: f.now.Add(time.Hour),
	}
	if _, err := f.Accept(ctx, store.Write{Resource: r, Operation: op, Expect: "", Now: f.now}); err != nil {
		f.t.Fatal(err)
	}
	l, err := f.Lease(ctx, store.Lease{Worker: "w", Max: 1, Now: f.now, Until: f.now.Add(time.Minute)})
	if err != nil || len(l) != 1 {
		f.t.Fatalf("Lease = %v, %v; want one operation", l, err)
	}
	return l[0]
}

func (f *fixture) complete(l store.Leased) {
	f.t.Helper()
	err := f.End(context.Background(),
		store.Ending{Operation: l.Operation.ID, Fence: l.Operation.Fence, State: core.StateSucceeded, Resource: &l.Resource, Now: f.now})
	if err != nil {
		f.t.Fatal(err)
	}
}

// A replica that misses a whole rotation can open the new values and loses none of its writes.
func TestDisconnectedReplicaRecoversFromMissedRotation(t *testing.T) {
	ctx := context.Background()
	f := newFixture(t)
	a, offline := f.sealer(), f.sealer()
	ka, offlineRotator := f.rotator("a", a, nil), f.rotator("away", offline, nil)
	if err := errors.Join(ka.Acknowledge(ctx), offlineRotator.Acknowledge(ctx)); err != nil {
		t.Fatal(err)
	}
	first := f.accept(sealedRow(t, a, 0), "")
	late := sealedRow(t, offline, 1) // This row is sealed but not yet committed.
	f.now = f.now.Add(2 * maxMissedHeartbeats * defaultHeartbeatInterval)
	must[store.Keyset](t)(ka.Rotate(ctx))
	if err := ka.Acknowledge(ctx); err != nil {
		t.Fatal(err)
	}
	if must[bool](t)(ka.Advance(ctx)) {
		t.Fatal("the rotation waits for a dead replica")
	}
	f.wantStates("after the missed rotation", "Disabled", "Primary")
	if err := verifyRow(offline, first, 0); err != nil {
		t.Errorf("open a row that was read before the rotation: %v", err)
	}
	f.wantReadable(offline, 1, "after reconnecting")
	_, err := f.Accept(ctx, store.Write{Resource: late, Now: f.now})
	if !core.IsCode(err, store.CodeChanged) {
		t.Fatalf("write sealed with a disabled version = %v, want Changed", err)
	}
	if !offline.Renew(ctx, &late) || late.Keyset != 2 {
		t.Fatalf("Renew did not reseal the write: version %d, want 2", late.Keyset)
	}
	stored := f.accept(late, "")
	if err := verifyRow(a, stored, 1); err != nil {
		t.Error(err)
	}
	if offline.Renew(ctx, &late) {
		t.Error("Renew resealed a write that already uses the primary version")
	}
	// Rotate again immediately. The recent reload must not prevent another one.
	must[store.Keyset](t)(ka.Rotate(ctx))
	if err := ka.Acknowledge(ctx); err != nil {
		t.Fatal(err)
	}
	must[bool](t)(ka.Advance(ctx))
	f.wantStates("after the second missed rotation", "Disabled", "Disabled", "Primary")
	f.wantReadable(offline, 2, "after reconnecting again")
}

// errKilled simulates the death of the process.
var errKilled = errors.New("killed")

// crashingStore simulates a crash at the n-th write, before or after its commit.
type crashingStore struct {
	store.Store
	mu     sync.Mutex
	left   int
	after  bool
	dead   bool
	writes int
}

func (m *crashingStore) write(f func() error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dead {
		return errKilled
	}
	m.writes++
	if m.left--; m.left == 0 {
		m.dead = true
		if m.after {
			_ = f()
		}
		return errKilled
	}
	return f()
}

func (m *crashingStore) AddKeyset(ctx context.Context, w []byte, now time.Time) (k store.Keyset, err error) {
	err = m.write(func() (err error) { k, err = m.Store.AddKeyset(ctx, w, now); return err })
	return k, err
}

func (m *crashingStore) PromoteKeyset(ctx context.Context, v int64, since, now time.Time) error {
	return m.write(func() error { return m.Store.PromoteKeyset(ctx, v, since, now) })
}

func (m *crashingStore) DisableKeyset(ctx context.Context, v int64, now time.Time) error {
	return m.write(func() error { return m.Store.DisableKeyset(ctx, v, now) })
}

func (m *crashingStore) Rewrap(ctx context.Context, v int64, w []byte) error {
	return m.write(func() error { return m.Store.Rewrap(ctx, v, w) })
}

func (m *crashingStore) Reseal(ctx context.Context, r store.ResealRequest) error {
	return m.write(func() error { return m.Store.Reseal(ctx, r) })
}

func (m *crashingStore) Heartbeat(ctx context.Context, r store.Replica) error {
	return m.write(func() error { return m.Store.Heartbeat(ctx, r) })
}

// After a crash at any write of a rotation, every row is readable and the next process completes the rotation.
func TestRotationResumesAfterCrash(t *testing.T) {
	const rows = 6
	ctx := context.Background()
	// rotate runs a full rotation, including destruction, until it completes or crashes.
	rotate := func(f *fixture, m *crashingStore, s *Sealer, name string) {
		k := f.rotator(name, s, m)
		if err := k.Acknowledge(ctx); err != nil {
			return
		}
		if slices.Equal(f.states(), []string{"Primary"}) {
			if _, err := k.Rotate(ctx); err != nil {
				return
			}
		}
		for range 5 {
			_ = k.Acknowledge(ctx)
			_, _ = k.Advance(ctx)
			f.now = f.now.Add(time.Hour)
		}
	}
	run := func(t *testing.T, point int, after bool) int {
		f := newFixture(t)
		s := f.sealer()
		for i := range rows {
			f.accept(sealedRow(t, s, i), "")
		}
		m := &crashingStore{Store: f.Store, left: point, after: after}
		rotate(f, m, s, "first")
		f.wantReadable(f.sealer(), rows, "after the kill")
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
		f.open()
		s = f.sealer()
		f.wantReadable(s, rows, "after the restart")
		rotate(f, &crashingStore{Store: f.Store}, s, "second")
		f.wantReadable(s, rows, "at the end")
		f.wantReadable(f.sealer(), rows, "at the end, in a new process")
		f.wantStates("at the end", "Destroyed", "Primary")
		left, err := f.List(ctx, store.Query{SealedBefore: 2})
		if err != nil || len(left.Resources) > 0 {
			t.Errorf("%d rows still use the old version (%v), want none", len(left.Resources), err)
		}
		return m.writes
	}
	total := run(t, 0, false) // Count the writes of a run without a crash.
	if total < rows+5 {
		t.Fatalf("a rotation has only %d writes, want one per row and at least 5 more", total)
	}
	type kill struct {
		point int
		after bool
	}
	var kills []kill
	for p := 1; p <= total; p++ {
		kills = append(kills, kill{p, false}, kill{p, true})
	}
	if os.Getenv("RADIAL_FAULT") != "all" {
		t.Logf("RADIAL_FAULT=all runs all %d crash points", len(kills))
		fuzztest.Rand(t).Shuffle(len(kills), func(i, j int) { kills[i], kills[j] = kills[j], kills[i] })
		kills = kills[:map[bool]int{false: 8, true: 3}[pgtest.Selected()]]
	}
	for _, k := range kills {
		t.Run(fmt.Sprintf("killed at write %d, committed %t", k.point, k.after), func(t *testing.T) { run(t, k.point, k.after) })
	}
}

func TestRewrapMigratesToNewWrappingKey(t *testing.T) {
	ctx := context.Background()
	f := newFixture(t)
	path := filepath.Join(f.dir, "key")
	one, two := must[string](t)(NewKey(bytes.NewReader(bytes.Repeat([]byte{1}, 32)))),
		must[string](t)(NewKey(bytes.NewReader(bytes.Repeat([]byte{2}, 32))))
	write := func(content string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(one)
	f.kek = must[KEK](t)(LoadKey(path))
	s := f.sealer()
	k := f.rotator("a", s, nil)
	f.accept(sealedRow(t, s, 0), "")
	before := must[[]store.Keyset](t)(f.Versions(ctx))[0].Wrapped
	write("# the new one\n" + two + one)
	if err := k.Rewrap(ctx); err != nil {
		t.Fatal(err)
	}
	after := must[[]store.Keyset](t)(f.Versions(ctx))[0].Wrapped
	if bytes.Equal(before, after) {
		t.Error("the keyset was not rewrapped with the new key")
	}
	if err := k.Rewrap(ctx); err != nil || !bytes.Equal(after, must[[]store.Keyset](t)(f.Versions(ctx))[0].Wrapped) {
		t.Errorf("a second Rewrap failed or changed the keyset: %v", err)
	}
	write(two)
	if err := k.Rewrap(ctx); err != nil {
		t.Fatal(err)
	}
	f.kek = must[KEK](t)(LoadKey(path))
	f.wantReadable(f.sealer(), 1, "with only the new key")
	write(one)
	old := must[KEK](t)(LoadKey(path))
	if _, err := Open(ctx, f.Store, old); err == nil || !strings.Contains(err.Error(), "does not open with the key in "+path) {
		t.Errorf("Open with only the old key = %v, want a wrong-key error", err)
	}
	if err := k.Rewrap(ctx); !errors.Is(err, ErrWrongKey) {
		t.Errorf("Rewrap after the key file was replaced = %v, want ErrWrongKey", err)
	}
	f.wantReadable(s, 1, "with the keysets already loaded")

	// Migrate to another kind of key.
	third := testKey(t, 3)
	f.kek = WithFormer(third, f.kek)
	write(two)
	s = f.sealer()
	if err := f.rotator("b", s, nil).Rewrap(ctx); err != nil {
		t.Fatal(err)
	}
	f.kek = third
	f.wantReadable(f.sealer(), 1, "with only the third key")
}
