package main

import (
	"log/slog"
	"os"
	"runtime"
	"strings"

	"github.com/radial-project/radial/internal/platform/sandbox"
)

// serviceAccountDir is where Kubernetes mounts the pod's token.
const serviceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// sandbox returns the sandbox for the programs that recipes run. Developer mode works without one outside Linux.
func (c *options) sandbox() sandbox.Sandbox {
	private := []string{
		serviceAccountDir, c.configFile, c.storeAddress.File, c.key.file, c.kubeconfig, c.gateway.KeyFile, os.Getenv(targetKubeconfigVariable),
	}
	for _, uri := range append([]string{c.key.uri}, c.key.former...) {
		if path, ok := strings.CutPrefix(uri, "file://"); ok {
			private = append(private, path)
		}
	}
	for _, member := range c.members {
		_, path, _ := strings.Cut(member, "=")
		private = append(private, path)
	}
	bestEffort := !c.requireSandbox || c.developerMode && runtime.GOOS != "linux"
	return sandbox.Sandbox{BestEffort: bestEffort, Private: private, Lock: c.storeLock, Getenv: os.Getenv}
}

// checkSandbox logs a missing sandbox, which every installation needs for Helm recipes. It is no reason to stop, because other
// recipes still work. It reports whether the programs will be refused.
func (c *options) checkSandbox(log *slog.Logger, problem error) (refused bool) {
	switch {
	case problem == nil:
	case c.sandbox().BestEffort:
		log.Warn("there is no sandbox, so Terraform recipes, Helm recipes and build scripts can read the server's files")
	default:
		log.Error("there is no sandbox, so Terraform recipes, Helm recipes and image builds will fail", "error", problem)
		return true
	}
	return false
}
