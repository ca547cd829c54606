package rows

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

const selectAttachments = `SELECT r.id, a.name, a.keyset, a.sealed FROM attachments a JOIN resources r ON r.key = a.resource_key`

func scanAttachment(sc Scan) (a store.Attachment, err error) {
	var id, sealed string
	if err := sc(&id, &a.Name, &a.Keyset, &sealed); err != nil {
		return a, err
	}
	a.Sealed = json.RawMessage(sealed)
	a.Resource, err = core.ParseID(id)
	return a, err
}

func putAttachment(t Tx, resource core.ID, a store.Attachment) {
	t.Exec(`INSERT INTO attachments (resource_key, name, keyset, sealed) VALUES ($1, $2, $3, $4)
		ON CONFLICT (resource_key, name) DO UPDATE SET keyset = excluded.keyset, sealed = excluded.sealed`,
		resource.Key(), a.Name, a.Keyset, string(a.Sealed))
}

func (s *Shared) findAttachment(ctx context.Context, where string, args ...any) (store.Attachment, error) {
	a, found, err := One(s.Reader(ctx), scanAttachment, selectAttachments+` WHERE `+where+` LIMIT 1`, args...)
	if err == nil && !found {
		err = core.Errorf(core.CodeNotFound, "the attachment was not found")
	}
	return a, err
}

// Attachment implements [store.Attachments].
func (s *Shared) Attachment(ctx context.Context, resource core.ID, name string) (store.Attachment, error) {
	return s.findAttachment(ctx, `a.resource_key = $1 AND a.name = $2`, resource.Key(), name)
}

// AttachmentSealedBefore implements [store.Attachments].
func (s *Shared) AttachmentSealedBefore(ctx context.Context, keyset int64) (store.Attachment, error) {
	return s.findAttachment(ctx, `a.keyset < $1`, keyset)
}

// SaveAttachments implements [store.Attachments].
func (s *Shared) SaveAttachments(ctx context.Context, op string, fence int64, put []store.Attachment, drop []string) error {
	err := s.db.Write(ctx, func(t Tx) error {
		leased, err := s.sql.LockLeased(t, op, fence)
		if err != nil {
			return err
		}
		for _, name := range drop {
			t.Exec(`DELETE FROM attachments WHERE resource_key = $1 AND name = $2`, leased.ID.Key(), name)
		}
		for _, a := range put {
			_, enabled, err := One(t, ScanValue[int], `SELECT 1 FROM open_versions WHERE version = $1`, a.Keyset)
			if err != nil {
				return err
			}
			if !enabled {
				return rules.KeysetDisabled(leased.ID, a.Keyset)
			}
			putAttachment(t, leased.ID, a)
		}
		return nil
	})
	if s.sql.IsKeysetRace(err) {
		return rules.KeysetDisabled(put[0].Resource, put[0].Keyset)
	}
	return err
}

// ResealAttachment implements [store.Attachments].
func (s *Shared) ResealAttachment(ctx context.Context, a store.Attachment, expect json.RawMessage) error {
	return s.exec(ctx, `UPDATE attachments SET keyset = $3, sealed = $4 WHERE resource_key = $1 AND name = $2 AND sealed = $5`,
		a.Resource.Key(), a.Name, a.Keyset, string(a.Sealed), string(expect))
}
