package oci

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/opencontainers/go-digest"
	"pgregory.net/rapid"
)

func TestPackRefusesLinksAndOtherFolders(t *testing.T) {
	for want, module := range map[string]fstest.MapFS{"no .tf": {"README.md": {}}, "is a link": {"main.tf": {Mode: fs.ModeSymlink}}} {
		if _, err := pack(module); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestPackLeavesOutNoConfigurationAndNamesWhatItLeavesOut(t *testing.T) {
	module := fstest.MapFS{"s3.tfstate.tf": {}, "a.tfstate.backup": {}, "sub/prod.tfvars": {}, ".git/config": {}}
	if _, err := pack(module); err != nil {
		t.Errorf("the only configuration file was left out: %v", err)
	}
	if got, want := strings.Join(Unpublished(module), " "), "a.tfstate.backup sub/prod.tfvars"; got != want {
		t.Errorf("left out %q, want %q", got, want)
	}
}

// checkPin checks that pinning a valid path changes its version and nothing else.
func checkPin(t rapid.TB, path string) {
	want, err := parseReference(Reference{Path: path})
	if err != nil {
		return
	}
	want.Reference = digest.FromString("content").String()
	pinned := Pin(path, want.Reference)
	_, _, wantSubdir, _ := splitPath(path)
	_, _, subdir, _ := splitPath(pinned)
	if got, err := parseReference(Reference{Path: pinned, Version: "2"}); err != nil || got != want || subdir != wantSubdir {
		t.Fatalf("%q was pinned as %q, which is %v (%v), want %v", path, pinned, got, err, want)
	}
}

func TestPinChangesOnlyTheVersion(t *testing.T) {
	paths := rapid.StringMatching(`(oci://|br:)?a\.example(:5000)?(/[a-z]{1,3}){1,2}` +
		`((:v1)?(@sha256:a{64})?(//sub)?|(//sub)?\?(tag=v1|digest=sha256:a{64}))`)
	for seed := range 200 {
		path := paths.Example(seed)
		_, err := parseReference(Reference{Path: path})
		must(t, err)
		checkPin(t, path)
	}
}

func TestAmbiguousReferencesAreRefused(t *testing.T) {
	for _, suffix := range []string{":1?tag=2", "?ref=1", "?tag=", "?digest=latest", "?tag=1&digest=2", "//../up", "@sha256:short"} {
		if ref, err := parseReference(Reference{Path: "oci://a.example/m" + suffix}); err == nil {
			t.Errorf("%s: got %v, want an error", suffix, ref)
		}
	}
}

func FuzzPin(f *testing.F) {
	f.Add("oci://a.example/m//sub?tag=1")
	f.Fuzz(func(t *testing.T, path string) { checkPin(t, path) })
}
