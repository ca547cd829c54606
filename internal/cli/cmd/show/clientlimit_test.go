package show

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestLongListOfClientsIsCutUnlessTheOutputIsWide(t *testing.T) {
	s := summary{Clients: make([]arm.Client, 40)}
	if got := s.clientFields(false)[1]; strings.Count(got, "\n") != shownClients || !strings.HasSuffix(got, "30 more, which -o wide lists") {
		t.Errorf("got\n%s\nwant ten clients and the number of the others", got)
	}
	if got := s.clientFields(true)[1]; strings.Count(got, "\n") != 39 {
		t.Errorf("with -o wide, got\n%s\nwant all 40 clients", got)
	}
}
