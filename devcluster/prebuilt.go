//go:build prebuilt

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/radial-project/radial/devcluster/internal/cluster"
)

// upstream maps a program's name to its main. Only etcd is compiled in.
var upstream = map[string]func(args []string) int{
	"etcd":                    etcd,
	"kube-apiserver":          prebuilt("kube-apiserver"),
	"kube-controller-manager": prebuilt("kube-controller-manager"),
	"kube-scheduler":          prebuilt("kube-scheduler"),
	"kubectl":                 prebuilt("kubectl"),
}

// kubernetesRelease returns the Kubernetes whose programs are beside this one.
func kubernetesRelease() (cluster.Release, error) {
	path, err := findPrebuilt("kube-apiserver")
	if err != nil {
		return cluster.Release{}, err
	}
	out, err := exec.Command(path, "--version").Output()
	if err != nil {
		return cluster.Release{}, fmt.Errorf("cannot run %s: %w", path, err)
	}
	return cluster.Release{Dir: filepath.Dir(path), Version: strings.TrimPrefix(strings.TrimSpace(string(out)), "Kubernetes ")}, nil
}

// prebuilt returns a main that replaces this process with the named program.
func prebuilt(name string) func([]string) int {
	return func(args []string) int {
		path, err := findPrebuilt(name)
		if err == nil {
			err = syscall.Exec(path, args, os.Environ())
		}
		fmt.Fprintf(os.Stderr, "devcluster %s: %v\n", name, err)
		return exitError
	}
}

func findPrebuilt(name string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	path := filepath.Join(filepath.Dir(self), name)
	if target, err := filepath.EvalSymlinks(path); err != nil || target == self {
		return "", fmt.Errorf("this devcluster needs a prebuilt %s in %s: run make demo-programs", name, filepath.Dir(self))
	}
	return path, nil
}
