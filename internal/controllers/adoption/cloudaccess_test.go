package adoption

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

func TestUsersReferencesToABucketsKeyAreNotInjected(t *testing.T) {
	for _, c := range []struct {
		variable, entry string
		want            bool
	}{
		{"CONNECTION_STORE_ACCOUNTKEY", v1alpha1.EntrySecretKey, true},
		{"CONNECTION_MY_STORE_ACCOUNTNAME", v1alpha1.EntryAccessKey, true},
		{"CONNECTION_STORE_PASSWORD", v1alpha1.EntrySecretKey, false},
		{"CONNECTION_STORE_ACCOUNTKEY", v1alpha1.EntryAccessKey, false},
		{"CONNECTION_ACCOUNTKEY", v1alpha1.EntrySecretKey, false},
		{"AWS_SECRET_ACCESS_KEY", v1alpha1.EntrySecretKey, false},
	} {
		source := keyOfSecret(v1alpha1.RecipeSubjectName("photos")+v1alpha1.StorageSecretEnding, c.entry)
		variable := corev1.EnvVar{Name: c.variable, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &source}}
		if got := isInjected("web", variable); got != c.want {
			t.Errorf("%s from %s: got injected = %v, want %v", c.variable, c.entry, got, c.want)
		}
	}
}
