package cli

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestTerminalShowsWarningsAndReasonsForWaiting(t *testing.T) {
	var out strings.Builder
	l := stepPrinter{term: &terminal{IOStreams: IOStreams{Err: &out, Terminal: true}}}
	for _, text := range []string{"creating web", "not ready: no image", "warning: left behind"} {
		l.printMessage(arm.OperationMessage{Text: text, Event: []byte(`{"state":"Running","text":"` + text + `"}`)})
	}
	if want := eraseLine + "not ready: no image\n" + eraseLine + "warning: left behind\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestResumedDeploymentShowsEachSuccessOnce(t *testing.T) {
	var out strings.Builder
	l := stepPrinter{term: &terminal{IOStreams: IOStreams{Err: &out}}, succeeded: map[stepID]bool{}}
	for _, symbol := range []string{"app", "app", "web"} {
		l.printMessage(arm.OperationMessage{Text: symbol, Event: []byte(`{"state":"Succeeded","symbol":"` + symbol + `"}`)})
	}
	if want := "app\nweb\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
