package arm

import (
	"encoding/base64"
	"slices"
	"testing"

	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestSourcesAreTheKeysThatOthersDecideAndTheResultHas(t *testing.T) {
	secret := func(keep, password, other string) map[string]any {
		encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
		return map[string]any{
			"metadata": map[string]any{"name": "login", "annotations": map[string]any{"radapp.io/keep": keep}},
			"data":     map[string]any{"password": encode(password), "other": encode(other)},
		}
	}
	result, key := recipe.Result{Secrets: map[string]any{"url": "redis://:a%20b@db"}}, []byte("key")

	for _, c := range []struct {
		keep               string
		existing, followed bool
	}{{"", true, true}, {"other, password", false, true}, {"other", false, false}, {"", false, false}} {
		log := &secretLog{seen: map[string]deploy.Secret{}}
		log.note(deploy.Secret{Object: secret(c.keep, "a b", "unused"), Existing: c.existing})
		sources := log.sourcesOf(result, key)
		if (len(sources) == 1) != c.followed {
			t.Errorf("%+v: got the sources %+v", c, sources)
		}

		for _, s := range sources {
			differs := func(password, other string) bool { return s.VersionOf(secret("", password, other), key) != s.Version }
			if !slices.Equal(s.Keys, []string{"password"}) || !differs("new", "unused") || differs("a b", "new") || differs("", "unused") {
				t.Errorf("%+v: want only a new password to change the version of %+v", c, s)
			}
		}
	}
}

func TestTheOriginalOfADeclaredCopyIsASource(t *testing.T) {
	type fields = map[string]any
	log := &secretLog{seen: map[string]deploy.Secret{}}
	for _, name := range []string{"keys", "other"} {
		data := fields{"key": "YQo=", "region": "", "unused": "Yg=="}
		log.note(deploy.Secret{Existing: true, Object: fields{"metadata": fields{"name": name}, "data": data}})
	}
	log.note(deploy.Secret{Object: fields{
		"metadata": fields{"name": "copy", "annotations": fields{copyKey: "keys"}}, "data": fields{"key": "YQ==", "region": "Yg=="},
	}})

	got := log.sourcesOf(recipe.Result{}, nil)
	if len(got) != 1 || got[0].Name != "keys" || !slices.Equal(got[0].Keys, []string{"key"}) || !got[0].OnlyCopied {
		t.Errorf("got the sources %+v, want only the copied key", got)
	}
}
