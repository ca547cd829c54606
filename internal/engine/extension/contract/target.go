// Package contract implements [extension.Target] for extensions that run as separate programs. It handles
// resource identity, long-running operations, errors and redaction on top of a [Transport]. Package remote
// provides the HTTP transport, and package local the gRPC transport.
package contract

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	sdk "github.com/radial-project/radial/extensionsdk"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// Transport sends calls to an extension. It returns an [*sdk.Error] if the extension rejects a call, and a
// core.Error if it cannot be reached. Every call is safe to retry.
type Transport interface {
	sdk.Extension
	sdk.Follower
}

// Options configures a [Target].
type Options struct {
	// Extension is the name that templates import. Location is its URL or path, for messages.
	Extension string
	Location  string
	// Config and Secrets are the plain and secret parts of the configuration.
	Config  map[string]any
	Secrets extension.Secrets
	// TransportSecrets, if set, are also redacted from errors.
	TransportSecrets *redact.Values
	// PartialPreview is true if the transport can mark values as unevaluated.
	PartialPreview bool
	// EchoesConfig is true if responses echo the configuration. Entries missing from the echo are treated as
	// secrets.
	EchoesConfig bool
	// RedactLogs, if set, redacts values from the extension's log until done is called.
	RedactLogs func(...*redact.Values) (done func())
	// Sleep waits between polls. It defaults to a real timer.
	Sleep func(context.Context, time.Duration) error
}

// Target is an extension with a configuration.
type Target struct {
	extension.Unsupported
	transport Transport
	o         Options
	config    map[string]any // It includes the secrets, and is nil if empty.
	secrets   redact.Values

	mu       sync.Mutex
	configID string
}

var _ extension.Target = (*Target)(nil)

// NewTarget returns the target for one configuration of an extension.
func NewTarget(c Transport, o Options) *Target {
	if o.Sleep == nil {
		o.Sleep = core.Pause
	}
	t := &Target{transport: c, o: o}
	if len(o.Config)+len(o.Secrets) > 0 {
		t.config = merge(o.Config, o.Secrets)
	}
	t.secrets.Add(map[string]any(o.Secrets))
	return t
}

// merge recursively merges secrets into a copy of config.
func merge(config, secrets map[string]any) map[string]any {
	out := maps.Clone(config)
	if out == nil {
		out = map[string]any{}
	}
	for k, v := range secrets {
		a, okA := out[k].(map[string]any)
		b, okB := v.(map[string]any)
		if okA && okB {
			v = merge(a, b)
		}
		out[k] = v
	}
	return out
}

// ConfigID implements [extension.Target]. The contract reports the config ID only with a resource, so it is
// empty until the first response.
func (t *Target) ConfigID(context.Context) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.configID, nil
}

// redactLogs keeps secrets out of the log until the returned function is called.
func (t *Target) redactLogs(ctx context.Context) func() {
	if t.o.RedactLogs == nil {
		return func() {}
	}
	return t.o.RedactLogs(&t.secrets, redact.From(ctx))
}

// Identify implements [extension.Target]. An extension tells the identifiers of a new resource only in its preview.
func (t *Target) Identify(ctx context.Context, r extension.Resource) (extension.State, error) {
	if r.Existing {
		return t.identifyExisting(r)
	}
	return t.Preview(ctx, r)
}

// Preview implements extension.Target.
func (t *Target) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	defer t.redactLogs(ctx)()
	s := t.specification(r)
	if len(r.Unevaluated) > 0 {
		if !t.o.PartialPreview {
			return extension.State{}, core.Errorf(extension.CodePreviewNotSupported,
				"%s cannot preview a %s with properties that are not known yet: %s", t, r.Type, strings.Join(r.Unevaluated, ", "))
		}
		s.Properties = deepCopy(s.Properties).(map[string]any)
		s.Metadata = &sdk.SpecificationMetadata{}
		for _, pointer := range r.Unevaluated {
			setPlaceholder(s.Properties, strings.Split(pointer, "/")[1:])
			s.Metadata.Unevaluated = append(s.Metadata.Unevaluated, "/properties"+pointer)
		}
	}
	resp, err := t.transport.Preview(ctx, s)
	if err != nil {
		return extension.State{}, t.callError(ctx, err, call{verb: "preview", typ: r.Type})
	}
	state, err := t.state(ctx, resp, r.Type, r.APIVersion)
	if err != nil {
		return extension.State{}, err
	}
	state.Ref.Owner, state.Ref.UID = r.Owner, "" // A previewed resource has no UID.
	if m := resp.Metadata; m != nil {
		if unknown := slices.Concat(m.Unknown, m.Unevaluated); slices.ContainsFunc(unknown, isIdentifierPointer) {
			state.Ref.ID, state.Ref.Identifiers = core.ID{}, nil
		}
		state.Metadata = &extension.PreviewMetadata{
			ReadOnly: propertyPointers(m.ReadOnly), Immutable: propertyPointers(m.Immutable), Unknown: propertyPointers(m.Unknown),
			Calculated: propertyPointers(m.Calculated), Unevaluated: propertyPointers(m.Unevaluated),
		}
	}
	removePlaceholders(state.Properties)
	return state, nil
}

// identifyExisting identifies a resource that is only read. Its declared properties are its identifiers.
func (t *Target) identifyExisting(r extension.Resource) (extension.State, error) {
	raw, err := json.Marshal(r.Properties)
	if err != nil {
		return extension.State{}, core.Errorf(core.CodeInvalidTemplate, "cannot encode the properties of a %s as JSON: %w", r.Type, err)
	}
	t.mu.Lock()
	configID := t.configID
	t.mu.Unlock()
	raw = extension.Canonical(raw)
	return extension.State{Properties: r.Properties, Ref: extension.Ref{
		ID: extension.ResourceID(t.o.Extension, configID, r.Type, raw), Type: r.Type, APIVersion: r.APIVersion,
		Identifiers: raw, ConfigID: configID,
	}}, nil
}

// isIdentifierPointer reports whether a JSON pointer refers to the identifiers.
func isIdentifierPointer(pointer string) bool {
	return pointer == "/identifiers" || strings.HasPrefix(pointer, "/identifiers/")
}

func propertyPointers(pointers []string) (out []string) {
	for _, p := range pointers {
		if rest, ok := strings.CutPrefix(p, "/properties"); ok {
			out = append(out, rest)
		}
	}
	return out
}

// Apply implements extension.Target.
func (t *Target) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	defer t.redactLogs(ctx)()
	s := t.specification(r)
	req := call{verb: "create or update", typ: r.Type}
	resp, err := t.transport.CreateOrUpdate(ctx, s)
	if err != nil {
		return extension.State{}, t.callError(ctx, err, req)
	}
	created := resp.Resource
	if resp.Operation != nil {
		if created, err = t.waitCreated(ctx, s, *resp.Operation, req); err != nil {
			return extension.State{}, err
		}
	}
	if created == nil {
		return extension.State{}, t.contractError("responded to createOrUpdate of a %s with neither a resource nor an operation", r.Type)
	}
	state, err := t.state(ctx, *created, r.Type, r.APIVersion)
	if err != nil {
		return extension.State{}, err
	}
	state.Ref.Owner = r.Owner
	req.identifiers = state.Ref.Identifiers
	last, err := t.waitReady(ctx, *created, state.Ref, req)
	if err != nil {
		// The resource exists but is not ready. The caller still has to record it.
		return extension.State{Ref: state.Ref, Secret: state.Secret}, err
	}
	final, err := t.state(ctx, last, r.Type, r.APIVersion)
	if err != nil {
		return extension.State{Ref: state.Ref, Secret: state.Secret}, err
	}
	final.Ref.Owner = r.Owner
	return final, nil
}

// Get implements extension.Target.
func (t *Target) Get(ctx context.Context, ref extension.Ref) (extension.State, error) {
	defer t.redactLogs(ctx)()
	r, err := t.reference(ref)
	if err != nil {
		return extension.State{}, err
	}
	resp, err := t.transport.Get(ctx, r)
	if err != nil {
		return extension.State{}, t.callError(ctx, err, call{verb: "get", typ: ref.Type, identifiers: ref.Identifiers})
	}
	state, err := t.state(ctx, resp, ref.Type, ref.APIVersion)
	state.Ref.Owner = ref.Owner
	return state, err
}

// state converts a resource in a response, and records the config ID and secrets that it reveals.
func (t *Target) state(ctx context.Context, r sdk.Resource, typ, apiVersion string) (extension.State, error) {
	if r.Identifiers == nil {
		return extension.State{}, t.contractError("returned a %s without identifiers", typ)
	}
	raw, err := json.Marshal(r.Identifiers)
	if err != nil {
		return extension.State{}, t.contractError("returned a %s whose identifiers are not valid JSON", typ)
	}
	raw = extension.Canonical(raw)
	if r.ConfigID != "" {
		t.mu.Lock()
		t.configID = r.ConfigID
		t.mu.Unlock()
	}
	s := extension.State{Properties: r.Properties, Ref: extension.Ref{
		ID:   extension.ResourceID(t.o.Extension, r.ConfigID, typ, raw),
		Type: typ, APIVersion: apiVersion, Identifiers: raw, ConfigID: r.ConfigID,
		UID: extension.ResourceHash(t.o.Extension, r.ConfigID, typ, raw),
	}}
	if s.Properties == nil {
		s.Properties = map[string]any{}
	}
	if t.o.EchoesConfig {
		walkOmitted(t.o.Config, r.Config, "", func(pointer string, v any) {
			s.Secret = append(s.Secret, pointer)
			t.secrets.Add(v)
			redact.Add(ctx, v)
		})
		slices.Sort(s.Secret)
	}
	return s, nil
}

// walkOmitted calls found for each entry of config that is missing from echo.
func walkOmitted(config, echo map[string]any, at string, found func(pointer string, v any)) {
	for k, v := range config {
		pointer := at + "/" + core.EscapePointer(k)
		e, ok := echo[k]
		if !ok {
			found(pointer, v)
			continue
		}
		inner, okV := v.(map[string]any)
		innerEcho, okE := e.(map[string]any)
		if okV && okE {
			walkOmitted(inner, innerEcho, pointer, found)
		}
	}
}

func (t *Target) specification(r extension.Resource) sdk.Specification {
	s := sdk.Specification{Type: r.Type, APIVersion: r.APIVersion, Properties: r.Properties, Config: t.config}
	if s.Properties == nil {
		s.Properties = map[string]any{}
	}
	return s
}

func (t *Target) reference(ref extension.Ref) (sdk.Reference, error) {
	r := sdk.Reference{Type: ref.Type, APIVersion: ref.APIVersion, Config: t.config}
	if lacksIdentifiers(ref) {
		return r, core.Errorf(core.CodeTarget, "%s cannot find this %s: no identifiers were recorded before it was created; "+
			"deploy it again, or manage it manually", t, ref.Type).WithTarget(ref.ID.String())
	}
	if err := sdk.Unmarshal(ref.Identifiers, &r.Identifiers); err != nil {
		return r, core.Errorf(core.CodeInternal, "the recorded identifiers of a %s are not a JSON object: %w", ref.Type, err)
	}
	return r, nil
}

// lacksIdentifiers reports whether a reference has no identifiers.
func lacksIdentifiers(ref extension.Ref) bool {
	return len(ref.Identifiers) == 0 || string(ref.Identifiers) == "{}"
}

func (t *Target) String() string { return "the extension " + t.o.Extension }
