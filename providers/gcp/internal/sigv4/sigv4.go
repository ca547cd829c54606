// Package sigv4 signs requests with AWS Signature Version 4, which Cloud Storage's S3 API accepts with HMAC
// keys. It also verifies signatures for the fake server.
package sigv4

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

// Key holds the credentials and the scope of a signature.
type Key struct{ Access, Secret, Region, Service string }

const (
	algorithm  = "AWS4-HMAC-SHA256"
	timeFormat = "20060102T150405Z"
	// maxSkew is the largest accepted difference between the signing time and the verifier's clock.
	maxSkew = 15 * time.Minute
	// emptyBodyHash is the SHA-256 of an empty body.
	emptyBodyHash = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
	headerDate    = "X-Amz-Date"
	headerHash    = "X-Amz-Content-Sha256"
)

// Sign signs a request. It uses the payload hash in X-Amz-Content-Sha256, or that of an empty body if the
// header is not set.
func Sign(r *http.Request, k Key, at time.Time) error {
	hash := cmp.Or(r.Header.Get(headerHash), emptyBodyHash)
	r.Header.Set(headerHash, hash)
	// S3 escapes the path once, where other AWS services escape it twice.
	signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })
	return signer.SignHTTP(r.Context(), aws.Credentials{AccessKeyID: k.Access, SecretAccessKey: k.Secret}, r, hash, k.Service, k.Region, at)
}

// Verify returns these errors.
var (
	ErrUnsigned  = errors.New("the request has no version 4 signature")
	ErrUnknown   = errors.New("unknown access key")
	ErrSkewed    = errors.New("the request time is too far from the current time")
	ErrSignature = errors.New("the signature does not match")
)

// Verify checks a request's signature and returns the access key that signed it. secret looks up the secret of
// an access key.
func Verify(r *http.Request, now time.Time, secret func(access string) (string, bool)) (string, error) {
	rest, ok := strings.CutPrefix(r.Header.Get("Authorization"), algorithm+" ")
	if !ok {
		return "", ErrUnsigned
	}
	parts := map[string]string{}
	for _, p := range strings.Split(rest, ",") {
		k, v, _ := strings.Cut(strings.TrimSpace(p), "=")
		parts[k] = v
	}
	scope := strings.Split(parts["Credential"], "/") // Access key, date, region, service and a constant.
	at, err := time.Parse(timeFormat, r.Header.Get(headerDate))
	signed := strings.Split(parts["SignedHeaders"], ";")
	if err != nil || !slices.Contains(signed, "host") || len(scope) != 5 || scope[1] != at.Format("20060102") {
		return "", ErrUnsigned
	}
	access := scope[0]
	key, ok := secret(access)
	switch {
	case !ok:
		return "", ErrUnknown
	case now.Sub(at).Abs() > maxSkew:
		return "", ErrSkewed
	case !signatureMatches(r, Key{access, key, scope[2], scope[3]}, at, signed, parts["Signature"]):
		return "", ErrSignature
	}
	return access, nil
}

// signatureMatches signs a copy of r that has only the signed headers, and compares the signatures.
func signatureMatches(r *http.Request, k Key, at time.Time, signed []string, signature string) bool {
	r = r.Clone(r.Context())
	maps.DeleteFunc(r.Header, func(name string, _ []string) bool { return !slices.Contains(signed, strings.ToLower(name)) })
	if !slices.Contains(signed, "content-length") {
		r.ContentLength = 0
	}
	return Sign(r, k, at) == nil && strings.HasSuffix(r.Header.Get("Authorization"), "Signature="+signature)
}
