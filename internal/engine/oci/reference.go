package oci

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"strings"

	"github.com/opencontainers/go-digest"
	"oras.land/oras-go/v2/registry"

	"github.com/radial-project/radial/internal/core"
)

// Reference locates a template or a module.
type Reference struct {
	// Path is <registry>/<repository>[:<tag>][@<digest>] or a file:// URL. OpenTofu's form
	// oci://<registry>/<repository>[//<folder>][?tag=<tag>|?digest=<digest>] is accepted too.
	Path string
	// Version is the tag to use if Path has none. The default is "latest".
	Version string
	// PlainHTTP connects to the registry without TLS.
	PlainHTTP bool
	// Settings may be nil, for a fetch without a login or a check of signatures.
	Settings Settings
}

// Settings holds an environment's logins and keys.
type Settings interface {
	// Access returns those for a repository, which is given as <registry>/<repository>.
	Access(ctx context.Context, repository string) (Access, error)
}

// Access says how to read from a repository.
type Access struct {
	Username, Password string
	// LoginError says why a configured login is unavailable. It is returned only if the registry requires one.
	LoginError error
	// If there are Keys, one of them must have signed the artifact.
	Keys []PublicKey
}

// scope identifies a repository, the way it is reached, the login and the keys. Tokens and cached content are
// shared only within a scope.
func (a Access) scope(ref registry.Reference, plainHTTP bool) string {
	text := fmt.Sprintf("%q %q %t %q %q", ref.Registry, ref.Repository, plainHTTP, a.Username, a.Password)
	for _, k := range a.Keys {
		text += k.id.String()
	}
	return digest.FromString(text).Encoded()
}

// splitPath splits the path of a reference into <scheme><name>//<subdir>?<query>.
func splitPath(path string) (scheme, name, subdir, query string) {
	name = path
	for _, prefix := range []string{"oci://", "br:", "https://", "http://"} {
		name = strings.TrimPrefix(name, prefix)
	}
	scheme = strings.TrimSuffix(path, name)
	name, query, _ = strings.Cut(name, "?")
	name, subdir, _ = strings.Cut(name, "//")
	return scheme, name, strings.TrimSuffix(subdir, "/"), query
}

func parseReference(r Reference) (registry.Reference, error) {
	_, name, subdir, query := splitPath(r.Path)
	if host, _, _ := strings.Cut(name, "/"); strings.Contains(host, "@") {
		return registry.Reference{}, core.Errorf(core.CodeRecipeDownload,
			"the template path is not a valid reference: start it with the registry's host, and store credentials in a secret")
	}
	ref, err := registry.ParseReference(name)
	argument, selected, _ := strings.Cut(query, "=")
	validQuery := query == "" || ref.Reference == "" && selected != "" &&
		(argument == "tag" || argument == "digest" && strings.Contains(selected, ":"))
	if err != nil || !validQuery || subdir != "" && !fs.ValidPath(subdir) {
		return ref, core.Errorf(core.CodeRecipeDownload,
			"template path %q is not a valid reference: use <registry>/<repository>:<tag> or …@<digest>", r.Path).WithTarget(r.Path)
	}
	ref.Reference = cmp.Or(ref.Reference, selected, r.Version, "latest")
	if err := ref.ValidateReference(); err != nil {
		return ref, core.Errorf(core.CodeRecipeDownload, "%q in template path %q is neither a tag nor a digest", ref.Reference, r.Path).
			WithTarget(r.Path)
	}
	return ref, nil
}

// Pin returns a path that refers to the given digest. A tag stays in the path for people to read.
func Pin(path, digest string) string {
	scheme, name, subdir, query := splitPath(path)
	name, _, _ = strings.Cut(name, "@")
	if tag, ok := strings.CutPrefix(query, "tag="); ok {
		name += ":" + tag
	}
	return strings.TrimSuffix(scheme+name+"@"+digest+"//"+subdir, "//")
}
