package recipe

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/recipes"
)

// Reference returns the recipe's location in an OCI registry, with the environment's logins and keys.
func (d Definition) Reference() oci.Reference {
	return oci.Reference{Path: d.Path, Version: d.Version, PlainHTTP: d.PlainHTTP, Settings: d.Settings}
}

// Digest returns the current digest of a recipe that [Engine.Parameters] returned, or "" if its driver has none.
func (e *Engine) Digest(ctx context.Context, d Definition) (string, error) {
	driver, unsupported := e.driver(d.Kind, "")
	if unsupported != nil {
		return "", unsupported
	}
	return reading(ctx, d, func(ctx context.Context, d Definition) (string, error) {
		_, digest, err := driver.Fetch(ctx, Run{Definition: d})
		return digest, err
	})
}

// Pin fetches a recipe with the logins and keys of an environment, and returns a path that refers to its current
// content and no other.
func (e *Engine) Pin(ctx context.Context, environment core.Resource, d Definition) (string, error) {
	if _, err := e.driver(d.Kind, ""); err != nil {
		return "", err
	}
	if strings.HasPrefix(strings.ToLower(d.Path), "file:") {
		return "", core.Errorf(core.CodeBadRequest, "a local file or folder cannot be pinned: publish it to a registry")
	}
	if _, ok := recipes.Builtin(d.Path); ok {
		return "", core.Errorf(core.CodeBadRequest, "a built-in template changes with the server and cannot be pinned: publish a copy of it")
	}
	d.Settings = e.forReading(environment)
	digest, err := e.Digest(ctx, d)
	switch {
	case err != nil:
		return "", err
	case digest == "":
		return "", core.Errorf(core.CodeBadRequest, "recipes of kind %q have no digest and cannot be pinned", d.Kind)
	case strings.EqualFold(d.Kind, "terraform") && !strings.HasPrefix(d.Path, "oci://"), strings.EqualFold(d.Kind, KindHelm):
		return strings.TrimSuffix(d.Path, "@"+digest) + "@" + digest, nil
	}
	return oci.Pin(d.Path, digest), nil
}

// driverSettings returns the environment's settings that affect what the recipe creates, or nil if there are none.
func (d Definition) driverSettings(ctx context.Context) (any, error) {
	if !strings.EqualFold(d.Kind, "terraform") {
		return nil, nil
	}
	return d.Settings.TerraformInputs(ctx)
}

// settingsFingerprint is like driverSettings, but unreadable settings count as changed, so that the run reports them.
func (d Definition) settingsFingerprint(ctx context.Context) any {
	settings, err := d.driverSettings(ctx)
	if err != nil {
		return err.Error()
	}
	return settings
}
