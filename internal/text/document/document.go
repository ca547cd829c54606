// Package document reads the JSON and YAML that users write. It either returns
// the values as they were written or reports where and why it cannot.
//
// It accepts byte order marks, UTF-16, comments and empty YAML documents. It
// refuses empty input, a second document, repeated keys and bytes that are not
// text. Numbers are returned as [json.Number], with all their digits. Errors
// name keys but never values, which may be secrets.
//
// The package does no I/O. The rules for users are in docs/reference/limits.md.
package document

import (
	"bytes"
	"encoding/json"
	"reflect"
)

// maxDepth is how deeply objects and arrays may be nested. It is far below the
// limits of common clients, which read a value again inside a list.
const maxDepth = 128

// maxValues is the default of [Options.MaxValues].
const maxValues = 200_000

// Options describe what a document is expected to hold.
type Options struct {
	// Shape is the Go type that the document describes, or nil for free-form
	// data. Two keys that match one struct field are a repeated key, whatever
	// their case; the keys of maps are case-sensitive. An unquoted YAML scalar
	// is read as the type of its field, so that 1.10 can be a string.
	Shape reflect.Type
	// KnownFields refuses keys that match no field of a struct in Shape.
	KnownFields bool
	// ExactTypes stops Shape from deciding between strings and numbers, for
	// callers that report such mismatches themselves.
	ExactTypes bool
	// KeepAmbiguous returns an [Ambiguous] instead of text where Shape does not decide. The caller must [Resolve] them.
	KeepAmbiguous bool
	// MaxValues limits the values of a file, after YAML aliases are expanded. Zero selects 200,000.
	MaxValues int
}

// Read returns the only document of a JSON or YAML file as JSON values.
func Read(raw []byte, o Options) (any, error) {
	values, err := read(raw, o, true)
	if err != nil {
		return nil, err
	}
	return values[0], nil
}

// ReadAll is [Read] for files that may hold several YAML documents.
func ReadAll(raw []byte, o Options) ([]any, error) { return read(raw, o, false) }

func read(raw []byte, o Options, single bool) ([]any, error) {
	text, err := Text(raw)
	if err != nil {
		return nil, err
	}
	c := checker{text: text, knownFields: o.KnownFields, file: true, maxValues: o.MaxValues}
	err = c.document(o.Shape)
	switch {
	case err == nil:
		var v any
		if err := Unmarshal(c.text, &v); err != nil {
			return nil, err
		}
		if v == nil {
			return nil, ErrEmpty
		}
		return []any{v}, nil
	case c.mayBeYAML:
		return readYAML(text, o, single)
	}
	return nil, err
}

// Decode reads a JSON or YAML file into the pointer v. It refuses unknown fields.
func Decode(raw []byte, v any) error { return DecodeAtMost(raw, v, maxValues) }

// DecodeAtMost is like [Decode] with another [Options.MaxValues], for a type whose empty values take much memory.
func DecodeAtMost(raw []byte, v any, values int) error {
	o := Options{Shape: reflect.TypeOf(v), KnownFields: true, MaxValues: values}
	value, err := Read(raw, o)
	if err != nil {
		return err
	}
	return convert(value, v)
}

// convert copies a value into the pointer to by way of its JSON.
func convert(from, to any) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return typeError(Unmarshal(text, to))
}

// DecodeJSON reads JSON into the pointer v and ignores unknown fields. It also
// refuses numbers beyond the range of float64, which most clients cannot read.
func DecodeJSON(raw []byte, v any) error { return decodeJSON(raw, v, false) }

// DecodeKnownJSON is like [DecodeJSON], but refuses unknown fields.
func DecodeKnownJSON(raw []byte, v any) error { return decodeJSON(raw, v, true) }

func decodeJSON(raw []byte, v any, knownFields bool) error {
	text, err := Text(raw)
	if err != nil {
		return err
	}
	c := checker{text: text, knownFields: knownFields}
	shape := reflect.TypeOf(v)
	if err := c.document(shape); err != nil {
		return err
	}
	if k := kindOf(shape); (k == reflect.Struct || k == reflect.Map) && string(bytes.TrimSpace(c.text)) == "null" {
		return &Error{Reason: "it must be a JSON object, not null"}
	}
	return typeError(Unmarshal(c.text, v))
}
