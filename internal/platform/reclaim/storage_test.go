package reclaim

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// kept returns a recoverable volume with a source, whose purge was due on a day of a month in which its deadline is the first.
func kept(t *testing.T, name, source, dueDay string) Volume {
	t.Helper()
	u := &unstructured.Unstructured{}
	err := yaml.Unmarshal([]byte(`
metadata:
  name: `+name+`
  labels: {radapp.io/recovery-record: a}
  annotations:
    radapp.io/recovery-claim: c
    radapp.io/recovery-policy: Delete
    radapp.io/recovery-deadline: "2026-01-01T00:00:00Z"
    radapp.io/recovery-due: "2026-01-`+dueDay+`T00:00:00Z"
spec: {persistentVolumeReclaimPolicy: Retain, claimRef: {uid: c}, `+source+`}
status: {phase: Released}`), &u.Object)
	if err != nil {
		t.Fatal(err)
	}
	return Of(u)
}

func TestAVolumeSharesTheStorageThatItsDeletionRemoves(t *testing.T) {
	csi := func(handle, folder string) string {
		return "csi: {driver: d, volumeHandle: " + handle + ", volumeAttributes: {server: s, share: /x, subDir: '" + folder + "'}}"
	}
	for name, c := range map[string]struct {
		own, other string
		shared     bool
	}{
		"the same folder":         {"hostPath: {path: /a/b}", "local: {path: /a//b/}", true},
		"a folder inside":         {"local: {path: /a}", "local: {path: /a/b}", true},
		"a longer name":           {"local: {path: /a/db-1}", "local: {path: /a/db-10}", false},
		"the root of a share":     {"nfs: {server: s, path: /x/db}", "nfs: {server: s, path: /x}", false},
		"another server":          {"nfs: {server: s, path: /x}", "nfs: {server: t, path: /x}", false},
		"two handles of a folder": {csi("a", "db"), csi("b", "db"), true},
		"a folder mounted by NFS": {csi("a", "db"), "nfs: {server: s, path: /x/db}", true},
		"the same disk":           {csi("a", ""), csi("a", ""), true},
		"two disks":               {csi("a", ""), csi("b", ""), false},
		"unknown sources":         {"fc: {lun: 1}", "fc: {lun: 2}", false},
	} {
		v := kept(t, "own", c.own, "02")
		if got := v.SharedWith([]Volume{v, kept(t, "other", c.other, "02")}); (got != "") != c.shared {
			t.Errorf("%s: got %q, want it shared: %t", name, got, c.shared)
		}
	}
}

func TestOnlyAVolumeThatGoesTooGivesUpItsStorage(t *testing.T) {
	const source = "local: {path: /a}"
	for name, c := range map[string]struct {
		dueDay string
		edit   func(*Volume)
		want   string
	}{
		"due":                   {"01", func(*Volume) {}, ""},
		"with another deadline": {"02", func(*Volume) {}, "other"},
		"being deleted":         {"02", func(v *Volume) { v.Reclaimed = true }, ""},
		"being undeleted":       {"01", func(v *Volume) { v.Marks.Hold = "operation" }, "other"},
		"bound again":           {"01", func(v *Volume) { v.Bound, v.Released = true, false }, "other"},
		"kept for good":         {"01", func(v *Volume) { v.Marks.Policy = retain }, "other"},
	} {
		other := kept(t, "other", source, c.dueDay)
		c.edit(&other)
		if got := kept(t, "own", source, "01").SharedWith([]Volume{other}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
