//go:build integration && slow

package main

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestRotatedSecretRenewsTheOutputsOfAChart(t *testing.T) {
	cluster := clustertest.Start(t)
	t.Parallel()
	ns := cluster.Namespace(t, "chart")
	secrets := clientset.NewForConfigOrDie(cluster.Config).CoreV1().Secrets(ns)
	login := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "login"}, StringData: map[string]string{"password": "the-first-one"}}
	if _, err := secrets.Create(t.Context(), login, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	chart := chartFolder(t, `{password: "Secret/login:data.password"}`, `{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}`)
	p := launchWithEnv(t, t.TempDir(), withHelm(t), "--kubeconfig", cluster.Kubeconfig)
	environment, id := group+"/providers/Applications.Core/environments/e", group+"/providers/Applications.Core/extenders/db"
	p.must(200, "PUT", group+ucp, `{}`)
	p.must(200, "PUT", environment+ucp, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},
		"drift":{"mode":"off","interval":"10s"},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"helm","templatePath":%q}}}}}`, ns, chart))
	put := p.must(201, "PUT", id+ucp, fmt.Sprintf(`{"properties":{"environment":%q,"recipe":{"name":"default"}}}`, environment))
	p.must(200, "GET", strings.TrimPrefix(put.header.Get("Azure-AsyncOperation"), p.url), "", "Prefer", "wait=60")
	password := func() any { return p.must(200, "POST", id+"/listSecrets"+ucp, "{}").body["password"] }
	if got := password(); got != "the-first-one" {
		t.Fatalf("got the password %v, want that of the Secret", got)
	}
	login.StringData["password"] = "the-second-one"
	if _, err := secrets.Update(t.Context(), login, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	p.until("the new password is delivered", func() bool { return password() == "the-second-one" })
}
