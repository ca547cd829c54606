package sandbox

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// Commands get their user and group from this range if the server is root. Neither systemd nor the usual tools that add users
// allocate from it. tools/mkimage lists the range in the images' /etc/passwd.
const (
	firstUser = 60736
	userCount = 448
)

// userLocks names the directory with a lock file for each user.
const userLocks = "radial-sandbox-users"

// user is the user and group of a run. The zero value is the server's own.
type user struct {
	id   int
	lock *os.File
}

// claimUser returns a user that no other run has, also in other processes of this machine.
func claimUser() (user, error) {
	if os.Geteuid() != 0 {
		return user{}, nil
	}
	locks, err := openParent(filepath.Join("/run", userLocks))
	if err != nil { // A container may have a read-only /run.
		locks, err = openParent(filepath.Join(os.TempDir(), userLocks))
	}
	if err != nil {
		return user{}, err
	}
	defer locks.Close()
	start := rand.N(userCount) // This also makes a shared user unlikely between containers.
	for i := range userCount {
		id := firstUser + (start+i)%userCount
		file, err := locks.OpenFile(strconv.Itoa(id), os.O_RDONLY|os.O_CREATE, 0o600)
		if err == nil {
			file, err = lock(file, syscall.LOCK_NB)
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			return user{id: id, lock: file}, err
		}
	}
	return user{}, fmt.Errorf("all %d users of the sandbox are running programs: try again later", userCount)
}

func (u user) release() {
	if u.lock != nil {
		_ = u.lock.Close()
	}
}
