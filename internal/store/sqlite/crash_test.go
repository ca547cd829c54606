package sqlite_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/storetest"
)

func TestMain(m *testing.M) {
	storetest.Main(func() { os.Exit(m.Run()) }, map[string]func(dir string) error{"crash": childCrash, "hold": childHold})
}

// childCrash runs the crash scenario in a child process. Every disk operation is a crash point.
func childCrash(dir string) error {
	point, err := storetest.CrashPoint()
	if err != nil {
		return err
	}
	var effects atomic.Int64
	watchDisk(nil, dir, func(e diskOp) int32 {
		storetest.CrashIfReached(point, effects.Add(1)-1, e.writeHalf)
		return 0
	})
	ctx := context.Background()
	s, err := sqlite.Open(ctx, filepath.Join(dir, "radial.db"), sqlite.Options{})
	if err != nil {
		return err
	}
	if err := storetest.RunSteps(ctx, s, storetest.CrashSteps()); err != nil {
		return err
	}
	if err := s.Close(); err != nil {
		return err
	}
	fmt.Println("effects", effects.Load())
	return nil
}

// TestStoreSurvivesCrashDuringDiskIO kills a process before and during its disk operations. After the restart,
// the file lock proves that no worker is alive, so operations resume without waiting for their leases to
// expire.
func TestStoreSurvivesCrashDuringDiskIO(t *testing.T) {
	t.Parallel()
	storetest.Crash{
		Prepare: func(t *testing.T) string { return t.TempDir() },
		Open:    func(t *testing.T, dir string) store.Store { return open(t, storetest.Dir(dir)) },
		Now:     crashTime, Sample: 60, Effects: 4,
	}.Run(t)
}

// crashTime is the time at which the crash scenario takes its leases.
var crashTime = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// childHold runs the crash scenario until the parent operation is parked, then takes a lease and waits to be
// killed.
func childHold(dir string) error {
	ctx := context.Background()
	s, err := sqlite.Open(ctx, filepath.Join(dir, "radial.db"), sqlite.Options{})
	if err != nil {
		return err
	}
	for _, step := range storetest.CrashSteps()[:10] {
		if err := step.Do(ctx, s); err != nil {
			return fmt.Errorf("%s: %w", step.Name, err)
		}
	}
	return storetest.LeaseAndBlock(ctx, s, crashTime)
}

func TestStoreIsLockedUntilItsProcessDies(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cmd := storetest.Child(t, "hold", dir)
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var output bytes.Buffer
	for lines := bufio.NewScanner(stdout); !strings.Contains(output.String(), "holding"); {
		if !lines.Scan() {
			t.Fatalf("the child process exited before taking a lease: %v", cmd.Wait())
		}
		output.Write(lines.Bytes())
		output.WriteByte('\n')
	}
	_, err = sqlite.Open(t.Context(), filepath.Join(dir, "radial.db"), sqlite.Options{})
	if !core.IsCode(err, core.CodeUnavailable) {
		t.Fatalf("Open in a second process returned %v, want ServiceUnavailable", err)
	}
	for _, part := range []string{dir, fmt.Sprintf("process %d", cmd.Process.Pid), "stop that process"} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("got error %q, want it to contain %q", err, part)
		}
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // The error only reports the kill.

	t.Run("a killed worker's operation is leased immediately after a restart", func(t *testing.T) {
		s := open(t, storetest.Dir(dir))
		ls, err := s.Lease(t.Context(), store.Lease{Worker: "next", Max: 2, Now: crashTime, Until: crashTime.Add(time.Second)})
		if err != nil || len(ls) != 1 || ls[0].Operation.ID != "put-b" ||
			int(ls[0].Operation.Fence) <= storetest.LastNumber(output.Bytes(), "holding") {
			t.Fatalf("leased %+v (%v), want put-b with a newer fence", ls, err)
		}
		parent, err := s.Operation(t.Context(), "put-a")
		if err != nil || !parent.Parked || parent.Children != 1 {
			t.Errorf("got parent %+v (%v), want it parked with one child", parent, err)
		}
		if err := storetest.Drain(t.Context(), s, crashTime.Add(time.Second)); err != nil {
			t.Error(err)
		}
	})
}
