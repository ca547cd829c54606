package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// kind holds the discovery data needed to address the objects of a kind.
type kind struct {
	resource   string // This is the plural name.
	namespaced bool
}

// groupVersionKind parses a type, such as apps/Deployment, core/Secret or Secret, and an optional version.
func groupVersionKind(typ, version string) (schema.GroupVersionKind, error) {
	if t, v, ok := strings.Cut(typ, "@"); ok {
		typ, version = t, v
	}
	if i := strings.LastIndexByte(version, '/'); i >= 0 {
		version = version[i+1:]
	}
	group, name := "", typ
	if i := strings.LastIndexByte(typ, '/'); i >= 0 {
		group, name = typ[:i], typ[i+1:]
	}
	if strings.EqualFold(group, "core") {
		group = ""
	}
	if name == "" || strings.Contains(group, "/") {
		return schema.GroupVersionKind{}, core.Errorf(core.CodeInvalidTemplate,
			"%q is not a valid Kubernetes type: use <group>/<Kind>, or core/<Kind> for the core group", typ)
	}
	return schema.GroupVersionKind{Group: strings.ToLower(group), Version: version, Kind: name}, nil
}

// lookup resolves a kind through discovery and returns it in the server's spelling. A cache miss repeats
// discovery, because a custom resource may have been added.
func (c *Cluster) lookup(ctx context.Context, gvk schema.GroupVersionKind) (schema.GroupVersionKind, kind, error) {
	if found, k, ok := c.cachedKind(gvk); ok {
		return found, k, nil
	}
	if err := c.fetchMu.Lock(ctx); err != nil {
		return gvk, kind{}, fmt.Errorf("cluster %q: %w", c.name, err)
	}
	defer c.fetchMu.Unlock()
	if found, k, ok := c.cachedKind(gvk); ok { // A concurrent caller may have filled the cache.
		return found, k, nil
	}
	gv := gvk.GroupVersion()
	known, err := c.discover(ctx, gv)
	if err != nil {
		return gvk, kind{}, err
	}
	c.mu.Lock()
	if c.kinds[gv] = known; len(known) == 0 { // Made-up groups must not fill the cache.
		delete(c.kinds, gv)
	}
	c.mu.Unlock()
	if found, k, ok := findKind(known, gvk); ok {
		return found, k, nil
	}
	return gvk, kind{}, c.notServed(gvk)
}

func (c *Cluster) cachedKind(gvk schema.GroupVersionKind) (schema.GroupVersionKind, kind, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return findKind(c.kinds[gvk.GroupVersion()], gvk)
}

// lookupAny is like lookup, but falls back to the group's other versions if the version is empty or no longer
// served. It returns [extension.ErrNotServed] only if no version has the kind.
func (c *Cluster) lookupAny(ctx context.Context, gvk schema.GroupVersionKind) (schema.GroupVersionKind, kind, error) {
	if gvk.Version != "" {
		found, k, err := c.lookup(ctx, gvk)
		if !isNotServed(err) {
			return found, k, err
		}
	}
	versions, err := c.versions(ctx, gvk.Group)
	if err != nil {
		return gvk, kind{}, err
	}
	for _, v := range versions {
		other := gvk
		other.Version = v
		found, k, err := c.lookup(ctx, other)
		if !isNotServed(err) {
			return found, k, err
		}
	}
	return gvk, kind{}, c.notServed(gvk)
}

// preferredVersion takes the place of a version in a template, and selects the first in which the cluster serves the kind.
const preferredVersion = "preferred"

// lookupDeclared is like lookup, for a kind that a template declares. If only its version is wrong, the error names the
// versions that are served.
func (c *Cluster) lookupDeclared(ctx context.Context, gvk schema.GroupVersionKind) (schema.GroupVersionKind, kind, error) {
	if gvk.Version == preferredVersion {
		found, k, err := c.lookupAny(ctx, gvk.GroupKind().WithVersion(""))
		if err != nil {
			return gvk, k, err
		}
		return found, k, nil
	}
	found, k, err := c.lookup(ctx, gvk)
	if !isNotServed(err) {
		return found, k, err
	}
	versions, _ := c.versions(ctx, gvk.Group) // They only improve the message.
	versions = slices.DeleteFunc(versions, func(v string) bool {
		if v == gvk.Version {
			return true
		}
		_, _, err := c.lookup(ctx, gvk.GroupKind().WithVersion(v))
		return err != nil
	})
	if len(versions) > 0 {
		err = core.Errorf(core.CodeInvalidTemplate, "%w", &notServedError{fmt.Sprintf(
			"cluster %q does not serve kind %s of %s: use a version that it serves (%s)",
			c.name, gvk.Kind, gvk.GroupVersion(), strings.Join(versions, ", "))})
	}
	return found, k, err
}

// versions returns the served versions of a group, with the preferred version first.
func (c *Cluster) versions(ctx context.Context, group string) ([]string, error) {
	if group == "" {
		return []string{"v1"}, nil
	}
	var resp metav1.APIGroup
	if err := c.readDiscovery(ctx, "/apis/"+group, group, "a group", &resp); err != nil {
		return nil, err
	}
	var versions []string
	if v := resp.PreferredVersion.Version; v != "" {
		versions = append(versions, v)
	}
	for _, v := range resp.Versions {
		if v.Version != resp.PreferredVersion.Version {
			versions = append(versions, v.Version)
		}
	}
	return versions[:min(len(versions), maxVersions)], nil
}

// notServedError returns the error for a kind that the cluster does not serve.
func (c *Cluster) notServed(gvk schema.GroupVersionKind) error {
	apiVersion := gvk.GroupVersion().String()
	if gvk.Version == "" {
		apiVersion = gvk.Group
	}
	return core.Errorf(core.CodeInvalidTemplate, "%w", &notServedError{fmt.Sprintf(
		"cluster %q does not serve kind %s of %s: install its definition in the cluster, "+
			"deploy the definition in the same template, or correct the type", c.name, gvk.Kind, apiVersion)})
}

// notServedError wraps [extension.ErrNotServed] with a different message.
type notServedError struct{ text string }

func (e *notServedError) Error() string { return e.text }
func (e *notServedError) Unwrap() error { return extension.ErrNotServed }

// invalidate drops a group version from the discovery cache.
func (c *Cluster) invalidate(gv schema.GroupVersion) {
	c.mu.Lock()
	delete(c.kinds, gv)
	c.mu.Unlock()
}

// invalidateGroup drops all versions of a group from the discovery cache.
func (c *Cluster) invalidateGroup(group string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.kinds, func(gv schema.GroupVersion, _ map[string]kind) bool { return gv.Group == group })
}

func findKind(known map[string]kind, gvk schema.GroupVersionKind) (schema.GroupVersionKind, kind, bool) {
	if k, ok := known[gvk.Kind]; ok {
		return gvk, k, true
	}
	for name, k := range known {
		if strings.EqualFold(name, gvk.Kind) {
			gvk.Kind = name
			return gvk, k, true
		}
	}
	return gvk, kind{}, false
}

// pathOf returns the path below which a cluster serves a group version.
func pathOf(gv schema.GroupVersion) string {
	if gv.Group == "" {
		return "/api/" + gv.Version
	}
	return "/apis/" + gv.String()
}

func (c *Cluster) discover(ctx context.Context, gv schema.GroupVersion) (map[string]kind, error) {
	var list metav1.APIResourceList
	if err := c.readDiscovery(ctx, pathOf(gv), gv.String(), "a list of resources", &list); err != nil {
		return nil, err
	}
	if len(list.APIResources) > maxDiscovered {
		return nil, c.tooManyError("resources in " + gv.String())
	}
	kinds := map[string]kind{}
	for _, r := range list.APIResources {
		if !strings.Contains(r.Name, "/") { // Skip subresources.
			kinds[r.Kind] = kind{resource: r.Name, namespaced: r.Namespaced}
		}
	}
	return kinds, nil
}

func (c *Cluster) tooManyError(what string) error {
	return core.Errorf(core.CodeTarget, "cluster %q reports more than %d %s, which Radial does not read", c.name, maxDiscovered, what)
}

// readDiscovery decodes a discovery document. If there is none, into stays empty.
func (c *Cluster) readDiscovery(ctx context.Context, path, name, expected string, into any) error {
	ctx = budget.Start(ctx, nil) // Other tenants may wait for the answer, so it must not wait for the memory of one.
	raw, err := c.rest.Get().AbsPath(path).Do(ctx).Raw()
	switch {
	case isNotFound(err):
	case err != nil:
		return c.apiError(ctx, err, "discover", name)
	case json.Unmarshal(raw, into) != nil:
		return core.Errorf(core.CodeTarget, "cluster %q returned a discovery response for %s that is not %s", c.name, name, expected)
	}
	return nil
}

// describe formats an object's kind and name for messages.
func describe(gvk schema.GroupVersionKind, namespace, name string) string {
	if namespace == "" {
		return fmt.Sprintf("%s %s", gvk.Kind, name)
	}
	return fmt.Sprintf("%s %s/%s", gvk.Kind, namespace, name)
}
