//go:build integration

package auth_test

import (
	"encoding/json"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestSourcesOfIdentityCannotNameEachOthersUsers(t *testing.T) {
	t.Parallel()
	cluster, client := startCluster(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	binding := &rbacv1.ClusterRoleBinding{ObjectMeta: metav1.ObjectMeta{GenerateName: "namesakes-"},
		RoleRef:  rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: "User", Name: "chief"}, {Kind: "User", Name: "own:chief"}, {Kind: "User", Name: "shared:chief"}}}
	_, err := client.RbacV1().ClusterRoleBindings().Create(t.Context(), binding, metav1.CreateOptions{})
	must(err)
	// The cluster accepts no users from its front proxy CA, so that CA can serve as the server's own.
	file := filepath.Join(cluster.Dir, "pki", "front-proxy-ca.crt")
	authority, err := auth.AuthorityFromFile(file)
	must(err)
	proxy, err := auth.ProxyFromFile(file, []string{"own-proxy"})
	must(err)
	own, shared := newIssuer(t, ""), newIssuer(t, "")
	options := auth.AuthenticatorOptions{Authorities: []auth.CertificateAuthority{authority}, Proxies: []auth.Proxy{proxy},
		Issuers: []*auth.Issuer{
			newAuthIssuer(t, auth.IssuerOptions{URL: own.url, Audience: "radial-cli", CA: own.ca(), Prefix: "own:"}),
			newAuthIssuer(t, auth.IssuerOptions{
				URL: shared.url, Audience: "radial-cli", CA: shared.ca(), Prefix: "shared:", SharedWithCluster: true,
			}),
		}}
	f := start(t, client, options)
	certified := func(authority, name string, groups ...string) *caller {
		return f.caller(clientCertificate(t, cluster, authority, name, time.Now().Add(-time.Hour), time.Now().Add(time.Hour), groups...))
	}
	wait.Until(t, "the cluster's role binding takes effect", func() bool {
		return certified("ca", "chief").send("PUT", shop, `{}`).status == 200
	})
	for _, c := range []struct {
		user, group         string
		byCluster, byOthers int
	}{
		{"chief", "staff", 200, 403},
		{"own:chief", "staff", 401, 401},
		{"ann", "own:staff", 401, 401},
		{"shared:chief", "staff", 200, 401},
		{"ann", "system:masters", 200, 401},
		{"system:serviceaccount:a:b", "staff", 403, 401},
	} {
		for authority, want := range map[string]int{"ca": c.byCluster, "front-proxy-ca": c.byOthers} {
			f.check(certified(authority, c.user, c.group).send("GET", shop, ""), want, c.user+" in "+c.group+" by "+authority)
		}
		for proxy, want := range map[string]int{"front-proxy-client": c.byCluster, "own-proxy": c.byOthers} {
			got := certified("front-proxy-ca", proxy).send("GET", shop, "", "X-Remote-User", c.user, "X-Remote-Group", c.group)
			f.check(got, want, c.user+" in "+c.group+" by "+proxy)
		}
	}
	chief := map[string]any{"sub": "chief"}
	f.bearer(shared.token(t, shared.key, chief)).want(200, "GET", shop, "")
	f.bearer(own.token(t, own.key, chief)).want(403, "GET", shop, "")

	// A deployment stores its caller's identity and authorizes it later.
	authenticator, err := auth.NewAuthenticator(options)
	must(err)
	r := httptest.NewRequest("GET", "/", nil)
	r.Header.Set("Authorization", "Bearer "+own.token(t, own.key, chief))
	identity, err := authenticator.Authenticate(r)
	must(err)
	raw, err := json.Marshal(identity)
	must(err)
	var stored auth.Identity
	must(json.Unmarshal(raw, &stored))
	review, err := auth.ClusterReview(client, 0)
	must(err)
	if root, err := review(t.Context(), stored); root || err != nil {
		t.Errorf("root review of the stored identity = %t, %v, want false, nil", root, err)
	}
}
