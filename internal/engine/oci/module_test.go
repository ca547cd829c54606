package oci

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/opencontainers/go-digest"
	"pgregory.net/rapid"

	"github.com/radial-project/radial/internal/testenv/ocitest"
)

func TestPublishedModuleHasItsFilesButNoState(t *testing.T) {
	address, f := ocitest.Registry(t, ""), New(Options{})
	module := fstest.MapFS{
		"main.tf": {Data: []byte("# main")}, "sub/run.sh": {Mode: 0o700},
		"terraform.tfstate": {}, "sub/prod.auto.tfvars": {}, ".terraform/x": {}, ".git/config": {},
	}
	ref := Reference{Path: address + "/m:1", PlainHTTP: true}
	_, err := NewPublisher(nil).PublishModule(t.Context(), ref, module, false)
	must(t, err)
	module["main.tf"].ModTime = time.Now() // The digest must not change, or the tag would be in conflict.
	published, err := NewPublisher(nil).PublishModule(t.Context(), ref, module, false)
	must(t, err)

	c, err := f.FetchModule(t.Context(), Reference{Path: "oci://" + address + "/m//sub?tag=1", PlainHTTP: true})
	if err != nil || c.Digest != published || c.Subdir != "sub" {
		t.Fatalf("got digest %s, folder %q, %v; want %s and sub", c.Digest, c.Subdir, err, published)
	}
	files, err := zip.NewReader(bytes.NewReader(c.Data), int64(len(c.Data)))
	must(t, err)
	var names []string
	must(t, fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
		names = append(names, name)
		return err
	}))
	if want := []string{".", "main.tf", "sub", "sub/run.sh"}; !slices.Equal(names, want) {
		t.Errorf("files = %v, want %v", names, want)
	}
	if info, err := fs.Stat(files, "sub/run.sh"); err != nil || info.Mode()&0o100 == 0 {
		t.Errorf("the script is not executable: %v", err)
	}

	wantFetch(t, f, ref.Path, fixedAccess{}, "it is a Terraform module")
	publish(t, ref.Path, emptyTemplate)
	if _, err := f.FetchModule(t.Context(), ref); err == nil || !strings.Contains(err.Error(), "is not a Terraform module") {
		t.Errorf("fetching a template as a module: got %v, want a refusal", err)
	}
}

func TestPackRefusesLinksAndOtherFolders(t *testing.T) {
	for want, module := range map[string]fstest.MapFS{"no .tf": {"README.md": {}}, "is a link": {"main.tf": {Mode: fs.ModeSymlink}}} {
		if _, err := pack(module); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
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
