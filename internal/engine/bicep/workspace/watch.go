package workspace

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/fsnotify/fsnotify"
)

// debounce is how long Watch waits for further changes, because an editor saves a file in several steps.
const debounce = 20 * time.Millisecond

// Watch calls compile and then report, and again whenever one of the [Result.Inputs] that compile returned changes.
// It returns when ctx ends or compile fails.
func Watch(ctx context.Context, compile func() (inputs []string, err error), report func()) error {
	w, err := fsnotify.NewWatcher()
	if err != nil {
		return fmt.Errorf("cannot watch files: %w", err)
	}
	defer w.Close()
	for ctx.Err() == nil {
		inputs, err := compile()
		if err != nil {
			return err
		}
		added, err := watchDirectories(w, inputs)
		if err != nil {
			return err
		}
		if !added { // Otherwise a file may have changed before its directory was watched.
			report()
			waitForChange(ctx, w, inputs)
		}
	}
	return ctx.Err()
}

// watchDirectories watches the nearest existing directory of each input, and reports whether one of them is new.
// Watching a file itself would end when an editor replaces it.
func watchDirectories(w *fsnotify.Watcher, inputs []string) (added bool, _ error) {
	watched := w.WatchList()
	before := len(watched)
	for _, dir := range inputs {
		for !isDir(dir) && dir != filepath.Dir(dir) {
			dir = filepath.Dir(dir)
		}
		if slices.Contains(watched, dir) {
			continue
		}
		if err := w.Add(dir); errors.Is(err, fs.ErrNotExist) {
			return true, nil
		} else if err != nil {
			return false, fmt.Errorf("cannot watch %s: %w", dir, err)
		}
		watched = append(watched, dir)
	}
	return len(w.WatchList()) != before, nil // A second path to a watched directory adds nothing.
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func waitForChange(ctx context.Context, w *fsnotify.Watcher, inputs []string) {
	var quiet <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-quiet:
			return
		case <-w.Errors: // Events were lost.
			return
		case event := <-w.Events:
			affects := func(input string) bool { return within(event.Name, input) || input == filepath.Dir(event.Name) }
			if slices.ContainsFunc(inputs, affects) {
				quiet = time.After(debounce)
			}
		}
	}
}
