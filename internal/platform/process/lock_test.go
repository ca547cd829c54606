package process

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestTimedOutWaitDoesNotKeepTheLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	f, err := Lock(path)
	if err != nil {
		t.Fatal(err)
	}
	_, err = WaitLock(path, time.Millisecond)
	if locked, ok := errors.AsType[*LockedError](err); !ok || locked.PID != os.Getpid() || !locked.Alive {
		t.Errorf("got %v, want an error that names this process", err)
	}
	for range 2 {
		f.Close()
		if f, err = WaitLock(path, wait.Timeout); err != nil {
			t.Fatal(err)
		}
	}
	f.Close()
}
