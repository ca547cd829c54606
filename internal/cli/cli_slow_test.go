//go:build integration && slow

package cli_test

import "testing"

func TestScriptsWithARegistry(t *testing.T) { runScripts(t, "testdata/registry") }
