//go:build !linux

package launcher

import "os"

// Executable returns the path of the running program, or an empty string if it is unknown.
func Executable() string {
	path, _ := os.Executable()
	return path
}

// Check returns an error, because only Linux can enforce Read and Write of a [Request].
func Check() error { return errUnsupported }

func restrict(Request) error { return errUnsupported }

// killOrphans does nothing outside Linux, where a process that leaves the command's process group keeps running.
func killOrphans() {}
