//go:build integration

package registry

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// faultyTarget is a target for [faultyExtension] over one transport.
type faultyTarget struct {
	extension.Target
	registry *Registry
	delays   *sleepRecorder
	log      *output
	http     bool
}

// forEachTransport runs a test over HTTP and gRPC, each with its own process.
func forEachTransport(t *testing.T, o Options, config string, secrets extension.Secrets, test func(t *testing.T, b faultyTarget)) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, transport := range []string{"HTTP", "gRPC"} {
		t.Run(transport, func(t *testing.T) {
			t.Parallel()
			r := Registration{Name: "Bad", Version: "1.0.0", Path: self, Env: map[string]string{faultyEnv: "1"}}
			if transport == "HTTP" {
				r = Registration{Name: "Bad", Version: "1.0.0", URL: serveHTTP(t, self, faultyEnv+"=1")}
			}
			b := faultyTarget{delays: &sleepRecorder{}, log: &output{}, http: transport == "HTTP"}
			o := o
			o.Sleep, o.Log = b.delays.sleep, logger(b.log)
			b.registry = newRegistry(t, o, r)
			b.Target = target(t, b.registry, extension.Scope{Extension: "Bad", Config: config}, secrets)
			test(t, b)
		})
	}
}

func newResource(typ string, more ...string) extension.Resource {
	properties := map[string]any{"name": "x"}
	for i := 0; i < len(more); i += 2 {
		properties[more[i]] = more[i+1]
	}
	return extension.Resource{Type: typ, Properties: properties}
}

func TestApplyPollsResourcesAndOperations(t *testing.T) {
	forEachTransport(t, Options{}, "", nil, func(t *testing.T, b faultyTarget) {
		ctx := t.Context()
		// A few failed polls do not fail the resource.
		s, err := b.Apply(ctx, newResource("Creating"))
		if err != nil || s.Ref.UID == "" {
			t.Fatalf("Apply = %+v, %v; want a created resource", s, err)
		}
		if len(b.delays.list) < 5 || !slices.IsSorted(b.delays.list) {
			t.Errorf("got poll delays %v, want at least five that do not decrease", b.delays.list)
		}
		s, err = b.Apply(ctx, newResource("Vanishes"))
		if !core.IsCode(err, extension.CodeNotReady) || !strings.Contains(err.Error(), "disappeared") || s.Ref.UID == "" {
			t.Errorf("disappearing resource: got %+v, %v; want a UID and ResourceNotReady", s.Ref, err)
		}
		s, err = b.Apply(ctx, newResource("Breaks"))
		if !core.IsCode(err, extension.CodeNotReady) || !strings.Contains(err.Error(), "the disk is full (DiskFull)") || s.Ref.UID == "" {
			t.Errorf("failing resource: got %+v, %v; want a UID and DiskFull", s.Ref, err)
		}

		b.delays.list = nil
		s, err = b.Apply(ctx, newResource("Operation"))
		if err != nil || s.Properties["name"] != "x" {
			t.Fatalf("Apply = %+v, %v; want the resource x", s, err)
		}
		if want := []time.Duration{time.Second, 0, 0}; b.http && !slices.Equal(b.delays.list, want) {
			t.Errorf("got poll delays %v, want %v", b.delays.list, want)
		}
		if s, err = b.Apply(ctx, newResource("Anonymous")); err != nil || string(s.Ref.Identifiers) != `{"name":"x"}` {
			t.Errorf("operation without identifiers: got %+v, %v; want the identifiers of the preview", s, err)
		}
		_, err = b.Apply(ctx, newResource("OperationFails"))
		if err == nil || !strings.Contains(err.Error(), "quota exceeded (QuotaExceeded)") {
			t.Errorf("failing operation: got %v, want QuotaExceeded", err)
		}
		if _, err = b.Apply(ctx, newResource("Lost")); err == nil || !strings.Contains(err.Error(), "no such operation") {
			t.Errorf("lost operation: got %v, want the extension's error", err)
		}
	})
}

func TestDeleteWaitsAndSparesUnverifiedResources(t *testing.T) {
	forEachTransport(t, Options{}, `{"url":"x"}`, nil, func(t *testing.T, b faultyTarget) {
		ctx := t.Context()
		created := func(typ string) extension.Ref {
			s, err := b.Apply(ctx, newResource(typ))
			if err != nil {
				t.Fatal(err)
			}
			return s.Ref
		}
		if ref := created("Missing"); b.Delete(ctx, ref) != nil || ref.ConfigID != "here" {
			t.Errorf("got %+v, want a reference with a config ID that can be deleted", ref)
		}
		for _, typ := range []string{"Deleting", "Operation"} {
			if err := b.Delete(ctx, created(typ)); err != nil {
				t.Errorf("%s: %v", typ, err)
			}
		}
		if err := b.Delete(ctx, created("Undeletable")); err == nil || !strings.Contains(err.Error(), "it is in use (Locked)") {
			t.Errorf("locked resource: got %v, want Locked", err)
		}
		if err := b.Delete(ctx, created("Stays")); err == nil || !strings.Contains(err.Error(), "still exists") {
			t.Errorf("abandoned deletion: got %v, want an error that the resource still exists", err)
		}
		// An interrupted run planned the resource, but may not have created it.
		planned, err := b.Preview(ctx, newResource("Plain"))
		if err != nil {
			t.Fatal(err)
		}
		if err := b.Delete(ctx, planned.Ref); !core.IsCode(err, core.CodeConflict) || !strings.Contains(err.Error(), "Nothing was deleted") {
			t.Errorf("planned resource: got %v, want Conflict", err)
		}
		planned.Ref.Unverified = true
		if err := b.Delete(ctx, planned.Ref); err != nil {
			t.Errorf("unverified delete: %v", err)
		}
		// Without a preview, a planned resource has no identifiers.
		if _, err := b.Preview(ctx, newResource("NoPreview")); !core.IsCode(err, extension.CodePreviewNotSupported) {
			t.Errorf("got %v, want PreviewNotSupported", err)
		}
		if err := b.Delete(ctx, extension.Ref{Type: "NoPreview"}); err != nil {
			t.Errorf("delete a planned resource without identifiers: %v", err)
		}
		if err := b.Delete(ctx, extension.Ref{Type: "NoPreview", UID: "1"}); err == nil ||
			!strings.Contains(err.Error(), "no identifiers were recorded") {
			t.Errorf("created resource without identifiers: got %v, want an error about them", err)
		}
	})
}

func TestCrashedProcessIsRestarted(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	log := &output{}
	var p sleepRecorder
	bad := Registration{Name: "Bad", Path: self, Env: map[string]string{faultyEnv: "1"}}
	x := newRegistry(t, Options{Log: logger(log), Sleep: p.sleep, SingleUser: true}, bad)
	to := target(t, x, extension.Scope{Extension: "Bad"}, nil)
	process := x.Process("bad")

	// After a crash during a call, the process restarts and the call is retried.
	if _, err := to.Apply(t.Context(), newResource("CrashOnce", "mark", filepath.Join(t.TempDir(), "mark"))); err != nil {
		t.Fatal(err)
	}
	log.await(t, "panic: out of luck")
	if process.Starts() != 2 || !strings.Contains(log.String(), "exit status 3") {
		t.Errorf("got %d starts, want 2 and a logged exit status; log:\n%s", process.Starts(), log)
	}
	// After repeated crashes, the error includes the extension, exit status and output.
	_, err = to.Apply(t.Context(), newResource("Crash"))
	if !core.IsCode(err, core.CodeTarget) || !strings.Contains(err.Error(), "exit status 4") ||
		!strings.Contains(err.Error(), "panic: as always") || !strings.Contains(err.Error(), "extension Bad") {
		t.Errorf("got %v, want a target error with the extension, exit status and output", err)
	}
	if process.Starts() != 4 {
		t.Errorf("got %d starts, want 4: the first of 3 attempts uses the running process", process.Starts())
	}
	// The output of a shared process may concern other users, so the error omits it.
	_, err = target(t, newRegistry(t, Options{Log: logger(log), Sleep: p.sleep}, bad), extension.Scope{Extension: "Bad"}, nil).
		Apply(t.Context(), newResource("Crash"))
	if err == nil || strings.Contains(err.Error(), "panic") || !strings.Contains(err.Error(), "see the server's log for its output") {
		t.Errorf("got %v, want an error that refers to the log without quoting it", err)
	}
	// Later calls still succeed.
	if _, err := to.Apply(t.Context(), newResource("Plain")); err != nil {
		t.Error(err)
	}
}

func TestCrashedHTTPExtensionIsRetriedThenReported(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var p sleepRecorder
	x := newRegistry(t, Options{Sleep: p.sleep}, Registration{Name: "Bad", Version: "1.0.0", URL: serveHTTP(t, self, faultyEnv+"=1")})
	_, err = target(t, x, extension.Scope{Extension: "Bad"}, nil).Apply(t.Context(), newResource("Crash"))
	if !core.IsCode(err, core.CodeTarget) || !strings.Contains(err.Error(), "cannot be reached") ||
		!strings.Contains(err.Error(), "after 5 attempts") {
		t.Errorf("got %v, want a connection error after 5 attempts", err)
	}
	if want := []time.Duration{time.Second / 2, time.Second, 2 * time.Second, 4 * time.Second}; !slices.Equal(p.list, want) {
		t.Errorf("got retry delays %v, want %v", p.list, want)
	}
}

func TestOversizedMessagesAreRejected(t *testing.T) {
	forEachTransport(t, Options{}, "", nil, func(t *testing.T, b faultyTarget) {
		_, err := b.Apply(t.Context(), newResource("Huge"))
		if err == nil || !strings.Contains(err.Error(), "20 MB") {
			t.Errorf("oversized response: got %.300v, want the 20 MB limit", err)
		}
		_, err = b.Apply(t.Context(), newResource("Plain", "content", strings.Repeat("x", 4<<20)))
		if err == nil || !strings.Contains(err.Error(), "4 MB") {
			t.Errorf("oversized request: got %.300v, want the 4 MB limit", err)
		}
	})
}

func TestTimedOutCallIsNotRetried(t *testing.T) {
	forEachTransport(t, Options{Timeout: 300 * time.Millisecond, CallTimeout: 300 * time.Millisecond}, "", nil,
		func(t *testing.T, b faultyTarget) {
			_, err := b.Apply(t.Context(), newResource("Slow"))
			if !core.IsCode(err, core.CodeTarget) || !strings.Contains(err.Error(), "300ms") {
				t.Errorf("got %v, want a timeout after 300ms", err)
			}
			if len(b.delays.list) != 0 {
				t.Errorf("got retry delays %v, want no retry after a timeout", b.delays.list)
			}
		})
}

// Secrets include secure configuration entries, entries that the extension does not echo, and the secrets of
// the run.
func TestSecretsAreRedactedFromErrorsAndLogs(t *testing.T) {
	const password, hidden, parameter = `pa"ss-canary-4711`, "hidden-canary-4712", "parameter-canary-4713"
	secrets := extension.Secrets{"password": password}
	forEachTransport(t, Options{}, `{"url":"x","hidden":"`+hidden+`"}`, secrets, func(t *testing.T, b faultyTarget) {
		ctx, run := redact.With(t.Context())
		run.Add(parameter)
		preview, err := b.Preview(ctx, newResource("LeaksSecrets"))
		if err != nil {
			t.Fatal(err)
		}
		canaries := []string{"canary-4711", parameter, base64.StdEncoding.EncodeToString([]byte(password))}
		if b.http {
			if !slices.Equal(preview.Secret, []string{"/hidden"}) {
				t.Errorf("got secret pointers %v, want /hidden", preview.Secret)
			}
			canaries = append(canaries, hidden)
		}
		_, err = b.Apply(ctx, newResource("LeaksSecrets", "value", parameter))
		if err == nil || !strings.Contains(err.Error(), redact.Mark) {
			t.Fatalf("got %v, want a redacted error", err)
		}
		e := core.AsError(err)
		if len(e.Details) != 1 || e.Details[0].Target != "config.password" || len(e.Info) != 1 {
			t.Errorf("got details %+v and info %+v, want one detail for config.password and one info", e.Details, e.Info)
		}
		if !b.http {
			b.log.await(t, "that is all") // The output may arrive after the response.
		}
		message := b.log.String() + err.Error() + " " + e.Details[0].Message + " " + toJSON(t, e)
		for _, canary := range canaries {
			if strings.Contains(message, canary) {
				t.Errorf("secret %q leaked:\n%s", canary, message)
			}
		}
	})
}
