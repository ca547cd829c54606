package oci

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/registry"
	"oras.land/oras-go/v2/registry/remote"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// repeater is a registry that gives one answer to every request, always with a link to another page.
type repeater struct {
	answer   []byte
	requests int
}

func (r *repeater) Do(request *http.Request) (*http.Response, error) {
	status := http.StatusOK
	if r.requests++; strings.HasSuffix(request.URL.Path, ".sig") || r.requests > 10*maxSignatureReads {
		status = http.StatusNotFound
	}
	return &http.Response{
		Request: request, StatusCode: status, ContentLength: int64(len(r.answer)), Body: io.NopCloser(bytes.NewReader(r.answer)),
		Header: http.Header{"Content-Type": {ocispec.MediaTypeImageIndex}, "Link": {"<" + request.URL.Path + `>; rel="next"`}},
	}, nil
}

func FuzzAnswersOfRegistries(f *testing.F) {
	layer := `{"mediaType":"` + LayerType + `","size":2,"digest":"` + digest.FromString("{}").String() + `"}`
	for _, seed := range []string{
		`{"manifests":[]}`, `{"layers":[` + layer + `],"manifests":[` + layer + `]}`, `{"dsseEnvelope":{"payload":"e30=","signatures":[]}}`,
		`{"layers":[{"mediaType":"application/json","size":-1,"digest":"md5:"}]}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, answer []byte) {
		client, ref := &repeater{answer: answer}, registry.Reference{Registry: "registry.invalid", Repository: "a"}
		repo := &remote.Repository{Client: client, Reference: ref}
		manifest := ocispec.Descriptor{MediaType: ocispec.MediaTypeImageIndex, Digest: digest.FromBytes(answer), Size: int64(len(answer))}
		fuzztest.LimitAllocations(t, len(answer), func() {
			_, _ = download(t.Context(), repo, manifest, templateLayer)
			_, _ = download(t.Context(), repo, manifest, moduleLayer)
			v := &verifier{subject: manifest.Digest}
			if verifySignature(t.Context(), repo, manifest, nil) == nil || v.validBundle(answer) || v.validPayload(answer, "") {
				t.Error("a signature is valid without a key")
			}
		})
		if client.requests > 3*maxSignatureReads {
			t.Errorf("the registry got %d requests", client.requests)
		}
	})
}
