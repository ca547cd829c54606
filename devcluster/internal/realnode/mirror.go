package realnode

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var registryName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]*(:[0-9]+)?$`)

// ParseMirrors reads values of the form REGISTRY=URL and returns each registry's mirror.
func ParseMirrors(values []string) (map[string]string, error) {
	mirrors := map[string]string{}
	for _, value := range values {
		registry, address, _ := strings.Cut(value, "=")
		u, err := url.Parse(address)
		if err != nil || !registryName.MatchString(registry) || u.Host == "" || u.User != nil || u.Scheme != "http" && u.Scheme != "https" {
			return nil, errors.New("invalid --registry-mirror: use REGISTRY=URL without credentials, such as docker.io=http://127.0.0.1:5000")
		}
		if mirrors[registry] != "" {
			return nil, fmt.Errorf("--registry-mirror names %s twice: give one mirror for each registry", registry)
		}
		mirrors[registry] = u.String()
	}
	return mirrors, nil
}

// hostsDir holds containerd's configuration of registries. It exists only if there are mirrors.
func (c Config) hostsDir() string { return filepath.Join(c.Data, "registry-hosts") }

// SetMirrors replaces the mirrors of an earlier start with those given as REGISTRY=URL.
func (c Config) SetMirrors(values []string) error {
	mirrors, err := ParseMirrors(values)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(c.hostsDir()); err != nil {
		return err
	}
	for registry, mirror := range mirrors {
		dir := filepath.Join(c.hostsDir(), registry)
		if err := os.MkdirAll(dir, 0o711); err != nil {
			return err
		}
		// As the server, the mirror replaces the registry: containerd does not fall back to the original.
		err := os.WriteFile(filepath.Join(dir, "hosts.toml"),
			fmt.Appendf(nil, "server = %[1]q\n\n[host.%[1]q]\n  capabilities = [\"pull\", \"resolve\"]\n", mirror), 0o600)
		if err != nil {
			return err
		}
	}
	return nil
}
