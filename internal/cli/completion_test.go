package cli_test

import (
	"net"
	"testing"
)

func TestCompletionGivesUpOnAServerThatDoesNotAnswer(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	s := &session{t: t, dir: t.TempDir(), url: "http://" + silent.Addr().String()}
	if got := s.run("__complete group show d"); got != ":4\n" {
		t.Errorf("got %q, want no candidates and no file names", got)
	}
}
