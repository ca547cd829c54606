package ui

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func running(reason, text string) arm.OperationMessage {
	return arm.OperationMessage{Text: text, Event: []byte(`{"state":"Running","reason":"` + reason + `","text":"` + text + `"}`)}
}

func TestTerminalShowsWarningsAndReasonsForWaiting(t *testing.T) {
	var out strings.Builder
	l := StepPrinter{Term: &Terminal{IOStreams: IOStreams{Err: &out, Terminal: true}}}
	l.PrintMessage(running("", "applying web"))
	l.PrintMessage(running("NotReady", "not ready: no image"))
	l.PrintMessage(running("Warning", "warning: left behind"))
	if want := eraseLine + "not ready: no image\n" + eraseLine + "warning: left behind\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestResumedDeploymentShowsEachSuccessOnce(t *testing.T) {
	var out strings.Builder
	l := StepPrinter{Term: &Terminal{IOStreams: IOStreams{Err: &out}}}
	for _, symbol := range []string{"app", "app", "web"} {
		l.PrintMessage(arm.OperationMessage{Text: symbol, Event: []byte(`{"state":"Succeeded","symbol":"` + symbol + `"}`)})
	}
	if want := "app\nweb\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestResumedDeploymentShowsEachStartOnceAndEveryRetry(t *testing.T) {
	var out strings.Builder
	l := StepPrinter{Term: &Terminal{IOStreams: IOStreams{Err: &out}}}
	for range 2 {
		l.PrintMessage(running("", "deploying the template"))
		l.PrintMessage(running("", "applying web"))
		l.PrintMessage(running("Retrying", "retrying web"))
	}
	if want := "deploying the template\napplying web\nretrying web\nretrying web\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
