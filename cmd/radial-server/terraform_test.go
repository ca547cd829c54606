package main

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestTerraformIsDisabledUntilAnOperatorEnablesIt(t *testing.T) {
	for enabled, want := range map[bool]string{false: "--terraform", true: "only in developer mode"} {
		driver := newTerraformDriver(options{terraform: terraformOptions{enabled: enabled}}, nil, nil, nil)
		_, _, err := driver.Fetch(t.Context(), recipe.Run{Definition: recipe.Definition{Path: "file://" + t.TempDir()}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
