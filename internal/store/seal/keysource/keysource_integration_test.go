//go:build integration

package keysource

import (
	"crypto/rand"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestMain(m *testing.M) { clustertest.Engine.Main(m) }

func TestKeyInSecretCanBeRotated(t *testing.T) {
	cluster := clustertest.Start(t)
	client, err := kubernetes.NewForConfig(cluster.Config)
	if err != nil {
		t.Fatal(err)
	}
	ctx := t.Context()
	ns, err := client.CoreV1().Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "keys-"}},
		metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	line := func() string {
		t.Helper()
		k, err := seal.NewKey(rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		return k
	}
	one, two := line(), line()
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "radial-key"}, StringData: map[string]string{"key": one}}
	if _, err := client.CoreV1().Secrets(ns.Name).Create(ctx, secret, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	o := Options{Cluster: func() (*rest.Config, error) { return cluster.Config, nil }}
	uri := "secret://" + ns.Name + "/radial-key/key"
	kek, err := Open(ctx, uri, nil, o)
	if err != nil {
		t.Fatal(err)
	}
	db := openStore(t)
	s, k := newRotator(t, db, kek)
	value, err := s.Seal(id, "p", "canary")
	if err != nil {
		t.Fatal(err)
	}
	before := wrappedKeyset(t, db)
	secret.StringData["key"] = two + one
	if _, err := client.CoreV1().Secrets(ns.Name).Update(ctx, secret, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := k.Rewrap(ctx); err != nil || wrappedKeyset(t, db) == before {
		t.Errorf("not wrapped with the Secret's new key: %v", err)
	}
	secret.StringData["key"] = two
	if _, err := client.CoreV1().Secrets(ns.Name).Update(ctx, secret, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	if kek, err = Open(ctx, uri, nil, o); err != nil {
		t.Fatal(err)
	}
	reopened, _ := newRotator(t, db, kek)
	if got, err := reopened.Open(id, "p", value); err != nil || got != "canary" {
		t.Errorf("Open with only the new key = %v, %v; want canary", got, err)
	}
	for uri, want := range map[string]string{
		"secret://" + ns.Name + "/radial-key/other": `has no value "other"`,
		"secret://" + ns.Name + "/none/key":         "not found",
	} {
		if _, err := Open(ctx, uri, nil, o); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), two[:30]) {
			t.Errorf("Open(%s) = %v, want an error that names the problem and omits the key", uri, err)
		}
	}
}
