package scope

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/platform/kubeconfig"
)

// Member is a cluster whose credentials the server has.
type Member struct {
	Connect Connect
	// Changed, if set, reports whether the configuration has changed since the last Connect.
	Changed func() bool
}

type member struct {
	Member
	mu   extension.Mutex // mu guards conn.
	conn *connection
}

// Member registers a member cluster. Its plane is /planes/kubernetes/<name>.
func (r *Resolver) Member(name string, m Member) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.members[strings.ToLower(name)] = &member{Member: m}
}

// Members returns the sorted names of the member clusters.
func (r *Resolver) Members() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.members))
}

func (r *Resolver) member(ctx context.Context, cache *extension.RunCache, name string) (*connection, error) {
	name = strings.ToLower(name)
	r.mu.Lock()
	m := r.members[name]
	r.mu.Unlock()
	if m == nil {
		// Each run connects again, because the name may have been registered for another cluster since the last one.
		return extension.Once(ctx, cache, connectionKey{typeCluster, name}, func() (*connection, error) { return r.registered(ctx, name) })
	}
	if err := m.mu.Lock(ctx); err != nil {
		return nil, err
	}
	defer m.mu.Unlock()
	if m.conn != nil && (m.Changed == nil || !m.Changed()) {
		return m.conn, nil
	}
	c, err := m.Connect(ctx)
	if err != nil {
		return nil, core.Errorf(core.CodeTarget, "cluster %q cannot be used: %w", name, err).WithTarget(name)
	}
	m.conn = &connection{cluster: c, connect: m.Connect}
	return m.conn, nil
}

func (r *Resolver) registered(ctx context.Context, name string) (*connection, error) {
	if r.Registered != nil {
		c, err := r.Registered(ctx, name)
		if errors.Is(err, extension.ErrClusterRemoved) {
			return nil, core.Errorf(core.CodeTarget, "cluster %q was removed, so %w: delete its resources and stacks, "+
				"or register a cluster under its name", name, err).WithTarget(name)
		}
		if err != nil {
			return nil, core.Errorf(core.CodeTarget, "cluster %q cannot be used: %w", name, err).WithTarget(name)
		}
		if c != nil {
			return &connection{cluster: c, registered: name}, nil
		}
	}
	known := "this server was started without a kubeconfig"
	if names := r.Members(); len(names) > 0 {
		known = "known: " + strings.Join(names, ", ")
	}
	return nil, core.Errorf(core.CodeTarget, "%w %q (%s): see the registered clusters with radial cluster list, "+
		"or add it with radial cluster register (docs/guides/member-clusters.md)", extension.ErrUnknownCluster, name, known).WithTarget(name)
}

// File returns a member that uses a trusted kubeconfig file, or the pod's credentials if path is empty. The
// file is checked for changes before each use, so it can be rotated. If tune is not nil, it applies
// process-wide settings such as the user agent and tracing.
func File(name, path string, o kubernetes.Options, tune func(*rest.Config)) Member {
	var mu sync.Mutex
	var loaded fileVersion // This is the version that Connect last loaded.
	return Member{
		Connect: func(context.Context) (*kubernetes.Cluster, error) {
			now := statVersion(path)
			config, err := kubeconfig.Load(path)
			switch {
			case err != nil && path == "":
				return nil, fmt.Errorf("the pod's own credentials cannot be used: %w", err)
			case err != nil:
				return nil, fmt.Errorf("its kubeconfig %s cannot be used: %w", path, err)
			}
			if tune != nil {
				tune(config)
			}
			c, err := kubernetes.New(name, config, o)
			if err == nil {
				mu.Lock()
				loaded = now
				mu.Unlock()
			}
			return c, err
		},
		Changed: func() bool {
			mu.Lock()
			defer mu.Unlock()
			return statVersion(path) != loaded
		},
	}
}

// fileVersion distinguishes versions of a file.
type fileVersion struct {
	modified time.Time
	size     int64
}

func statVersion(path string) fileVersion {
	info, err := os.Stat(path) // Stat follows the symbolic link of a mounted Secret.
	if err != nil {
		return fileVersion{}
	}
	return fileVersion{info.ModTime(), info.Size()}
}

// ParseMember parses a flag value of the form name=path.
func ParseMember(text string) (name, path string, err error) {
	name, path, ok := strings.Cut(text, "=")
	if !ok || name == "" || path == "" || strings.ContainsAny(name, "/ \t") {
		return "", "", fmt.Errorf("invalid member cluster %q: expected name=kubeconfig-file", text)
	}
	return name, path, nil
}
