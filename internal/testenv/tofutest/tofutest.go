// Package tofutest finds the programs and providers that `make opentofu` installs. A test is skipped if they are
// missing, because conda-forge is not available everywhere.
package tofutest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tier"
)

// Program returns the path of OpenTofu.
func Program(tb testing.TB) string { return installed(tb, "bin/tofu") }

// Terraform returns the path of Terraform.
func Terraform(tb testing.TB) string { return installed(tb, "bin/terraform") }

// Mirror returns a filesystem mirror with the providers kubernetes, helm, random, external and local, for both programs.
func Mirror(tb testing.TB) string { return installed(tb, "plugins") }

// ServerFlags returns the flags with which radial-server runs OpenTofu without contacting a provider registry.
func ServerFlags(tb testing.TB) []string {
	return []string{"--terraform", "--terraform-program", Program(tb), "--terraform-mirror", Mirror(tb)}
}

// Module writes a module with one file and returns its template path.
func Module(tb testing.TB, source string) string {
	tb.Helper()
	dir := tb.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte(source), 0o644); err != nil {
		tb.Fatal(err)
	}
	return "file://" + dir
}

// AWS returns a filesystem mirror with the provider aws and those of [Mirror], and the path of moto's server. `make aws` installs both.
func AWS(tb testing.TB) (mirror, moto string) {
	tb.Helper()
	tier.RequireSlow(tb, "the AWS provider")
	moto, err := proctest.FindProgram("aws/bin/moto_server")
	if err != nil {
		tb.Skip("the AWS provider and moto are not installed: run `make aws`, which needs micromamba")
	}
	return filepath.Join(moto, "..", "..", "plugins"), moto
}

// Azure returns a filesystem mirror for OpenTofu with the provider azurerm and those of [Mirror]. `make azurerm` installs it.
func Azure(tb testing.TB) string {
	tb.Helper()
	tier.RequireSlow(tb, "the provider azurerm")
	mirror, err := proctest.FindProgram("azurerm/plugins")
	if err != nil {
		tb.Skip("the provider azurerm is not installed: run `make azurerm`, which needs micromamba")
	}
	return mirror
}

func installed(tb testing.TB, name string) string {
	tb.Helper()
	tier.RequireSlow(tb, "OpenTofu")
	tofu, err := proctest.FindProgram("opentofu/bin/tofu")
	if err != nil {
		tb.Skip("OpenTofu is not installed: run `make opentofu`, which needs micromamba")
	}
	return filepath.Join(tofu, "..", "..", name)
}
