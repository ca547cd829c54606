package pods

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/runtime/task"
)

// ReasonDiskFull is the reason of the warning about a [FullDisk].
const ReasonDiskFull = "DiskFull"

const (
	// surveyTimeout keeps a node that does not answer from holding up a command.
	surveyTimeout = 5 * time.Second
	parallelDisks = 16
	// A disk with ampleBytes free is not full, whatever its size. It may be a folder on the large file system of a node.
	ampleBytes = 1 << 30
)

// FullDisk is a disk of a database that has less than a tenth free.
type FullDisk struct {
	arm.Disk
	DiskUsage
	Resource core.ID
}

func (u DiskUsage) isFull() bool {
	return u.AvailableBytes < min(ampleBytes, (u.UsedBytes+u.AvailableBytes)/10)
}

// Cause describes the problem as one of the database.
func (d FullDisk) Cause() string {
	return fmt.Sprintf("its PVC %s/%s has only %s free, and writes fail when it is full",
		d.Namespace, d.Claim, ui.FormatSize(d.AvailableBytes))
}

// NextStep says how to get more space.
func (FullDisk) NextStep() string {
	return "grow the volume, for a bundled recipe with the parameter storage (docs/guides/bundled-recipes.md#grow-a-volume)"
}

// FindFullDisks measures the disks of the databases among some resources. It leaves out a disk that cannot be measured, because many
// users may not run programs in pods. radial show gives the reason.
func FindFullDisks(ctx context.Context, api *client.Client, clients *kube.Clients, resources []string) []FullDisk {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()

	found := make([][]FullDisk, len(resources))
	measuring, ctx := task.WithLimit(ctx, parallelDisks)
	for i, text := range resources {
		id, _ := core.ParseID(text) // A Recipe without a resource has no id.
		if id.IsZero() || product.OfType(id.Type()).Title == "" {
			continue
		}
		measuring.Go(func() error {
			database, _ := api.Database(ctx, id)
			for _, disk := range database.Disks {
				if usage, _ := MeasureClaim(ctx, clients, disk); usage.isFull() {
					found[i] = append(found[i], FullDisk{Disk: disk, DiskUsage: usage, Resource: id})
				}
			}
			return nil
		})
	}
	_ = measuring.Wait() // No measurement returns an error.
	return slices.Concat(found...)
}
