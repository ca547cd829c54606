// Package registry holds the extensions registered with a server or a standalone command, and resolves their
// imports to targets.
package registry

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/Masterminds/semver/v3"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extension/contract"
	"github.com/radial-project/radial/internal/engine/extension/local"
	"github.com/radial-project/radial/internal/engine/extension/remote"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// builtinExtension is resolved by the base resolver, as are scopes that name no extension.
const builtinExtension = "Kubernetes"

// Registration describes an extension that is served at a URL or by an executable.
type Registration struct {
	// Name is the case-insensitive name that templates import.
	Name string `json:"name"`
	// Version is the extension's version, such as 1.2.0. If empty, it matches any imported version.
	Version string `json:"version,omitempty"`
	// URL is the address of an HTTP extension. CAFile contains PEM certificates to trust in addition to the
	// system's, and TokenFile contains a bearer token.
	URL       string `json:"url,omitempty"`
	CAFile    string `json:"caFile,omitempty"`
	TokenFile string `json:"tokenFile,omitempty"`
	// Path is the executable of a gRPC extension. Args are passed before --socket, and Env sets environment
	// variables.
	Path string            `json:"path,omitempty"`
	Args []string          `json:"args,omitempty"`
	Env  map[string]string `json:"env,omitempty"`
}

// parseRegistration parses NAME[@VERSION]=URL or NAME[@VERSION]=PATH.
func parseRegistration(text string) (Registration, error) {
	name, location, ok := strings.Cut(text, "=")
	if !ok || location == "" {
		return Registration{}, fmt.Errorf("%q is not NAME=URL or NAME=PATH", text)
	}
	r := Registration{}
	r.Name, r.Version, _ = strings.Cut(name, "@")
	if strings.Contains(location, "://") {
		r.URL = location
	} else {
		r.Path = location
	}
	return r, nil
}

var (
	namePattern    = lazyregexp.New(`^[A-Za-z][A-Za-z0-9._-]{0,63}$`)
	versionPattern = lazyregexp.New(`^[0-9]+(\.[0-9]+){0,2}([-+][0-9A-Za-z.-]+)?$`)
)

// Check validates a registration. The error names the extension.
func (r Registration) Check() error {
	invalid := func(format string, args ...any) error {
		return fmt.Errorf("extension %q: %w", r.Name, fmt.Errorf(format, args...))
	}
	switch {
	case !namePattern().MatchString(r.Name):
		return invalid("its name must begin with a letter and contain at most 64 letters, digits, dots, dashes and underscores")
	case strings.EqualFold(r.Name, builtinExtension):
		return invalid("it is built in and cannot be registered")
	case r.Version != "" && !versionPattern().MatchString(r.Version):
		return invalid("invalid version %q: expected a version such as 1.2.0", r.Version)
	case (r.URL == "") == (r.Path == ""):
		return invalid("it needs either a url or a path")
	case r.Path != "" && (r.CAFile != "" || r.TokenFile != ""):
		return invalid("caFile and tokenFile are for extensions with a url: an executable is called over a private socket")
	case r.URL != "" && (len(r.Args) > 0 || len(r.Env) > 0):
		return invalid("args and env are for extensions with a path")
	case r.URL != "":
		if err := remote.CheckURL(r.URL); err != nil {
			return invalid("%w", err)
		}
	}
	return nil
}

// Options configures a [Registry].
type Options struct {
	// Base resolves the scopes of Kubernetes and of Azure.
	Base extension.Resolver
	// SingleUser means that the processes are not shared between users. See [local.Options].
	SingleUser bool
	// Log receives the output of extension processes.
	Log *slog.Logger
	// Sleep waits between polls and retries. It defaults to a real timer.
	Sleep func(context.Context, time.Duration) error
	// Timeout limits one HTTP request and CallTimeout one gRPC call. Zero selects the default.
	Timeout, CallTimeout time.Duration
}

// Registry is an [extension.Resolver] for the registered extensions and a base resolver. It is safe for
// concurrent use. Call Close to stop its processes.
type Registry struct {
	o       Options
	entries []*entry // They are sorted by name and version.
}

type entry struct {
	Registration
	client  *remote.Client
	process *local.Process
}

var _ extension.Resolver = (*Registry)(nil)

// New returns a registry. The files that registrations refer to must exist, but an extension is not contacted
// until a template needs it.
func New(registrations []Registration, o Options) (*Registry, error) {
	x := &Registry{o: o}
	for _, r := range registrations {
		if err := r.Check(); err != nil {
			return nil, err
		}
		for _, other := range x.entries {
			if strings.EqualFold(other.Name, r.Name) && (other.Version == r.Version || other.Version == "" || r.Version == "") {
				return nil, fmt.Errorf("extension %q is registered twice: give each registration a different version", r.Name)
			}
		}
		e := &entry{Registration: r}
		var err error
		if r.URL != "" {
			e.client, err = remote.New(remote.Options{
				Name: r.Name, URL: r.URL, CAFile: r.CAFile, TokenFile: r.TokenFile, Timeout: o.Timeout, Sleep: o.Sleep,
			})
		} else {
			var env []string
			for k, v := range r.Env {
				env = append(env, k+"="+v)
			}
			slices.Sort(env)
			e.process, err = local.New(local.Options{
				Name: r.Name, Path: r.Path, Args: r.Args, Env: env, Log: o.Log, SingleUser: o.SingleUser, CallTimeout: o.CallTimeout, Sleep: o.Sleep,
			})
		}
		if err != nil {
			return nil, fmt.Errorf("extension %q: %w", r.Name, err)
		}
		x.entries = append(x.entries, e)
	}
	slices.SortFunc(x.entries, func(a, b *entry) int {
		return cmp.Or(strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)), compareVersions(a.Version, b.Version))
	})
	return x, nil
}

// WithBase returns a registry that shares the extensions of x but uses another base resolver.
func (x *Registry) WithBase(base extension.Resolver) *Registry {
	o := x.o
	o.Base = base
	return &Registry{o: o, entries: x.entries}
}

// Close stops the extension processes and waits for them to exit.
func (x *Registry) Close() {
	for _, e := range x.entries {
		if e.process != nil {
			e.process.Close()
		} else {
			e.client.Close()
		}
	}
}

// Names returns all extensions in the form NAME[@VERSION].
func (x *Registry) Names() []string {
	known := []string{builtinExtension}
	for _, e := range x.entries {
		name := e.Name
		if e.Version != "" {
			name += "@" + e.Version
		}
		known = append(known, name)
	}
	return known
}

// Process returns the process of the named extension, or nil if it has none.
func (x *Registry) Process(name string) *local.Process {
	for _, e := range x.entries {
		if e.process != nil && strings.EqualFold(e.Name, name) {
			return e.process
		}
	}
	return nil
}

// Resolve implements extension.Resolver.
func (x *Registry) Resolve(
	ctx context.Context, cache *extension.RunCache, s extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	if s.Extension == "" || strings.EqualFold(s.Extension, builtinExtension) || azureid.IsScope(s) {
		if x.o.Base == nil {
			return nil, core.Errorf(core.CodeTarget, "no cluster is configured: the extension %s cannot be used", builtinExtension).
				WithTarget(builtinExtension)
		}
		return x.o.Base.Resolve(ctx, cache, s, secrets)
	}
	e, version, err := x.find(s.Extension, s.Version)
	if err != nil {
		return nil, err
	}
	if s.Type != "" {
		return nil, core.Errorf(core.CodeInvalidTemplate, "the extension %s does not support a scope of type %s: "+
			"scopes apply only to %s; use the extension's own configuration to locate its resources",
			e.Name, s.Type, builtinExtension).WithTarget(e.Name)
	}
	config, err := configuration(s, e.Name)
	if err != nil {
		return nil, err
	}
	raw, err := json.Marshal(secrets)
	if err != nil {
		return nil, core.Errorf(core.CodeInvalidTemplate, "cannot encode the configuration of the extension %s as JSON", s.Extension)
	}
	key := targetKey{s, extension.ResourceHash("", "", "", raw)}
	return extension.Once(ctx, cache, key, func() (extension.Target, error) { return x.target(e, version, config, secrets), nil })
}

func (x *Registry) target(e *entry, version string, config map[string]any, secrets extension.Secrets) extension.Target {
	o := contract.Options{Extension: e.Name, Config: config, Secrets: secrets, Sleep: x.o.Sleep}
	if e.process != nil {
		o.Location, o.RedactLogs = e.process.Location(), e.process.RedactLogs
		return contract.NewTarget(e.process.Transport(), o)
	}
	o.Location, o.TransportSecrets, o.PartialPreview, o.EchoesConfig = e.client.Location(), e.client.Secrets(), true, true
	return contract.NewTarget(e.client.Version(version), o)
}

// configuration returns the extension's configuration without secrets. The scope's namespace becomes an
// ordinary entry.
func configuration(s extension.Scope, name string) (map[string]any, error) {
	config := map[string]any{}
	if s.Config != "" && document.Unmarshal([]byte(s.Config), &config) != nil {
		return nil, core.Errorf(core.CodeInternal, "the recorded configuration of the extension %s is not a JSON object", name)
	}
	if _, ok := config["namespace"]; !ok && s.Namespace != "" {
		config["namespace"] = s.Namespace
	}
	return config, nil
}

// targetKey is the key under which a run shares a target.
type targetKey struct {
	scope   extension.Scope
	secrets string
}

// find returns the registration for an import and the version to call. It prefers an exact match, and otherwise
// picks the newest compatible version.
func (x *Registry) find(name, version string) (*entry, string, error) {
	var best *entry
	named := false
	for _, e := range x.entries {
		if !strings.EqualFold(e.Name, name) {
			continue
		}
		named = true
		if e.Version == "" || version == "" || compatible(e.Version, version) {
			best = e // Later entries are newer.
		}
		if e.Version == version {
			best = e
			break
		}
	}
	known := strings.Join(x.Names(), ", ")
	switch {
	case !named:
		return nil, "", core.Errorf(core.CodeTarget, "unknown extension %q (available: %s): register it with --extension %s=URL or PATH",
			name, known, name).WithTarget(name)
	case best == nil:
		return nil, "", core.Errorf(core.CodeTarget, "no version of the extension %s is compatible with %s (available: %s)",
			name, version, known).WithTarget(name)
	case best.Version != "":
		return best, best.Version, nil
	case version == "" && best.client != nil:
		return nil, "", core.Errorf(core.CodeTarget, "the extension %s needs a version: specify one in the import or in its registration", name).
			WithTarget(name)
	}
	return best, version, nil
}

// compatible reports whether the registered version has the wanted major version and is not older.
func compatible(registered, wanted string) bool {
	return parseVersion(registered).Major() == parseVersion(wanted).Major() && compareVersions(registered, wanted) >= 0
}

func compareVersions(a, b string) int { return parseVersion(a).Compare(parseVersion(b)) }

// parseVersion takes missing numbers for 0, and a text that is no version for 0.0.0.
func parseVersion(text string) *semver.Version {
	version, err := semver.NewVersion(text)
	if err != nil {
		return &semver.Version{}
	}
	return version
}
