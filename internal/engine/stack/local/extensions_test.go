//go:build integration && slow

package local_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// The extension's secret is not recorded, so it must be supplied again to delete resources.
func TestLocalStackManagesExtensionResources(t *testing.T) {
	l := newLaptop(t)
	dir := t.TempDir()
	program := proctest.Program(t, "example-extension")
	const passphrase = "passphrase-canary-4716"
	base := filepath.Join(dir, "base")
	site := filepath.Join(base, "site")
	if out, err := exec.Command(program, "mark", site, "--passphrase-file", l.file("passphrase", passphrase)).CombinedOutput(); err != nil {
		t.Fatalf("mark the directory: %v: %s", err, out)
	}
	script := filepath.Join(dir, "run-files")
	if err := os.WriteFile(script, []byte(fmt.Sprintf("#!/bin/sh\nFILES_BASE=%q exec %q \"$@\"\n", base, program)), 0o700); err != nil {
		t.Fatal(err)
	}
	record := filepath.Join(dir, "stacks.json")
	l.record = []string{"--record", "file:" + record, "--extension", "Files@1.0.0=" + script}
	l.env["PASSPHRASE"] = passphrase
	template := func(names ...string) string {
		var resources []string
		for _, n := range names {
			resources = append(resources,
				fmt.Sprintf(`%q: {"import": "files", "type": "File", "properties": {"path": "%s.txt", "content": "of the stack"}}`, n, n))
		}
		return l.file("t.json",
			`{"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#", "contentVersion": "1.0.0.0",
				"languageVersion": "2.0",
		  "parameters": {"passphrase": {"type": "securestring"}},
		  "imports": {"files": {"provider": "Files", "version": "1.0.0",
		  	"config": {"directory": "site", "passphrase": "[parameters('passphrase')]"}}},
		  "resources": {`+strings.Join(resources, ",")+`}}`)
	}
	files := func() string {
		t.Helper()
		list, err := filepath.Glob(filepath.Join(site, "*.txt"))
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, f := range list {
			names = append(names, strings.TrimSuffix(filepath.Base(f), ".txt"))
		}
		slices.Sort(names)
		return strings.Join(names, " ")
	}
	parameter := "passphrase=@" + l.file("p", passphrase)
	supplied := []string{"--credentials-env", "Files.passphrase=PASSPHRASE"}

	l.must("apply", "site", "-f", template("a", "b"), "-p", parameter)
	if got := files(); got != "a b" {
		t.Fatalf("files = %q, want a b", got)
	}
	before, err := os.Stat(filepath.Join(site, "b.txt"))
	if err != nil {
		t.Fatal(err)
	}
	l.must(append([]string{"apply", "site", "-f", template("b", "c"), "-p", parameter}, supplied...)...)
	if got := files(); got != "b c" {
		t.Errorf("files after the update = %q, want b c", got)
	}
	if after, err := os.Stat(filepath.Join(site, "b.txt")); err != nil || !after.ModTime().Equal(before.ModTime()) {
		t.Errorf("b was rewritten or deleted (error: %v)", err)
	}

	// Renaming the symbol does not change the resource's identity.
	renamed, err := os.ReadFile(template("b", "c"))
	if err != nil {
		t.Fatal(err)
	}
	l.must(append([]string{
		"apply", "site", "-f", l.file("r.json", strings.Replace(string(renamed), `"b": {"import"`, `"other": {"import"`, 1)), "-p", parameter,
	}, supplied...)...)
	if got := files(); got != "b c" {
		t.Errorf("files after renaming the symbol = %q, want b c", got)
	}

	// A resource that the template now reads is detached.
	reading := strings.Replace(string(renamed), `"properties": {"path": "c.txt", "content": "of the stack"}`,
		`"existing": true, "properties": {"path": "c.txt"}`, 1)
	l.must(append([]string{"apply", "site", "-f", l.file("e.json", reading), "-p", parameter}, supplied...)...)

	// Deletion requires the passphrase.
	out, code := l.radial("delete", "site", "--yes")
	if code == 0 || files() != "b c" {
		t.Errorf("delete without the passphrase: got exit code %d and files %q, want a failure and b c: %s", code, files(), out)
	}
	l.must(append([]string{"delete", "site", "--yes"}, supplied...)...)
	if got := files(); got != "c" {
		t.Errorf("files = %q, want only the detached c", got)
	}
	raw, err := os.ReadFile(record)
	if err != nil {
		t.Fatal(err)
	}
	if output := string(raw) + l.output.String(); strings.Contains(output, "canary") {
		t.Errorf("the record or the output contains the passphrase:\n%s", output)
	}
}
