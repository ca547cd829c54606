package main

import (
	"testing"

	"github.com/spf13/pflag"
)

func TestUnrelatedEnvironmentVariablesAreIgnored(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"RADIAL_SERVER_SERVICE_HOST", "RADIAL_SERVER_PORT_8443_TCP_ADDR", "RADIAL_SERVER_PORT", "RADIAL_SERVER_TOKEN_FILE",
		"RADIAL_CONTEXTS", "RADIAL_BIN", "RADIAL_PROVIDER_INSTALLATION",
	} {
		if !isUnrelatedVariable(name) {
			t.Errorf("%s is not ignored and would prevent startup", name)
		}
	}
	settings := newSettings(newCommand().Flags())
	newCommand().Flags().VisitAll(func(f *pflag.Flag) {
		if isUnrelatedVariable(settings.Variable(f.Name)) && f.Name != "help" {
			t.Errorf("the environment variable of --%s is treated as unrelated", f.Name)
		}
	})
}
