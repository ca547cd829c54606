package dataloss

import "testing"

func TestOnlyEnablingOrTighteningIsANewEviction(t *testing.T) {
	type object = map[string]any
	set := func(words string) object {
		container := object{"env": []any{object{"name": "ROLLOUT_SETTINGS", "value": words}}}
		return object{"spec": object{"template": object{"spec": object{"containers": []any{object{"name": "sidecar"}, container}}}}}
	}

	const all, expiring = " maxmemory-policy=allkeys-lru", " maxmemory-policy=volatile-ttl"
	for _, c := range []struct {
		before, after string
		want          bool
	}{
		{"", "maxmemory=9", false},
		{"", "maxmemory=9" + expiring, true},
		{"maxmemory=9", "maxmemory=10" + all, true},
		{"maxmemory=9" + expiring, "maxmemory=10" + all, true},
		{"maxmemory=10" + all, "maxmemory=9" + all, true},
		{"maxmemory=9" + all, "maxmemory=10" + all, false},
		{"maxmemory=9" + all, "maxmemory=9" + expiring, false},
		{"maxmemory=9" + all, "maxmemory=8 maxmemory-policy=noeviction", false},
	} {
		if got := EvictionOf(set(c.after)).Exceeds(EvictionOf(set(c.before))); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
