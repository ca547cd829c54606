package pods

import (
	"cmp"
	"context"
	"errors"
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
	// databaseTimeout keeps a node that does not answer from holding up the other databases, and surveyTimeout keeps many such nodes
	// from holding up a command.
	databaseTimeout = 5 * time.Second
	surveyTimeout   = time.Minute
	parallelDisks   = 16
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

// Connector returns the clients of the user's cluster. It is called concurrently, and only if there is something to read there.
type Connector func() (*kube.Clients, error)

// DiskSurvey is the result of [FindFullDisks].
type DiskSurvey struct {
	Full []FullDisk
	// Unmeasured has the ids of the databases that may have further full disks.
	Unmeasured []string
}

// FindFullDisks measures the disks of the databases among some resources. It returns what it has found, together with the error of the
// first database that it could not measure.
func FindFullDisks(ctx context.Context, api *client.Client, connect Connector, resources []string) (DiskSurvey, error) {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()

	found, failures := make([][]FullDisk, len(resources)), make([]error, len(resources))
	measuring, ctx := task.WithLimit(ctx, parallelDisks)
	for i, text := range resources {
		id, _ := core.ParseID(text) // A Recipe without a resource has no id.
		if id.IsZero() || product.OfType(id.Type()).Title == "" {
			continue
		}
		measuring.Go(func() error {
			found[i], failures[i] = fullDisksOf(ctx, api, connect, id)
			return nil
		})
	}
	_ = measuring.Wait() // Each measurement has recorded its own failure.

	survey := DiskSurvey{Full: slices.Concat(found...)}
	for i, err := range failures {
		if err != nil {
			survey.Unmeasured = append(survey.Unmeasured, resources[i])
		}
	}
	return survey, cmp.Or(failures...)
}

func fullDisksOf(ctx context.Context, api *client.Client, connect Connector, id core.ID) (full []FullDisk, failure error) {
	ctx, cancel := context.WithTimeout(ctx, databaseTimeout)
	defer cancel()
	database, err := api.Database(ctx, id)
	if core.IsCode(err, core.CodeNotFound) { // Its Recipe may be waiting to create it.
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if len(database.Disks) == 0 && len(database.Skipped) > 0 { // It may have disks that the server could not read.
		return nil, errors.New("the server has skipped " + database.Skipped[len(database.Skipped)-1])
	}

	for _, disk := range database.Disks {
		if disk.Pod == "" { // The database is stopped.
			continue
		}
		clients, err := connect()
		if err != nil {
			return nil, err
		}

		switch usage, err := MeasureClaim(ctx, clients, disk); {
		case errors.Is(err, errNotRunning), errors.Is(err, errSimulated):
		case err != nil:
			failure = cmp.Or(failure, err)
		case usage.isFull():
			full = append(full, FullDisk{Disk: disk, DiskUsage: usage, Resource: id})
		}
	}
	return full, failure
}
