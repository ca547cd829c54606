package show

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/remotecommand"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// measureTimeout limits the measurement of all disks, so that a cluster that does not answer does not hold up the rest.
const measureTimeout = 5 * time.Second

// dfLine captures the used and the available KiB in the portable format of df.
var dfLine = lazyregexp.New(`\s\d+\s+(\d{1,15})\s+(\d{1,15})\s+\d+%\s+/`)

// usage is the state of the file system of a disk.
type usage struct {
	UsedBytes      int64 `json:"usedBytes"`
	AvailableBytes int64 `json:"availableBytes"`
}

// measureDisks runs df in the pods of a database, with the user's own rights.
func (s *summary) measureDisks(ctx context.Context, k *cmdutil.KubernetesFlags) {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()

	s.Database.Usage = map[string]usage{}
	for _, disk := range s.Database.Disks {
		if u, err := measure(ctx, k, disk); err != nil {
			s.Skipped = slices.Compact(append(s.Skipped, "the use of its disk: "+ui.OneLine(err.Error())))
		} else {
			s.Database.Usage[disk.Claim] = u
		}
	}
}

func measure(ctx context.Context, k *cmdutil.KubernetesFlags, disk arm.Disk) (usage, error) {
	clients, err := k.Clients("measure it in")
	if err != nil {
		return usage{}, err
	}
	typed, err := clients.Typed()
	if err != nil {
		return usage{}, err
	}

	pod, err := typed.CoreV1().Pods(disk.Namespace).Get(ctx, disk.Pod, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err), err == nil && string(pod.UID) != disk.PodUID:
		return usage{}, errors.New("the cluster of your kubeconfig does not have its pod: select another with --kube-context")
	case err != nil:
		return usage{}, pods.Explain(err, "get", "pods", disk.Namespace)
	case pod.Status.Phase != corev1.PodRunning:
		return usage{}, fmt.Errorf("pod %s is not running", pod.Name)
	}

	var out strings.Builder
	streams := remotecommand.StreamOptions{Stdout: &out, Stderr: io.Discard}
	err = clients.Exec(ctx, pod, disk.Container, []string{"df", "-Pk", "--", disk.MountPath}, streams)
	if apierrors.IsForbidden(err) {
		return usage{}, pods.Explain(err, "create", "pods/exec", disk.Namespace)
	} else if err != nil {
		return usage{}, fmt.Errorf("cannot run df in pod %s: %w", pod.Name, err)
	}
	return parseUsage(out.String())
}

func parseUsage(output string) (usage, error) {
	m := dfLine().FindStringSubmatch(output)
	if m == nil {
		return usage{}, errors.New("df has printed no sizes")
	}
	used, _ := strconv.ParseInt(m[1], 10, 64) // The pattern admits only numbers that fit.
	available, _ := strconv.ParseInt(m[2], 10, 64)
	return usage{UsedBytes: used << 10, AvailableBytes: available << 10}, nil
}

// text describes the use of a claim with a capacity. A volume that is only a folder reports the numbers of the whole file system.
func (u usage) text(capacity int64) string {
	size := max(u.UsedBytes+u.AvailableBytes, 1)
	percent, free := 100*float64(u.UsedBytes)/float64(size), ui.FormatBytes(u.AvailableBytes)
	if size > capacity+capacity/10 {
		return fmt.Sprintf("%s, on a larger file system that is %.0f%% used, with %s free", ui.FormatBytes(capacity), percent, free)
	}
	return fmt.Sprintf("%s of %s used, %.0f%% full, %s free", ui.FormatBytes(u.UsedBytes), ui.FormatBytes(capacity), percent, free)
}
