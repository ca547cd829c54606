package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"path"
	"strings"
	"sync"

	sdk "github.com/radial-project/radial/extensionsdk"
)

// files implements the extension. Resources are stored only in the file system, so the process can be killed at
// any time. Only packing jobs are held in memory.
type files struct {
	base string

	mu   sync.Mutex
	jobs map[string]*packJob // jobs is keyed by directory ID and path.
}

func newFiles(base string) *files { return &files{base: base, jobs: map[string]*packJob{}} }

// kind implements one resource type.
type kind interface {
	// parse reads and validates the properties of a specification.
	parse(s sdk.Specification) (body, error)
	// preview returns the properties that apply would produce.
	preview(p *target, b body) (map[string]any, *sdk.ResourceMetadata, error)
	apply(p *target, b body) (properties map[string]any, status string, err error)
	get(p *target, name string) (properties map[string]any, status string, failure *sdk.Error, err error)
	// remove may be called for a resource that does not exist.
	remove(p *target, name string) error
}

// body holds the properties of a resource whose values are known.
type body struct {
	path, content, folder string
	unevaluated           []string // unevaluated holds JSON pointers to values that are not known yet.
}

func (f *files) kind(name string) (kind, error) {
	switch strings.ToLower(name) {
	case "file":
		return file{}, nil
	case "archive":
		return archive{f}, nil
	}
	return nil, sdk.Errorf("UnknownResourceType", "unknown type %q (supported: File, Archive)", name).At("/type")
}

func (f *files) Preview(_ context.Context, s sdk.Specification) (sdk.Resource, error) {
	k, b, p, err := f.resolveSpecification(s)
	if err != nil {
		return sdk.Resource{}, err
	}
	defer p.close()
	if b.path == "" {
		return sdk.Resource{}, sdk.Errorf(sdk.CodePreviewNotSupported, "the path is not known yet").At("/properties/path")
	}
	properties, metadata, err := k.preview(p, b)
	if err != nil {
		return sdk.Resource{}, err
	}
	r := resource(s.Type, s.APIVersion, b.path, p)
	r.Properties, r.Metadata = properties, metadata
	return r, nil
}

func (f *files) CreateOrUpdate(_ context.Context, s sdk.Specification) (sdk.Answer, error) {
	k, b, p, err := f.resolveSpecification(s)
	if err != nil {
		return sdk.Answer{}, err
	}
	defer p.close()
	properties, status, err := k.apply(p, b)
	if err != nil {
		return sdk.Answer{}, toSDKError(err, b.path)
	}
	r := resource(s.Type, s.APIVersion, b.path, p)
	r.Properties, r.Status = properties, status
	return sdk.Answer{Resource: &r}, nil
}

func (f *files) Get(_ context.Context, ref sdk.Reference) (sdk.Resource, error) {
	k, name, p, err := f.resolveReference(ref)
	if err != nil {
		return sdk.Resource{}, err
	}
	defer p.close()
	properties, status, failure, err := k.get(p, name)
	if err != nil {
		return sdk.Resource{}, toSDKError(err, name)
	}
	r := resource(ref.Type, ref.APIVersion, name, p)
	r.Properties, r.Status, r.Error = properties, status, failure
	return r, nil
}

func (f *files) Delete(_ context.Context, ref sdk.Reference) (sdk.Answer, error) {
	k, name, p, err := f.resolveReference(ref)
	if err != nil {
		return sdk.Answer{}, err
	}
	defer p.close()
	if err := k.remove(p, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return sdk.Answer{}, toSDKError(err, name)
	}
	return sdk.Answer{}, nil
}

// TypeFiles implements [sdk.Typed].
func (f *files) TypeFiles(context.Context) (string, map[string]string, error) {
	out := map[string]string{}
	for _, name := range []string{"index.json", "types.json"} {
		raw, err := types.ReadFile("types/" + name)
		if err != nil {
			return "", nil, err
		}
		out[name] = string(raw)
	}
	return "index.json", out, nil
}

// resolveSpecification validates a specification and opens its target directory.
func (f *files) resolveSpecification(s sdk.Specification) (kind, body, *target, error) {
	k, err := f.kind(s.Type)
	if err != nil {
		return nil, body{}, nil, err
	}
	b, err := k.parse(s)
	if err != nil {
		return nil, b, nil, err
	}
	p, err := f.open(s.Config, s.ConfigID)
	return k, b, p, err
}

func (f *files) resolveReference(r sdk.Reference) (kind, string, *target, error) {
	k, err := f.kind(r.Type)
	if err != nil {
		return nil, "", nil, err
	}
	name, _ := r.Identifiers["path"].(string)
	if err := checkPath(name, "/identifiers/path"); err != nil {
		return nil, "", nil, err
	}
	p, err := f.open(r.Config, r.ConfigID)
	return k, name, p, err
}

func resource(typ, apiVersion, name string, p *target) sdk.Resource {
	return sdk.Resource{Type: typ, APIVersion: apiVersion, Identifiers: map[string]any{"path": name}, Config: p.publicConfig, ConfigID: p.id}
}

// stringProperties reads the named string properties. It omits values that are not known yet and returns their
// JSON pointers.
func stringProperties(s sdk.Specification, names ...string) (map[string]string, []string, error) {
	unevaluated := map[string]bool{}
	var pointers []string
	if s.Metadata != nil {
		for _, u := range s.Metadata.Unevaluated {
			unevaluated[u] = true
			pointers = append(pointers, u)
		}
	}
	out := map[string]string{}
	for k, v := range s.Properties {
		pointer := "/properties/" + k
		known := false
		for _, n := range names {
			known = known || n == k
		}
		text, ok := v.(string)
		switch {
		case !known:
			return nil, nil, sdk.Errorf(sdk.CodeInvalid, "type %s has no property %q (allowed: %s)", s.Type, k, strings.Join(names, ", ")).
				At(pointer)
		case unevaluated[pointer]:
		case !ok:
			return nil, nil, sdk.Errorf(sdk.CodeInvalid, "%s must be a string", k).At(pointer)
		default:
			out[k] = text
		}
	}
	for _, n := range names {
		if _, ok := out[n]; !ok && !unevaluated["/properties/"+n] {
			return nil, nil, sdk.Errorf(sdk.CodeInvalid, "type %s requires property %s", s.Type, n).At("/properties/" + n)
		}
	}
	return out, pointers, nil
}

func checkPath(name, pointer string) error {
	if name == "" || !fs.ValidPath(name) || name == "." || path.Base(name) == markFile {
		return sdk.Errorf(sdk.CodeInvalid, "invalid path %q: expected a relative, slash-separated file path without .. elements", name).
			At(pointer)
	}
	return nil
}

// toSDKError converts a file system error for callers, without revealing the directory's path on the host.
func toSDKError(err error, name string) error {
	var sdkErr *sdk.Error
	switch {
	case errors.As(err, &sdkErr):
		return sdkErr
	case errors.Is(err, fs.ErrNotExist):
		return sdk.Errorf(sdk.CodeNotFound, "%s does not exist", name)
	}
	var p *fs.PathError
	if errors.As(err, &p) {
		err = p.Err
	}
	return sdk.Errorf("FileFailed", "%s: %v", name, err)
}

// file implements the File type: {path, content}.
type file struct{}

func (file) parse(s sdk.Specification) (body, error) {
	p, unevaluated, err := stringProperties(s, "path", "content")
	if err != nil {
		return body{}, err
	}
	b := body{path: p["path"], content: p["content"], unevaluated: unevaluated}
	if b.path != "" {
		err = checkPath(b.path, "/properties/path")
	}
	return b, err
}

func describe(name string, content []byte) map[string]any {
	sum := sha256.Sum256(content)
	return map[string]any{"path": name, "content": string(content), "size": len(content), "sha256": hex.EncodeToString(sum[:])}
}

func (file) preview(_ *target, b body) (map[string]any, *sdk.ResourceMetadata, error) {
	m := &sdk.ResourceMetadata{ReadOnly: []string{"/properties/size", "/properties/sha256"}, Immutable: []string{"/properties/path"}}
	if len(b.unevaluated) > 0 {
		m.Unevaluated, m.Unknown = b.unevaluated, m.ReadOnly
		return map[string]any{"path": b.path}, m, nil
	}
	return describe(b.path, []byte(b.content)), m, nil
}

func (file) apply(p *target, b body) (map[string]any, string, error) {
	if old, err := p.root.ReadFile(b.path); err == nil && string(old) == b.content {
		return describe(b.path, old), "", nil
	}
	if err := writeAtomic(p, b.path, []byte(b.content)); err != nil {
		return nil, "", err
	}
	return describe(b.path, []byte(b.content)), "", nil
}

func (file) get(p *target, name string) (map[string]any, string, *sdk.Error, error) {
	content, err := p.root.ReadFile(name)
	if err != nil {
		return nil, "", nil, err
	}
	return describe(name, content), "", nil, nil
}

func (file) remove(p *target, name string) error { return p.root.Remove(name) }

// writeAtomic replaces a file atomically. Readers see the old or the new content, even if the process is
// killed.
func writeAtomic(p *target, name string, content []byte) error {
	if dir := path.Dir(name); dir != "." {
		if err := p.root.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	temp := name + ".new"
	if err := p.root.WriteFile(temp, content, 0o644); err != nil {
		return err
	}
	return p.root.Rename(temp, name)
}
