package recipe

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestLastManagerIsTheNewestThatChangedTheObjectItself(t *testing.T) {
	entry := func(manager, subresource string, second int64) metav1.ManagedFieldsEntry {
		return metav1.ManagedFieldsEntry{Manager: manager, Subresource: subresource, Time: &metav1.Time{Time: time.Unix(second, 0)}}
	}
	for want, entries := range map[string][]metav1.ManagedFieldsEntry{
		"":                 {{Manager: "without a time"}},
		"kubectl-set":      {entry("kubectl-set", "", 2), entry("helm", "", 1)},
		"helm":             {entry("helm", "", 1), entry(fieldManager, "", 2), entry("keda", "scale", 3), entry("kubelet", "status", 4)},
		"argocd or keel-1": {entry("keel-1", "", 2), entry("helm", "", 1), entry("argocd", "", 2), entry("argocd", "", 2)},
	} {
		if got := lastManager(entries); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
