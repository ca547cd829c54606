package dev

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
)

// The permission bits that let users other than the owner write.
const (
	groupWrite fs.FileMode = 0o020
	worldWrite fs.FileMode = 0o002
)

// trustedUsers returns the ids of the users who may own state: the current user, root, and the user who invoked
// sudo.
func trustedUsers() []int {
	users := []int{os.Geteuid(), 0}
	if caller, err := strconv.Atoi(os.Getenv("SUDO_UID")); err == nil && os.Geteuid() == 0 {
		users = append(users, caller)
	}
	return users
}

// makePrivate rejects a state directory in which another user could have planted, or could replace, keys and
// kubeconfigs. Group write permission, which a umask of 002 grants, is removed instead of rejected.
func makePrivate(dir string, trusted []int) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if err := checkOwner(dir, info, trusted); err != nil {
		return err
	}
	if info.Mode()&worldWrite != 0 {
		return fmt.Errorf("it is world-writable (mode %04o; fix it with chmod go-w)", info.Mode().Perm())
	}
	if info.Mode()&groupWrite != 0 {
		if err := os.Chmod(dir, info.Mode()&^groupWrite); err != nil {
			return err
		}
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	paths := inSharedDirectories(dir)
	for _, e := range entries {
		paths = append(paths, filepath.Join(dir, e.Name()))
	}
	for _, path := range paths {
		info, err := os.Lstat(path)
		if err == nil {
			err = checkOwner(path, info, trusted)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// inSharedDirectories returns path and each of its ancestors if any user could have created it, as in /tmp.
func inSharedDirectories(path string) (paths []string) {
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if parent, err := os.Stat(filepath.Dir(path)); err == nil && parent.Mode()&worldWrite != 0 {
			paths = append(paths, path)
		}
	}
	return paths
}

func checkOwner(path string, info fs.FileInfo, trusted []int) error {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && !slices.Contains(trusted, int(stat.Uid)) {
		return fmt.Errorf("%s belongs to another user (uid %d)", path, stat.Uid)
	}
	return nil
}
