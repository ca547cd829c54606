package local

import (
	"os/exec"
	"syscall"
)

// isolate runs the program in its own process group and has the kernel kill it if the parent dies.
func isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
