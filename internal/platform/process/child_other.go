//go:build !linux

package process

import (
	"syscall"
)

// setDeathSignal does nothing outside Linux, where a killed parent leaves its children running.
func setDeathSignal(*syscall.SysProcAttr, syscall.Signal) {}
