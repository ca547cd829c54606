package v1alpha1

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// These are the request kinds.
const (
	KindIdentity         = "identity"
	KindSecretAccess     = "secret-access"
	KindSecretSync       = "secret-sync"
	KindBucket           = "bucket"
	KindBucketCredential = "bucket-credential"
	KindWrappingKey      = "wrapping-key"
)

// These are the keys of parameters and outputs.
const (
	ParamServiceAccount        = "serviceAccount"
	ParamIdentity              = "identity"
	ParamOwn                   = "own"
	ParamRead                  = "read"
	ParamSecretName            = "secretName"
	ParamEntries               = "entries"
	ParamEntryGeneration       = "entryGeneration"
	ParamPurpose               = "purpose"
	ParamLocation              = "location"
	ParamVersioning            = "versioning"
	ParamSoftDeleteDays        = "softDeleteDays"
	ParamCORSOrigins           = "corsOrigins"
	ParamKMSKey                = "kmsKey"
	ParamNamePrefix            = "namePrefix"
	ParamNoncurrentVersionDays = "noncurrentVersionDays"
	ParamBucket                = "bucket"
	ParamKey                   = "key"

	OutputIdentity                  = "identity"
	OutputServiceAccountAnnotations = "serviceAccountAnnotations"
	OutputEntryGeneration           = "entryGeneration"
	OutputBucket                    = "bucket"
	OutputEndpoint                  = "endpoint"
	OutputRegion                    = "region"
	OutputSecretName                = "secretName"
	OutputKey                       = "key"
)

// A bucket has one of these purposes.
const (
	PurposeService = "service"
	PurposeBackup  = "backup"
)

var keySets = map[string]struct{ parameters, outputs []string }{
	KindIdentity:     {[]string{ParamServiceAccount}, []string{OutputIdentity, OutputServiceAccountAnnotations}},
	KindSecretAccess: {[]string{ParamIdentity, ParamOwn, ParamRead}, nil},
	KindSecretSync:   {[]string{ParamSecretName, ParamEntries, ParamEntryGeneration}, []string{OutputEntryGeneration}},
	KindBucket: {
		[]string{
			ParamPurpose, ParamLocation, ParamVersioning, ParamSoftDeleteDays, ParamCORSOrigins, ParamKMSKey, ParamNamePrefix,
			ParamNoncurrentVersionDays,
		},
		[]string{OutputBucket, OutputEndpoint, OutputRegion},
	},
	KindBucketCredential: {[]string{ParamBucket, ParamIdentity, ParamSecretName}, []string{OutputSecretName}},
	KindWrappingKey:      {[]string{ParamIdentity, ParamKey}, []string{OutputKey}},
}

// Kinds returns the request kinds in the protocol's order.
func Kinds() []string {
	return []string{KindIdentity, KindSecretAccess, KindSecretSync, KindBucket, KindBucketCredential, KindWrappingKey}
}

// KnownKind reports whether kind is one of [Kinds].
func KnownKind(kind string) bool { _, ok := keySets[kind]; return ok }

// ParameterNames returns a kind's parameters in order, or nil for an unknown kind.
func ParameterNames(kind string) []string { return slices.Clone(keySets[kind].parameters) }

// OutputNames returns a kind's outputs in order.
func OutputNames(kind string) []string { return slices.Clone(keySets[kind].outputs) }

// A FormError lists the problems with a request's parameters or outputs. It is shown to project members and
// never quotes a value.
//
// +kubebuilder:object:generate=false
type FormError struct {
	Kind string
	// Answer is true if the error concerns outputs rather than parameters.
	Answer   bool
	Problems []string
}

// maxProblems limits the number of problems in a message.
const maxProblems = 8

func (e *FormError) Error() string {
	p := e.Problems
	if len(p) > maxProblems {
		p = append(slices.Clone(p[:maxProblems]), fmt.Sprintf("and %d more", len(p)-maxProblems))
	}
	what := "invalid parameters for kind "
	if e.Answer {
		what = "invalid outputs for kind "
	}
	return what + e.Kind + ": " + strings.Join(p, "; ")
}

// reader reads values from a map with a fixed set of keys and collects the problems.
type reader struct {
	kind     string
	isOutput bool
	values   map[string]string
	problems []string
}

func newReader(kind string, answer bool, values map[string]string) *reader {
	r := &reader{kind: kind, isOutput: answer, values: values}
	names := keySets[kind].parameters
	noun := "parameter"
	if answer {
		names, noun = keySets[kind].outputs, "output"
	}
	for _, n := range names {
		if _, ok := values[n]; !ok {
			r.problems = append(r.problems, n+" is missing")
		}
	}
	for _, k := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(names, k) {
			r.problems = append(r.problems, fmt.Sprintf("%s is not a known %s", printable(k), noun))
		}
	}
	return r
}

func (r *reader) addProblem(name, problem string) {
	r.problems = append(r.problems, name+" "+problem)
}

// text reads a value that must not be empty.
func (r *reader) text(name string) string {
	v, ok := r.values[name]
	switch {
	case ok && v == "":
		r.addProblem(name, "must not be empty")
	case r.isOutput && Clean(v) != v:
		// Outputs appear in statuses, environment variables and terminals.
		r.addProblem(name, fmt.Sprintf("must be printable text of at most %d bytes", MaxDetail))
		return ""
	}
	return v
}

// name reads a Kubernetes object's name.
func (r *reader) name(name string) string {
	v := r.text(name)
	if v != "" && (len(v) > 253 || !subdomain.MatchString(v)) {
		r.addProblem(name, "must be the name of a Kubernetes object")
	}
	return v
}

func parse[T any](r *reader, name string, f func(string) (T, error)) T {
	var zero T
	text, ok := r.values[name]
	if !ok {
		return zero
	}
	v, err := f(text)
	if err != nil {
		r.addProblem(name, err.Error())
		return zero
	}
	return v
}

func (r *reader) err() error {
	if len(r.problems) == 0 {
		return nil
	}
	return &FormError{Kind: r.kind, Answer: r.isOutput, Problems: r.problems}
}

// CheckParameters checks that parameters has exactly the keys of kind, with valid values. An unknown kind is an
// error, which providers report with [DetailNotImplemented] instead.
func CheckParameters(kind string, parameters map[string]string) error {
	var err error
	switch kind {
	case KindIdentity:
		_, err = ParseIdentityAsk(parameters)
	case KindSecretAccess:
		_, err = ParseSecretAccessAsk(parameters)
	case KindSecretSync:
		_, err = ParseSecretSyncAsk(parameters)
	case KindBucket:
		_, err = ParseBucketAsk(parameters)
	case KindBucketCredential:
		_, err = ParseCredentialAsk(parameters)
	case KindWrappingKey:
		_, err = ParseWrappingKeyAsk(parameters)
	default:
		err = fmt.Errorf("unknown kind %s", printable(kind))
	}
	return err
}

// CheckOutputs checks that outputs has exactly the keys of kind, with valid values.
func CheckOutputs(kind string, outputs map[string]string) error {
	var err error
	switch kind {
	case KindIdentity:
		_, err = ParseIdentityAnswer(outputs)
	case KindSecretAccess:
		err = newReader(kind, true, outputs).err()
	case KindSecretSync:
		_, err = ParseSecretSyncAnswer(outputs)
	case KindBucket:
		_, err = ParseBucketAnswer(outputs)
	case KindBucketCredential:
		_, err = ParseCredentialAnswer(outputs)
	case KindWrappingKey:
		_, err = ParseWrappingKeyAnswer(outputs)
	default:
		err = fmt.Errorf("unknown kind %s", printable(kind))
	}
	return err
}
