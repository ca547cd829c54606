package main

import (
	"flag"
	"testing"

	"github.com/radial-project/radial/internal/testenv/doctest"
	"github.com/radial-project/radial/providers/gcp"
)

func TestSettingsPageListsEveryFlag(t *testing.T) {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	addFlags(flags, &gcp.Options{})
	doctest.CheckFlags(t, "radial-provider-gcp", flags, "RADIAL_PROVIDER_")
}
