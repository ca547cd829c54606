package outside

import (
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestDataIsSharedOnlyWithWhatHasItsIdentity(t *testing.T) {
	server, database := recipe.DataObject{Identity: "arn", Global: true}, recipe.DataObject{Identity: "app"}
	type objects = []recipe.DataObject
	for name, c := range map[string]struct {
		own, others objects
		want        bool
	}{
		"the same server":                 {objects{server, database}, objects{server}, true},
		"a namesake on another server":    {objects{server, database}, objects{{Identity: "other", Global: true}, database}, false},
		"a namesake, and no better id":    {objects{database}, objects{database}, true},
		"objects that nothing identifies": {objects{{}}, objects{{}}, false},
	} {
		if got := sharesWith((&record.Outside{Objects: c.own}), c.others); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestAnExpiryStopsInDoubtAndAPurgeOnlyForTheSameData(t *testing.T) {
	address := abandonment.AddressIn("rds", map[string]any{"url": "postgres://app:x@DB.cloud.test:5432/shop", "database": "shop"})
	d := &record.Outside{Objects: []recipe.DataObject{{}}, Address: address}
	for _, c := range []struct {
		recipe, values string
		expiry, purge  bool
	}{
		{"", "Server=db.cloud.test;Database=shop", true, true},
		{"rds", "map[database:shop host:db.cloud.test]", true, true},
		{"", "map[host:db.cloud.test]", true, false},
		{"rds", "map[database:blog host:db.cloud.test]", false, false},
		{"", "map[database:shop host:other-db.cloud.test]", false, false},
	} {
		if expiry, purge := isReachedBy(d, c.recipe, c.values, true), isReachedBy(d, c.recipe, c.values, false); expiry != c.expiry ||
			purge != c.purge {
			t.Errorf("%+v: got %t and %t", c, expiry, purge)
		}
	}
}
