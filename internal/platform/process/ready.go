package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/fsnotify/fsnotify"
)

// WaitReady waits until the program has written Spec.ReadyFile or, without one, reported READY=1.
func (p *Program) WaitReady(ctx context.Context, limit time.Duration) (err error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if p.spec.ReadyFile != "" {
		_, err = WaitFile(ctx, p.spec.ReadyFile, func([]byte) bool { return true })
	} else {
		select {
		case <-p.notified:
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s was not ready within %s; %s", p.spec.Name, limit, LogTail(p.log))
	}
	return err
}

// WaitFile waits until a file exists with content that matches, and returns the content. Its directory must exist.
func WaitFile(ctx context.Context, path string, matches func([]byte) bool) ([]byte, error) {
	w, err := fsnotify.NewWatcher()
	if err != nil {
		return nil, err
	}
	defer w.Close()
	if err := w.Add(filepath.Dir(path)); err != nil {
		return nil, err
	}
	for {
		if content, err := os.ReadFile(path); err == nil && matches(content) {
			return content, nil
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-w.Events:
		case <-w.Errors: // Events were lost, so read the file again.
		}
	}
}
