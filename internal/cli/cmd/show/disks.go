package show

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/ui"
)

// measureTimeout limits the measurement of all disks, so that a cluster that does not answer does not hold up the rest.
const measureTimeout = 5 * time.Second

// measureDisks runs df in the pods of a database, with the user's own rights.
func (s *summary) measureDisks(ctx context.Context, k *cmdutil.KubernetesFlags) {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()

	s.Database.Usage = map[string]pods.DiskUsage{}
	for _, disk := range s.Database.Disks {
		if disk.Pod == "" { // The database is stopped.
			continue
		}
		if u, err := measure(ctx, k, disk); err != nil {
			s.Skipped = slices.Compact(append(s.Skipped, "the use of its disk: "+ui.OneLine(err.Error())))
		} else {
			s.Database.Usage[disk.Claim] = u
		}
	}
}

func measure(ctx context.Context, k *cmdutil.KubernetesFlags, disk arm.Disk) (pods.DiskUsage, error) {
	clients, err := k.Clients("measure it in")
	if err != nil {
		return pods.DiskUsage{}, err
	}
	return pods.MeasureClaim(ctx, clients, disk)
}

// usageText describes the use of a claim with a capacity. A volume that is only a folder reports the numbers of the whole file system.
func usageText(u pods.DiskUsage, capacity int64) string {
	size := max(u.UsedBytes+u.AvailableBytes, 1)
	percent, free := 100*float64(u.UsedBytes)/float64(size), ui.FormatBytes(u.AvailableBytes)
	if size > capacity+capacity/10 {
		return fmt.Sprintf("%s, on a larger file system that is %.0f%% used, with %s free", ui.FormatBytes(capacity), percent, free)
	}
	return fmt.Sprintf("%s of %s used, %.0f%% full, %s free", ui.FormatBytes(u.UsedBytes), ui.FormatBytes(capacity), percent, free)
}
