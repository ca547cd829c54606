//go:build integration

package cli_test

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

func TestScripts(t *testing.T) { runScripts(t, "testdata/script") }

// runScripts runs each script of a directory against its own real control plane.
func runScripts(t *testing.T, dir string) {
	program := proctest.Program(t, "radial-server")
	var planes sync.Map // Maps a script's directory to the function that stops its second server.
	testscript.Run(t, testscript.Params{
		Dir:           dir,
		UpdateScripts: os.Getenv("UPDATE_SCRIPTS") != "",
		Setup: func(e *testscript.Env) error {
			e.Setenv("HOME", e.WorkDir)
			url, stop, err := startServer(program, filepath.Join(e.WorkDir, ".server"))
			if err != nil {
				return err
			}
			e.Defer(stop)
			e.Setenv("RADIAL_SERVER", url)
			e.Setenv("SERVER", url)
			return nil
		},
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"exits": exits,
			// start-server DIR starts a second control plane in DIR and points RADIAL_SERVER at it. stop-server
			// stops it.
			"start-server": func(ts *testscript.TestScript, _ bool, args []string) {
				url, stop, err := startServer(program, ts.MkAbs(args[0]))
				ts.Check(err)
				stop = sync.OnceFunc(stop)
				planes.Store(ts.Getenv("WORK"), stop)
				ts.Defer(stop)
				ts.Setenv("RADIAL_SERVER", url)
			},
			"stop-server": func(ts *testscript.TestScript, _ bool, _ []string) {
				stop, _ := planes.Load(ts.Getenv("WORK"))
				stop.(func())()
			},
			// seed-audit DIR creates a store with three audit records that are two hours, one minute and 30
			// seconds old.
			"seed-audit": func(ts *testscript.TestScript, _ bool, args []string) {
				dir := ts.MkAbs(args[0])
				ts.Check(os.MkdirAll(dir, 0o700))
				s, err := sqlite.Open(context.Background(), filepath.Join(dir, "radial.db"), sqlite.Options{})
				ts.Check(err)
				const groups = "/planes/radius/local/resourceGroups/"
				now := time.Now()
				ts.Check(s.AppendAudit(context.Background(), []store.AuditRecord{
					{Time: now.Add(-2 * time.Hour), Principal: "user:ann", Action: "write", Target: groups + "old", Allowed: true, Reason: "root"},
					{Time: now.Add(-time.Minute), Principal: "user:bob", Action: "delete", Target: groups + "other",
						Reason: "role Contributor is missing"},
					{Time: now.Add(-time.Minute / 2), Principal: "user:ann", Action: "write Applications.Core/extenders", Allowed: true,
						Target: groups + "g/providers/Applications.Core/extenders/x", Reason: "Contributor of user:ann"},
				}))
				ts.Check(s.Close())
			},
			// registry starts a registry and puts its address into $REGISTRY.
			"registry": func(ts *testscript.TestScript, _ bool, _ []string) {
				dir := ts.MkAbs(".registry")
				ts.Check(os.MkdirAll(dir, 0o700))
				address, stop, err := ocitest.Start(proctest.Program(t, "registry"), dir, "")
				ts.Check(err)
				ts.Defer(stop)
				ts.Setenv("REGISTRY", address)
			},
		},
	})
}
