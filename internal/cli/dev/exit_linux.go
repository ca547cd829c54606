package dev

import (
	"errors"

	"golang.org/x/sys/unix"
)

// watchExit returns a channel that is closed when the process exits, or immediately if the process cannot be
// watched.
func watchExit(pid int) <-chan struct{} {
	exited := make(chan struct{})
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		close(exited)
		return exited
	}
	go func() {
		defer close(exited)
		defer unix.Close(fd)
		for {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, -1)
			if n > 0 || err != nil && !errors.Is(err, unix.EINTR) {
				return
			}
		}
	}()
	return exited
}
