package sandbox

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// systemFiles lists what every command may read. Only parts of /etc and /proc are included, because they also hold
// the server's configuration and command line.
var systemFiles = []string{
	"/bin", "/sbin", "/lib", "/lib64", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/share",
	"/usr/local/bin", "/usr/local/sbin", "/usr/local/lib", "/usr/local/libexec", "/usr/local/share", "/nix/store",
	"/etc/ld.so.cache", "/etc/passwd", "/etc/group", "/etc/localtime", "/etc/os-release", "/etc/gitconfig",
	"/etc/hosts", "/etc/host.conf", "/etc/resolv.conf", "/etc/nsswitch.conf", "/etc/gai.conf", "/etc/services", "/etc/protocols",
	"/etc/ssl/certs", "/etc/ssl/cert.pem", "/etc/ssl/openssl.cnf", "/etc/pki/ca-trust", "/etc/pki/tls/certs", "/etc/ca-certificates",
	"/etc/ssh/ssh_config", "/etc/ssh/ssh_config.d", "/etc/ssh/ssh_known_hosts",
	"/dev/zero", "/dev/random", "/dev/urandom", "/proc/cpuinfo", "/proc/meminfo", "/sys/devices/system/cpu",
}

// ReadFile reads a file of at most limit bytes that a command wrote in dir. It refuses a symbolic link that leaves
// dir, with which the command could make the server read its own files, and a named pipe, which would block.
func ReadFile(dir, name string, limit int64) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}
	content, err := io.ReadAll(io.LimitReader(file, limit+1))
	if int64(len(content)) > limit {
		return nil, fmt.Errorf("%s is larger than %d bytes", name, limit)
	}
	return content, err
}

func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

func isBelow(dir, path string) bool {
	relative, err := filepath.Rel(absolute(dir), absolute(path))
	return err == nil && relative != "." && filepath.IsLocal(relative)
}

// outside returns the paths that are not below a writable directory. The others need no rule of their own, and an
// earlier command may have replaced them with symbolic links.
func outside(writable, paths []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		return slices.ContainsFunc(writable, func(dir string) bool { return isBelow(dir, path) })
	})
}

// existing returns the absolute form of each path that exists, and also its target if it has symbolic links.
func existing(paths []string) []string {
	var found []string
	for _, path := range paths {
		full := absolute(path)
		target, err := filepath.EvalSymlinks(full)
		if path == "" || err != nil {
			continue
		}
		found = append(found, full)
		if target != full {
			found = append(found, target)
		}
	}
	return found
}

// chownTree gives a directory to the user of commands. Another command may be changing it at the same time.
func chownTree(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		if err == nil {
			err = root.Lchown(name, userID, userID)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}
