package templatefile

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
)

const (
	// typesTimeout limits how long a compilation waits for a server that does not answer.
	typesTimeout = 5 * time.Second
	// typesRetryDelay keeps a build of many files from waiting, and warning, for each.
	typesRetryDelay = 30 * time.Second
)

// bicepTypes gives the compilations of one command the extensions radius, kubernetes and az.
type bicepTypes struct {
	f   *cmdutil.Factory
	ctx context.Context

	mu       sync.Mutex
	failedAt time.Time
}

// typesFile returns the file that the user has chosen for the types of an extension, "builtin" or "".
func typesFile(f *cmdutil.Factory, extension string) string {
	return f.Getenv("RADIAL_BICEP_TYPES_" + strings.ToUpper(extension))
}

func (b *bicepTypes) extension(name string) (*typeindex.Extension, error) {
	switch file := typesFile(b.f, name); {
	case file == "" && name == "radius":
		return biceptypes.Radius(b.registered), nil
	case file == "" || file == "builtin":
		return biceptypes.Builtin(name)
	case name == "az" && (strings.HasSuffix(file, ".tgz") || strings.HasSuffix(file, ".tar.gz")):
		return b.largeArchive(file)
	default:
		return biceptypes.Open(name, file)
	}
}

// largeArchive reads an archive of types through the cache, because it may not fit into memory.
func (b *bicepTypes) largeArchive(file string) (x *typeindex.Extension, _ error) {
	content, err := workspace.ReadFile(file)
	if err == nil {
		x, err = workspace.OpenArchive(content, workspace.FromEnvironment(b.f.Getenv).CacheDir)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the types in %s: %w", file, err)
	}
	return x, nil
}

// registered returns the server's types, or the built-in ones if there is no server or it fails.
func (b *bicepTypes) registered(namespace string) (schemas manifest.Schemas, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	cp, err := b.f.Connect()
	if core.IsCode(err, core.CodeUnavailable) || time.Since(b.failedAt) < typesRetryDelay {
		return manifest.BuiltinSchemas(namespace)
	}
	if err == nil {
		ctx, cancel := context.WithTimeout(b.ctx, typesTimeout)
		defer cancel()
		schemas, err = biceptypes.FetchSchemas(ctx, cp.API, namespace)
	}
	if err != nil {
		b.failedAt = time.Now()
		fmt.Fprintf(b.f.Term.Err, "Warning: only the built-in resource types are known: %s\n", ui.Printable(err.Error()))
		return manifest.BuiltinSchemas(namespace)
	}
	return schemas, nil
}

// TypesToPublish returns the archive of types for an index or for a manifest of resource types.
func TypesToPublish(file string) ([]byte, error) {
	if !biceptypes.IsManifest(file) {
		return typeindex.Archive(os.DirFS(filepath.Dir(file)), filepath.Base(file))
	}
	extension, err := biceptypes.Open("", file)
	if err != nil {
		return nil, err
	}
	return typeindex.Write(extension)
}
