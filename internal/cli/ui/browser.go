package ui

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
)

// HasDisplay reports whether the default browser can be shown.
func HasDisplay() bool {
	return runtime.GOOS == "darwin" || os.Getenv("DISPLAY")+os.Getenv("WAYLAND_DISPLAY") != ""
}

// OpenBrowser shows an address in the program that BROWSER names, or in the default browser. It does not wait, because
// the program may run until the user closes it.
func OpenBrowser(url string) error {
	program := os.Getenv("BROWSER")
	switch {
	case program != "":
	case runtime.GOOS == "darwin":
		program = "open"
	case !HasDisplay():
		return errors.New("cannot open a browser without a display")
	default:
		program = "xdg-open"
	}
	cmd := exec.Command(program, url)
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("cannot open a browser: %w", err)
	}
	go func() { _ = cmd.Wait() }()
	return nil
}
