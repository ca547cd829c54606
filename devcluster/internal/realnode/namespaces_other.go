//go:build !linux

package realnode

import (
	"errors"
	"syscall"
)

// Namespaces returns no attributes, because only Linux has namespaces.
func Namespaces() syscall.SysProcAttr { return syscall.SysProcAttr{} }

func mountPrivately() error { return errors.New("the real node needs Linux") }
