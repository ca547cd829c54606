//go:build unix

package local

import "syscall"

// Errors are ignored, because the group no longer exists once all its processes have exited.

func terminateGroup(pid int) { _ = syscall.Kill(-pid, syscall.SIGTERM) }
func killGroup(pid int)      { _ = syscall.Kill(-pid, syscall.SIGKILL) }
