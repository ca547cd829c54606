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

	"github.com/radial-project/radial/internal/runtime/task"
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

// Affects reports whether a change of the file or directory at path concerns one of the inputs.
func Affects(path string, inputs []string) bool {
	return slices.ContainsFunc(inputs, func(input string) bool { return within(path, input) || input == filepath.Dir(path) })
}

// Watcher reports the changes near a set of inputs, for a caller that has other things to wait for.
type Watcher struct{ files *fsnotify.Watcher }

// NewWatcher calls changed from a goroutine until ctx ends, with the path of each change, or with "" if some were lost.
func NewWatcher(ctx context.Context, changed func(path string)) (*Watcher, error) {
	files, err := fsnotify.NewWatcher()
	if err != nil {
		return nil, fmt.Errorf("cannot watch files: %w", err)
	}
	task.Go(func() error {
		for {
			select {
			case <-ctx.Done():
				return files.Close()
			case <-files.Errors:
				changed("")
			case event := <-files.Events:
				changed(event.Name)
			}
		}
	}, nil)
	return &Watcher{files}, nil
}

// Set replaces the inputs, and reports whether it had to watch another directory for them.
func (w *Watcher) Set(inputs []string) (added bool, _ error) {
	for _, dir := range w.files.WatchList() {
		if !slices.ContainsFunc(inputs, func(input string) bool { return within(dir, input) }) {
			_ = w.files.Remove(dir) // It fails if the directory is gone, which has ended the watch too.
		}
	}
	return watchDirectories(w.files, inputs)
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
			if Affects(event.Name, inputs) {
				quiet = time.After(debounce)
			}
		}
	}
}
