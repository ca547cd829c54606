// Package realnode runs real pods with kubelet, kube-proxy, containerd and runc, as root, in dedicated PID and
// mount namespaces. When the init process exits, the kernel removes all containers and mounts. Other changes to
// the host (cgroups, a bridge, iptables rules, sysctls) are recorded beforehand and reverted on shutdown, or on
// the next start after a crash.
package realnode

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"text/template"
)

// These names, ports and paths are global to the host, so it can run only one real node at a time.
const (
	NodeName = "real-0"
	bridge   = "devcluster0"
	podRange = "10.244.7.0/24"
	// Address is the IP of the node and its bridge. A node cannot use a loopback address.
	Address     = "10.244.7.1"
	addressBits = "24"
	cgroup      = "devcluster-node"

	// Without an address of its own, a bridge borrows that of a port. When that pod goes, the others lose the node and its DNS
	// until their ARP entries expire.
	bridgeMAC = "02:00:0a:f4:07:01"

	kubeletPort      = 10260
	proxyHealthPort  = 10356
	proxyMetricsPort = 10349

	runDir     = "/run/devcluster-node" // sockets, which need short paths, and temporary files
	lockPath   = "/run/devcluster-node.lock"
	recordPath = "/run/devcluster-node.json" // the restoreRecord
	cniPlugins = "/usr/lib/cni"

	pauseImage = "localhost/devcluster-pause:1"
)

// Socket is where containerd listens.
const Socket = runDir + "/containerd.sock"

//go:embed files
var files embed.FS

// Config describes the node of one cluster.
type Config struct {
	Data              string // persistent directory for images, volumes and logs
	Programs          string // directory with kubelet, kube-proxy, containerd, its shim, ctr and pause
	CAFile            string // CA that the kubelet trusts for client certificates
	KubeletKubeconfig string
	ProxyKubeconfig   string
}

// Check returns an error if the host lacks a prerequisite. It has no side effects.
func (c Config) Check() error {
	if os.Geteuid() != 0 {
		return errors.New("a real node needs root to run containers and configure iptables")
	}
	for _, name := range []string{"kubelet", "kube-proxy", "containerd", "containerd-shim-runc-v2", "ctr", "pause"} {
		if _, err := os.Stat(filepath.Join(c.Programs, name)); err != nil {
			return fmt.Errorf("a real node's %s is missing (make realnode builds it): %w", name, err)
		}
	}
	for _, name := range []string{"runc", "iptables", "ip"} {
		if _, err := exec.LookPath(name); err != nil {
			return fmt.Errorf("%w (make realnode installs runc and iptables; ip is in iproute2)", err)
		}
	}
	if _, err := os.Stat(filepath.Join(cniPlugins, "bridge")); err != nil {
		return fmt.Errorf("the CNI plugins are missing (make realnode installs them): %w", err)
	}
	return nil
}

// write creates the node's directories and configuration files.
func (c Config) write() error {
	if err := os.RemoveAll(runDir); err != nil {
		return err
	}
	runc, err := exec.LookPath("runc")
	if err != nil {
		return err
	}
	return c.render(runDir, runc)
}

// render writes the configuration files into the directory run.
func (c Config) render(run, runc string) error {
	values := map[string]any{
		"HasMirrors": !isMissing(c.hostsDir()), "HostsDir": c.hostsDir(),
		"Data": c.Data, "Run": run, "Socket": Socket, "Programs": c.Programs, "Runc": runc, "CNIPlugins": cniPlugins,
		"PauseImage": pauseImage, "CAFile": c.CAFile, "Cgroup": cgroup, "Address": Address, "Bridge": bridge, "PodRange": podRange,
		"NodeName": NodeName, "ProxyKubeconfig": c.ProxyKubeconfig,
		"KubeletPort": kubeletPort, "ProxyHealthPort": proxyHealthPort, "ProxyMetricsPort": proxyMetricsPort,
	}
	for _, dir := range []string{c.Data, filepath.Join(c.Data, "kubelet"), filepath.Join(c.Data, "logs"), filepath.Join(run, "cni")} {
		if err := os.MkdirAll(dir, 0o711); err != nil {
			return err
		}
	}
	return fs.WalkDir(files, "files", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		t, err := template.ParseFS(files, path)
		if err != nil {
			return err
		}
		var content bytes.Buffer
		if err := t.Execute(&content, values); err != nil {
			return err
		}
		target := filepath.Join(run, entry.Name())
		if filepath.Ext(path) == ".conflist" {
			target = filepath.Join(run, "cni", entry.Name())
		}
		return os.WriteFile(target, content.Bytes(), 0o600)
	})
}
