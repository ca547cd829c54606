package oci

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry/remote"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// Cosign has two formats. Version 2 stores a signed payload under the tag sha256-<digest>.sig. Version 3 stores a
// Sigstore bundle in an artifact that refers to the signed one.
const (
	payloadType         = "application/vnd.dev.cosign.simplesigning.v1+json"
	signatureAnnotation = "dev.cosignproject.cosign/signature"
	bundleType          = "application/vnd.dev.sigstore.bundle.v0.3+json"
	statementType       = "application/vnd.in-toto+json"
	signPredicate       = "https://sigstore.dev/cosign/sign/v1"

	// maxSignatureReads limits the manifests and layers that are read in search of a valid signature.
	maxSignatureReads = 100
)

// PublicKey verifies signatures.
type PublicKey struct {
	key crypto.PublicKey
	id  digest.Digest
}

// ParsePublicKey parses an ECDSA, RSA or Ed25519 public key in PEM format, such as cosign.pub.
func ParsePublicKey(text string) (PublicKey, error) {
	if block, rest := pem.Decode([]byte(text)); block != nil && strings.TrimSpace(string(rest)) == "" {
		switch key, _ := x509.ParsePKIXPublicKey(block.Bytes); key.(type) {
		case *ecdsa.PublicKey, *rsa.PublicKey, ed25519.PublicKey:
			return PublicKey{key, digest.FromBytes(block.Bytes)}, nil
		}
	}
	return PublicKey{}, errors.New("the key is not one ECDSA, RSA or Ed25519 public key in PEM format: use the content of cosign.pub")
}

func (k PublicKey) verifies(message, signature []byte) bool {
	sum256, sum384, sum512 := sha256.Sum256(message), sha512.Sum384(message), sha512.Sum512(message)
	switch key := k.key.(type) {
	case *ecdsa.PublicKey: // The hash depends on the curve and on the version of cosign.
		return slices.ContainsFunc([][]byte{sum256[:], sum384[:], sum512[:]}, func(sum []byte) bool {
			return ecdsa.VerifyASN1(key, sum, signature)
		})
	case *rsa.PublicKey:
		return rsa.VerifyPKCS1v15(key, crypto.SHA256, sum256[:], signature) == nil
	case ed25519.PublicKey:
		return ed25519.Verify(key, message, signature) ||
			ed25519.VerifyWithOptions(key, sum512[:], signature, &ed25519.Options{Hash: crypto.SHA512}) == nil
	}
	return false
}

// verifier searches a repository for a signature of one artifact.
type verifier struct {
	repo    *remote.Repository
	keys    []PublicKey
	subject digest.Digest
	// reads counts the requests for content, and signatures the signatures that were found.
	reads, signatures int
}

// These errors end the search for a signature.
var (
	errVerified = errors.New("a valid signature was found")
	errTooMany  = errors.New("the artifact has too many signatures")
)

// verifySignature returns an error unless one of the keys has signed the artifact.
func verifySignature(ctx context.Context, repo *remote.Repository, artifact ocispec.Descriptor, keys []PublicKey) error {
	v := &verifier{repo: repo, keys: keys, subject: artifact.Digest}
	repo.ReferrerListMaxPages, repo.MaxMetadataBytes = maxSignatureReads, maxManifest
	tagged, err := repo.Resolve(ctx, strings.Replace(artifact.Digest.String(), ":", "-", 1)+".sig")
	if err == nil {
		err = v.search(ctx, tagged)
	}
	if err == nil || errors.Is(err, errdef.ErrNotFound) {
		err = v.searchReferrers(ctx, artifact)
	}
	problem := "has no signature"
	switch {
	case errors.Is(err, errVerified):
		return nil
	case errors.Is(err, errTooMany):
		problem = fmt.Sprintf("has no valid signature among its first %d attachments", maxSignatureReads)
	case err != nil:
		return err
	case v.signatures > 0:
		problem = "is not signed by any of the environment's signatureKeys"
	}
	ref := repo.Reference
	return core.Errorf(core.CodeRecipeDownload, "%s %s: if you trust its content, sign it with `cosign sign --key <key> %s/%s@%s`",
		ref, problem, ref.Registry, ref.Repository, artifact.Digest).WithTarget(ref.String())
}

// searchReferrers searches the artifacts that refer to the signed one. Some registries without the referrers API answer
// with something other than 404, such as GHCR with a redirect to a web page, so any failure leads to the fallback tag.
func (v *verifier) searchReferrers(ctx context.Context, artifact ocispec.Descriptor) error {
	listed := false
	search := func(referrers []ocispec.Descriptor) error {
		listed = true
		return v.search(ctx, referrers...)
	}
	// Not every registry reports the artifact type of a referrer, so the list is not filtered.
	err := v.repo.Referrers(ctx, artifact, "", search)
	if err == nil || listed || v.repo.SetReferrersCapability(false) != nil {
		return err
	}
	if tagErr := v.repo.Referrers(ctx, artifact, "", search); listed || errors.Is(err, httpclient.ErrRefused) {
		return tagErr
	}
	return err // The artifact may have a signature that only the API lists.
}

// search returns errVerified if a layer of one of the manifests is a valid signature.
func (v *verifier) search(ctx context.Context, manifests ...ocispec.Descriptor) error {
	for _, desc := range manifests {
		raw, err := v.read(ctx, desc)
		if err != nil {
			return err
		}
		var m ocispec.Manifest
		if json.Unmarshal(raw, &m) != nil {
			continue
		}
		for _, layer := range m.Layers {
			if layer.MediaType != payloadType && layer.MediaType != bundleType {
				continue
			}
			v.signatures++
			data, err := v.read(ctx, layer)
			if err != nil {
				return err
			}
			if v.validPayload(data, layer.Annotations[signatureAnnotation]) || v.validBundle(data) {
				return errVerified
			}
		}
	}
	return nil
}

// read returns a manifest or a layer, or nil if it was deleted or is too large to be a signature.
func (v *verifier) read(ctx context.Context, desc ocispec.Descriptor) ([]byte, error) {
	if v.reads++; v.reads > maxSignatureReads {
		return nil, errTooMany
	}
	if desc.Size > maxManifest || desc.Digest.Validate() != nil {
		return nil, nil
	}
	data, err := content.FetchAll(ctx, v.repo, desc)
	if errors.Is(err, errdef.ErrNotFound) {
		return nil, nil
	}
	return data, err
}

func (v *verifier) signed(message, signature []byte) bool {
	return slices.ContainsFunc(v.keys, func(k PublicKey) bool { return k.verifies(message, signature) })
}

func (v *verifier) validPayload(data []byte, encodedSignature string) bool {
	var payload struct {
		Critical struct {
			Image struct {
				Digest digest.Digest `json:"docker-manifest-digest"`
			}
		}
	}
	signature, err := base64.StdEncoding.DecodeString(encodedSignature)
	return err == nil && json.Unmarshal(data, &payload) == nil && payload.Critical.Image.Digest == v.subject && v.signed(data, signature)
}

// validBundle checks a bundle's DSSE envelope. An attestation, such as a scan report, does not count as a signature.
func (v *verifier) validBundle(data []byte) bool {
	var bundle struct {
		DSSEEnvelope struct {
			Payload    []byte
			Signatures [1]struct{ Sig []byte }
		}
	}
	var statement struct {
		PredicateType string
		Subject       [1]struct{ Digest map[digest.Algorithm]string }
	}
	envelope := &bundle.DSSEEnvelope
	if json.Unmarshal(data, &bundle) != nil || json.Unmarshal(envelope.Payload, &statement) != nil {
		return false
	}
	message := fmt.Appendf(nil, "DSSEv1 %d %s %d %s", len(statementType), statementType, len(envelope.Payload), envelope.Payload)
	return statement.PredicateType == signPredicate && statement.Subject[0].Digest[v.subject.Algorithm()] == v.subject.Encoded() &&
		v.signed(message, envelope.Signatures[0].Sig)
}
