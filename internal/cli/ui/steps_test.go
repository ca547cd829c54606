package ui

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestTerminalShowsWarningsAndReasonsForWaiting(t *testing.T) {
	var out strings.Builder
	l := StepPrinter{Term: &Terminal{IOStreams: IOStreams{Err: &out, Terminal: true}}}
	for _, text := range []string{"creating web", "not ready: no image", "warning: left behind"} {
		l.PrintMessage(arm.OperationMessage{Text: text, Event: []byte(`{"state":"Running","text":"` + text + `"}`)})
	}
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
		for _, text := range []string{"deploying the template", "creating web", "retrying web"} {
			l.PrintMessage(arm.OperationMessage{Text: text, Event: []byte(`{"state":"Running","text":"` + text + `"}`)})
		}
	}
	if want := "deploying the template\ncreating web\nretrying web\nretrying web\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
