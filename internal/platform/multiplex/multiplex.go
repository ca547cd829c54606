// Package multiplex has the messages with which all watches that one server process has in a registered cluster share one
// call. The cluster's agent keeps them open as a session. Each call is a [Round], and its answer is a [Report].
//
// The messages are the bodies of an ordinary call, so they pass through any version of the API.
package multiplex

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

const (
	// MediaType is the content type of a call with a [Round], and of an answer with a [Report].
	MediaType = "application/vnd.radial.watches+json"
	// URI is that of a call with a [Round]. The agent answers it without a request to that path.
	URI = "/version"
	// Wait is how long a round waits for an event.
	Wait = 8 * time.Second
	// LongWait replaces Wait in a round that is [Round.Long].
	LongWait = 5 * time.Minute
	// MaxParts limits the parts of a [Report].
	MaxParts = 4096
	// MaxText limits the strings of a [Part] together, and a receipt.
	MaxText = 2048
)

// Round changes the watches of a session and asks for their events. It is safe to repeat. A round that opens watches does
// not wait for events.
type Round struct {
	Session string `json:"session,omitempty"`
	// Number grows with each round, so that a late one has no effect.
	Number int64 `json:"number,omitempty"`
	// Receipt is that of the last report that has arrived. The agent repeats a later report. A round without a receipt
	// starts the session anew.
	Receipt string `json:"receipt,omitempty"`
	// Open is ordered by id. The ids of a session only grow.
	Open  []Watch `json:"open,omitempty"`
	Close []int64 `json:"close,omitempty"`
	// Long means that the server learns from the cluster's heartbeats whether the agent still runs, and needs no report for that.
	Long bool `json:"long,omitempty"`
}

// Watch is the request of one watch.
type Watch struct {
	ID     int64  `json:"id"`
	URI    string `json:"uri"`
	Accept string `json:"accept,omitempty"`
	// Known, if set, is the response that the server has got for the URI. The agent then repeats the request at intervals, passes
	// nothing on, and ends the watch when the response is another.
	Known *Response `json:"known,omitempty"`
}

// Response identifies the response of an API server.
type Response struct {
	Status int `json:"status"`
	// Hash is the [HashOf] the body if the status is 200. Other responses are equal if their statuses are.
	Hash string `json:"hash,omitempty"`
}

// HashOf returns the SHA-256 hash of a body in hexadecimal.
func HashOf(body []byte) string { return fmt.Sprintf("%x", sha256.Sum256(body)) }

// Report has what the watches of a session have received since the previous report.
type Report struct {
	// Receipt is empty if the agent does not have the session, or not in the state that the round assumes.
	Receipt string
	Parts   []Part
}

// Part continues the response of one watch. The first part has a status or an error.
type Part struct {
	ID          int64  `json:"id"`
	Status      int    `json:"status,omitempty"`
	ContentType string `json:"contentType,omitempty"`
	RetryAfter  string `json:"retryAfter,omitempty"`
	// Error says why there is no response.
	Error string `json:"error,omitempty"`
	// Data may end within an event.
	Data []byte `json:"data,omitempty"`
	End  bool   `json:"end,omitempty"`
}

// Encode returns the receipt and the parts as a sequence of JSON values.
func (r Report) Encode() []byte {
	var body bytes.Buffer
	values := json.NewEncoder(&body)
	_ = values.Encode(r.Receipt) // Neither these types nor the buffer can fail.
	for _, p := range r.Parts {
		_ = values.Encode(p)
	}
	return body.Bytes()
}

var errInvalid = errors.New("the report of its watches is invalid or too large")

// DecodeReport reads what [Report.Encode] has written. A cluster may be a tenant's own, so it stops at the limits, and its
// error quotes nothing.
func DecodeReport(body []byte) (r Report, err error) {
	values := json.NewDecoder(bytes.NewReader(body))
	if values.Decode(&r.Receipt) != nil || len(r.Receipt) > MaxText {
		return Report{}, errInvalid
	}
	for values.More() {
		var p Part
		if len(r.Parts) == MaxParts || values.Decode(&p) != nil || p.Status != 0 && (p.Status < 200 || p.Status > 599) ||
			len(p.ContentType)+len(p.RetryAfter)+len(p.Error) > MaxText {
			return Report{}, errInvalid
		}
		r.Parts = append(r.Parts, p)
	}
	return r, nil
}
