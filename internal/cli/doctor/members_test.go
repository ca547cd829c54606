//go:build integration && slow

package doctor

import (
	"encoding/json"
	"time"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// testMembers installs the chart as the member east. It writes registrations to the store in order to choose their age.
func testMembers(f fixture) {
	var rows store.Store
	plane := servertest.StartWith(f, func(o *server.Options) { rows = o.Store })
	f.Server = func() (*client.Client, error) { return client.New(plane.URL, client.Options{}), nil }
	register := func(name, etag string, m auth.Member) {
		properties, err := json.Marshal(m)
		f.must(err)
		_, err = rows.Accept(f.Context(), store.Write{Now: time.Now(), Expect: etag,
			Resource: core.Resource{ID: auth.ClusterID(name), Properties: properties, State: core.StateSucceeded}})
		f.must(err)
	}
	f.execute("helm", "-n radial-system install radial ../../../charts/radial --set image.tag=latest,holding.enabled=false,"+
		"cluster=east,server.enabled=false,controller.server.joinToken=token,controller.server.url=https://radial.test", "")
	expect := func(want ...string) Report { return f.expect(append(want, "HoldingMissing", "NoRecipes")...) }
	expect("MemberUnknown")

	now := time.Now()
	register("east", "", auth.Member{LastSeen: new(now.Add(-time.Hour))})
	f.contains(expect("MemberDisconnected"), "error: MemberCluster east", "holding.enabled=true")
	register("east", "*", auth.Member{LastSeen: new(now.Add(time.Hour))})
	f.kubectl("-n radial-system delete rolebinding/radial-controller-member")
	register("pending", "", auth.Member{Issued: now})
	register("expired", "", auth.Member{Issued: now.Add(-2 * auth.JoinTokenLifetime)})
	register("gone", "", auth.Member{LastSeen: new(now.Add(-time.Hour))})
	register("newer", "", auth.Member{LastSeen: new(now.Add(time.Hour)), Version: "99.0.0"})
	f.contains(expect("PermissionsMissing:radial-controller", "MemberNotJoined", "MemberNotJoined", "MemberDisconnected", "VersionSkew"),
		"may not impersonate serviceaccounts", "warning: MemberCluster gone", "join token has expired")
}
