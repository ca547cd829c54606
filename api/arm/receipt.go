package arm

import "time"

// HeaderRequestKey carries a UUID that a client chooses for one write, and sends again if it repeats that write. It is not called
// Idempotency-Key, because Go's HTTP clients and proxies repeat requests with that header by themselves.
const HeaderRequestKey = "Radial-Request-Key"

// ReceiptsPath, followed by a slash and a request key, is the path of a [Receipt].
const ReceiptsPath = "/planes/radius/local/providers/System.Resources/receipts"

// Receipt tells the sender of a write whose response was lost what has become of it.
type Receipt struct {
	// RequestID is the server's id for the caller's request key.
	RequestID string `json:"requestId"`
	// Arrived means that the request has started Operation, or is the last write of the resource in the query parameter id.
	Arrived   bool       `json:"arrived"`
	Operation *Operation `json:"operation,omitempty"`
	// ModifiedAt is when another request last wrote that resource. It is zero unless the caller may read the resource.
	ModifiedAt time.Time `json:"modifiedAt,omitzero"`
	// Time is that of the server's clock.
	Time time.Time `json:"time"`
}
