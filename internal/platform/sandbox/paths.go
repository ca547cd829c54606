package sandbox

import (
	"path/filepath"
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
