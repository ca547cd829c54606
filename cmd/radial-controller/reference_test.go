package main

import (
	"testing"

	"github.com/radial-project/radial/internal/testenv/doctest"
)

func TestSettingsPageListsEveryFlag(t *testing.T) {
	var c config
	flags := c.flags()
	// Parse adds the flags that the Kubernetes programs share.
	if err := c.Parse(flags, nil, func(string) (string, bool) { return "", false }, func() error { return nil }); err != nil {
		t.Fatal(err)
	}
	doctest.CheckFlags(t, "radial-controller", flags, "RADIAL_")
}
