//go:build integration && slow

package module

import (
	"testing"

	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/testenv/ocitest"
)

func TestModuleIsFetchedFromAnOCIRegistry(t *testing.T) {
	repository := "oci://" + ocitest.Registry(t, "") + "/redis"
	target := oci.Reference{Path: repository + ":1", PlainHTTP: true}
	digest, err := oci.NewPublisher(nil).PublishModule(t.Context(), target, packageOf("oci"), false)
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range []string{repository + "//redis?tag=1", oci.Pin(repository+"//redis", digest)} {
		wantFetch(t, NewFetcher(Options{OCI: oci.New(oci.Options{})}), Request{Address: address, PlainHTTP: true}, "is oci")
	}
}
