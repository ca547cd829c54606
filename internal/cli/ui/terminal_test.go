package ui

import (
	"strings"
	"testing"
)

func TestProgressIsOneLineOnATerminalAndALineForEachChangeElsewhere(t *testing.T) {
	for isTerminal, want := range map[bool]int{true: 0, false: 2} {
		var stderr strings.Builder
		term := &Terminal{IOStreams: IOStreams{Err: &stderr, Terminal: isTerminal}}
		stop := term.ShowProgress("waiting for db")
		for _, reason := range []string{"db: waiting for the volume", "db: waiting for the volume", "db: its pod starts"} {
			term.ReportWaiting(reason)
		}
		stop()

		if got := strings.Count(stderr.String(), "\n"); got != want {
			t.Errorf("on a terminal (%t): got %q, want %d lines", isTerminal, stderr.String(), want)
		}
	}
}
