package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	sdk "github.com/radial-project/radial/extensionsdk"
)

func TestPathsCannotEscapeDirectory(t *testing.T) {
	base := t.TempDir()
	dir, outside := filepath.Join(base, "dir"), filepath.Join(base, "outside")
	if _, err := createMarker(dir, ""); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(outside, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(outside, "secret.txt"), []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(outside, filepath.Join(dir, "way-out")); err != nil {
		t.Fatal(err)
	}
	f := newFiles(base)
	config := map[string]any{"directory": "dir"}
	for _, name := range []string{
		"../outside/new.txt", "/etc/new.txt", "way-out/new.txt", "a/../../outside/new.txt", "", ".", "./a", "a//b", markFile, "sub/" + markFile,
	} {
		_, err := f.CreateOrUpdate(t.Context(),
			sdk.Specification{Type: "File", Config: config, Properties: map[string]any{"path": name, "content": "x"}})
		if err == nil {
			t.Errorf("%q was written, want an error", name)
		}
	}
	for _, name := range []string{"../outside/secret.txt", "way-out/secret.txt", markFile} {
		if r, err := f.Get(t.Context(), sdk.Reference{Type: "File", Config: config, Identifiers: map[string]any{"path": name}}); err == nil {
			t.Errorf("%q was read, want an error: %v", name, r.Properties)
		}
		if _, err := f.Delete(t.Context(), sdk.Reference{Type: "File", Config: config, Identifiers: map[string]any{"path": name}}); err == nil {
			t.Errorf("%q was deleted, want an error", name)
		}
	}
	for _, directory := range []any{"../outside", "/", "outside", "", 1, "dir/../.."} {
		_, err := f.Get(t.Context(),
			sdk.Reference{Type: "File", Config: map[string]any{"directory": directory}, Identifiers: map[string]any{"path": "secret.txt"}})
		var sdkErr *sdk.Error
		if !errors.As(err, &sdkErr) || sdkErr.Target != "/config/directory" {
			t.Errorf("directory %v: got %v, want an error at /config/directory", directory, err)
		}
	}
	if left, err := os.ReadDir(outside); err != nil || len(left) != 1 {
		t.Errorf("the outside directory contains %v (error: %v), want only secret.txt", left, err)
	}
}

func TestMarkerIsPermanentAndRequiresPassphrase(t *testing.T) {
	base := t.TempDir()
	if _, err := createMarker(filepath.Join(base, "d"), "open sesame\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := createMarker(filepath.Join(base, "d"), ""); err == nil {
		t.Error("a directory was marked twice")
	}
	f := newFiles(base)
	for passphrase, ok := range map[any]bool{"open sesame": true, "open": false, "": false, 7: false} {
		p, err := f.open(map[string]any{"directory": "d", "passphrase": passphrase}, "")
		if (err == nil) != ok {
			t.Errorf("passphrase %v: got error %v, want only the correct passphrase to be accepted", passphrase, err)
		}
		if err == nil {
			if _, echoed := p.publicConfig["passphrase"]; echoed {
				t.Error("the passphrase is echoed")
			}
			p.close()
		}
	}
}
