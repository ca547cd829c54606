package show

import (
	"testing"

	"github.com/radial-project/radial/internal/cli/pods"
)

func TestTheUseOfADiskIsThatOfItsFileSystem(t *testing.T) {
	const header = "Filesystem 1024-blocks Used Available Capacity Mounted on\n"
	for line, want := range map[string]string{
		"/dev/sdb 8388608 2097152 6291456 25% /data":      "2Gi of 8Gi used, 25% full, 6Gi free",
		"nfs:/a b 8388608 7864320 0 100% /my data":        "7.5Gi of 8Gi used, 100% full, 0 free",
		"/dev/root 104857600 94371840 10485760 90% /data": "8Gi, on a larger file system that is 90% used, with 10Gi free",
	} {
		if u, err := pods.ParseDiskUsage(header + line); err != nil || usageText(u, 8<<30) != want {
			t.Errorf("%s: got %q, %v, want %q", line, usageText(u, 8<<30), err, want)
		}
	}
	if _, err := pods.ParseDiskUsage(header + "none - - - - /data"); err == nil {
		t.Error("a line without sizes was accepted")
	}
}
