package oci

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/credentials"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
)

// Templates are published with the media types of a Bicep module, so that other recipe tools can read them.
const (
	artifactType = "application/vnd.ms.bicep.module.artifact"
	configType   = "application/vnd.ms.bicep.module.config.v1+json"
)

// Publisher pushes templates to registries.
type Publisher struct{ auth *auth.Client }

// NewPublisher returns a Publisher that authenticates with the user's Docker credentials, if any. If c is nil,
// it uses an HTTP client with a timeout.
func NewPublisher(c *http.Client) *Publisher {
	if c == nil {
		c = &http.Client{Timeout: timeout}
	}
	p := &Publisher{auth: &auth.Client{Client: c, Cache: auth.NewCache()}}
	// An unreadable configuration is ignored; the registry reports if it needs credentials.
	if store, err := credentials.NewStoreFromDocker(credentials.StoreOptions{}); err == nil {
		p.auth.Credential = credentials.Credential(store)
	}
	return p
}

// Publish pushes a template and returns the digest of its manifest. It is idempotent: the same template always
// has the same digest. If the tag already points to another template, Publish returns a Conflict error unless
// force is set.
func (p *Publisher) Publish(ctx context.Context, r Reference, template []byte, force bool) (string, error) {
	if strings.HasPrefix(strings.ToLower(r.Path), "file:") {
		return "", core.Errorf(core.CodeBadRequest, "%s is a file: publish to <registry>/<repository>:<tag>", r.Path).WithTarget(r.Path)
	}
	if len(template) > maxTemplate {
		return "", core.Errorf(core.CodeTooLarge, "the template has %d bytes, more than %d", len(template), maxTemplate)
	}
	var object map[string]any
	if err := document.DecodeJSON(template, &object); err != nil {
		return "", core.Errorf(core.CodeRecipeInvalid,
			"the template is not a JSON object: compile it first (bicep build) and publish the output: %w", err)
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
	config := content.NewDescriptorFromBytes(configType, emptyConfig)
	layer := content.NewDescriptorFromBytes(LayerType, template)
	raw, err := json.Marshal(ocispec.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest,
		ArtifactType: artifactType, Config: config, Layers: []ocispec.Descriptor{layer},
	})
	if err != nil {
		return "", err
	}
	desc := content.NewDescriptorFromBytes(ocispec.MediaTypeImageManifest, raw)
	existing, err := repo.Resolve(ctx, ref.Reference)
	switch {
	case err == nil && existing.Digest == desc.Digest:
		return desc.Digest.String(), nil
	case err == nil && !force:
		return "", core.Errorf(core.CodeConflict, "%s already points to another template (%s): use another tag, "+
			"or overwrite this one with --force", ref, existing.Digest).WithTarget(ref.String())
	case err != nil && !errors.Is(err, errdef.ErrNotFound):
		return "", p.explainError(ctx, err, ref, r.PlainHTTP)
	}
	err = pushBlob(ctx, repo, config, emptyConfig)
	if err == nil {
		err = pushBlob(ctx, repo, layer, template)
	}
	if err == nil {
		err = repo.PushReference(ctx, desc, bytes.NewReader(raw), ref.Reference)
	}
	if err != nil {
		return "", p.explainError(ctx, err, ref, r.PlainHTTP)
	}
	return desc.Digest.String(), nil
}

var emptyConfig = []byte("{}")

func pushBlob(ctx context.Context, repo *remote.Repository, d ocispec.Descriptor, data []byte) error {
	exists, err := repo.Blobs().Exists(ctx, d)
	if err != nil || exists {
		return err
	}
	return repo.Blobs().Push(ctx, d, strings.NewReader(string(data)))
}

// explainError describes why a template could not be published.
func (p *Publisher) explainError(ctx context.Context, err error, ref registry.Reference, plain bool) error {
	explained := explainError(ctx, err, ref, plain)
	if e := (*core.Error)(nil); errors.As(explained, &e) && strings.Contains(e.Message, "denied read access") {
		return core.Errorf(core.CodeForbidden, "the registry %s denied write access to %s: log in with docker login %s, "+
			"or provide credentials through DOCKER_CONFIG", ref.Registry, ref, ref.Registry).WithTarget(ref.String())
	}
	return fmt.Errorf("cannot publish: %w", explained)
}
