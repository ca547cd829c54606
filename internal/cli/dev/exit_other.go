//go:build !linux

package dev

// watchExit returns a closed channel outside Linux, where the released lock is the only sign that a process has
// stopped.
func watchExit(int) <-chan struct{} {
	exited := make(chan struct{})
	close(exited)
	return exited
}
