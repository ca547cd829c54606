package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe/imagebuild"
	"github.com/radial-project/radial/internal/engine/scope"
)

// targetKubeconfigVariable names the kubeconfig of the cluster that holds the Secrets of image registries.
const targetKubeconfigVariable = "RADIUS_TARGET_KUBECONFIG"

// imageOptions configures the builds of container images.
type imageOptions struct {
	host, contexts string
	sharedCache    bool
}

func (o *imageOptions) addFlags(f *pflag.FlagSet) {
	f.StringVar(&o.host, "buildkit-host", "", "`address` of the BuildKit daemon that builds images, unix://PATH or tcp://HOST:PORT "+
		"(default $BUILDKIT_HOST); without one, build scripts run only in developer mode")
	f.StringVar(&o.contexts, "build-contexts", imagebuild.DefaultContexts, "`directory` with the local sources of image builds")
	f.BoolVar(&o.sharedCache, "share-build-cache", false, "let all environments build at once with one cache, from which each can get "+
		"the private images of the others; otherwise BuildKit is emptied between them")
}

func (o *imageOptions) validate() error {
	if o.host != "" && !strings.HasPrefix(o.host, "unix://") && !strings.HasPrefix(o.host, "tcp://") {
		return errors.New("--buildkit-host is invalid: use unix://PATH or tcp://HOST:PORT")
	}
	if !filepath.IsAbs(o.contexts) {
		return fmt.Errorf("--build-contexts is %q: it must be an absolute path", o.contexts)
	}
	return nil
}

// address returns the address of BuildKit, or an empty string.
func (o *imageOptions) address() string { return cmp.Or(o.host, os.Getenv("BUILDKIT_HOST")) }

// newImageBuilder returns the builder of container images, or nil if builds are disabled.
func newImageBuilder(c options, resolver extension.Resolver) *imagebuild.Builder {
	host := c.images.address()
	if host == "" && !c.developerMode {
		return nil
	}
	b := &imagebuild.Builder{Sandbox: c.sandbox(), Host: host, Contexts: c.images.contexts, Resolver: resolver, Cluster: c.cluster}
	b.SharedCache = c.images.sharedCache || c.developerMode && c.images.host == "" // The variable names the developer's own BuildKit.
	if path := os.Getenv(targetKubeconfigVariable); path != "" {
		target := scope.NewSharedResolver()
		target.Member(c.cluster, scope.File(c.cluster, path, kubernetes.Options{}, configureClient))
		b.Target = target
	}
	return b
}
