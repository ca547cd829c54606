//go:build integration && slow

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
