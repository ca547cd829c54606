package s3

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/provider"
)

// errorCode returns the store's error code, or "" if err has none.
func errorCode(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return api.ErrorCode()
	}
	return ""
}

func statusCode(err error) int {
	if r, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		return r.HTTPStatusCode()
	}
	return 0
}

func hasCode(err error, codes ...string) bool {
	return err != nil && slices.Contains(codes, errorCode(err))
}

// isUnsupported reports whether err means that the store does not implement an operation or is not configured
// for it.
func isUnsupported(err error) bool {
	return err != nil && (statusCode(err) == http.StatusNotImplemented || statusCode(err) == http.StatusMethodNotAllowed ||
		hasCode(err, "NotImplemented", "MethodNotAllowed", "VersioningNotConfigured", "UnsupportedOperation",
			"UnknownOperationException", "InvalidAction"))
}

func isAccessDenied(err error) bool {
	return err != nil && (hasCode(err, "AccessDenied", "AllAccessDisabled") || errorCode(err) == "Forbidden" ||
		statusCode(err) == http.StatusForbidden && errorCode(err) == "")
}

// unsupportedParameter returns the error for a parameter that requires a feature that the store lacks.
func unsupportedParameter(parameter, feature string) error {
	return provider.Refused("the object store does not support %s, which parameter %s requires; remove the parameter, "+
		"or ask the store's administrator to enable the feature", feature, parameter)
}

// classify translates an error from the store into a user-facing one: Waiting if it is transient, Refused if it
// needs manual action. action is the IAM action that the call requires.
func (c *Cloud) classify(action string, err error) error {
	var dns *net.DNSError
	var unknown x509.UnknownAuthorityError
	var host x509.HostnameError
	var invalid x509.CertificateInvalidError
	var op *net.OpError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.Canceled):
		return err
	case errors.Is(err, context.DeadlineExceeded):
		return provider.Waiting("the request to the object store at %s timed out", c.address)
	case isAccessDenied(err):
		return provider.Refused("the object store denied %s; its administrator must grant this permission to the provider's user", action)
	case hasCode(err, "SignatureDoesNotMatch"):
		return provider.Refused("the object store rejected the provider's signature; the installation's administrator must check " +
			"the provider's secret key and region, and that no proxy changes the Host header, the path or other signed headers")
	case hasCode(err, "InvalidAccessKeyId", "InvalidClientTokenId", "ExpiredToken", "InvalidToken"):
		return provider.Refused("the object store rejected the provider's access key; the installation's administrator must replace it")
	case hasCode(err, "RequestTimeTooSkewed", "RequestExpired"):
		return provider.Waiting("the clocks of the object store and of the provider are too far apart")
	case hasCode(err, "LimitExceeded", "AccessKeysLimitExceeded", "TooManyBuckets", "QuotaExceeded",
		"XMinioAdminBucketQuotaExceeded", "NoSpaceLeftOnDevice", "InsufficientStorage"),
		statusCode(err) == http.StatusInsufficientStorage:
		return provider.Refused("the object store reached a limit (%s during %s); its administrator must raise the limit or free capacity",
			c.sanitize(errorCode(err)), action)
	case hasCode(err, "SlowDown", "Throttling", "ThrottlingException", "TooManyRequests", "RequestLimitExceeded",
		"ServiceUnavailable", "InternalError", "InternalFailure", "OperationAborted", "RequestTimeout"),
		statusCode(err) == http.StatusTooManyRequests, statusCode(err) >= 500 && statusCode(err) != http.StatusNotImplemented:
		return provider.Waiting("the object store is temporarily unable to perform %s (%s); retrying", action, c.describeError(err))
	case hasCode(err, "InvalidBucketName"):
		return provider.Refused("the object store rejected the bucket name; check the installation's name prefix")
	case isUnsupported(err):
		return provider.Refused("the object store does not support %s, which the provider requires", action)
	case errors.As(err, &unknown), errors.As(err, &host), errors.As(err, &invalid):
		return provider.Waiting("the certificate of the object store at %s is not trusted; check --ca-file", c.address)
	case errors.As(err, &dns), errors.As(err, &op):
		return provider.Waiting("the object store at %s cannot be reached", c.address)
	case errorCode(err) != "":
		return provider.Refused("the object store rejected %s: %s", action, c.describeError(err))
	}
	return errors.New(c.sanitize(fmt.Sprintf("%s: %v", action, err)))
}

// maxMessageBytes limits how much of a store's error message is passed on.
const maxMessageBytes = 300

// describeError returns the store's error code and message, sanitized.
func (c *Cloud) describeError(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return c.sanitize(api.ErrorCode() + ": " + api.ErrorMessage())
	}
	return http.StatusText(statusCode(err))
}

// sanitize redacts the provider's key and then truncates the text. In this order, truncation cannot leave part
// of a key behind.
func (c *Cloud) sanitize(text string) string {
	return core.Truncate(c.providerKey.redact(text), maxMessageBytes)
}
