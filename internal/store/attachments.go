package store

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/core"
)

// Attachments stores large sealed values that belong to a resource, such as its Terraform state. They are deleted with
// the resource, but are not read with it. Like resources, they prevent their keyset version from being disabled.
type Attachments interface {
	// Attachment returns one attachment of a resource, or NotFound.
	Attachment(ctx context.Context, resource core.ID, name string) (Attachment, error)
	// SaveAttachments removes the attachments of a leased operation's resource that drop names, and inserts or replaces
	// those in put. It returns OperationFenced if the worker has lost its lease, and [CodeChanged] if a keyset version is
	// disabled. It does not notify listeners.
	SaveAttachments(ctx context.Context, op string, fence int64, put []Attachment, drop []string) error
	// AttachmentSealedBefore returns any attachment that is sealed with a version older than keyset, or NotFound.
	AttachmentSealedBefore(ctx context.Context, keyset int64) (Attachment, error)
	// ResealAttachment replaces an attachment if its value is still expect, and otherwise does nothing.
	ResealAttachment(ctx context.Context, a Attachment, expect json.RawMessage) error
}

// Attachment is a named, sealed value of a resource.
type Attachment struct {
	Resource core.ID
	Name     string
	// Keyset is the version of the data keyset that sealed the value.
	Keyset int64
	Sealed json.RawMessage
}
