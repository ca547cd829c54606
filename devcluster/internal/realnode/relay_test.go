package realnode

import (
	"bufio"
	"fmt"
	"net"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestRelayForwardsUntilClosed(t *testing.T) {
	target, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	go func() {
		for {
			c, err := target.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				for lines := bufio.NewScanner(c); lines.Scan(); {
					fmt.Fprintf(c, "echo %s\n", lines.Text())
				}
			}()
		}
	}()
	r, err := startRelay("127.0.0.1:0", target.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	c, err := net.Dial("tcp", r.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	replies := bufio.NewScanner(c)
	for _, word := range []string{"one", "two"} {
		fmt.Fprintln(c, word)
		if !replies.Scan() || replies.Text() != "echo "+word {
			t.Fatalf("reply = %q, %v; want an echo", replies.Text(), replies.Err())
		}
	}
	if err := r.Close(); err != nil { // Close must not block on the open connection.
		t.Fatal(err)
	}
	if replies.Scan() {
		t.Error("a connection outlived the relay")
	}
}

func TestSplitRuleKeepsQuotedComments(t *testing.T) {
	got := splitRule(`PREROUTING -m comment --comment "kubernetes service portals" -j KUBE-SERVICES`)
	want := []string{"PREROUTING", "-m", "comment", "--comment", "kubernetes service portals", "-j", "KUBE-SERVICES"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
