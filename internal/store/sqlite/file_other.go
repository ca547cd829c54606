//go:build !linux

package sqlite

import "os"

// lockData does nothing outside Linux, where a lock on the store's file would conflict
// with SQLite's own. The lock file alone protects the store.
func lockData(*os.File, int16) error { return nil }

func unlockData(*os.File) {}

// remoteFileSystem recognises no file system outside Linux.
func remoteFileSystem(string) string { return "" }
