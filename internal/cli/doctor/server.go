package doctor

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	utilversion "k8s.io/apimachinery/pkg/util/version"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

const upgradeOlder = "upgrade the older components, the server first (docs/operate/upgrade.md)"

func (e *examination) serverObject() Object { return Object{Kind: "Server", Name: e.report.Server} }

// checkServer examines the control plane through its API.
func (e *examination) checkServer(ctx context.Context) (err error) {
	if e.api, err = e.Server(); e.api == nil && err == nil {
		e.skip("control plane", "none is selected; run radial login, or pass --server")
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err == nil {
		e.report.Server = diagnose.Clean(e.api.URL())
		err = e.queryServer(ctx)
		e.serverUsable = err == nil
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("it did not respond within %s", requestTimeout)
	}
	switch {
	case err == nil, core.IsCode(err, core.CodeForbidden):
		return err
	case core.IsCode(err, core.CodeUnauthorized):
		e.add(Finding{Reason: "ServerRefused", Object: e.serverObject(), Cause: err.Error(), NextStep: "sign in again with radial login"})
	case errors.As(err, new(*tls.CertificateVerificationError)):
		e.add(Finding{Reason: "ServerUntrusted", Object: e.serverObject(), Cause: err.Error(),
			NextStep: "run radial login --ca-file with the server's current CA certificate, which is in ConfigMap radial-server-tls-ca"})
	default:
		e.add(Finding{Reason: "ServerUnreachable", Object: e.serverObject(), Cause: err.Error(),
			NextStep: "check the address (radial context list), any port forwarding and the server's log; in developer mode, run radial dev status",
			breaks:   needsServer, needs: []dependency{needsServerPods}})
	}
	return nil
}

func (e *examination) queryServer(ctx context.Context) error {
	var info struct {
		Version        string `json:"version"`
		SandboxMissing bool   `json:"sandboxMissing"`
	}
	if err := e.api.CallJSON(ctx, http.MethodGet, "/version", nil, nil, &info); err != nil {
		return err
	}
	if e.serverVersion = info.Version; info.SandboxMissing {
		e.add(Finding{Reason: "SandboxMissing", Object: e.serverObject(),
			Cause: "the server's kernel has no Landlock, so Terraform recipes, Helm recipes and image builds are refused",
			NextStep: "move the server to nodes with Linux 5.19 or later and Landlock, or, if you trust every recipe, " +
				"set the chart value workers.sandbox.required=false"})
	}
	if err := e.api.CallJSON(ctx, http.MethodGet, "/readyz", nil, nil, nil); err != nil {
		return err
	}
	if e.checkPause(ctx) {
		return nil // Missing environments are no reason to start anew.
	}
	err := e.checkEnvironments(ctx)
	if err != nil && !core.IsCode(err, core.CodeForbidden) {
		return err
	}
	e.recordError("environments", err)
	return nil
}

// checkEnvironments warns if nothing can be provisioned. A missing environment or recipe that an object needs is
// reported through that object.
func (e *examination) checkEnvironments(ctx context.Context) error {
	var all []arm.Resource
	for kind, version := range map[string]string{setup.EnvironmentType: setup.CoreVersion, "Radius.Core/environments": "2025-08-01-preview"} {
		list, err := e.api.List(ctx, "/planes/radius/local/providers/"+kind, version)
		if err != nil {
			return err
		}
		all = append(all, list...)
	}
	e.environments = all

	if len(all) == 0 {
		e.add(Finding{Severity: Warning, Reason: "NoEnvironment", Object: e.serverObject(), breaks: needsEnvironment,
			Cause:    "it has no environment that you can see, and every workload and Recipe needs one",
			NextStep: "run radial init; if the control plane had data before, restore its backup instead (docs/operate/backup.md)"})
	} else if !slices.ContainsFunc(all, setup.HasRecipes) {
		e.add(Finding{Severity: Warning, Reason: "NoRecipes", Object: e.serverObject(), breaks: needsRecipes,
			Cause:    "no environment that you can see has a recipe, so nothing can be provisioned",
			NextStep: "run radial recipe register, or add the bundled recipes with radial init"})
	}
	return nil
}

// checkVersions compares the versions of the command line, the server and the controller.
func (e *examination) checkVersions() {
	numbered := !strings.HasPrefix(core.Version, "0.0.0-") // A plain go build does not know its version.
	if (numbered && skewed(core.Version, e.serverVersion)) || skewed(cmp.Or(e.serverVersion, core.Version), e.controllerVersion) {
		e.add(Finding{Severity: Warning, Reason: "VersionSkew", Object: Object{Kind: "Installation"}, breaks: needsVersion,
			Cause: fmt.Sprintf("the versions differ: command line %s, server %s, controller %s",
				core.Version, cmp.Or(e.serverVersion, "unknown"), cmp.Or(e.controllerVersion, "unknown")),
			NextStep: upgradeOlder})
	}
}

// skewed reports whether two versions belong to different minor releases. Tags such as "latest" are not compared.
func skewed(a, b string) bool {
	x, errX := utilversion.ParseGeneric(a)
	y, errY := utilversion.ParseGeneric(b)
	return errX == nil && errY == nil && (x.Major() != y.Major() || x.Minor() != y.Minor())
}
