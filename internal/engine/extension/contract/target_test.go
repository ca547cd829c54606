package contract

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	sdk "github.com/radial-project/radial/extensionsdk"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// fakeTransport returns scripted responses and records the requests.
type fakeTransport struct {
	preview, get  func() (sdk.Resource, error)
	apply, remove func() (sdk.Answer, error)
	follow        func() (sdk.Operation, error)
	requests      []any
}

func (s *fakeTransport) Preview(_ context.Context, r sdk.Specification) (sdk.Resource, error) {
	s.requests = append(s.requests, r)
	return s.preview()
}

func (s *fakeTransport) CreateOrUpdate(_ context.Context, r sdk.Specification) (sdk.Answer, error) {
	s.requests = append(s.requests, r)
	return s.apply()
}

func (s *fakeTransport) Get(_ context.Context, r sdk.Reference) (sdk.Resource, error) {
	s.requests = append(s.requests, r)
	return s.get()
}

func (s *fakeTransport) Delete(_ context.Context, r sdk.Reference) (sdk.Answer, error) {
	s.requests = append(s.requests, r)
	return s.remove()
}

func (s *fakeTransport) Follow(context.Context, map[string]any) (sdk.Operation, error) {
	return s.follow()
}

func (s *fakeTransport) target(config map[string]any, secrets extension.Secrets) *Target {
	return NewTarget(s,
		Options{Extension: "Mail", Location: "here", Config: config, Secrets: secrets, PartialPreview: true, EchoesConfig: true,
			Sleep: func(ctx context.Context, _ time.Duration) error { return ctx.Err() }})
}

func resource(status string) (sdk.Resource, error) {
	return sdk.Resource{Type: "Box", Identifiers: map[string]any{"id": int64(7)}, Status: status}, nil
}

func resourceResponse(r sdk.Resource, err error) (sdk.Answer, error) {
	return sdk.Answer{Resource: &r}, err
}

var box = extension.Resource{Type: "Box", Properties: map[string]any{"a": "b"}}

func TestApplyReportsInvalidAndFailedResponses(t *testing.T) {
	for name, c := range map[string]struct {
		apply  sdk.Answer
		follow sdk.Operation
		want   string
	}{
		"no identifiers":    {apply: sdk.Answer{Resource: &sdk.Resource{Type: "Box"}}, want: "without identifiers"},
		"neither":           {want: "neither a resource nor an operation"},
		"no handle":         {apply: sdk.Answer{Operation: &sdk.Operation{Status: "Running"}}, want: "without a handle"},
		"failed, no reason": {apply: sdk.Answer{Operation: &sdk.Operation{Status: sdk.Canceled}}, want: "gave no reason (Canceled)"},
		"failed later, reason": {apply: sdk.Answer{
			Operation: &sdk.Operation{Status: "Running", Handle: map[string]any{"n": 1}},
		}, follow: sdk.Operation{Status: sdk.Failed, Error: sdk.Errorf("Full", "it is full.").At("/properties/list/0/size")},
			want: "it is full (Full at properties.list[0].size)"},
	} {
		s := &fakeTransport{
			apply: func() (sdk.Answer, error) { return c.apply, nil }, follow: func() (sdk.Operation, error) { return c.follow, nil },
		}
		_, err := s.target(nil, nil).Apply(t.Context(), box)
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "the extension Mail") ||
			core.CodeOf(err) == core.CodeInternal {
			t.Errorf("%s: got %s %v, want %q", name, core.CodeOf(err), err, c.want)
		}
	}
}

// An extension's code must not be mistaken for a control plane code such as OperationFenced.
func TestOnlyKnownExtensionCodesAreTranslated(t *testing.T) {
	for code, want := range map[string]core.Code{
		"OperationFenced": extension.CodeRefused, "ScopeNotFound": extension.CodeRefused, "OperationCanceled": extension.CodeRefused,
		"":                 extension.CodeRefused,
		"ConfigIdMismatch": extension.CodeWrongTarget, "ClusterMismatch": extension.CodeWrongTarget,
		"PreviewNotSupported": extension.CodeRefused, // This code is meaningful only for preview.
		"NotFound":            extension.CodeRefused, // This code is meaningful only for get and delete.
	} {
		s := &fakeTransport{apply: func() (sdk.Answer, error) { return sdk.Answer{}, sdk.Errorf(code, "no") }}
		if _, err := s.target(nil, nil).Apply(t.Context(), box); core.CodeOf(err) != want {
			t.Errorf("%q became %s, want %s (%v)", code, core.CodeOf(err), want, err)
		}
	}
	s := &fakeTransport{get: func() (sdk.Resource, error) { return sdk.Resource{}, sdk.Errorf("objectnotfound", "no") }}
	_, err := s.target(nil, nil).Get(t.Context(), extension.Ref{Type: "Box", Identifiers: json.RawMessage(`{"id":7}`)})
	if !core.IsCode(err, core.CodeNotFound) || !strings.Contains(err.Error(), `Box {"id":7}`) {
		t.Errorf("got %v, want NotFound with the identifiers", err)
	}
}

func TestPollingStopsOnRepeatedFailuresOrCancellation(t *testing.T) {
	polls := 0
	s := &fakeTransport{apply: func() (sdk.Answer, error) { return resourceResponse(resource("Creating")) }}
	s.get = func() (sdk.Resource, error) {
		if polls++; polls%maxPollFailures == 0 && polls < 20 { // Succeed just before the limit is reached.
			return resource("Creating")
		}
		if polls >= 20 {
			return resource("Succeeded")
		}
		return sdk.Resource{}, errors.New("cannot be reached")
	}
	if _, err := s.target(nil, nil).Apply(t.Context(), box); err != nil || polls != 20 {
		t.Errorf("got %d polls and error %v, want success after 20", polls, err)
	}
	polls = 0
	s.get = func() (sdk.Resource, error) { polls++; return sdk.Resource{}, errors.New("cannot be reached") }
	created, err := s.target(nil, nil).Apply(t.Context(), box)
	if err == nil || polls != maxPollFailures || created.Ref.UID == "" {
		t.Errorf("after %d polls: got %+v, %v; want a UID and an error at the failure limit", polls, created, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	s.get = func() (sdk.Resource, error) { cancel(); return resource("Creating") }
	if _, err := s.target(nil, nil).Apply(ctx, box); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}

// Declared secrets and entries that a response does not echo are both redacted, at any depth.
func TestConfigurationSecretsAreSentAndRedacted(t *testing.T) {
	s := &fakeTransport{apply: func() (sdk.Answer, error) {
		r, _ := resource("")
		r.Config = map[string]any{"url": "u", "sign in": map[string]any{"user": "me"}}
		return sdk.Answer{Resource: &r}, nil
	}}
	target := s.target(
		map[string]any{"url": "u", "sign in": map[string]any{"user": "me", "pin/code": "pin-4711"}, "key": "key-4712"},
		extension.Secrets{"sign in": map[string]any{"password": "pass-4713"}})
	created, err := target.Apply(t.Context(), box)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"/key", "/sign in/pin~1code"}, created.Secret); diff != "" {
		t.Error(diff)
	}
	sent := s.requests[0].(sdk.Specification).Config
	diff := cmp.Diff(map[string]any{
		"url": "u", "key": "key-4712", "sign in": map[string]any{"user": "me", "pin/code": "pin-4711", "password": "pass-4713"},
	}, sent)
	if diff != "" {
		t.Error(diff)
	}
	s.apply = func() (sdk.Answer, error) { return sdk.Answer{}, sdk.Errorf("No", "%v", sent) }
	if _, err := target.Apply(t.Context(), box); err == nil || strings.Contains(err.Error(), "471") || !strings.Contains(err.Error(), "me") {
		t.Errorf("got %v, want an error with only the secrets redacted", err)
	}
}

func TestPreviewUsesPlaceholdersForUnevaluatedValues(t *testing.T) {
	s := &fakeTransport{}
	s.preview = func() (sdk.Resource, error) {
		spec := s.requests[0].(sdk.Specification)
		r, _ := resource("")
		r.Properties = spec.Properties
		r.Metadata = &sdk.ResourceMetadata{Unevaluated: spec.Metadata.Unevaluated, Unknown: []string{"/identifiers/id", "/properties/size"}}
		return r, nil
	}
	properties := map[string]any{"a": "b", "list": []any{map[string]any{"x": int64(1)}, nil}}
	state, err := s.target(nil, nil).Preview(t.Context(), extension.Resource{Type: "Box", Properties: properties,
		Unevaluated: []string{"/c/d~1e", "/list/0/y", "/list/1", "/list/9", "/a/no"}})
	if err != nil {
		t.Fatal(err)
	}
	diff := cmp.Diff(map[string]any{"a": "b", "c": map[string]any{}, "list": []any{map[string]any{"x": int64(1)}, nil}}, state.Properties)
	if diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(map[string]any{"a": "b", "list": []any{map[string]any{"x": int64(1)}, nil}}, properties); diff != "" {
		t.Errorf("Preview modified its input: %s", diff)
	}
	if !state.Ref.ID.IsZero() || state.Ref.Identifiers != nil {
		t.Errorf("got reference %+v, want no ID while an identifier is unknown", state.Ref)
	}
	if diff := cmp.Diff([]string{"/size"}, state.Metadata.Unknown); diff != "" {
		t.Error(diff)
	}
}
