package recipe

import (
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestSelectValuesRenamesKeysAndRefusesUnusableSecrets(t *testing.T) {
	s := &corev1.Secret{Data: map[string][]byte{"pw": []byte("a"), "blob": {0xff}}}
	if got, _ := selectValues(s, map[string]string{"password": "pw"}); !maps.Equal(got, map[string]any{"password": "a"}) {
		t.Errorf("values = %v, want only password", got)
	}
	for want, c := range map[string]struct {
		secret *corev1.Secret
		keys   map[string]string
	}{
		"binary": {s, nil}, "no key": {s, map[string]string{"a": "b"}}, "empty": {&corev1.Secret{}, nil},
		"credential": {&corev1.Secret{Type: corev1.SecretTypeServiceAccountToken, Data: s.Data}, map[string]string{"a": "pw"}},
	} {
		if values, problem := selectValues(c.secret, c.keys); values != nil || !strings.Contains(problem, want) {
			t.Errorf("got %v and %q, want a problem with %q", values, problem, want)
		}
	}
}
