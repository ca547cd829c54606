package rows

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

// PutManifest implements [store.Registry]. Namespaces are case-insensitive.
func (s *Shared) PutManifest(ctx context.Context, namespace string, manifest, expect json.RawMessage) error {
	key := strings.ToLower(namespace)
	if expect == nil {
		return s.changeManifest(ctx, namespace, s.sql.InsertManifest+` ON CONFLICT DO NOTHING`, key, namespace, string(manifest))
	}
	q := `UPDATE manifests SET manifest = $2 WHERE ` + s.sql.ManifestKey + ` = $1 AND manifest = $3`
	return s.changeManifest(ctx, namespace, q, key, string(manifest), string(expect))
}

// DeleteManifest implements [store.Registry].
func (s *Shared) DeleteManifest(ctx context.Context, namespace string, expect json.RawMessage) error {
	q := `DELETE FROM manifests WHERE ` + s.sql.ManifestKey + ` = $1 AND manifest = $2`
	return s.changeManifest(ctx, namespace, q, strings.ToLower(namespace), string(expect))
}

// changeManifest commits a statement that affects a row only if the manifest is still the expected one.
func (s *Shared) changeManifest(ctx context.Context, namespace, q string, args ...any) error {
	return s.db.Write(ctx, func(t Tx) error {
		n, err := execCount(t, q, args...)
		if err == nil && n == 0 {
			return rules.ManifestChanged(namespace)
		}
		t.Changed(store.Change{Kind: store.ChangeManifests, ID: store.ProviderID(namespace)})
		return err
	})
}

// Manifests implements [store.Registry].
func (s *Shared) Manifests(ctx context.Context, namespaces ...string) (map[string]json.RawMessage, error) {
	const all = `SELECT namespace, manifest FROM manifests`
	out := map[string]json.RawMessage{}
	collect := func(sc Scan) error {
		var namespace, manifest string
		err := sc(&namespace, &manifest)
		out[namespace] = json.RawMessage(manifest)
		return err
	}
	if len(namespaces) == 0 {
		return out, s.db.Read(ctx, all, nil, collect)
	}
	for _, namespace := range namespaces {
		if err := s.db.Read(ctx, all+` WHERE `+s.sql.ManifestKey+` = $1`, []any{strings.ToLower(namespace)}, collect); err != nil {
			return nil, err
		}
	}
	return out, nil
}
