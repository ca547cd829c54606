package s3

import (
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// unsignedAcceptEncoding leaves Accept-Encoding to the HTTP transport. The SDK
// would sign the header, and a proxy that rewrites it would break the signature.
func unsignedAcceptEncoding(stack *middleware.Stack) error {
	// Remove fails only for an operation that does not set the header.
	_, _ = stack.Finalize.Remove("DisableAcceptEncodingGzip")
	return nil
}

// contentMD5 sends Content-MD5 where the SDK would send CRC32, which it does for
// bucket settings however it is configured. Older stores accept only Content-MD5.
func contentMD5(stack *middleware.Stack) error {
	const checksum = "AWSChecksum:ComputeInputPayloadChecksum"
	if _, ok := stack.Finalize.Get(checksum); !ok {
		return nil
	}
	if _, err := stack.Finalize.Remove(checksum); err != nil {
		return err
	}
	return smithyhttp.AddContentChecksumMiddleware(stack)
}
