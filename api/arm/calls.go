package arm

// MaxCallBytes limits the body of a [Call] and of a [CallAnswer].
const MaxCallBytes = 8 << 20

// CallLease is the request with which the controller of a registered cluster asks for calls.
type CallLease struct {
	// Lease is a random name. Repeating it after a lost response returns the same calls again.
	Lease string `json:"lease"`
}

// CallList is the response to a [CallLease].
type CallList struct {
	Value []Call `json:"value"`
}

// Call is one request to the Kubernetes API of a registered cluster.
type Call struct {
	ID string `json:"id"`
	// ExpiresInMillis is how long the call may run, counted from when the [CallLease] was sent.
	ExpiresInMillis int64  `json:"expiresInMillis"`
	Method          string `json:"method"`
	// URI is the path and the query.
	URI         string `json:"uri"`
	Accept      string `json:"accept,omitempty"`
	ContentType string `json:"contentType,omitempty"`
	Body        []byte `json:"body,omitempty"`
	// Watch is true if the call is answered with the first events of its response.
	Watch bool `json:"watch,omitempty"`
}

// CallAnswer is the response of the Kubernetes API to a [Call].
type CallAnswer struct {
	Status      int    `json:"status,omitempty"`
	ContentType string `json:"contentType,omitempty"`
	RetryAfter  string `json:"retryAfter,omitempty"`
	Body        []byte `json:"body,omitempty"`
	// Error, if set, says why there is no response.
	Error string `json:"error,omitempty"`
}
