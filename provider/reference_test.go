package provider

import (
	"flag"
	"io"
	"testing"

	"github.com/radial-project/radial/internal/testenv/doctest"
)

func TestSettingsPageListsEveryFlag(t *testing.T) {
	var flags *flag.FlagSet
	Command{Flags: func(f *flag.FlagSet) { flags = f }}.Run(t.Context(), []string{"--version"}, nil, io.Discard, io.Discard)
	doctest.CheckFlags(t, "providers", flags, "RADIAL_PROVIDER_")
}
