//go:build integration && slow

package oci

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/registry/remote"

	"github.com/radial-project/radial/internal/testenv/ocitest"
)

// recording holds what cosign 2.5.0 or 3.0.4 pushed to a registry when it signed emptyTemplate, and the public key.
type recording struct {
	Key       string
	Blobs     []string
	Manifests []struct{ Reference, Type, Text string }
}

func readRecording(t testing.TB, name string) (r recording, key PublicKey) {
	raw, err := os.ReadFile("testdata/cosign/" + name + ".json")
	must(t, err)
	must(t, json.Unmarshal(raw, &r))
	key, err = ParsePublicKey(r.Key)
	must(t, err)
	return r, key
}

// attach pushes the recording under the tag at which the signatures of the given digest are looked up.
func (r recording) attach(t *testing.T, repository, digest string) {
	repo, err := remote.NewRepository(repository)
	must(t, err)
	repo.PlainHTTP = true
	must(t, repo.SetReferrersCapability(true)) // The recording has its own index of referrers.
	for _, blob := range r.Blobs {
		must(t, pushBlob(t.Context(), repo, content.NewDescriptorFromBytes("", []byte(blob)), []byte(blob)))
	}
	for _, m := range r.Manifests {
		if strings.HasPrefix(m.Reference, "sha256-") {
			m.Reference = strings.Replace(digest, ":", "-", 1) + m.Reference[len(digest):]
		}
		must(t, repo.PushReference(t.Context(), content.NewDescriptorFromBytes(m.Type, []byte(m.Text)), strings.NewReader(m.Text), m.Reference))
	}
}

func TestOnlyContentThatCosignSignedWithANamedKeyIsFetched(t *testing.T) {
	address, f := ocitest.Registry(t, ""), New(Options{})
	const refused = "is not signed by any"
	for name, c := range map[string]struct{ otherKey, want string }{
		"v2-ecdsa":    {"v3-p384", emptyTemplate},
		"v2-ed25519":  {"v3-rsa", emptyTemplate},
		"v3-ecdsa":    {"v3-p384", emptyTemplate},
		"v3-p384":     {"v3-ecdsa", emptyTemplate},
		"v3-rsa":      {"v2-ed25519", emptyTemplate},
		"v3-ed25519":  {"v3-rsa", emptyTemplate},
		"attestation": {"v3-rsa", refused},
	} {
		t.Run(name, func(t *testing.T) {
			signature, key := readRecording(t, name)
			_, other := readRecording(t, c.otherKey)
			repository, both := address+"/"+name, fixedAccess{Keys: []PublicKey{other, key}}
			signed := publish(t, repository, emptyTemplate)
			pinned := repository + "@" + signed
			wantFetch(t, f, pinned, fixedAccess{}, emptyTemplate)
			wantFetch(t, f, pinned, both, "has no signature")

			signature.attach(t, repository, signed)
			wantFetch(t, f, repository, both, c.want)
			wantFetch(t, f, pinned, fixedAccess{Keys: []PublicKey{other}}, refused)

			// The tag moves to other content, which gets a copy of the signature.
			signature.attach(t, repository, publish(t, repository, `{}`))
			wantFetch(t, f, repository, both, refused)
		})
	}
}
