package podtest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"

	"github.com/radial-project/radial/internal/platform/process"
)

// hostsSize is the constant size of the hosts file. The file is overwritten in place, so that no reader finds it empty.
const hostsSize = 8192

// network is a bridge in a network namespace of its own, and the hosts file that takes the place of the cluster's DNS.
type network struct {
	hub   namespace
	hosts *os.File
}

// namespace is a network namespace, which lasts as long as its one idle process.
type namespace struct{ *process.Child }

func newNamespace() (namespace, error) {
	entered, w, err := os.Pipe()
	if err != nil {
		return namespace{}, err
	}
	defer entered.Close()
	cmd := exec.Command("unshare", "--net", "sh", "-c", "echo; exec sleep infinity")
	cmd.Stdout = w
	child, err := process.Start(cmd, syscall.SIGKILL)
	w.Close()
	if err != nil {
		return namespace{}, err
	}
	// Until this line arrives, the process is still in the machine's own namespace.
	if _, err := entered.Read(make([]byte, 1)); err != nil {
		child.Kill()
		return namespace{}, fmt.Errorf("cannot make a network namespace: %w", err)
	}
	return namespace{child}, nil
}

// command returns a command that runs in the namespace.
func (n namespace) command(args ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"--net", "--target", strconv.Itoa(n.PID()), "--"}, args...)...)
}

// ip runs commands of ip(8) in the namespace.
func (n namespace) ip(commands ...string) error {
	cmd := n.command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ip %q: %w: %s", commands, err, out)
	}
	return nil
}

func newNetwork(hostsPath string) (*network, error) {
	hosts, err := os.Create(hostsPath)
	if err != nil {
		return nil, err
	}
	hub, err := newNamespace()
	if err != nil {
		return nil, errors.Join(err, hosts.Close())
	}
	n := &network{hub, hosts}
	if err := errors.Join(hosts.Chmod(0o644), hub.ip("link add name pods type bridge", "link set dev pods up")); err != nil {
		n.close()
		return nil, err
	}
	return n, nil
}

func (n *network) close() {
	n.hub.Kill()
	n.hosts.Close()
}

// publish replaces the lines of the hosts file.
func (n *network) publish(lines []string) error {
	text := "127.0.0.1 localhost\n" + strings.Join(lines, "\n")
	if len(text) >= hostsSize {
		return errors.New("the test has too many pods and Services for the hosts file")
	}
	_, err := n.hosts.WriteAt([]byte(text+strings.Repeat("\n", hostsSize-len(text))), 0)
	return err
}

// link is the network namespace of a pod, and its connection to the bridge.
type link struct {
	namespace
	address, port string
}

// connect returns a link with an address that depends on number. It has no route beyond the bridge.
func (n *network) connect(number int) (link, error) {
	own, err := newNamespace()
	if err != nil {
		return link{}, err
	}
	l := link{own, fmt.Sprintf("10.244.%d.%d", number/250, number%250+1), fmt.Sprint("pod", number)}
	err = n.hub.ip(fmt.Sprintf("link add name %s type veth peer name eth0 netns %d", l.port, own.PID()),
		"link set dev "+l.port+" master pods up")
	if err == nil {
		err = own.ip("link set dev lo up", "address add "+l.address+"/16 dev eth0", "link set dev eth0 up")
	}
	if err != nil {
		own.Kill()
	}
	return l, err
}
