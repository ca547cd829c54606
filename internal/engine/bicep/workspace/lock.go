package workspace

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"
	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	lockName    = "bicep.lock.json"
	lockVersion = 1
)

// LockMode says how a compilation treats the lock file, which pins each registry reference to a digest.
type LockMode int

const (
	// LockRead uses the pinned digests and never writes the file.
	LockRead LockMode = iota
	// LockAdd also pins new references.
	LockAdd
	// LockRequire refuses references that are not pinned.
	LockRequire
	// LockUpdate pins every reference to the digest that its tag has now.
	LockUpdate
)

// lockFile is the format of the lock file.
type lockFile struct {
	Version   int            `json:"version"`
	Artifacts map[string]pin `json:"artifacts"`
}

// pin holds the digest of an artifact's manifest, and that of the layer that the compiler reads.
type pin struct {
	Digest  digest.Digest `json:"digest"`
	Content digest.Digest `json:"content"`
}

// readLock returns the pins by reference. A file that does not exist has none.
func (t tree) readLock(path string) (map[string]pin, error) {
	pins := map[string]pin{}
	if !t.exists(path) {
		return pins, nil
	}
	raw, err := t.readRegular(path, path)
	if err != nil {
		return nil, err
	}
	const fix = "repair it, or delete it and run radial bicep restore"
	var file lockFile
	if err := document.DecodeJSON(raw, &file); err != nil {
		return nil, fmt.Errorf("cannot read %s: %w; %s", path, err, fix)
	}
	if file.Version != lockVersion {
		return nil, fmt.Errorf("%s has version %d, but this program reads version %d: %s", path, file.Version, lockVersion, fix)
	}
	for reference, p := range file.Artifacts {
		if p.Digest.Validate() != nil || p.Content.Validate() != nil {
			return nil, fmt.Errorf("%s has an invalid digest for %s: %s", path, reference, fix)
		}
		pins[reference] = p
	}
	return pins, nil
}

// updateLock sets pins in the lock file. Its other entries remain, because other files may share it.
func updateLock(path string, changes map[string]pin) error {
	// Parallel builds take turns. Some network file systems cannot lock a directory, and the write is atomic anyway.
	turn := flock.New(filepath.Dir(path), flock.SetFlag(os.O_RDONLY))
	_ = turn.Lock()
	defer turn.Unlock()

	pins, err := tree{}.readLock(path)
	if err != nil {
		return err
	}
	maps.Copy(pins, changes)
	text, err := json.MarshalIndent(lockFile{lockVersion, pins}, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(path, append(text, '\n'), 0o644)
}
