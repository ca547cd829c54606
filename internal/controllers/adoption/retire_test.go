package adoption

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestOnlyTheControllersOwnSecretsAreOrphans(t *testing.T) {
	ours := map[string]string{managedByLabel: FieldManager}
	for name, c := range map[string]struct {
		secret metav1.ObjectMeta
		want   bool
	}{
		"restored":           {metav1.ObjectMeta{Labels: ours}, true},
		"made by hand":       {metav1.ObjectMeta{}, false},
		"made by Helm":       {metav1.ObjectMeta{Labels: map[string]string{managedByLabel: "Helm"}}, false},
		"with another owner": {metav1.ObjectMeta{Labels: ours, OwnerReferences: []metav1.OwnerReference{{UID: "other"}}}, false},
		"kept":               {metav1.ObjectMeta{Labels: ours, Annotations: map[string]string{"helm.sh/resource-policy": "keep"}}, false},
	} {
		if got := isOrphan(&corev1.Secret{ObjectMeta: c.secret}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
