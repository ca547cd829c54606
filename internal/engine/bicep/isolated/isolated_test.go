package isolated

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/oci"
)

var held []byte

// TestMain makes the extensions stand for compilations that do not end, crash, or need more than the small limit.
func TestMain(m *testing.M) {
	Serve(func(name string, schemas func(string) (map[string]json.RawMessage, error)) (*typeindex.Extension, error) {
		switch name {
		case "endless":
			select {}
		case "crash":
			go panic("hunter2")
			select {}
		case "large":
			held = make([]byte, 2*smallMemory)
			time.Sleep(100 * time.Millisecond)
		case "radius":
		default:
			return nil, nil
		}
		all, err := schemas(name)
		return nil, fmt.Errorf("got %s and %v", all[name], err)
	})
	os.Exit(m.Run())
}

// registry has one module, and no TLS.
type registry struct{}

func (registry) Fetch(_ context.Context, r oci.Reference) (oci.Content, error) {
	const module = `{"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
		"contentVersion": "1.0.0.0", "resources": [], "outputs": {"o": {"type": "string", "value": "from the registry"}}}`
	switch {
	case !r.PlainHTTP:
		return oci.Content{}, fmt.Errorf("it %w", oci.ErrPlainHTTP)
	case r.Path != "localhost:5000/m:v1":
		return oci.Content{}, errors.New("no such module")
	}
	return oci.Content{Data: []byte(module), Digest: digest.FromString(module).String()}, nil
}

func (registry) FetchExtension(context.Context, oci.Reference) (oci.Content, error) {
	return oci.Content{}, errors.New("no such extension")
}

func compile(t *testing.T, timeout time.Duration, source string) (*Result, error) {
	schemas := func(_ context.Context, namespace string) (map[string]json.RawMessage, error) {
		return map[string]json.RawMessage{namespace: []byte(`"its schema"`)}, nil
	}
	files := fstest.MapFS{
		"main.bicep": {Data: []byte(source)}, "lib/a.bicep": {Data: []byte("output o string = 'from the file'")},
		"lib/empty.bicep": {Data: []byte("\ufeff// Nothing is left.\r\n")},
	}
	return New(registry{}, schemas, timeout).NewBuild().Compile(t.Context(), files, "main.bicep")
}

func TestProcessGetsFilesModulesAndSchemasFromItsParent(t *testing.T) {
	module := func(path string) string { return "module m '" + path + "' = {name: 'm'}" }
	for source, want := range map[string]string{
		module("lib/a.bicep"):             "from the file",
		module("lib/b.bicep"):             `did you mean "a.bicep"?`,
		module("lib"):                     "errors: 1",
		module("lib/empty.bicep"):         "empty: lib/empty.bicep",
		"":                                "empty: main.bicep",
		module("br:localhost:5000/m:v1"):  "from the registry",
		module("br:localhost:5000/m:v2"):  "no such module], errors: 1, restore failed: true",
		"extension radius":                `got "its schema" and <nil>`,
		"extension large":                 `got "its schema" and <nil>`,
		strings.Repeat("var a = b\n", 20): "errors: 40",
	} {
		r, err := compile(t, time.Minute, source)
		if err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		got := fmt.Sprintf("%s %v, errors: %d, restore failed: %t, empty: %s", r.Template, r.Errors, r.ErrorCount, r.RestoreFailed, r.EmptyFile)
		if !strings.Contains(got, want) || len(r.Errors) > maxShownErrors {
			t.Errorf("%s: got %s, want %s", source, got, want)
		}
	}
}

func TestProcessEndsAtItsLimitsAndItsParentGoesOn(t *testing.T) {
	if _, err := compile(t, time.Minute, "output o array = ["+strings.Repeat("1,", 1_500_000)+"1]"); !errors.Is(err, ErrMemory) {
		t.Errorf("got %v for a long array, want the limit of memory", err)
	}
	if _, err := compile(t, 200*time.Millisecond, "extension endless"); !errors.Is(err, ErrTimeout) {
		t.Errorf("got %v for a compilation without an end, want the limit of time", err)
	}
	if _, err := compile(t, time.Minute, "extension crash"); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v for a panic, want an error without its value", err)
	}
}

func TestCompilationsOfOneBuildShareItsTime(t *testing.T) {
	files := fstest.MapFS{"endless.bicep": {Data: []byte("extension endless")}, "empty.bicep": {}}
	build := New(registry{}, nil, 200*time.Millisecond).NewBuild()
	for _, name := range []string{"endless.bicep", "empty.bicep"} {
		if _, err := build.Compile(t.Context(), files, name); !errors.Is(err, ErrTimeout) {
			t.Errorf("got %v for %s, want the limit of time", err, name)
		}
	}
}
