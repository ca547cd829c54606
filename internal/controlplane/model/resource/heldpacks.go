package resource

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// This file stores each [recipe.HeldPack] in the row of its environment. Package plan decides when a pack is held and released.

// heldSecret names the secret with the opened properties of a held pack. Its prefix hides it.
func heldSecret(pack core.ID) string { return RolloutSecret + pack.Key() }

// openedPack is the content of that secret.
type openedPack struct {
	Properties json.RawMessage `json:"properties"`
	// Secrets are the values that were sealed.
	Secrets []any `json:"secrets"`
}

// HoldPack returns the write with which an environment goes on using this version of a pack.
func (p *Provider) HoldPack(ctx context.Context, environment, pack core.Resource) (w store.Write, _ error) {
	held := recipe.HeldPack{ID: pack.ID, ETag: pack.ETag, SystemData: pack.SystemData}
	packStatus, err := ReadStatus(pack)
	if err != nil {
		return w, err
	}
	heldStatus := Status{Authorship: packStatus.Authorship, Askers: recipe.Asking(pack), Versions: packStatus.Versions}
	if held.Status, err = heldStatus.Encode(); err != nil {
		return w, err
	}
	props, err := jsonvalue.Decode(pack.Properties)
	if err != nil {
		return w, err
	}
	secrets, err := p.OpenParameters(ctx, pack.ID, jsonvalue.Clone(props))
	if err != nil {
		return w, err
	}
	RedactSealed(props) // They are bound to the row of the pack, and a key rotation would not find them here.
	if held.Properties, err = json.Marshal(props); err != nil {
		return w, err
	}
	if len(secrets) > 0 {
		if err := p.sealPack(ctx, &environment, pack, ValuesOf(secrets)); err != nil {
			return w, err
		}
	}
	return p.withHeldPacks(environment, append(recipe.HeldPacks(environment), held))
}

func (p *Provider) sealPack(ctx context.Context, environment *core.Resource, pack core.Resource, secrets []any) error {
	pack, err := p.WithOpenParameters(ctx, pack)
	if err != nil {
		return err
	}
	return p.sealOpened(environment, heldSecret(pack.ID), openedPack{pack.Properties, secrets})
}

func (p *Provider) sealOpened(environment *core.Resource, name string, opened openedPack) error {
	text, err := json.Marshal(opened)
	if err != nil {
		return err
	}
	sealed := map[string]json.RawMessage{}
	maps.Copy(sealed, environment.Secrets)
	environment.Secrets = sealed
	sealed[name], err = p.Sealer.Seal(environment.ID, seal.SecretPath(name), string(text))
	return err
}

// EditHeldSecrets changes the encrypted copy of a held pack's properties, which an environment has if the pack has secrets.
func (p *Provider) EditHeldSecrets(environment *core.Resource, pack core.ID, edit func(json.RawMessage) (json.RawMessage, error)) error {
	name := heldSecret(pack)
	if environment.Secrets[name] == nil {
		return nil
	}
	opened, err := p.openPack(*environment, name)
	if err != nil {
		return err
	}

	if opened.Properties, err = edit(opened.Properties); err != nil {
		return err
	}
	if err := p.sealOpened(environment, name, opened); err != nil {
		return err
	}
	p.Sealer.Stamp(environment)
	return nil
}

// ReleasePacks returns the write with which an environment uses the newest versions of some packs again.
func (p *Provider) ReleasePacks(environment core.Resource, packs []core.ID) (store.Write, error) {
	environment.Secrets = maps.Clone(environment.Secrets)
	for _, id := range packs {
		delete(environment.Secrets, heldSecret(id))
	}
	released := func(h recipe.HeldPack) bool { return slices.ContainsFunc(packs, h.ID.Equal) }
	return p.withHeldPacks(environment, slices.DeleteFunc(recipe.HeldPacks(environment), released))
}

func (p *Provider) withHeldPacks(environment core.Resource, held []recipe.HeldPack) (store.Write, error) {
	edges, _ := p.Outline(environment)
	err := setHeldPacks(&environment, held)
	p.Sealer.Stamp(&environment)
	return store.Write{Resource: environment, Edges: edges, Expect: environment.ETag, StatusOnly: true, Now: p.Now()}, err
}

func setHeldPacks(environment *core.Resource, held []recipe.HeldPack) error {
	status, err := ReadStatus(*environment)
	if err == nil {
		status.HeldPacks = held
		environment.Status, err = status.Encode()
	}
	return err
}

// withOpenPacks returns an environment whose held packs have their secrets. The result must not be stored.
func (p *Provider) withOpenPacks(ctx context.Context, environment core.Resource) (core.Resource, error) {
	if len(environment.Secrets) == 0 || !core.IsEnvironment(environment.ID.Type()) {
		return environment, nil
	}
	held := recipe.HeldPacks(environment)
	if len(held) == 0 {
		return environment, nil
	}

	for i, h := range held {
		name := heldSecret(h.ID)
		if environment.Secrets[name] == nil {
			continue
		}
		opened, err := p.openPack(environment, name)
		if err != nil {
			return environment, err
		}
		redact.Mask(ctx, opened.Secrets)
		held[i].Properties = opened.Properties
	}
	err := setHeldPacks(&environment, held)
	return environment, err
}

func (p *Provider) openPack(environment core.Resource, name string) (opened openedPack, _ error) {
	v, err := p.OpenSecret(environment.ID, name, environment.Secrets[name])
	if err != nil {
		return opened, err
	}
	text, _ := v.(string)
	err = document.Unmarshal([]byte(text), &opened)
	return opened, err
}

func heldPackIDs(status Status) (ids []any) {
	for _, h := range status.HeldPacks {
		ids = append(ids, h.ID.String())
	}
	return ids
}
