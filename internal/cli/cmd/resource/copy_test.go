package resource

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
)

func TestACopyWithDifferencesIsRecordedOnlyAsARestoreOfLostData(t *testing.T) {
	database := func(name string, moves ...any) resolve.Resource {
		return resolve.Resource{
			ParsedID: core.MustParseID("/planes/radius/local/resourceGroups/shop/providers/Radius.Data/postgreSqlDatabases/" + name),
			Resource: &arm.Resource{Properties: map[string]any{"status": map[string]any{"abandoned": moves}}},
		}
	}
	for name, c := range map[string]struct {
		moves    []any
		verified bool
		want     core.ID
	}{
		"verified":                     {verified: true, want: database("old").ParsedID},
		"with differences":             {},
		"with differences, and a move": {moves: []any{map[string]any{"name": "a"}}},
		"with differences, and a loss": {moves: []any{map[string]any{"name": "a", "lost": true}}, want: database("new").ParsedID},
	} {
		if got := recordedSource(database("old"), database("new", c.moves...), c.verified); !got.Equal(c.want) {
			t.Errorf("%s: got the source %q, want %q", name, got, c.want)
		}
	}
}
