// Package descriptor reads what a developer says of a service: a document in
// YAML or JSON. The command line and the control plane read it by the same code,
// and each says everything that is wrong with it at once.
//
//	name: reports
//	service:
//	  image: registry.example/reports:1.4
//	  env:
//	    - {name: LOG_LEVEL, value: info}
//	    - {name: STRIPE_KEY, secretKeyRef: {name: stripe, key: API_KEY}}
//	  provisionObjectStorage: true
//
// It is pure: text in, a service or its problems out.
package descriptor

import (
	"encoding/json"
	"errors"
	"maps"
	"reflect"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
)

// MaxSize bounds a document, in bytes.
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
	r.object("", object, map[string]func(at string, v any){
		"name":    func(at string, v any) { d.Name = r.text(at, v, 63) },
		"service": func(at string, v any) { d.Service = r.service(at, v) },
	}, "name", "service")
	if d.Name != "" {
		r.check("name", v1alpha1.ValidateName("service", d.Name))
	}
	return d, r.err("the descriptor")
}

// FromProperties reads the service from the properties of a resource, of which
// the names in besides are others' concern. It refuses what [Parse] does.
func FromProperties(properties map[string]any, besides ...string) (arm.ServiceSpec, error) {
	own := maps.Clone(properties)
	for _, name := range besides {
		delete(own, name)
	}
	var r reader
	if _, ok := own["resources"]; ok {
		r.fault("resources", "is not known here; it is called "+instances)
		delete(own, "resources")
	}
	if v, ok := own[instances]; ok {
		delete(own, instances)
		own["resources"] = v
	}
	s := r.service("", own)
	return s, r.err("the service")
}

// instances is what the properties of a resource call a descriptor's resources:
// there, that name has another meaning for every type.
const instances = "instances"

// Properties returns the service as properties of a resource.
func Properties(s arm.ServiceSpec) (map[string]any, error) {
	out, err := document.ToObject(s)
	if err != nil {
		return nil, err
	}
	if v, ok := out["resources"]; ok {
		delete(out, "resources")
		out[instances] = v
	}
	return out, nil
}

func unreadable(format string, args ...any) error {
	return core.Errorf(core.CodeInvalidContent, "the descriptor cannot be read: "+format, args...)
}

// decode reads YAML or JSON, which is YAML too: one document, no key twice.
func decode(text []byte) (any, error) {
	if len(text) > MaxSize {
		return nil, unreadable("it has %d bytes, and at most %d are read", len(text), MaxSize)
	}
	v, err := document.Read(text, readOptions)
	return v, readError(err)
}

var readOptions = document.Options{Shape: reflect.TypeFor[arm.ServiceDescriptor](), ExactTypes: true}

// Split parts a text into its documents, which [Parse] reads; those that say
// nothing are left out.
func Split(text []byte) ([][]byte, error) {
	if len(text) > 16*MaxSize {
		return nil, unreadable("it has %d bytes", len(text))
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

func readError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, document.ErrEmpty):
		return unreadable("it is empty; it has a name and a service")
	}
	return unreadable("%v", err)
}
