//go:build integration

package registry

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

type registrationFunc func(t *testing.T, base string) Registration

func overHTTP(t *testing.T, base string) Registration {
	return Registration{Name: "Files", Version: "1.0.0", URL: serveHTTP(t, example(t), "FILES_BASE="+base)}
}

func overGRPC(t *testing.T, base string) Registration {
	return Registration{Name: "Files", Version: "1.0.0", Path: example(t), Env: map[string]string{"FILES_BASE": base}}
}

func example(t *testing.T) string { return proctest.Program(t, "example-extension") }

func TestApplyWaitsForLongRunningResource(t *testing.T) {
	for name, transport := range map[string]registrationFunc{"HTTP": overHTTP, "gRPC": overGRPC} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			base := t.TempDir()
			markDirectory(t, filepath.Join(base, "notes"), "")
			var p sleepRecorder
			x := newRegistry(t, Options{Sleep: p.sleep}, transport(t, base))
			to := target(t, x, extension.Scope{Extension: "Files", Config: `{"directory":"notes"}`}, nil)
			for _, name := range []string{"logs/a.txt", "logs/b.txt"} {
				_, err := to.Apply(t.Context(),
					extension.Resource{Type: "File", Properties: map[string]any{"path": name, "content": strings.Repeat(name, 1000)}})
				if err != nil {
					t.Fatal(err)
				}
			}
			s, err := to.Apply(t.Context(), extension.Resource{Type: "Archive", Properties: map[string]any{"path": "logs.tgz", "folder": "logs"}})
			if err != nil {
				t.Fatal(err)
			}
			if s.Properties["folder"] != "logs" {
				t.Errorf("got properties %v, want the folder logs", s.Properties)
			}
			if size, _ := s.Properties["size"].(int64); size == 0 {
				t.Errorf("the archive has no size: %+v", s.Properties)
			}
			if len(p.list) == 0 {
				t.Error("Apply did not poll the archive while it was being created")
			}
			if info, err := os.Stat(filepath.Join(base, "notes", "logs.tgz")); err != nil || info.Size() == 0 {
				t.Errorf("got %v, %v; want a non-empty archive file", info, err)
			}
			_, err = to.Apply(t.Context(), extension.Resource{Type: "Archive", Properties: map[string]any{"path": "x.tgz", "folder": "nowhere"}})
			if !core.IsCode(err, extension.CodeRefused) || !strings.Contains(err.Error(), "properties.folder") ||
				!strings.Contains(err.Error(), "the extension Files cannot create or update Archive") {
				t.Errorf("got %v, want a rejection that names the resource, extension and property", err)
			}
			if err := to.Delete(t.Context(), s.Ref); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestPartialPreviewNeedsNameAndHTTP(t *testing.T) {
	base := t.TempDir()
	markDirectory(t, filepath.Join(base, "notes"), "")
	r := extension.Resource{Type: "File", Properties: map[string]any{"path": "a.txt"}, Unevaluated: []string{"/content"}}
	scope := extension.Scope{Extension: "Files", Config: `{"directory":"notes"}`}

	s, err := target(t, newRegistry(t, Options{}, overHTTP(t, base)), scope, nil).Preview(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := s.Properties["content"]; ok || s.Properties["path"] != "a.txt" || s.Metadata == nil || len(s.Metadata.Unevaluated) != 1 ||
		s.Metadata.Unevaluated[0] != "/content" {
		t.Errorf("got properties %+v and metadata %+v, want only content to be unevaluated", s.Properties, s.Metadata)
	}
	r.Properties, r.Unevaluated = map[string]any{"content": "x"}, []string{"/path"}
	if _, err := target(t, newRegistry(t, Options{}, overHTTP(t, base)), scope, nil).Preview(t.Context(), r); !core.IsCode(err,
		extension.CodePreviewNotSupported) {
		t.Errorf("without its name: %v, want %s", err, extension.CodePreviewNotSupported)
	}
	// The local deploy protocol cannot mark values as unevaluated.
	if _, err := target(t, newRegistry(t, Options{}, overGRPC(t, base)), scope, nil).Preview(t.Context(), r); !core.IsCode(err,
		extension.CodePreviewNotSupported) {
		t.Errorf("over gRPC: %v, want %s", err, extension.CodePreviewNotSupported)
	}
}
