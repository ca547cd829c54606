package main

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestReadinessRequiresWorkersAndChangeStream(t *testing.T) {
	yes := make(chan struct{})
	close(yes)
	no := make(chan struct{})
	up := func() (bool, error) { return true, nil }
	down := func() (bool, error) { return false, errors.New("no route") }
	for name, tc := range map[string]struct {
		r       readiness
		wantErr string
	}{
		"All":            {readiness{yes, yes, false, yes, yes, yes, up}, ""},
		"NotSynced":      {readiness{no, yes, false, yes, yes, yes, up}, "not synced yet"},
		"NoRecipes":      {readiness{yes, yes, false, no, yes, yes, up}, "workers for Recipes"},
		"NoDeployments":  {readiness{yes, yes, false, yes, no, yes, up}, "workers for Deployments"},
		"NeverConnected": {readiness{yes, yes, false, yes, yes, no, down}, "no route"},
		"Disconnected":   {readiness{yes, yes, false, yes, yes, yes, down}, "no route"},
		"Starting":       {readiness{yes, no, false, no, no, no, down}, "workers for Recipes"},
		"Standby":        {readiness{yes, no, true, no, no, no, down}, ""},
		"NewLeader":      {readiness{yes, yes, true, no, no, yes, up}, "workers for Recipes"},
		"LateStandby":    {readiness{no, no, true, no, no, no, down}, "not synced yet"},
	} {
		err := tc.r.check()
		if (err == nil) != (tc.wantErr == "") || err != nil && !strings.Contains(err.Error(), tc.wantErr) {
			t.Errorf("%s: check = %v, want %q", name, err, tc.wantErr)
		}
	}
}

func TestReasonForNotBeingReadyIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	check := logFailures(func() error { return errors.New("no route") }, slog.New(slog.NewTextHandler(&log, nil)))
	first, second := check(nil), check(nil)
	if first == nil || second == nil || strings.Count(log.String(), "no route") != 1 {
		t.Errorf("got %v, %v and log %q; want two errors and one log entry", first, second, log.String())
	}
}
