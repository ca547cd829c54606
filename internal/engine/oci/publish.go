package oci

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"strings"

	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// artifactFormat holds the name and the media types of a kind of artifact.
type artifactFormat struct {
	name, artifact, config, layer string
	annotations                   map[string]string
	// configData is the content of the config blob. The default is an empty object.
	configData []byte
}

// Templates are published as Bicep modules, and Terraform modules as OpenTofu packages, so that those tools can
// read them.
var (
	templateFormat = artifactFormat{
		name: "template", artifact: "application/vnd.ms.bicep.module.artifact", config: "application/vnd.ms.bicep.module.config.v1+json",
		layer: LayerType,
	}
	moduleFormat = artifactFormat{
		name: "module", artifact: "application/vnd.opentofu.modulepkg", config: ocispec.MediaTypeEmptyJSON, layer: "archive/zip",
	}
)

// Publisher pushes templates and modules to registries.
type Publisher struct {
	// Documentation, if set, is the address of a page about what is published.
	Documentation string
	// Sources, if set, is an archive of Bicep files, which is published as a second layer.
	Sources []byte

	auth *auth.Client
}

// sourcesLayer is the media type of [Publisher.Sources].
const sourcesLayer = "application/vnd.ms.bicep.module.source.v1.tar+gzip"

// NewPublisher returns a Publisher that authenticates with the user's Docker credentials, if any. If c is nil,
// it uses an HTTP client with a timeout.
func NewPublisher(c *http.Client) *Publisher {
	if c == nil {
		c = &http.Client{Timeout: timeout}
	}
	return &Publisher{auth: &auth.Client{Client: c, Cache: auth.NewCache(), Credential: dockerLogin}}
}

// Publish pushes a template and returns the digest of its manifest. It is idempotent: the same template always
// has the same digest. If the tag already points to another template, Publish returns a Conflict error unless
// force is set.
func (p *Publisher) Publish(ctx context.Context, r Reference, template []byte, force bool) (string, error) {
	if len(template) > maxTemplate {
		return "", core.Errorf(core.CodeTooLarge, "the template has %d bytes, more than %d", len(template), maxTemplate)
	}
	var object map[string]any
	if err := document.DecodeJSON(template, &object); err != nil {
		return "", core.Errorf(core.CodeRecipeInvalid,
			"the template is not a JSON object: publish ARM JSON, or a file whose name ends in .bicep: %w", err)
	}
	return p.push(ctx, r, templateFormat, template, force)
}

// PublishModule is like Publish for the folder of a Terraform module. It leaves out state, variable values and
// working folders.
func (p *Publisher) PublishModule(ctx context.Context, r Reference, module fs.FS, force bool) (string, error) {
	archive, err := pack(module)
	if err != nil {
		return "", core.Errorf(core.CodeRecipeInvalid, "cannot publish the folder as a Terraform module: %w", err)
	}
	if len(archive) > maxTemplate {
		return "", core.Errorf(core.CodeTooLarge, "the module's archive has %d bytes, more than %d", len(archive), maxTemplate)
	}
	return p.push(ctx, r, moduleFormat, archive, force)
}

func (p *Publisher) push(ctx context.Context, r Reference, format artifactFormat, data []byte, force bool) (string, error) {
	if strings.HasPrefix(strings.ToLower(r.Path), "file:") {
		return "", core.Errorf(core.CodeBadRequest, "%s is a file: publish to <registry>/<repository>:<tag>", r.Path).WithTarget(r.Path)
	}
	ref, err := parseReference(r)
	if err != nil {
		return "", err
	}
	if _, err := ref.Digest(); err == nil {
		return "", core.Errorf(core.CodeBadRequest, "%s refers to a digest: publish to a tag, and then use the returned digest", r.Path).
			WithTarget(r.Path)
	}
	repo := &remote.Repository{Client: p.auth, Reference: ref, PlainHTTP: r.PlainHTTP}
	manifest := p.manifest(format, data)
	raw, err := json.Marshal(manifest)
	if err != nil {
		return "", err
	}
	desc := content.NewDescriptorFromBytes(ocispec.MediaTypeImageManifest, raw)
	// Quay creates a repository when it issues a token for pushing, and until then refuses to say that a tag is missing.
	ctx = auth.AppendRepositoryScope(ctx, ref, auth.ActionPull, auth.ActionPush)
	existing, err := repo.Resolve(ctx, ref.Reference)
	switch {
	case err == nil && existing.Digest == desc.Digest:
		return desc.Digest.String(), nil
	case err == nil && !force:
		return "", core.Errorf(core.CodeConflict, "%s already points to another %s (%s): use another tag, "+
			"or overwrite this one with --force", ref, format.name, existing.Digest).WithTarget(ref.String())
	case err != nil && !errors.Is(err, errdef.ErrNotFound):
		return "", p.explainError(ctx, err, ref, r.PlainHTTP)
	}
	err = pushBlob(ctx, repo, manifest.Config, format.configBlob())
	if err == nil {
		err = pushBlob(ctx, repo, manifest.Layers[0], data)
	}
	if err == nil && p.Sources != nil {
		err = pushBlob(ctx, repo, manifest.Layers[1], p.Sources)
	}
	if err == nil {
		err = repo.PushReference(ctx, desc, bytes.NewReader(raw), ref.Reference)
	}
	if err != nil {
		return "", p.explainError(ctx, err, ref, r.PlainHTTP)
	}
	return desc.Digest.String(), nil
}

func (p *Publisher) manifest(format artifactFormat, data []byte) ocispec.Manifest {
	m := ocispec.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest, ArtifactType: format.artifact,
		Config: content.NewDescriptorFromBytes(format.config, format.configBlob()), Annotations: format.annotations,
		Layers: []ocispec.Descriptor{content.NewDescriptorFromBytes(format.layer, data)},
	}
	if p.Sources != nil {
		m.Layers = append(m.Layers, content.NewDescriptorFromBytes(sourcesLayer, p.Sources))
	}
	if p.Documentation != "" {
		m.Annotations = map[string]string{ocispec.AnnotationDocumentation: p.Documentation}
		maps.Copy(m.Annotations, format.annotations)
	}
	return m
}

var emptyConfig = []byte("{}")

func (f artifactFormat) configBlob() []byte {
	if f.configData == nil {
		return emptyConfig
	}
	return f.configData
}

func pushBlob(ctx context.Context, repo *remote.Repository, d ocispec.Descriptor, data []byte) error {
	exists, err := repo.Blobs().Exists(ctx, d)
	if err != nil || exists {
		return err
	}
	return repo.Blobs().Push(ctx, d, strings.NewReader(string(data)))
}

// explainError describes why a template could not be published.
func (p *Publisher) explainError(ctx context.Context, err error, ref registry.Reference, plain bool) error {
	if isDenied(err) {
		return core.Errorf(core.CodeForbidden, "the registry %s denied write access to %s: log in with docker login %s, "+
			"or provide credentials through DOCKER_CONFIG", ref.Registry, ref, ref.Registry).WithTarget(ref.String())
	}
	if err = explainError(ctx, err, ref, plain); errors.Is(err, ErrPlainHTTP) {
		err = core.Errorf(core.CodeRecipeDownload, "the registry %s %w: add --plain-http to publish without TLS", ref.Registry, ErrPlainHTTP).
			WithTarget(ref.String())
	}
	return fmt.Errorf("cannot publish: %w", err)
}
