package ui

import (
	"strings"
	"testing"
)

func TestProgressIsOneLineOnATerminalAndALineForEachReasonElsewhere(t *testing.T) {
	const volume, pod = "application shop: waiting for the volume", "application shop: its pod starts"
	for isTerminal, want := range map[bool]string{
		true:  "",
		false: "Application shop: waiting for the volume\nApplication shop: its pod starts\n",
	} {
		var stderr strings.Builder
		term := &Terminal{IOStreams: IOStreams{Err: &stderr, Terminal: isTerminal}}
		stop := term.ShowProgress("waiting for shop")
		for _, reason := range []string{volume, volume, pod, volume} {
			term.ReportWaiting(reason)
		}
		stop()

		all := stderr.String()
		if got := all[:strings.LastIndex(all, "\n")+1]; got != want { // The spinner ends no line.
			t.Errorf("on a terminal (%t): got %q, want %q", isTerminal, got, want)
		}
	}
}
