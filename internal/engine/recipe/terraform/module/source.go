package module

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
	"github.com/radial-project/radial/recipes"
)

type sourceKind int

const (
	local sourceKind = iota
	registry
	git
	archive
	artifact
	bundled
)

// source is a parsed module address.
type source struct {
	kind sourceKind
	// url locates the package. For a registry, its path is /NAMESPACE/NAME/SYSTEM and its host may be empty.
	url url.URL
	// reference replaces url for an OCI artifact and a bundled module.
	reference string
	// dir is the module's directory in the package.
	dir string
	// version is a registry's version constraint, a git ref or an OCI tag.
	version string
	// digest is the expected [Module].Digest, and checksum that of an archive's bytes.
	digest, checksum string
	// wasSSH is true if url replaces an address of git over SSH.
	wasSSH bool
}

var (
	pinnedAddress   = lazyregexp.New(`^(.*)@(sha256:[0-9a-f]{64})$`)
	registryAddress = lazyregexp.New(`^(?:([\w.:-]+)/)?([\w-]+/[\w-]+/[a-z0-9]+)(?://([^:]*))?(?::(.+))?$`)
	// hostedAddress captures the repository, the directory and the query of the hosts that need no git:: prefix.
	hostedAddress = lazyregexp.New(`^((?:github\.com|bitbucket\.org)/[^/?]+/[^/?]+)/*([^?]*)(\?.*)?$`)
	// sshAddress captures the host and the rest of a git address over SSH, in the form of a URL or of scp.
	sshAddress = lazyregexp.New(`^(?:git::ssh://(?:[\w.-]+@)?([\w.-]+)(?::22)?/|(?:git::)?[\w.-]+@([\w.-]+):/?)(.+)$`)
	gitRef     = lazyregexp.New(`^(\w[\w./+@-]*)?$`)

	errAddress = errors.New("the address is invalid: use [HOST/]NAMESPACE/NAME/SYSTEM, git::https://HOST/REPOSITORY?ref=REF, " +
		"https://HOST/ARCHIVE, oci://HOST/REPOSITORY:TAG or file:///DIRECTORY")
)

// parseSource parses an address in Terraform's syntax, which may end in @sha256:DIGEST.
func parseSource(address, version string) (source, error) {
	if strings.HasPrefix(address, "oci://") {
		return source{kind: artifact, reference: address, version: version, dir: "."}, nil
	}
	if recipes.IsModule(address) {
		return source{kind: bundled, reference: address, dir: "."}, nil
	}
	s := source{version: version}
	if m := pinnedAddress().FindStringSubmatch(address); m != nil {
		address, s.digest = m[1], m[2]
	}
	if m := hostedAddress().FindStringSubmatch(strings.TrimPrefix(address, "git::")); m != nil {
		address = "git::https://" + m[1] + "//" + m[2] + m[3]
	} else if m := sshAddress().FindStringSubmatch(address); m != nil {
		address, s.wasSSH = "git::https://"+m[1]+m[2]+"/"+m[3], true
	} else if getter, rest, _ := strings.Cut(address, "::"); getter == "http" || getter == "https" {
		address = rest
	} else if getter == "s3" || getter == "gcs" || getter == "hg" {
		return s, fmt.Errorf("%s:: addresses are not supported: use the https:// address of an archive, or publish the module with "+
			"`radial recipe publish`", getter)
	}
	if m := registryAddress().FindStringSubmatch(address); m != nil {
		s.kind, s.url, s.dir, s.version = registry, url.URL{Host: m[1], Path: "/" + m[2]}, m[3], cmp.Or(m[4], version)
	} else if err := s.parseURL(address); err != nil {
		return s, err
	}
	if s.dir = path.Clean(s.dir); !fs.ValidPath(s.dir) {
		return s, errors.New("the directory after // must be inside the package")
	}
	return s, nil
}

func (s *source) parseURL(address string) error {
	address, isGit := strings.CutPrefix(address, "git::")
	u, err := url.Parse(address)
	if err != nil || (u.Host == "") != (u.Scheme == "file") || u.Opaque != "" {
		return errAddress
	}
	if _, has := u.User.Password(); has {
		return errors.New("the address contains a password: store it as a credential of the environment")
	}
	u.Path, s.dir, _ = strings.Cut(u.Path, "//")
	u.RawPath, _, _ = strings.Cut(u.RawPath, "//")
	query, web := u.Query(), u.Scheme == "https" || u.Scheme == "http"
	switch {
	case isGit && web:
		s.kind, s.version, u.RawQuery = git, cmp.Or(query.Get("ref"), s.version), ""
		if !gitRef().MatchString(s.version) {
			return errors.New("the ref is not the name of a branch, a tag or a commit")
		}
	case isGit:
		return errAddress
	case web:
		s.kind, s.checksum = archive, query.Get("checksum")
		if s.checksum != "" && !strings.HasPrefix(strings.ToLower(s.checksum), "sha256:") {
			return errors.New("only checksums of the form sha256:HEX are supported")
		}
		if query.Has("checksum") || query.Has("archive") { // Other queries may be signed and must not be reordered.
			query.Del("checksum")
			query.Del("archive")
			u.RawQuery = query.Encode()
		}
	case u.Scheme == "file" && len(u.Path) > 1:
		s.kind = local
	default:
		return errAddress
	}
	s.url = *u
	return nil
}

// unusedVersion returns a warning if a recipe has a version that does not select the content at its address.
func (s source) unusedVersion(version string) string {
	if version == "" || s.kind != archive && s.kind != local && s.version == version {
		return ""
	}
	return fmt.Sprintf("the template version %.200q is not used, because the template path alone selects the module", version)
}

// CheckAddress returns an error if a module address is invalid. The error does not quote the address.
func CheckAddress(address string) error {
	_, err := parseSource(address, "")
	return err
}
