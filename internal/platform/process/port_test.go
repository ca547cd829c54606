package process

import (
	"net"
	"strconv"
	"testing"
)

// Without a reservation, a thousand random choices among the default ports have about twenty repeats.
func TestAFreePortIsNotChosenAgainBeforeItsServerListens(t *testing.T) {
	chosen := map[int]bool{}
	for range 1000 {
		port, err := FreePort()
		if err != nil {
			t.Fatal(err)
		}
		if chosen[port] {
			t.Fatalf("port %d was chosen twice", port)
		}
		chosen[port] = true
	}

	for port := range chosen {
		l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
		if err != nil {
			t.Fatalf("a server cannot use its port: %v", err)
		}
		l.Close()
	}
}
