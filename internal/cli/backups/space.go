package backups

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/recipes"
)

// This file checks that a restore fits on the server's volume. The command measures the free space, which a database does not report,
// and the restore's pod measures what the backup requires.

const (
	// dataDir is where the bundled servers mount their volume.
	dataDir = "/data"
	// measureTimeout keeps a node that does not answer from holding up a restore.
	measureTimeout = 20 * time.Second
)

// The script of a product's check follows these.
var (
	//go:embed scripts/space.sh
	spaceScript string
	//go:embed scripts/throwaway.sh
	throwawayScript string
)

// WithVolume returns the server with a restore that first checks whether the backup fits on such a volume.
func (s Server) WithVolume(usage pods.DiskUsage) Server {
	s.volume = &usage
	return s
}

func (s Server) hasSpaceCheck() bool {
	return s.Login == nil && product.Named(s.product).SpaceCheck != ""
}

// addSpaceCheck puts the check before the script of a container that restores, which is its last argument. The check uses only what the
// container requests anyway, so no quota or LimitRange refuses the pod because of it.
func (s Server) addSpaceCheck(restore *corev1.Container) {
	if s.volume == nil || !s.hasSpaceCheck() {
		return
	}

	p := product.Named(s.product)
	var check strings.Builder
	check.WriteString(spaceScript)
	if p.SpaceCheckLoadsBackup {
		check.WriteString(throwawayScript)
	}
	own, _ := fs.ReadFile(recipes.Files(), p.SpaceCheck) // The files are embedded.
	check.Write(own)
	check.WriteString("main\n")

	last := len(restore.Args) - 1
	restore.Env = append(restore.Env,
		corev1.EnvVar{Name: "RESTORE_SCRIPT", Value: restore.Args[last]},
		corev1.EnvVar{Name: "VERIFY_SCRIPT", Value: s.verifyScript()},
		variable("VOLUME_FREE", fmt.Sprint(s.volume.AvailableBytes)),
		variable("VOLUME_USED", fmt.Sprint(s.volume.UsedBytes)),
		variable("POD_DISK", fmt.Sprint(restore.Resources.Requests.StorageEphemeral().Value())),
	)
	restore.Args[last] = check.String()
}

// withMeasuredVolume returns the server with the use of its volume. If that is unknown, it only warns.
func (c *Cluster) withMeasuredVolume(ctx context.Context, s Server) Server {
	if c.SkipSpaceCheck || product.Named(s.product).BacksUpOnlyDefinitions {
		return s
	}

	usage, err := c.measureFullestVolume(ctx, s)
	if err != nil {
		c.term.PrintLine(fmt.Sprintf("Warning: it is unknown whether %s has space for the backup: %s",
			s.Resource.Name(), ui.OneLine(err.Error())))
		return s
	}
	return s.WithVolume(usage)
}

// measureFullestVolume includes the replicas, which receive the data too, unless they are down.
func (c *Cluster) measureFullestVolume(ctx context.Context, s Server) (pods.DiskUsage, error) {
	if !s.hasSpaceCheck() {
		return pods.DiskUsage{}, errors.New("that cannot be measured for this kind of restore")
	}
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()

	fullest, err := c.measureVolume(ctx, s, 0)
	if err != nil {
		return pods.DiskUsage{}, err
	}
	for i := int32(1); i < s.replicas; i++ {
		if usage, err := c.measureVolume(ctx, s, i); err == nil && usage.AvailableBytes < fullest.AvailableBytes {
			fullest = usage
		}
	}
	return fullest, nil
}

func (c *Cluster) measureVolume(ctx context.Context, s Server, ordinal int32) (pods.DiskUsage, error) {
	pod, err := c.typed.CoreV1().Pods(s.namespace).Get(ctx, fmt.Sprint(s.name, "-", ordinal), metav1.GetOptions{})
	if err != nil {
		return pods.DiskUsage{}, pods.Explain(err, "get", "pods", s.namespace)
	}

	usage, err := pods.MeasureDisk(ctx, c.clients, pod, s.container.Name, dataDir)
	if err == nil && usage == (pods.DiskUsage{}) {
		err = errors.New("its file system reports no size")
	}
	return usage, err
}
