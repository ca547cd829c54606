package main

import (
	"testing"

	"github.com/radial-project/radial/internal/testenv/doctest"
)

func TestSettingsPageListsEveryFlag(t *testing.T) {
	flags := newCommand().Flags()
	doctest.CheckSettings(t, "radial-server", flags, newSettings(flags))
}
