package podtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
)

// cgroup is the folder of a memory cgroup of version 1, or empty for a container without a limit.
type cgroup string

// EnforceMemoryLimits makes the kernel enforce the memory limits of containers, and fails the test if it kills a process. Call it before
// the first pod starts. Each container gets a cgroup below that of the test. Version 2 allows no limits there, so it skips the test.
func (c *Cluster) EnforceMemoryLimits() {
	c.t.Helper()
	memberships, err := os.ReadFile("/proc/self/cgroup")
	c.must(err)
	own := regexp.MustCompile(`(?m)^\d+:memory:(.*)$`).FindSubmatch(memberships)
	if own == nil {
		c.t.Skip("memory limits need a writable cgroup v1")
	}

	dir, err := os.MkdirTemp(filepath.Join("/sys/fs/cgroup/memory", string(own[1])), "podtest-")
	if err != nil {
		c.t.Skipf("memory limits need a writable cgroup v1: %v", err)
	}
	c.cgroup = cgroup(dir)
	c.t.Cleanup(func() { c.must(os.Remove(dir)) })
}

func (g cgroup) file(name string) string { return filepath.Join(string(g), name) }

// createChild returns a new cgroup that has a limit in bytes and does not swap.
func (g cgroup) createChild(limit int64) (cgroup, error) {
	if g == "" || limit == 0 {
		return "", nil
	}
	dir, err := os.MkdirTemp(string(g), "container-")
	if err != nil {
		return "", err
	}

	child := cgroup(dir)
	return child, errors.Join(
		os.WriteFile(child.file("memory.limit_in_bytes"), fmt.Append(nil, limit), 0),
		os.WriteFile(child.file("memory.swappiness"), []byte("0"), 0))
}

// command returns a command that runs another in the cgroup.
func (g cgroup) command(args []string) []string {
	if g == "" {
		return args
	}
	return append([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, g.file("cgroup.procs")}, args...)
}

// remove removes a cgroup whose processes have ended. It also returns an error if the kernel has killed one of them.
func (g cgroup) remove() error {
	if g == "" {
		return nil
	}
	events, err := os.ReadFile(g.file("memory.oom_control"))
	if kills := counter(events, "oom_kill"); kills > 0 {
		err = fmt.Errorf("the kernel killed %d of its processes at the memory limit", kills)
	}
	return errors.Join(err, os.Remove(string(g)))
}

// counter returns the number that follows a name in one of the kernel's files, or 0.
func counter(content []byte, name string) int {
	for line := range strings.Lines(string(content)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == name {
			value, _ := strconv.Atoi(fields[1]) // The kernel writes only numbers here.
			return value
		}
	}
	return 0
}

// SampleMemory samples the anonymous and shared memory of the pod's processes. Calling stop ends that, and returns the peak in MiB.
func (p *Pod) SampleMemory() (stop func() float64) {
	ctx, cancel := context.WithCancel(p.c.t.Context())
	var peak int
	var sampling sync.WaitGroup
	sampling.Go(func() {
		for core.Pause(ctx, period/4) == nil {
			peak = max(peak, p.usedKibibytes())
		}
	})

	return func() float64 {
		cancel()
		sampling.Wait()
		return float64(peak) / 1024
	}
}

func (p *Pod) usedKibibytes() (sum int) {
	running, err := p.container()
	if err != nil {
		return 0
	}
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/root/proc/[0-9]*/smaps_rollup", running.first.Pid)) // The pattern is valid.
	for _, file := range files {
		content, _ := os.ReadFile(file) // The process may have ended.
		sum += counter(content, "Pss_Anon:") + counter(content, "Pss_Shmem:")
	}
	return sum
}
