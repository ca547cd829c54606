package provision

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestConnectionCarriesSecretsOnlyToAllowedNamespaces(t *testing.T) {
	environment := core.GroupID("default").Resource("Applications.Core/environments", "default")
	owned := func(cluster, namespace, allowed string) core.Resource {
		return core.Resource{Environment: environment, Owner: core.Owner{Cluster: cluster, Namespace: namespace},
			Tags: map[string]string{core.TagAllowedNamespaces: allowed}}
	}
	for name, c := range map[string]struct {
		source core.Resource
		want   bool
	}{
		"same namespace":               {owned("local", "team", ""), true},
		"other namespace, not allowed": {owned("local", "bank", "ops"), false},
		"other namespace, allowed":     {owned("local", "bank", "ops,team"), true},
		"same name in another cluster": {owned("east", "team", "*"), false},
	} {
		if got := canReadSecrets(owned("local", "team", ""), c.source); got != c.want {
			t.Errorf("%s: canReadSecrets() = %v, want %v", name, got, c.want)
		}
	}
}
