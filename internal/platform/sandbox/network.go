package sandbox

import (
	"cmp"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// certificateBundle is the file in a working directory with all certificates that the server trusts. git reads neither
// SSL_CERT_FILE nor SSL_CERT_DIR, and curl reads a directory only if its files are named after their hashes.
const certificateBundle = ".radial-ca.pem"

// systemBundles are the files in which systems keep their root certificates.
var systemBundles = []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"}

// sets reports whether the command has one of the variables, in any case.
func (c *Command) sets(names ...string) bool {
	return slices.ContainsFunc(c.Env, func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains(names, strings.ToUpper(name))
	})
}

// shareProxies gives the server's proxies to a command that has none of its own. A proxy's address is a secret of the server if
// it has a login, and is then left out.
func (s Sandbox) shareProxies(c *Command) {
	if c.sets("HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY") {
		return
	}
	get := func(name string) string { return cmp.Or(s.Getenv(name), s.Getenv(strings.ToLower(name))) }
	// Some programs read only one of the two spellings.
	set := func(name, value string) { c.Env = append(c.Env, name+"="+value, strings.ToLower(name)+"="+value) }
	for _, name := range []string{"HTTPS_PROXY", "HTTP_PROXY"} {
		if proxy := get(name); proxy != "" && !strings.Contains(proxy, "@") {
			set(name, proxy)
		}
	}
	if !c.sets("HTTPS_PROXY", "HTTP_PROXY") || c.sets("NO_PROXY") {
		return
	}
	direct := get("NO_PROXY")
	if direct != "*" { // The server never uses a proxy for loopback addresses, where a run's token would be sent.
		direct = strings.TrimPrefix(strings.Join(append([]string{direct, "localhost", "127.0.0.1"}, c.Direct...), ","), ",")
	}
	set("NO_PROXY", direct)
}

// shareCertificates lets a command trust what the server trusts, unless it sets the variable itself.
func (s Sandbox) shareCertificates(c *Command) error {
	var shared []string
	own := c.sets("SSL_CERT_FILE", "SSL_CERT_DIR")
	for _, name := range []string{"SSL_CERT_FILE", "SSL_CERT_DIR"} {
		var paths []string
		for _, path := range filepath.SplitList(s.Getenv(name)) {
			if found := existing([]string{path}); len(found) > 0 && s.checkPrivate(found) == nil {
				paths = append(paths, found[0])
			}
		}
		if shared = append(shared, paths...); len(paths) > 0 && !c.sets(name) {
			c.Env = append(c.Env, name+"="+strings.Join(paths, string(filepath.ListSeparator)))
		}
	}
	if len(shared) == 0 {
		return nil
	}
	c.Read = append(c.Read, shared...)
	if !c.sets("GIT_SSL_CAINFO") {
		c.Env = append(c.Env, "GIT_SSL_CAINFO="+c.Dir.Path(certificateBundle))
	}
	if !own && !c.sets("CURL_CA_BUNDLE") { // This variable would override the command's own.
		c.Env = append(c.Env, "CURL_CA_BUNDLE="+c.Dir.Path(certificateBundle))
	}
	if c.Dir.hasBundle {
		return nil
	}
	c.Dir.hasBundle = true
	return c.Dir.WriteFile(certificateBundle, readCertificates(slices.Concat(systemBundles, shared)), 0o600)
}

// readCertificates returns each certificate in the given files and directories once. Like crypto/x509, it skips what it cannot read.
func readCertificates(paths []string) (bundle []byte) {
	seen := map[string]bool{}
	for _, path := range paths {
		files := []string{path}
		entries, _ := os.ReadDir(path)
		for _, entry := range entries {
			files = append(files, filepath.Join(path, entry.Name()))
		}
		for _, file := range files {
			data, _ := os.ReadFile(file)
			for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
				if block.Type == "CERTIFICATE" && !seen[string(block.Bytes)] {
					seen[string(block.Bytes)] = true
					bundle = append(bundle, pem.EncodeToMemory(block)...)
				}
			}
		}
	}
	return bundle
}
