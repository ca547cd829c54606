package server_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/provisioning/bundled"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

var errInterrupted = errors.New("interrupted")

// withoutGroups is a store that fails when the default group is written.
type withoutGroups struct{ store.Store }

func (s withoutGroups) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	if w.Resource.ID.Equal(core.GroupID("default")) {
		return core.Resource{}, errInterrupted
	}
	return s.Store.Accept(ctx, w)
}

func TestDefaultEnvironmentIsCreatedOnce(t *testing.T) {
	starts := map[string]*server.DefaultsOptions{
		"off":         nil,
		"group":       {OnlyGroup: true},
		"on":          {},
		"interrupted": {},
	}
	id := core.MustParseID(servertest.EnvironmentID("default"))

	for history, want := range map[string]string{
		"on":                 "builtin:redis",
		"interrupted on":     "builtin:redis",
		"group on":           "",
		"off on":             "",
		"interrupted off on": "",
		"on delete on":       "",
	} {
		t.Run(history, func(t *testing.T) {
			o := optionsWithNewStore(t)
			for step := range strings.FieldsSeq(history) {
				var err error
				if step == "delete" {
					_, err = o.Store.AcceptDelete(t.Context(), store.Delete{ID: id, Expect: "*"})
				} else {
					start := o
					start.Defaults = starts[step]
					if step == "interrupted" {
						start.Store = withoutGroups{o.Store}
					}
					_, err = server.New(t.Context(), start)
				}
				if err != nil && !errors.Is(err, errInterrupted) {
					t.Fatalf("%s: %v", step, err)
				}
			}

			if _, _, err := o.Store.Get(t.Context(), core.GroupID("default")); (err != nil) != strings.Contains(history, "off") {
				t.Errorf("reading the group default: %v", err)
			}
			got, _, err := o.Store.Get(t.Context(), id)
			if core.IsCode(err, core.CodeNotFound) != (want == "") || !strings.Contains(string(got.Properties), want) {
				t.Errorf("the environment is %s (%v), want %q", got.Properties, err, want)
			}
		})
	}
}

func optionsWithNewStore(t *testing.T) server.Options {
	dir, feed := t.TempDir(), changefeed.New()
	db, err := sqlite.Open(t.Context(), filepath.Join(dir, "radial.db"), sqlite.Options{Listener: feed.Publish})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })

	key, err := seal.LoadOrCreateKey(filepath.Join(dir, "key"))
	if err != nil {
		t.Fatal(err)
	}
	sealer, err := seal.Open(t.Context(), db, key)
	if err != nil {
		t.Fatal(err)
	}

	fetcher := oci.New(oci.Options{Bundled: bundled.NewTemplates(db, feed, sealer, time.Now).Read})
	drivers := map[string]recipe.Driver{"template": arm.New(arm.Options{Fetcher: fetcher})}
	engine := recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: drivers})
	return server.Options{Store: db, Feed: feed, Sealer: sealer, Recipes: engine}
}
