package sandbox

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// Stamp returns a value that changes when a file below dir is added, removed, replaced or written, or gets another mode. It
// reads no content. It is for the paths in [Command].Read, and must not be used on the directory of a run.
func Stamp(dir string) (string, error) {
	files, sum := os.DirFS(dir), sha256.New()
	err := fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := fs.Stat(files, name)
		if err == nil {
			inode := info.Sys().(*syscall.Stat_t).Ino
			_, err = fmt.Fprintf(sum, "%q %d %d %d %d\n", name, inode, info.Mode(), info.Size(), info.ModTime().UnixNano())
		}
		return err
	})
	return string(sum.Sum(nil)), err
}
