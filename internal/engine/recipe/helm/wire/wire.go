// Package wire has the messages between the Helm driver and radial-helm, the program that renders charts. The program writes
// each [Message] as one line of JSON to its standard output, and reads the answer, if one is due, from its standard input.
package wire

import (
	"encoding/json"
	"time"

	"github.com/radial-project/radial/internal/core/secrecy"
)

// Version changes with the messages, so that programs of different releases do not misread each other.
const Version = 2

// Message has one field set.
type Message struct {
	// Hello has the program's [Version], and is answered with a [Request].
	Hello int `json:"hello,omitempty"`
	// Lookup is answered with an object, a list, or {} if there is none.
	Lookup *Lookup `json:"lookup,omitempty"`
	// Response is the last message.
	Response *Response `json:"response,omitempty"`
}

// Lookup holds the arguments of Helm's function lookup.
type Lookup struct{ APIVersion, Kind, Namespace, Name string }

// Request is the one task of a process. With Selection it selects a version, with Release it renders the chart, and otherwise it
// describes the chart and checks the values that are given.
type Request struct {
	// Memory is the limit of the process in bytes.
	Memory    int64
	Selection *Selection `json:",omitempty"`
	// Chart is a gzipped tar archive, and Values a JSON object.
	Chart   []byte          `json:",omitempty"`
	Values  json.RawMessage `json:",omitempty"`
	Release *Release        `json:",omitempty"`
	// Shape takes the place of Values if they are only to be classified. It has their names, and an empty text for each value.
	Shape json.RawMessage `json:",omitempty"`
}

// Selection asks for the highest version of a chart within a range.
type Selection struct {
	// Index is a repository's index.yaml, in which the chart has the name Chart. Without it, Versions are the candidates.
	Index    []byte
	Chart    string
	Versions []string
	// Range may be empty for any stable version. Digest, if set, selects the entry of the index that has it.
	Range, Digest string
}

// Release is what a chart learns about its installation.
type Release struct {
	Name, Namespace string
	Revision        int
	Install         bool
	// Time is the result of the function now.
	Time time.Time
	// Kubernetes is nil without a cluster.
	Kubernetes *Kubernetes
	// Generated holds the results that random functions had in earlier runs. New random texts are derived from Seed.
	Generated map[string]Generated
	Seed      []byte
}

// Kubernetes describes a cluster, as Helm's Capabilities do.
type Kubernetes struct {
	Version, Major, Minor string
	APIVersions           []string
}

// Generated is the result of one call of a random function.
type Generated struct {
	Value json.RawMessage `json:"value"`
	// Renew, unless it is zero, is the time after which a new revision gets a new value.
	Renew time.Time `json:"renew,omitzero"`
	// Kind is equal for calls that can use each other's results. Site has the form FILE:OFFSET, with a hash of the file's text.
	Kind string `json:"kind,omitempty"`
	Site string `json:"site,omitempty"`
	// Places says where the value has ended up. See [Locate].
	Places []string `json:"places,omitempty"`
}

// Response is the result of a [Request].
type Response struct {
	// Error may quote secrets. Of the other fields, only Generated and Secrets may be set with it.
	Error string `json:",omitempty"`
	// Selected is nil if no version matches. Versions then lists the highest ones.
	Selected *Selected `json:",omitempty"`
	Versions []string  `json:",omitempty"`
	// Parameters declares the chart's top-level values.
	Parameters map[string]Parameter `json:",omitempty"`
	// Open means that the templates may read other values too.
	Open bool `json:",omitempty"`
	// Outputs is the mapping of outputs that the chart itself declares.
	Outputs json.RawMessage `json:",omitempty"`
	// FullName is the name that the helper of helm create would give the chart's objects.
	FullName string `json:",omitempty"`
	// Objects are in the order of their installation, and Hooks in the order in which they run.
	CRDs, Objects, Hooks []Manifest `json:",omitempty"`
	// Generated holds the results of the random functions that the chart has called.
	Generated map[string]Generated `json:",omitempty"`
	// Secrets is what the chart declares about the given values, as in [secrecy.Guess].
	Secrets  secrecy.Tree `json:",omitzero"`
	Warnings []string     `json:",omitempty"`
	// Unread names the templates that render text which Helm does not read, and which may be an object.
	Unread []string `json:",omitempty"`
}

// Selected is a version of a chart. URL and Digest are those of its entry in an index.
type Selected struct{ Version, URL, Digest string }

// Parameter is the declaration of a value, in the terms of ARM templates.
type Parameter struct {
	Type string `json:"type,omitempty"`
	// Default is nil for a required value, and null if it is not shown.
	Default json.RawMessage `json:"defaultValue,omitempty"`
	Secure  bool            `json:"secure,omitempty"`
}

// Manifest is a rendered object.
type Manifest struct {
	// Source is the chart's file.
	Source string          `json:"source"`
	Object json.RawMessage `json:"object"`
	// Events and DeletePolicies are those of a hook.
	Events         []string `json:"events,omitempty"`
	DeletePolicies []string `json:"deletePolicies,omitempty"`
}
