package isolated

import (
	"encoding/json"
	"errors"
	"io/fs"

	"github.com/radial-project/radial/internal/engine/oci"
)

// Both processes run the same program, so the messages have no version. The parent sends a job, and then answers each question.

// processName is the first argument of a process that compiles.
const processName = "radial-bicep-compiler"

type job struct {
	Path   string
	Memory int64
}

type questionKind int

const (
	// askNothing is the kind of the last message, which has the result.
	askNothing questionKind = iota
	askFile
	askModule
	askExtension
	askSchemas
)

type question struct {
	Kind questionKind
	// Name is a path, a reference or a namespace of resource types.
	Name      string
	PlainHTTP bool
	Result    *Result
}

type answer struct {
	Failure *failure
	// Content has an artifact, or the data of a file.
	Content oci.Content
	// Entries lists a directory, with itself as ".".
	Entries map[string]fs.FileMode
	Schemas map[string]json.RawMessage
}

// failure is an error with the causes that the compiler distinguishes.
type failure struct {
	Message             string
	NotExist, PlainHTTP bool
}

func failureOf(err error) *failure {
	return &failure{Message: err.Error(), NotExist: errors.Is(err, fs.ErrNotExist), PlainHTTP: errors.Is(err, oci.ErrPlainHTTP)}
}

// Error implements the error interface.
func (f *failure) Error() string { return f.Message }

// Is lets [errors.Is] find the causes.
func (f *failure) Is(target error) bool {
	return f.NotExist && target == fs.ErrNotExist || f.PlainHTTP && target == oci.ErrPlainHTTP
}
