package core

import "runtime/debug"

const modulePath = "github.com/radial-project/radial"

// Version is the version of Radial in this program. The Makefile sets it through the linker. After go install, or
// in a program of another module, it is the version of Radial's module.
var Version string

func init() {
	if Version == "" {
		Version = moduleVersion()
	}
}

func moduleVersion() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, m := range append(info.Deps, &info.Main) {
			if m.Path == modulePath && m.Replace == nil && m.Version != "" && m.Version != "(devel)" {
				return m.Version
			}
		}
	}
	return "0.0.0-dev"
}
