package task

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func captureLog(t *testing.T) *bytes.Buffer {
	var log bytes.Buffer
	SetLog(slog.New(slog.NewTextHandler(&log, nil)))
	t.Cleanup(func() { SetLog(nil) })
	return &log
}

func TestPanicInAGroupBecomesTheErrorOfTheWorkThatWaits(t *testing.T) {
	log, result := captureLog(t), make(chan error)
	Go(func() error {
		var g Group
		g.Go(func() { panic("hunter2") })
		g.Wait()
		return nil
	}, func(err error) { result <- err })
	err := <-result
	if !core.IsCode(err, core.CodeInternal) {
		t.Fatalf("got %v, want an internal error", err)
	}
	if text := log.String(); strings.Contains(text+err.Error(), "hunter2") || strings.Count(text, "work panicked") != 1 ||
		!strings.Contains(text, "task_test.go") {
		t.Errorf("got the log %q and the error %q, want one stack trace and not the value of the panic", text, err)
	}
}

func TestSupervisedLoopStartsAgainOnlyAfterAPanic(t *testing.T) {
	captureLog(t)
	var g Group
	starts := 0
	g.Supervise(t.Context(), func(context.Context) {
		if starts++; starts == 1 {
			panic("once")
		}
	})
	if g.Wait(); starts != 2 {
		t.Errorf("the loop started %d times, want 2", starts)
	}
}
