package run

import (
	"errors"
	"net"
	"slices"
	"testing"
)

func TestAServiceGetsAnAddressThatLeavesTheProgramItsPorts(t *testing.T) {
	// refusing returns a system that allows every listener but those for which refuses is true.
	refusing := func(refuses func(endpoint) bool) func(...endpoint) bool {
		return func(all ...endpoint) bool { return !slices.ContainsFunc(all, refuses) }
	}
	var (
		lenient    = refusing(func(endpoint) bool { return false })
		linux      = refusing(func(e endpoint) bool { return e.address == "" })
		occupied   = refusing(func(e endpoint) bool { return e == endpoint{"127.0.0.1", 9091} })
		oneAddress = refusing(func(e endpoint) bool { return e.address != "127.0.0.1" })
	)
	for name, c := range map[string]struct {
		ports     []int
		system    func(...endpoint) bool
		takePorts bool
		want      string
		wantErr   error
	}{
		"free ports":                            {ports: []int{9090}, system: linux, want: "127.0.0.1"},
		"one of two ports is in use":            {ports: []int{9090, 9091}, system: occupied, want: "127.0.0.2"},
		"the system lets both have a port":      {ports: []int{8080}, system: lenient, want: "127.0.0.2"},
		"the program could not listen on all":   {ports: []int{9090, 8080}, system: linux, wantErr: errOwnPort},
		"the program needs only 127.0.0.1":      {ports: []int{8080}, system: linux, takePorts: true, want: "127.0.0.2"},
		"the system has one loopback address":   {ports: []int{8080}, system: oneAddress, takePorts: true, wantErr: errPortsInUse},
		"the flag is not advised without cause": {ports: []int{8080}, system: oneAddress, wantErr: errPortsInUse},
	} {
		got, err := redirection{ownPorts: []int{8080}, takePorts: c.takePorts}.chooseAddress(c.ports, c.system)
		if got != c.want || !errors.Is(err, c.wantErr) {
			t.Errorf("%s: got %q and %v, want %q and %v", name, got, err, c.want, c.wantErr)
		}
	}
}

func TestAPortInUseIsNoticed(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	free, used := endpoint{address: "127.0.0.1"}, endpoint{"127.0.0.1", listener.Addr().(*net.TCPAddr).Port}
	if !canListen(free) || canListen(free, used) {
		t.Errorf("got %t for a free port and %t with one in use", canListen(free), canListen(free, used))
	}
}
