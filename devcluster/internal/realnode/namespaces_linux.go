package realnode

import (
	"fmt"
	"syscall"
)

// Namespaces returns the attributes that start [Init] in new PID and mount namespaces.
func Namespaces() syscall.SysProcAttr {
	return syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNS}
}

// mountPrivately prepares the mounts of the new namespaces.
func mountPrivately() error {
	// Receive the host's mounts without propagating the node's mounts back.
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_SLAVE, ""); err != nil {
		return fmt.Errorf("mount namespace: %w", err)
	}
	if err := syscall.Mount("proc", "/proc", "proc", syscall.MS_NOSUID|syscall.MS_NOEXEC|syscall.MS_NODEV, ""); err != nil {
		return fmt.Errorf("mount /proc: %w", err)
	}
	return nil
}
