package sqlite

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// lockData locks the first byte of the store's file, which SQLite never locks. Where
// the file system has no such locks, the lock file alone protects the store.
func lockData(f *os.File, lockType int16) error {
	err := unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: lockType, Len: 1})
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		return lockedError(f.Name(), "another process, under another path")
	}
	return nil
}

// unlockData undoes lockData. If that fails, closing the file frees the lock.
func unlockData(f *os.File) {
	_ = unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_UNLCK, Len: 1})
}

// remoteFileSystems are the file systems, by their magic numbers, whose locks and
// shared memory SQLite cannot rely on.
var remoteFileSystems = map[uint32]string{
	unix.NFS_SUPER_MAGIC:  "NFS",
	unix.SMB_SUPER_MAGIC:  "SMB",
	unix.SMB2_SUPER_MAGIC: "SMB",
	unix.CIFS_SUPER_MAGIC: "SMB",
	unix.CEPH_SUPER_MAGIC: "CephFS",
	unix.V9FS_MAGIC:       "9P",
	unix.FUSE_SUPER_MAGIC: "FUSE",
}

// remoteFileSystem names the file system of path if it is remote, and is "" otherwise.
func remoteFileSystem(path string) string {
	var info unix.Statfs_t
	if unix.Statfs(path, &info) != nil {
		return ""
	}
	return remoteFileSystems[uint32(info.Type)]
}
