package s3

import (
	"flag"
	"testing"

	"github.com/radial-project/radial/internal/testenv/doctest"
)

func TestSettingsPageListsEveryFlag(t *testing.T) {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	new(Config).flags(flags)
	doctest.CheckFlags(t, "radial-provider-s3", flags, "RADIAL_PROVIDER_")
}
