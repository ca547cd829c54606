//go:build integration

package arm_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

func TestNewGUIDReplacesOnlyValuesThatAreRecordedOrGivenUp(t *testing.T) {
	b := newFixture(t)
	header := strings.Replace(templateHeader, `"size":`, `"guid":{"type":"secureString","defaultValue":"[newGuid()]"},"size":`, 1)
	b.writeTemplate([]byte(header + `"resources":{"login":{"import":"k","type":"core/Secret@v1","properties":{
		"metadata":{"name":"login","annotations":{"radapp.io/keep":"kept"}},
		"stringData":{"kept":"[parameters('guid')]","plain":"[parameters('guid')]","short":"[uniqueString(parameters('guid'))]"}}}}}`))
	secrets := b.client.CoreV1().Secrets(b.namespace)
	run := func(wantError string) *corev1.Secret {
		t.Helper()
		r := b.request("Test.X/things", nil)
		r.HashKey = []byte("key")
		_, err := b.engine.Execute(t.Context(), r)
		if (err == nil) != (wantError == "") || (err != nil && !strings.Contains(err.Error(), wantError)) {
			t.Fatalf("got %v, want the error %q", err, wantError)
		}
		secret, err := secrets.Get(t.Context(), "login", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return secret
	}
	run("")
	older := slices.Clone(b.inventory)
	before := run("")

	for _, b.inventory = range [][]core.Output{older, nil} {
		for range 2 {
			if after := run("secret login radapp.io/replace=plain,short`"); after.ResourceVersion != before.ResourceVersion {
				t.Fatal("the refused run has written the Secret")
			}
		}
	}

	before.Annotations[kubernetes.ReplaceKey] = "plain,short"
	if _, err := secrets.Update(t.Context(), before, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	if after := run(""); !slices.Equal(after.Data["kept"], before.Data["kept"]) || slices.Equal(after.Data["plain"], before.Data["plain"]) {
		t.Errorf("got %q after %q, want new values only in the keys that were given up", after.Data, before.Data)
	}
}
