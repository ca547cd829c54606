package main

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	sdk "github.com/radial-project/radial/extensionsdk"
)

// markFile marks a directory as managed by the extension. It contains a unique ID, used as the configId, that
// distinguishes even directories with the same name.
const markFile = ".files-mark"

// marker is the content of markFile.
type marker struct {
	ID string `json:"id"`
	// Passphrase is the SHA-256 of ID and the passphrase, or "" if the directory has none.
	Passphrase string `json:"passphrase,omitempty"`
}

func createMarker(directory, passphrase string) (string, error) {
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return "", err
	}
	m := marker{ID: rand.Text()}
	if passphrase = strings.TrimSpace(passphrase); passphrase != "" {
		m.Passphrase = hashPassphrase(m.ID, passphrase)
	}
	raw, err := json.Marshal(m)
	if err != nil {
		return "", err
	}
	// O_EXCL ensures that a directory's ID never changes.
	f, err := os.OpenFile(filepath.Join(directory, markFile), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return "", err
	}
	_, err = f.Write(raw)
	return m.ID, errors.Join(err, f.Close())
}

func hashPassphrase(id, passphrase string) string {
	h := sha256.Sum256([]byte(id + "\x00" + passphrase))
	return hex.EncodeToString(h[:])
}

// target is the directory that a configuration selects.
type target struct {
	root         *os.Root
	id           string
	publicConfig map[string]any
}

func (p *target) close() { _ = p.root.Close() }

// open opens the directory selected by a configuration, {directory, passphrase?}. If configID is set, it must
// match the directory's ID.
func (f *files) open(config map[string]any, configID string) (*target, error) {
	for k := range config {
		if k != "directory" && k != "passphrase" {
			return nil, sdk.Errorf(sdk.CodeInvalid, "unknown configuration field %q (allowed: directory, passphrase)", k).At("/config/" + k)
		}
	}
	directory, _ := config["directory"].(string)
	if directory == "" || !filepath.IsLocal(directory) {
		return nil, sdk.Errorf(sdk.CodeInvalid, "directory must be a relative path inside the extension's base directory").At("/config/directory")
	}
	base, err := os.OpenRoot(f.base)
	if err != nil {
		return nil, sdk.Errorf("Unavailable", "cannot open the extension's base directory")
	}
	defer base.Close()
	root, err := base.OpenRoot(directory)
	if err != nil {
		return nil, sdk.Errorf("DirectoryNotFound", "directory %q does not exist: create it with `files mark`", directory).At("/config/directory")
	}
	p := &target{root: root, publicConfig: map[string]any{"directory": directory}}
	if err := p.verifyMarker(config, configID, directory); err != nil {
		p.close()
		return nil, err
	}
	return p, nil
}

func (p *target) verifyMarker(config map[string]any, configID, directory string) error {
	raw, err := p.root.ReadFile(markFile)
	if errors.Is(err, fs.ErrNotExist) {
		return sdk.Errorf("DirectoryNotMarked", "directory %q is not marked for this extension: run `files mark`", directory).
			At("/config/directory")
	}
	var m marker
	if err != nil || json.Unmarshal(raw, &m) != nil || m.ID == "" {
		return sdk.Errorf("DirectoryNotMarked", "cannot read the marker file of directory %q", directory).At("/config/directory")
	}
	if configID != "" && configID != m.ID {
		return sdk.Errorf(sdk.CodeConfigMismatch, "directory %q has ID %s, but the request expects %s", directory, m.ID, configID)
	}
	passphrase, _ := config["passphrase"].(string)
	if m.Passphrase != "" && subtle.ConstantTimeCompare([]byte(hashPassphrase(m.ID, passphrase)), []byte(m.Passphrase)) != 1 {
		return &sdk.Error{
			Code: "Forbidden", Message: "the passphrase of the directory is missing or wrong", Target: "/config/passphrase", HTTPStatus: 403,
		}
	}
	p.id = m.ID
	return nil
}
