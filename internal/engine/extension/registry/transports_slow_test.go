//go:build integration && slow

package registry

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// backend adapts one kind of target to the shared lifecycle test.
type backend struct {
	// target returns a new target on each call.
	target func(t *testing.T) extension.Target
	// otherTarget returns a target with the same configuration but a different config ID.
	otherTarget func(t *testing.T) extension.Target
	resource    func(content string) extension.Resource
	// content reads a state's content.
	content func(extension.State) string
	// read bypasses the target to read the content. It returns false if the resource does not exist.
	read func(t *testing.T) (content string, ok bool)
}

func TestLifecycleIsTheSameOverEveryTransport(t *testing.T) {
	for name, build := range map[string]func(t *testing.T) backend{
		"Kubernetes in process": kubernetesBackend,
		"HTTP":                  func(t *testing.T) backend { return filesBackend(t, overHTTP) },
		"gRPC":                  func(t *testing.T) backend { return filesBackend(t, overGRPC) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testLifecycle(t, build(t))
		})
	}
}

func testLifecycle(t *testing.T, s backend) {
	ctx := t.Context()
	must := func(state extension.State, err error) extension.State {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return state
	}

	// A preview identifies the resource without creating it.
	preview := must(s.target(t).Preview(ctx, s.resource("one")))
	if _, ok := s.read(t); ok {
		t.Fatal("Preview created the resource")
	}
	if preview.Ref.UID != "" || preview.Ref.ID.IsZero() || len(preview.Ref.Identifiers) == 0 || s.content(preview) != "one" {
		t.Errorf("Preview = %+v, want an ID, identifiers and content, but no UID", preview)
	}
	if _, err := s.target(t).Get(ctx, preview.Ref); !core.IsCode(err, core.CodeNotFound) {
		t.Errorf("get of a previewed resource returned %v, want NotFound", err)
	}
	if err := s.target(t).Delete(ctx, preview.Ref); err != nil {
		t.Errorf("delete a previewed resource: %v", err)
	}

	// Apply is idempotent.
	created := must(s.target(t).Apply(ctx, s.resource("one")))
	if got, _ := s.read(t); got != "one" || s.content(created) != "one" {
		t.Errorf("Apply stored %q and returned %q, want \"one\"", got, s.content(created))
	}
	if !created.Ref.ID.Equal(preview.Ref.ID) || string(created.Ref.Identifiers) != string(preview.Ref.Identifiers) ||
		created.Ref.UID == "" || created.Ref.ConfigID == "" && preview.Ref.ConfigID != "" {
		t.Errorf("previewed %+v and created %+v, want the same identity", preview.Ref, created.Ref)
	}
	reapplied := must(s.target(t).Apply(ctx, s.resource("one")))
	if !reapplied.Ref.ID.Equal(created.Ref.ID) || reapplied.Ref.UID != created.Ref.UID {
		t.Errorf("a second Apply changed the reference from %+v to %+v", created.Ref, reapplied.Ref)
	}

	// Update the resource and read it through a stored reference.
	must(s.target(t).Apply(ctx, s.resource("two")))
	raw, err := json.Marshal(created.Ref)
	if err != nil {
		t.Fatal(err)
	}
	var recorded extension.Ref
	if err := json.Unmarshal(raw, &recorded); err != nil {
		t.Fatal(err)
	}
	if got := must(s.target(t).Get(ctx, recorded)); s.content(got) != "two" || got.Ref.UID != created.Ref.UID {
		t.Errorf("got content %q and reference %+v, want \"two\" and the original UID", s.content(got), got.Ref)
	}

	// Nothing is deleted if the configuration points to a different target.
	if recorded.ConfigID == "" {
		if recorded.ConfigID, err = s.target(t).ConfigID(ctx); err != nil {
			t.Fatal(err)
		}
	}
	func() {
		other := s.otherTarget(t)
		if err := other.Delete(ctx, recorded); !core.IsCode(err, extension.CodeWrongTarget) {
			t.Errorf("delete in another target returned %v, want %s", err, extension.CodeWrongTarget)
		}
	}()
	if _, ok := s.read(t); !ok {
		t.Fatal("the resource was deleted through the wrong target")
	}

	// In the original target, Delete succeeds and is idempotent.
	back := s.target(t)
	for range 2 {
		if err := back.Delete(ctx, recorded); err != nil {
			t.Fatal(err)
		}
	}
	if _, ok := s.read(t); ok {
		t.Error("the resource still exists after Delete")
	}
	if _, err := s.target(t).Get(ctx, recorded); !core.IsCode(err, core.CodeNotFound) {
		t.Errorf("get after Delete returned %v, want NotFound", err)
	}
}

func kubernetesBackend(t *testing.T) backend {
	cluster, second := clustertest.Start(t), clustertest.Second(t)
	connect := func(c *clustertest.Cluster) (*kubernetes.Cluster, clientset.Interface) {
		created, err := kubernetes.New("local", c.Config, kubernetes.Options{})
		if err != nil {
			t.Fatal(err)
		}
		client, err := clientset.NewForConfig(c.Config)
		if err != nil {
			t.Fatal(err)
		}
		return created, client
	}
	here, client := connect(cluster)
	other, _ := connect(second)
	namespace := cluster.Namespace(t, "transports")
	return backend{
		target:      func(*testing.T) extension.Target { return here.Target(namespace) },
		otherTarget: func(*testing.T) extension.Target { return other.Target(namespace) },
		resource: func(content string) extension.Resource {
			return extension.Resource{Type: "core/ConfigMap", APIVersion: "v1", Properties: map[string]any{
				"metadata": map[string]any{"name": "note"}, "data": map[string]any{"content": content}}}
		},
		content: func(s extension.State) string {
			data, _ := s.Properties["data"].(map[string]any)
			text, _ := data["content"].(string)
			return text
		},
		read: func(t *testing.T) (string, bool) {
			o, err := client.CoreV1().ConfigMaps(namespace).Get(t.Context(), "note", metav1.GetOptions{})
			if err != nil {
				return "", false
			}
			return o.Data["content"], true
		},
	}
}

func filesBackend(t *testing.T, transport registrationFunc) backend {
	base := t.TempDir()
	dir := filepath.Join(base, "notes")
	markDirectory(t, dir, "")
	x := newRegistry(t, Options{}, transport(t, base))
	at := func(t *testing.T) extension.Target {
		return target(t, x, extension.Scope{Extension: "files", Version: "1.0.0", Config: `{"directory":"notes"}`}, nil)
	}
	swapped := false
	swap := func(t *testing.T, from, to string) {
		t.Helper()
		if err := errors.Join(os.Rename(dir, from), os.Rename(to, dir)); err != nil {
			t.Fatal(err)
		}
		swapped = !swapped
	}
	aside, other := filepath.Join(base, "aside"), filepath.Join(base, "other")
	return backend{
		target: func(t *testing.T) extension.Target {
			if swapped { // Restore the original directory.
				swap(t, other, aside)
			}
			return at(t)
		},
		otherTarget: func(t *testing.T) extension.Target {
			markDirectory(t, other, "")
			if err := os.MkdirAll(filepath.Join(other, "a"), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(other, "a", "b.txt"), []byte("unrelated"), 0o600); err != nil {
				t.Fatal(err)
			}
			swap(t, aside, other)
			return at(t)
		},
		resource: func(content string) extension.Resource {
			return extension.Resource{Type: "File", Properties: map[string]any{"path": "a/b.txt", "content": content}}
		},
		content: func(s extension.State) string { text, _ := s.Properties["content"].(string); return text },
		read: func(t *testing.T) (string, bool) {
			raw, err := os.ReadFile(filepath.Join(dir, "a", "b.txt"))
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				t.Fatal(err)
			}
			return string(raw), err == nil
		},
	}
}
