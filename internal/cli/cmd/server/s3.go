package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/feature/s3/transfermanager"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/encoding/httpbinding"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// partBytes is the size of the parts of an upload, unless it needs larger ones. A smaller backup is sent in one request.
const partBytes = 16 << 20

// bucket is a [folder] in an S3 bucket that accepts path-style requests.
type bucket struct {
	client *s3.Client
	// url ends in the bucket's name. prefix is empty or ends in a slash.
	url, name, prefix string
}

// newS3Client returns a client that signs with the given credentials, and looks for no others.
func newS3Client(endpoint, region string, key aws.CredentialsProviderFunc) *s3.Client {
	return s3.New(s3.Options{
		BaseEndpoint: &endpoint, UsePathStyle: true, Region: region, Credentials: key,
		HTTPClient: httpclient.New(httpclient.Options{Timeout: time.Hour, MaxBytes: math.MaxInt64 / 2}),
		Retryer:    retry.AddWithMaxBackoffDelay(retry.NewStandard(), time.Second),
		// Only some services know the newer checksums, but all check Content-MD5.
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenRequired,
		ResponseChecksumValidation: aws.ResponseChecksumValidationWhenRequired,
		APIOptions:                 []func(*middleware.Stack) error{smithyhttp.AddContentChecksumMiddleware, leaveEncodingUnsigned},
	})
}

// leaveEncodingUnsigned keeps Accept-Encoding out of the signature, because Google Cloud Storage and proxies change it.
func leaveEncodingUnsigned(stack *middleware.Stack) error {
	_, err := stack.Finalize.Remove("DisableAcceptEncodingGzip")
	return err
}

func (b *bucket) locate(name string) string {
	return b.url + "/" + httpbinding.EscapePath(b.prefix+name, false)
}

func (b *bucket) list(ctx context.Context) (names []string, _ error) {
	pages := s3.NewListObjectsV2Paginator(b.client, &s3.ListObjectsV2Input{Bucket: &b.name, Prefix: &b.prefix, Delimiter: new("/")})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, explainS3(err, "list", b.url)
		}
		for _, object := range page.Contents {
			names = append(names, strings.TrimPrefix(aws.ToString(object.Key), b.prefix))
		}
	}
	return names, nil
}

func (b *bucket) open(ctx context.Context, name string) (io.ReadCloser, error) {
	object, err := b.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &b.name, Key: new(b.prefix + name)})
	if err != nil {
		return nil, explainS3(err, "read", b.locate(name))
	}
	return object.Body, nil
}

// create writes a temporary file first, because the size of the parts follows from that of the whole.
func (b *bucket) create(ctx context.Context, name string, write func(io.Writer) error) error {
	file, err := os.CreateTemp("", "radial-backup-*")
	if err != nil {
		return fmt.Errorf("cannot write the backup: %w", err)
	}
	defer os.Remove(file.Name())
	defer file.Close()
	if err := write(file); err != nil {
		return err
	}

	// Some services ignore the condition of an upload, and others do not implement it.
	if existing, err := b.open(ctx, name); err == nil {
		_ = existing.Close()
		return core.Errorf(core.CodeConflict, "%s already exists: choose another name or remove it", b.locate(name))
	} else if core.IsCode(err, core.CodeUnavailable) {
		return err
	}
	if err = b.upload(ctx, name, file, new("*")); statusOf(err) == http.StatusNotImplemented {
		err = b.upload(ctx, name, file, nil)
	}
	return explainS3(err, "write", b.locate(name))
}

func (b *bucket) upload(ctx context.Context, name string, file *os.File, ifNoneMatch *string) error {
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	_, err := transfermanager.New(b.client, func(o *transfermanager.Options) {
		o.PartSizeBytes, o.MultipartUploadThreshold = partBytes, partBytes
		o.Concurrency, o.RequestChecksumCalculation = 2, aws.RequestChecksumCalculationWhenRequired // Each part is held in memory.
	}).UploadObject(ctx, &transfermanager.UploadObjectInput{Bucket: &b.name, Key: new(b.prefix + name), Body: file, IfNoneMatch: ifNoneMatch})
	return err
}

func (b *bucket) remove(ctx context.Context, name string) error {
	_, err := b.client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b.name, Key: new(b.prefix + name)})
	return explainS3(err, "delete", b.locate(name))
}

// statusOf returns the status of the response that has caused an error, or zero.
func statusOf(err error) int {
	if refusal, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && refusal.Response != nil {
		return refusal.HTTPStatusCode()
	}
	return 0
}

var errorCodePattern = regexp.MustCompile(`^[A-Za-z]{1,64}$`)

// explainS3 keeps only the status and the code of a refusal, because the rest may quote the key. It returns Unavailable if a later attempt
// may succeed.
func explainS3(err error, verb, target string) error {
	if err == nil {
		return nil
	}
	if signIn, ok := errors.AsType[signInError](err); ok {
		return signIn.error
	}
	status := statusOf(err)
	if status < http.StatusMultipleChoices {
		return core.Errorf(core.CodeUnavailable, "cannot %s %s: %w", verb, target, httpclient.Explain(err))
	}

	failure := fmt.Sprintf("cannot %s %s: the service responded with %s", verb, target, httpclient.Status(status))
	if refusal, ok := errors.AsType[smithy.APIError](err); ok && errorCodePattern.MatchString(refusal.ErrorCode()) {
		failure += " (" + refusal.ErrorCode() + ")"
	}
	if status < http.StatusInternalServerError && status != http.StatusTooManyRequests {
		return fmt.Errorf("%s; check the address, the region, the key and its permissions", failure)
	}
	return core.Errorf(core.CodeUnavailable, "%s; try again", failure)
}

// signInError marks the failure to get a key among the errors of the library.
type signInError struct{ error }
