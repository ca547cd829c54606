// Package descriptor parses service descriptors, which developers write in YAML or JSON. The CLI and the
// control plane share this parser, which reports all problems of a document at once.
//
//	name: reports
//	service:
//	  image: registry.example/reports:1.4
//	  env:
//	    - {name: LOG_LEVEL, value: info}
//	    - {name: STRIPE_KEY, secretKeyRef: {name: stripe, key: API_KEY}}
//	  provisionObjectStorage: true
//
// The package does no I/O.
package descriptor

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// MaxSize is the maximum size of a document, in bytes.
const MaxSize = 1 << 20

// Parse reads one document. The error is a [core.Error] with a detail for each
// problem.
func Parse(text []byte) (arm.ServiceDescriptor, error) {
	object, err := decode(text)
	if err != nil {
		return arm.ServiceDescriptor{}, err
	}
	var r reader
	var d arm.ServiceDescriptor
	r.object("", object, map[string]func(path string, v any){
		"name":    func(path string, v any) { d.Name = r.string(path, v, 63) },
		"service": func(path string, v any) { d.Service = r.service(path, v) },
	}, "name", "service")
	if d.Name != "" {
		r.check("name", v1alpha1.ValidateServiceName(d.Name))
	}
	return d, r.err("descriptor")
}

// FromProperties parses a service from the properties of a resource, skipping the names in ignored. It applies
// the same validation as [Parse].
func FromProperties(properties map[string]any, ignored ...string) (arm.ServiceSpec, error) {
	own := maps.Clone(properties)
	for _, name := range ignored {
		delete(own, name)
	}
	var r reader
	if _, ok := own["resources"]; ok {
		r.errorf("resources", "unknown field; use "+instancesProperty)
		delete(own, "resources")
	}
	if v, ok := own[instancesProperty]; ok {
		delete(own, instancesProperty)
		own["resources"] = v
	}
	s := r.service("", own)
	return s, r.err("service")
}

// instancesProperty is the resource property for the descriptor's "resources" field. The name "resources" has a
// different meaning in every resource type.
const instancesProperty = "instances"

// Properties returns the service as properties of a resource. They lack its runtime, which earlier releases could not read.
func Properties(s arm.ServiceSpec) (map[string]any, error) {
	s.Runtime = ""
	out, err := document.ToObject(s)
	if err != nil {
		return nil, err
	}
	if v, ok := out["resources"]; ok {
		delete(out, "resources")
		out[instancesProperty] = v
	}
	return out, nil
}

func readErrorf(format string, args ...any) error {
	return core.Errorf(core.CodeInvalidContent, "the descriptor cannot be read: "+format, args...)
}

// decode parses a single YAML or JSON document and rejects duplicate keys.
func decode(text []byte) (any, error) {
	if len(text) > MaxSize {
		return nil, readErrorf("it has %d bytes, and the limit is %d", len(text), MaxSize)
	}
	v, err := document.Read(text, readOptions)
	return v, readError(err)
}

var readOptions = document.Options{Shape: reflect.TypeFor[arm.ServiceDescriptor](), ExactTypes: true}

// Split splits a multi-document file into documents for [Parse]. It skips empty documents.
func Split(text []byte) ([][]byte, error) {
	if len(text) > 16*MaxSize {
		return nil, readErrorf("it is too large (%d bytes)", len(text))
	}
	values, err := document.ReadAll(text, readOptions)
	if err != nil {
		return nil, readError(err)
	}
	out := make([][]byte, len(values))
	for i, v := range values {
		if out[i], err = json.Marshal(v); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// ParseAll reads the documents of a file.
func ParseAll(text []byte) (all []arm.ServiceDescriptor, _ error) {
	docs, err := Split(text)
	if err != nil {
		return nil, err
	}
	for i, doc := range docs {
		d, err := Parse(doc)
		if err != nil {
			if len(docs) > 1 {
				err = fmt.Errorf("document %d: %w", i+1, err)
			}
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}

// IsDescriptor reports whether a text is meant as descriptors, and not as Kubernetes objects or a template. It may still be invalid.
func IsDescriptor(text []byte) bool {
	values, _ := document.ReadAll(text, readOptions) // ParseAll reports the errors.
	if len(values) == 0 {
		return false
	}
	first, _ := values[0].(map[string]any)
	return first["service"] != nil && first["kind"] == nil && first["resources"] == nil
}

func readError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, document.ErrEmpty):
		return readErrorf("it is empty; a name and a service are required")
	}
	return readErrorf("%v", err)
}
