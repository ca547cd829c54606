package arm

import "encoding/json"

// BatchPath takes a POST of a [Batch], and returns a [BatchResponse]. Each read is authorized and audited like a request of its own.
const BatchPath = "/planes/radius/local/providers/System.Resources/batch"

// MaxBatchReads is the largest number of reads in a [Batch].
const MaxBatchReads = 1000

// Batch is the request of [BatchPath].
type Batch struct {
	Reads []BatchRead `json:"reads"`
}

// BatchRead is the GET of one resource or of the summary of a provider namespace, or the POST of a resource's listSecrets.
type BatchRead struct {
	Method     string `json:"method"`
	Path       string `json:"path"`
	APIVersion string `json:"apiVersion,omitempty"`
	// Namespace is the value of [HeaderOwnerNamespace] for this read. It defaults to the header of the batch.
	Namespace string `json:"namespace,omitempty"`
}

// BatchResponse has one result for each read of a [Batch], in the same order.
type BatchResponse struct {
	Value []BatchResult `json:"value"`
}

// BatchResult is the response to one read. The status 413 means that the response was full, and the read must be sent again.
type BatchResult struct {
	Status int             `json:"status"`
	ETag   string          `json:"etag,omitempty"`
	Body   json.RawMessage `json:"body,omitempty"`
}
