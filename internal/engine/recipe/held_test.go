package recipe

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestHoldWithoutARecordGetsOnlyInheritedConnectionSecrets(t *testing.T) {
	const plain, asking = `"source":"a"`, `"source":"a","connectionSecrets":true`
	for name, c := range map[string]struct {
		held, newest, record string
		want                 bool
	}{
		"no version asks":                  {plain, plain, `{}`, false},
		"the held version asks":            {asking, plain, `{}`, true},
		"only the unapproved version asks": {plain, asking, `{"a.b/c/default":"a"}`, false},
		"the setting is inherited":         {plain, plain, `{"a.b/c/default":"a"}`, true},
		"another source has inherited it":  {plain, `"source":"b"`, `{"a.b/c/default":"b"}`, false},
		"the pack is older than records":   {plain, plain, `null`, true},
	} {
		pack := core.Resource{
			ID:         core.GroupID("g").Resource("Radius.Core/recipePacks", "p"),
			Properties: []byte(`{"recipes":{"A.B/c":{` + c.newest + `}}}`),
			Status:     []byte(`{"connectionSecrets":` + c.record + `}`),
		}
		environment := core.Resource{
			ID:         core.GroupID("g").Resource("Radius.Core/environments", "e"),
			Properties: []byte(`{"recipePacks":["p"]}`),
			Status:     []byte(`{"heldPacks":[{"id":"` + pack.ID.String() + `","properties":{"recipes":{"A.B/c":{` + c.held + `}}}}]}`),
		}

		env, err := ReadEnvironment(t.Context(), environment, func(context.Context, core.ID) (core.Resource, error) { return pack, nil })
		if got := env.Recipes["A.B/c"][DefaultName]; err != nil || got.Path != "a" || got.ConnectionSecrets != c.want {
			t.Errorf("%s: got %q with secrets: %t, and the error %v; want a with secrets: %t", name, got.Path, got.ConnectionSecrets, err, c.want)
		}
	}
}
