package realnode

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/process"
)

// Host holds the lock that allows one real node on this machine, and reverts the node's changes.
type Host struct {
	lock     *os.File
	programs string
	report   func(format string, args ...any)
}

// restoreRecord is the original host state that restore needs. It is stored outside the state directory, so
// that it survives that directory's deletion.
type restoreRecord struct {
	Sysctls     map[string]string
	Data        string   // the node's data directory
	MissingDirs []string // the fixedDirs that did not exist
}

// sysctls are the kernel settings that kubelet, kube-proxy and the bridge plugin change.
var sysctls = []string{
	"kernel/panic", "kernel/panic_on_oops", "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes",
	"vm/overcommit_memory", "vm/panic_on_oom",
	"net/ipv4/ip_forward", "net/ipv4/conf/all/route_localnet",
}

// LockHost reserves the machine for a real node. It waits for a node that is still exiting, and cleans up after
// one that was killed.
func LockHost(programs string, report func(format string, args ...any)) (*Host, error) {
	lock, err := process.Lock(lockPath)
	if locked, ok := errors.AsType[*process.LockedError](err); ok && locked.Alive {
		return nil, fmt.Errorf("pid %d runs a real node, and a machine can have only one: stop that cluster first", locked.PID)
	}
	if err != nil {
		return nil, err
	}
	h := &Host{lock: lock, programs: programs, report: report}
	if _, err := os.Stat(recordPath); err == nil {
		report("cleaning up after an earlier real node")
		if err := h.restore(); err != nil {
			return nil, errors.Join(err, lock.Close())
		}
	}
	return h, nil
}

// LockFile returns the lock for the node's init process to inherit, so that it is held until that process
// exits.
func (h *Host) LockFile() *os.File { return h.lock }

// Prepare records the host's original state, and then creates the cgroups and the bridge.
func (h *Host) Prepare(c Config) error {
	chains, err := kubeChains()
	if err != nil {
		return err
	}
	if len(chains) > 0 {
		return errors.New("iptables has KUBE-* chains of another Kubernetes installation, which would conflict with a real node; " +
			"use a machine without one")
	}
	r := restoreRecord{Sysctls: map[string]string{}, Data: c.Data, MissingDirs: missingDirs("/")}
	for _, name := range sysctls {
		if b, err := os.ReadFile(filepath.Join("/proc/sys", name)); err == nil { // Some kernels lack some settings.
			r.Sysctls[name] = strings.TrimSpace(string(b))
		}
	}
	content, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(recordPath, content, 0o600); err != nil {
		return err
	}
	if err := createCgroups(); err != nil {
		return fmt.Errorf("create cgroups: %w", err)
	}
	for _, args := range [][]string{
		{"link", "add", bridge, "address", bridgeMAC, "type", "bridge"},
		{"addr", "add", Address + "/" + addressBits, "dev", bridge},
		{"link", "set", bridge, "up"},
	} {
		if err := runCommand("ip", args...); err != nil {
			return err
		}
	}
	return nil
}

// Close restores the host and unlocks it. The node must have exited.
func (h *Host) Close() error {
	return errors.Join(h.restore(), h.lock.Close())
}

// restore reverts the changes to the host. It is idempotent and also works after a partial Prepare.
func (h *Host) restore() error {
	content, err := os.ReadFile(recordPath)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var r restoreRecord
	if err := json.Unmarshal(content, &r); err != nil {
		return fmt.Errorf("%s: %w", recordPath, err)
	}
	errs := []error{removeKubeChains()}
	if _, err := net.InterfaceByName(bridge); err == nil { // In a network namespace, /sys may show the links of another.
		errs = append(errs, runCommand("ip", "link", "del", bridge))
	}
	errs = append(errs, removeCgroups())
	for name, value := range r.Sysctls {
		path := filepath.Join("/proc/sys", name)
		if b, err := os.ReadFile(path); err == nil && strings.TrimSpace(string(b)) != value {
			if err := os.WriteFile(path, []byte(value), 0); err != nil {
				errs = append(errs, fmt.Errorf("restore sysctl %s to %s: %w", name, value, err))
			}
		}
	}
	if err := r.removeLeftovers("/"); err != nil {
		h.report("cannot remove some files of the real node; remove them manually: %v", err)
	}
	errs = append(errs, os.RemoveAll(runDir))
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("clean up after the real node (the next start retries): %w", err)
	}
	return os.Remove(recordPath)
}

// iptablesCommands manage the tables that kube-proxy writes to.
var iptablesCommands = []string{"iptables", "ip6tables"}

// kubeChains lists the chains of kube-proxy and kubelet, as "program table chain".
func kubeChains() ([]string, error) {
	var out []string
	for _, program := range iptablesCommands {
		rules, err := exec.Command(program + "-save").Output()
		if err != nil {
			if program == "ip6tables" { // The host may not support IPv6.
				continue
			}
			return nil, fmt.Errorf("%s-save: %w", program, err)
		}
		table := ""
		for line := range strings.SplitSeq(string(rules), "\n") {
			if name, ok := strings.CutPrefix(line, "*"); ok {
				table = name
			}
			if strings.HasPrefix(line, ":KUBE-") {
				out = append(out, program+" "+table+" "+strings.Fields(line)[0][1:])
			}
		}
	}
	return out, nil
}

// removeKubeChains deletes the rules that jump to KUBE-* chains, and then the chains.
func removeKubeChains() error {
	for _, program := range iptablesCommands {
		rules, err := exec.Command(program + "-save").Output()
		if err != nil {
			continue // kubeChains reports relevant errors below.
		}
		table := ""
		for line := range strings.SplitSeq(string(rules), "\n") {
			if name, ok := strings.CutPrefix(line, "*"); ok {
				table = name
			}
			rule, ok := strings.CutPrefix(line, "-A ")
			if !ok || strings.HasPrefix(rule, "KUBE-") || !strings.Contains(rule, "-j KUBE-") {
				continue
			}
			args := append([]string{"-t", table, "-D"}, splitRule(rule)...)
			if err := runCommand(program, args...); err != nil {
				return err
			}
		}
	}
	chains, err := kubeChains()
	if err != nil {
		return err
	}
	for _, flag := range []string{"-F", "-X"} { // Flush all chains first, because they refer to each other.
		for _, c := range chains {
			f := strings.Fields(c)
			if err := runCommand(f[0], "-t", f[1], flag, f[2]); err != nil {
				return err
			}
		}
	}
	return nil
}

// splitRule splits a rule printed by iptables-save into arguments, keeping quoted comments intact.
func splitRule(rule string) []string {
	var args []string
	for i, part := range strings.Split(rule, `"`) {
		if i%2 == 1 {
			args = append(args, part)
			continue
		}
		args = append(args, strings.Fields(part)...)
	}
	return args
}

// cgroupRoots returns the hierarchies in which the node's cgroup is created. With cgroup v2 there is one. With
// v1 there is one per controller, plus the unified hierarchy on hybrid hosts.
func cgroupRoots() ([]string, error) {
	const root = "/sys/fs/cgroup"
	if _, err := os.Stat(filepath.Join(root, "cgroup.controllers")); err == nil {
		return []string{root}, nil
	}
	entries, err := os.ReadDir(root)
	if err != nil {
		return nil, err
	}
	var roots []string
	for _, e := range entries {
		path := filepath.Join(root, e.Name())
		if info, err := os.Stat(path); err == nil && info.IsDir() && e.Type()&os.ModeSymlink == 0 {
			roots = append(roots, path)
		}
	}
	return roots, nil
}

func createCgroups() error {
	roots, err := cgroupRoots()
	if err != nil {
		return err
	}
	for _, root := range roots {
		dir := filepath.Join(root, cgroup)
		if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, os.ErrExist) {
			return err
		}
		if filepath.Base(root) != "cpuset" {
			continue
		}
		for _, file := range []string{"cpuset.cpus", "cpuset.mems"} { // A new cpuset accepts no process until these are set.
			b, err := os.ReadFile(filepath.Join(root, file))
			if err != nil {
				return err
			}
			if err := os.WriteFile(filepath.Join(dir, file), b, 0); err != nil {
				return err
			}
		}
	}
	return nil
}

func removeCgroups() error {
	roots, err := cgroupRoots()
	if err != nil {
		return err
	}
	var errs []error
	for _, root := range roots {
		var dirs []string
		err := filepath.WalkDir(filepath.Join(root, cgroup), func(path string, entry os.DirEntry, err error) error {
			if err == nil && entry.IsDir() {
				dirs = append(dirs, path)
			}
			return nil // Missing directories need no cleanup.
		})
		errs = append(errs, err)
		slices.Reverse(dirs) // children first
		for _, dir := range dirs {
			if err := os.Remove(dir); err != nil && !errors.Is(err, os.ErrNotExist) {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}

func runCommand(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}
