//go:build integration

package auth_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"path/filepath"
	"strings"
	"testing"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/auth/aggregation"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// signAgain changes the claims of a token and signs it with the test cluster's key.
func signAgain(t *testing.T, c *clustertest.Cluster, token string, change func(map[string]any)) string {
	t.Helper()
	parts := strings.Split(token, ".")
	raw, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		t.Fatal(err)
	}
	claims := map[string]any{}
	if err := json.Unmarshal(raw, &claims); err != nil {
		t.Fatal(err)
	}
	change(claims)
	if raw, err = json.Marshal(claims); err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(readFile(t, filepath.Join(c.Dir, "pki", "service-account.key")))
	var key any
	if key, err = x509.ParsePKCS8PrivateKey(block.Bytes); err != nil {
		if key, err = x509.ParsePKCS1PrivateKey(block.Bytes); err != nil {
			if key, err = x509.ParseECPrivateKey(block.Bytes); err != nil {
				t.Fatal(err)
			}
		}
	}
	input := parts[0] + "." + base64.RawURLEncoding.EncodeToString(raw)
	sum := sha256.Sum256([]byte(input))
	var sig []byte
	switch key := key.(type) {
	case *rsa.PrivateKey:
		sig, err = rsa.SignPKCS1v15(rand.Reader, key, crypto.SHA256, sum[:])
	case *ecdsa.PrivateKey:
		r, s, e := ecdsa.Sign(rand.Reader, key, sum[:])
		err = e
		sig = append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)
	}
	if err != nil {
		t.Fatal(err)
	}
	return input + "." + base64.RawURLEncoding.EncodeToString(sig)
}

// A token that the cluster rejects gets a 401 that says what to do and never quotes the token.
func TestClusterReviewsBearerTokens(t *testing.T) {
	t.Parallel()
	cluster, client := startCluster(t)
	ns := cluster.Namespace(t, "auth")
	f := start(t, client, auth.AuthenticatorOptions{TokenTTL: 20 * time.Millisecond})
	root := f.admin(cluster.Config)
	root.want(200, "PUT", shop, `{}`)
	good := createAccount(t, client, ns, "reader", "radial")

	none := f.caller()
	a := none.want(401, "GET", shop, "", "radial login")
	if a.header.Get("WWW-Authenticate") == "" || a.header.Get("x-ms-request-id") == "" {
		t.Errorf("got headers %v, want WWW-Authenticate and x-ms-request-id", a.header)
	}
	none.want(200, "GET", "/healthz", "")

	identity := "serviceAccount:" + ns + "/reader"
	f.bearer(good).want(403, "GET", shop, "", identity, "role Reader", "scope "+shop)
	root.assignRole(shop, "reader", identity, "Reader")
	f.bearer(good).want(200, "GET", shop, "")
	f.bearer(good).want(403, "PUT", shop, `{}`, "role Contributor", "scope "+shop)
	f.bearer(good).want(403, "GET", bank, "", "role Reader", "scope "+bank)

	t.Run("wrong audience", func(t *testing.T) {
		f.bearer(createToken(t, client, ns, "reader", "https://elsewhere.example")).want(401, "GET", shop, "",
			"elsewhere.example", "audience radial")
		f.bearer(createToken(t, client, ns, "reader")).want(401, "GET", shop, "", "audience radial") // the API server's audience
	})
	t.Run("expired", func(t *testing.T) {
		same := signAgain(t, cluster, good, func(map[string]any) {})
		f.bearer(same).want(200, "GET", shop, "") // Signing again works, so the next token fails only because it has expired.
		old := signAgain(t, cluster, good, func(c map[string]any) {
			now := time.Now().Unix()
			c["iat"], c["nbf"], c["exp"] = now-7200, now-7200, now-60
		})
		f.bearer(old).want(401, "GET", shop, "", "expired at", "radial login")
	})
	t.Run("forged", func(t *testing.T) {
		forged := good[:len(good)-6] + "AAAAAA"
		a := f.bearer(forged).want(401, "GET", shop, "", "not accepted")
		if strings.Contains(a.raw, forged[:40]) {
			t.Error("the response quotes the token")
		}
		f.bearer("x.y.z").want(401, "GET", shop, "", "not accepted")
		f.bearer("garbage").want(401, "GET", shop, "", "not accepted")
	})
	t.Run("deleted account", func(t *testing.T) {
		gone := createAccount(t, client, ns, "gone", "radial")
		root.assignRole(shop, "gone", "serviceAccount:"+ns+"/gone", "Reader")
		f.bearer(gone).want(200, "GET", shop, "")
		stream := f.bearer(gone).open("/watch/changes")
		if err := client.CoreV1().ServiceAccounts(ns).Delete(t.Context(), "gone", metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		wait.Until(t, "the token of a deleted account is refused", func() bool { return f.bearer(gone).send("GET", shop, "").status == 401 })
		f.check(f.bearer(gone).send("GET", shop, ""), 401, "deleted", "deleted")
		if _, err := io.Copy(io.Discard, stream); err != nil {
			t.Errorf("the server did not end the stream of the deleted account: %v", err)
		}
	})
	t.Run("role revoked", func(t *testing.T) {
		root.want(200, "DELETE", shop+roles+"reader", "")
		f.bearer(good).want(403, "GET", shop, "", "role Reader") // It takes effect immediately.
	})
	if logged := f.log.String(); strings.Contains(logged, good[:60]) {
		t.Error("a token is in the log")
	}
	for _, r := range f.audit.all() {
		if raw, _ := json.Marshal(r); strings.Contains(string(raw), good[:60]) {
			t.Error("a token is in the audit log")
		}
	}
}

func TestOnlyTheAdministerVerbGrantsRoot(t *testing.T) {
	t.Parallel()
	cluster, client := startCluster(t)
	ns := cluster.Namespace(t, "auth")
	f := start(t, client, auth.AuthenticatorOptions{})
	robot := f.bearer(createAccount(t, client, ns, "boss", "radial"))
	robot.want(403, "PUT", shop, `{}`, "role Contributor")
	robot.want(403, "GET", "/debug/pprof/", "", "only root")

	bind := func(name string, verbs ...string) {
		t.Helper()
		name += "-" + ns
		_, err := client.RbacV1().ClusterRoles().Create(t.Context(), &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: name},
			Rules: []rbacv1.PolicyRule{{APIGroups: []string{auth.RootGroup}, Resources: []string{auth.RootResource}, Verbs: verbs}}},
			metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		_, err = client.RbacV1().ClusterRoleBindings().Create(t.Context(), &rbacv1.ClusterRoleBinding{ObjectMeta: metav1.ObjectMeta{Name: name},
			RoleRef:  rbacv1.RoleRef{APIGroup: "rbac.authorization.k8s.io", Kind: "ClusterRole", Name: name},
			Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: ns, Name: "boss"}}}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
	}
	// The verbs that a client needs to pass the aggregation layer do not make it root.
	bind("usual", "get", "list", "create", "update", "delete")
	usual := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{User: "system:serviceaccount:" + ns + ":boss",
		ResourceAttributes: &authorizationv1.ResourceAttributes{Group: auth.RootGroup, Resource: auth.RootResource, Verb: "create"}}}
	wait.For(t, "the binding takes effect", func() error {
		review, err := client.AuthorizationV1().SubjectAccessReviews().Create(t.Context(), usual, metav1.CreateOptions{})
		return wait.Unless(err == nil && review.Status.Allowed, "not allowed (%v)", err)
	})
	robot.want(403, "PUT", shop, `{}`)
	bind("root", auth.RootVerb)
	wait.For(t, "the binding makes the account root", func() error {
		a := robot.send("PUT", shop, `{}`)
		return wait.Unless(a.status == 200, "%d %s", a.status, a.raw)
	})
	robot.assignRole(plane, "self", "serviceAccount:"+ns+"/boss", "Reader")
	robot.want(404, "GET", "/debug/pprof/", "")
	var last string
	for _, r := range f.audit.all() {
		if r.Allowed {
			last = r.Reason
		}
	}
	if last != "root of the control plane" {
		t.Errorf("got the audited reason %q, want the one for root", last)
	}
}

// clientCertificate issues a client certificate from one of the test cluster's CAs.
func clientCertificate(t *testing.T, c *clustertest.Cluster, authority, name string, from, to time.Time, groups ...string) tls.Certificate {
	t.Helper()
	ca := keyPair(t, readFile(t, filepath.Join(c.Dir, "pki", authority+".crt")), readFile(t, filepath.Join(c.Dir, "pki", authority+".key")))
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name, Organization: groups},
		NotBefore: from, NotAfter: to, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	der, err := x509.CreateCertificate(rand.Reader, template, ca.Leaf, private.Public(), ca.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return keyPair(t, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw}))
}

func TestOnlyVerifiedCertificatesAndProxiesAuthenticate(t *testing.T) {
	t.Parallel()
	cluster, client := startCluster(t)
	f := start(t, client, auth.AuthenticatorOptions{})
	root := f.admin(cluster.Config)
	root.want(200, "PUT", shop, `{}`)
	root.assignRole(shop, "alice", "user:alice", "Reader")
	root.assignRole(shop, "team", "group:team", "Contributor")
	now := time.Now()
	signedBy := func(authority, name string, groups ...string) *caller {
		return f.caller(clientCertificate(t, cluster, authority, name, now.Add(-time.Hour), now.Add(time.Hour), groups...))
	}
	signedBy("ca", "alice").want(200, "GET", shop, "")
	signedBy("ca", "alice").want(403, "PUT", shop, `{}`)
	signedBy("ca", "bob", "team").want(200, "PUT", shop, `{}`)
	f.caller(clientCertificate(t, cluster, "ca", "alice", now.Add(-2*time.Hour), now.Add(-time.Hour))).want(401, "GET",
		shop, "", "certificate", "expired")

	withIdentity := func(c *caller, user string, groups ...string) *caller {
		c.header.Set("X-Remote-User", user)
		for _, g := range groups {
			c.header.Add("X-Remote-Group", g)
		}
		return c
	}
	proxy := keyPair(t, readFile(t, filepath.Join(cluster.Dir, "pki", "front-proxy-client.crt")),
		readFile(t, filepath.Join(cluster.Dir, "pki", "front-proxy-client.key")))
	withIdentity(f.caller(proxy), "alice").want(200, "GET", shop, "")
	withIdentity(f.caller(proxy), "carol", "team").want(200, "PUT", shop, `{}`)
	withIdentity(f.caller(proxy), "carol").want(403, "GET", shop, "", "user:carol")
	withIdentity(f.caller(proxy), "root", "system:masters").want(200, "PUT", bank, `{}`)
	f.caller(proxy).want(401, "GET", shop, "") // The proxy has no identity of its own.

	// Under the aggregated prefix, long polls are shortened and streams are rejected.
	const prefix = "/apis/api.ucp.dev/v1alpha3"
	proxied := withIdentity(f.caller(proxy), "root", "system:masters")
	proxied.want(200, "PUT", prefix+shop+env+"e", envBody)
	created := proxied.want(201, "PUT", prefix+shop+secretStores+"s",
		strings.Replace(secret, `"type"`, `"environment":"`+shop+env+`e","type"`, 1))
	status := strings.TrimPrefix(created.header.Get("Azure-AsyncOperation"), f.url)
	if !strings.HasPrefix(status, prefix) {
		t.Errorf("got operation URL %s, want the aggregated prefix", status)
	}
	if a := proxied.send("GET", status, "", "Prefer", "wait=60"); a.status != 200 || a.header.Get("Preference-Applied") != "wait=5" {
		t.Errorf("long poll through the proxy: got %d, %v, want 200 and wait=5", a.status, a.header)
	}
	if a := root.send("GET", status, "", "Prefer", "wait=60"); a.status != 200 || a.header.Get("Preference-Applied") != "wait=60" {
		t.Errorf("direct long poll: got %d, %v, want 200 and wait=60", a.status, a.header)
	}
	proxied.want(400, "GET", prefix+"/watch/changes", "", "Service of radial-server")

	// Identity headers from any other client are ignored.
	withIdentity(f.caller(), "alice").want(401, "GET", shop, "")
	withIdentity(signedBy("ca", "mallory"), "alice").want(403, "GET", shop, "", "user:mallory")
	withIdentity(signedBy("front-proxy-ca", "another-name"), "alice").want(401, "GET", shop, "", "certificate")
	withIdentity(signedBy("ca", "front-proxy-client"), "alice").want(403, "GET", shop, "", "user:front-proxy-client")
}

func TestAggregationLayerForwardsRequestsAsTheCaller(t *testing.T) {
	t.Parallel()
	cluster, client := startCluster(t)
	ns := cluster.Namespace(t, "aggregated")
	f := startWithNames(t, []string{"127.0.0.1", "radial-server." + ns + ".svc"}, client, auth.AuthenticatorOptions{})
	// The API server reaches this process through an ExternalName Service.
	_, err := client.CoreV1().Services(ns).Create(t.Context(), &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "radial-server"},
		Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeExternalName, ExternalName: "localhost"}}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	dyn, err := dynamic.NewForConfig(cluster.Config)
	if err != nil {
		t.Fatal(err)
	}
	if err := aggregation.Register(t.Context(), dyn, aggregation.Service{Namespace: ns, Name: "radial-server", Port: int64(f.port)},
		f.certs.Bundle()); err != nil {
		t.Fatal(err)
	}
	if err := aggregation.Register(t.Context(), dyn, aggregation.Service{Namespace: ns, Name: "another", Port: 1}, nil); err == nil ||
		!strings.Contains(err.Error(), "points to the Service") {
		t.Errorf("registering another Service: got %v, want an error that names the current one", err)
	}
	admin := aggregatedClient(t, cluster.Config)
	wait.For(t, "the aggregated API is served", func() error {
		status, body := admin("GET", "/planes"+version, "")
		if status == 200 {
			return nil
		}
		state, err := dyn.Resource(schema.GroupVersionResource{Group: "apiregistration.k8s.io", Version: "v1", Resource: "apiservices"}).
			Get(t.Context(), aggregation.Name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		return fmt.Errorf("%d %s\n%v", status, body, state.Object["status"])
	})
	if status, body := admin("PUT", "/planes/radius/local/resourceGroups/shop"+version, `{}`); status != 200 {
		t.Fatalf("PUT through the API server: got %d %s, want 200", status, body)
	}
	if status, body := admin("GET", "", ""); status != 200 || !strings.Contains(body, "APIResourceList") {
		t.Errorf("discovery: got %d %s, want 200 and an APIResourceList", status, body)
	}
	if status, body := admin("GET", "/watch/changes", ""); status != 400 || !strings.Contains(body, "Service of radial-server") {
		t.Errorf("stream through the API server: got %d %s, want 400 with advice", status, body)
	}
	// The identity is the caller's, not the proxy's.
	limited := rest.AnonymousClientConfig(cluster.Config)
	limited.BearerToken = createAccount(t, client, ns, "limited")
	_, err = client.RbacV1().ClusterRoleBindings().Create(t.Context(),
		&rbacv1.ClusterRoleBinding{ObjectMeta: metav1.ObjectMeta{Name: "through-" + ns},
			RoleRef:  rbacv1.RoleRef{APIGroup: "rbac.authorization.k8s.io", Kind: "ClusterRole", Name: "view-ucp-" + ns},
			Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: ns, Name: "limited"}}}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.RbacV1().ClusterRoles().Create(t.Context(), &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: "view-ucp-" + ns},
		Rules: []rbacv1.PolicyRule{{APIGroups: []string{"api.ucp.dev"}, Resources: []string{"*"}, Verbs: []string{"get", "list"}}}},
		metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	robot := aggregatedClient(t, limited)
	wait.For(t, "a 403 that names the ServiceAccount", func() error {
		status, body := robot("GET", "/planes/radius/local/resourceGroups/shop"+version, "")
		return wait.Unless(status == 403 && strings.Contains(body, "serviceAccount:"+ns+"/limited has no role"), "%d %s", status, body)
	})
}

// aggregatedClient returns a function that sends requests through the API server's aggregation layer.
func aggregatedClient(t *testing.T, config *rest.Config) func(method, path, body string) (int, string) {
	t.Helper()
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		t.Fatal(err)
	}
	return func(method, path, body string) (int, string) {
		t.Helper()
		var status int
		r := client.Discovery().RESTClient().Verb(method).RequestURI("/apis/api.ucp.dev/v1alpha3" + path)
		if body != "" {
			r = r.Body([]byte(body)).SetHeader("Content-Type", "application/json")
		}
		result := r.Do(t.Context())
		result.StatusCode(&status)
		raw, err := result.Raw()
		if err != nil && status == 0 {
			return 0, err.Error()
		}
		return status, string(raw) + fmt.Sprint(err)
	}
}
