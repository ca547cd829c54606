package seal

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// attachmentPath returns the path to which an attachment is bound.
func attachmentPath(name string) string { return "\x00attachments." + name }

// AttachmentStore is the part of [store.Attachments] that [Attachments] uses.
type AttachmentStore interface {
	Attachment(ctx context.Context, resource core.ID, name string) (store.Attachment, error)
	SaveAttachments(ctx context.Context, op string, fence int64, put []store.Attachment, drop []string) error
}

// Attachments reads and writes the attachments of one resource in plain text.
type Attachments struct {
	Sealer   *Sealer
	Store    AttachmentStore
	Resource core.ID
	// Operation and Fence identify the lease that permits writing.
	Operation string
	Fence     int64
}

// Read returns the value of an attachment, or nil if there is none.
func (a Attachments) Read(ctx context.Context, name string) ([]byte, error) {
	stored, err := a.Store.Attachment(ctx, a.Resource, name)
	if err != nil {
		return nil, ignoreCode(err, core.CodeNotFound)
	}
	plain, err := a.Sealer.openAttachment(stored)
	a.Sealer.observe("open", err)
	return plain, err
}

// Write stores the values in one transaction. A nil value deletes its attachment.
func (a Attachments) Write(ctx context.Context, values map[string][]byte) error {
	err := a.write(ctx, values)
	if !core.IsCode(err, store.CodeChanged) {
		return err
	}
	if _, err := a.Sealer.Load(ctx); err != nil { // This replica has missed a rotation.
		return err
	}
	return a.write(ctx, values)
}

func (a Attachments) write(ctx context.Context, values map[string][]byte) error {
	var put []store.Attachment
	var drop []string
	primary := a.Sealer.ring.Load().primary
	for name, plain := range values {
		if plain == nil {
			drop = append(drop, name)
			continue
		}
		sealed, err := encrypt(primary.aead, a.Resource, attachmentPath(name), plain)
		a.Sealer.observe("seal", err)
		if err != nil {
			return err
		}
		put = append(put, store.Attachment{Resource: a.Resource, Name: name, Keyset: primary.Version, Sealed: sealed})
	}
	return a.Store.SaveAttachments(ctx, a.Operation, a.Fence, put, drop)
}

func (s *Sealer) openAttachment(a store.Attachment) ([]byte, error) {
	text, _ := envelopeContent(a.Sealed)
	cipher, _ := base64.StdEncoding.DecodeString(text) // A damaged value fails to decrypt.
	kid, _ := keyID(cipher)
	if key := s.findKey(kid); key != nil {
		if plain, err := key.aead.Decrypt(cipher, associatedData(a.Resource, attachmentPath(a.Name))); err == nil {
			return plain, nil
		}
	}
	return nil, core.Errorf(core.CodeInvalidContent, "cannot decrypt %s of %s: it is damaged, or its key no longer exists", a.Name, a.Resource)
}

// resealAttachments seals every attachment that is older than primary again. Workers may write them at the same time.
func (k *KeyRotator) resealAttachments(ctx context.Context, primary int64) error {
	for {
		a, err := k.opts.Store.AttachmentSealedBefore(ctx, primary)
		if err != nil {
			return ignoreCode(err, core.CodeNotFound)
		}
		w := resealer{ring: k.opts.Sealer.ring.Load(), id: a.Resource}
		v, err := w.resealValue([]string{attachmentPath(a.Name)}, a.Sealed)
		if err != nil {
			return err
		}
		if w.unreadable > 0 {
			k.opts.Log.Warn("no key opens an attachment of a resource; leaving it unchanged", "resource", a.Resource.String(), "name", a.Name)
		}
		next := store.Attachment{Resource: a.Resource, Name: a.Name, Keyset: w.ring.primary.Version, Sealed: v.(json.RawMessage)}
		if err := k.opts.Store.ResealAttachment(ctx, next, a.Sealed); err != nil {
			return err
		}
		if err := core.Sleep(ctx, time.Second/time.Duration(k.opts.Rate)); err != nil {
			return err
		}
	}
}
