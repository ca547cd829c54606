package doctor

import (
	"strconv"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestFailedHookIsOutdatedOnceItsReleaseHasMovedOn(t *testing.T) {
	// A revision is written as RELEASE:STATUS:SECOND, and the hook is created in second 5.
	for name, c := range map[string]struct {
		revisions, label, manager string
		want                      bool
	}{
		"the upgrade has just failed":       {"shop:deployed:0 shop:failed:4", "", "helm", false},
		"Helm still waits":                  {"shop:deployed:0 shop:pending-upgrade:5", "", "helm", false},
		"a rollback":                        {"shop:superseded:0 shop:failed:4 shop:deployed:9", "", "helm", true},
		"a rollback in the same second":     {"shop:superseded:0 shop:failed:5 shop:deployed:5", "", "helm", true},
		"a rollback that has timed out":     {"shop:deployed:0 shop:superseded:4 shop:failed:9", "", "helm", true},
		"an uninstall":                      {"", "", "helm", true},
		"an uninstall that the hook stops":  {"shop:uninstalling:0", "", "helm", false},
		"a release that is stored far away": {"", "", "helm-controller", false},
		"another release has moved on":      {"shop:failed:4 blog:deployed:9", "", "helm", false},
		"another release has failed":        {"blog:failed:1 shop:failed:4 shop:deployed:9", "shop", "helm", true},
	} {
		var revisions []metav1.PartialObjectMetadata
		for i, text := range strings.Fields(c.revisions) {
			parts := strings.Split(text, ":")
			second, _ := strconv.ParseInt(parts[2], 10, 64)
			revisions = append(revisions, metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{
				Labels:            map[string]string{"name": parts[0], "status": parts[1], "version": strconv.Itoa(i + 1)},
				CreationTimestamp: metav1.NewTime(time.Unix(second, 0)),
			}})
		}
		hook := &metav1.ObjectMeta{
			CreationTimestamp: metav1.NewTime(time.Unix(5, 0)), Labels: map[string]string{"app.kubernetes.io/instance": c.label},
			ManagedFields: []metav1.ManagedFieldsEntry{{Manager: c.manager}},
		}
		if got := hookIsOutdated(hook, revisions); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
