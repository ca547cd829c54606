package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// nodePatience is how long a proof waits for a node with room, which an autoscaler may have to start.
const nodePatience = 3 * time.Minute

// leastMemory catches a size without its unit, with which the container runtime would fail without naming the cause.
const leastMemory = 16 << 20

// Room is what the pod of a proof requests, and may not exceed. An empty quantity means that of the recipe's parameters.
type Room struct{ Disk, Memory string }

// Proof describes what a throwaway server has restored from a backup.
type Proof struct {
	Backup Backup `json:"backup"`
	Tables int    `json:"tables"`
	Rows   int    `json:"rows"`
}

// Argument implements [ui.Named].
func (p Proof) Argument() string { return p.Backup.Path() }

var (
	errNoRoom = errors.New("there is too little room")
	// lackOfRoom matches what Kubernetes and the servers say if a limit was reached.
	lackOfRoom = lazyregexp.New(`(?i)^(Evicted|OutOf\S+):|\(OOMKilled\)|No space left on device|longer than specified deadline`)
)

// VerifiableProduct returns the server's product, or an error if its backups cannot be verified.
func (s Server) VerifiableProduct() (*dbclient.Product, error) {
	if p := product.Named(s.product); p.Verifiable {
		return dbclient.Named(p.Client), nil
	}
	return nil, core.Errorf(core.CodeConflict, "only the backups of PostgreSQL, MySQL and MongoDB can be verified: "+
		"to try one of %s, restore it into a new resource", s.Resource.Name())
}

// limits returns the quantities of a room. The defaults are those of the recipes, whose earlier releases lack the parameters.
func (s Server) limits(room Room) (corev1.ResourceList, error) {
	limits := corev1.ResourceList{}
	for name, text := range map[corev1.ResourceName]string{
		corev1.ResourceEphemeralStorage: cmp.Or(room.Disk, s.settings["verifyDisk"], "10Gi"),
		corev1.ResourceMemory:           cmp.Or(room.Memory, s.settings["verifyMemory"], "1Gi"),
	} {
		size, err := resource.ParseQuantity(text)
		if err != nil || size.Value() < 1<<10 {
			return nil, fmt.Errorf("%q is not a size: set --disk and --memory to ones such as 20Gi", text)
		}
		limits[name] = size
	}
	if memory := limits.Memory(); memory.Value() < leastMemory {
		return nil, fmt.Errorf("no server starts with %s of memory: set --memory to a size such as 1Gi", memory)
	}
	return limits, nil
}

// VerifyPod returns the pod that restores a backup into a throwaway server, with the script of a real restore. The container that runs
// the backup's code gets no Secret, and lacks the label by which network policies admit a pod to the real server. It inherits
// no labels or annotations, which could do the same, or give it an identity.
func (s Server) VerifyPod(from Location, b Backup, room Room) (corev1.PodTemplateSpec, error) {
	client, err := s.VerifiableProduct()
	if err != nil {
		return corev1.PodTemplateSpec{}, err
	}
	limits, err := s.limits(room)
	if err != nil {
		return corev1.PodTemplateSpec{}, err
	}
	if disk := limits.StorageEphemeral(); disk.Value() <= b.Bytes {
		return corev1.PodTemplateSpec{}, fmt.Errorf("%w: the backup alone has %s, and the limit is %s", errNoRoom, ui.FormatSize(b.Bytes), disk)
	}

	pod, published := s.publishedPod(verifyPodKey, fetchStep, verifyStep)
	if !published {
		pod = s.plainVerifyPod(client)
	}
	fetch, verify := containerOf(&pod, fetchStep), containerOf(&pod, verifyStep)
	chosen, volumes := from.fetcher(b)
	setLocation(fetch, chosen.Image, chosen.Env)
	fetch.Args = chosen.Args
	isReplaced := func(m corev1.VolumeMount) bool { return m.Name == backupVolume || m.Name == workMount.Name }
	fetch.VolumeMounts = append(slices.DeleteFunc(fetch.VolumeMounts, isReplaced), chosen.VolumeMounts...)
	setVolume(&pod, volumes[0])

	for _, c := range []*corev1.Container{fetch, verify} {
		c.Resources.Requests, c.Resources.Limits = merged(c.Resources.Requests, limits), merged(c.Resources.Limits, limits)
	}
	return from.signedIn(pod, verifyStep), nil
}

// plainVerifyPod returns the pod of a server whose recipe publishes none, without a backup and without limits.
func (s Server) plainVerifyPod(client *dbclient.Product) corev1.PodTemplateSpec {
	restore := s.settings["restore.sh"]
	if s.Login != nil {
		restore = "HOST=${MYSQL_UNIX_PORT:-$HOST} TLS=disable CA= URI=\nset -- restore\n" + client.Script()
		restore = strings.ReplaceAll(restore, "$", "$$") // Kubernetes expands the arguments of a container.
	}
	verify := step(verifyStep, s.settings["image"])
	verify.Command, verify.Args = []string{"bash", "-c", s.verifyScript(), verifyStep}, []string{restore}
	verify.WorkingDir, verify.VolumeMounts = fetchedDir, []corev1.VolumeMount{workMount}

	pod := s.pod(step(fetchStep, ""), verify, volume(backupVolume, ""), volume(workMount.Name, ""))
	pod.Labels, pod.Annotations = map[string]string{"app.kubernetes.io/instance": product.Verify.NameFor(s.name)}, doNotEvict()
	return pod
}

// verifyScript returns the script of a throwaway server. It first checks the backup's format, if the product numbers its formats.
func (s Server) verifyScript() string { return s.script("format.sh") + s.script("verify.sh") }

// Verify proves that a backup can be restored. If it is the server's latest, the result becomes a part of the resource's state.
func (c *Cluster) Verify(ctx context.Context, s Server, from Location, b Backup, room Room, isLatest bool) (Proof, error) {
	proof, err := c.prove(ctx, s, from, b, room)
	failed, hasRun := errors.AsType[failure](err)
	if errors.Is(err, errNoRoom) || (hasRun && lackOfRoom().MatchString(failed.log)) {
		return proof, fmt.Errorf("backup %s is not verified, but may be good: %w\nChange the limits with --disk and --memory", b.Name, err)
	}

	counts := isLatest && b.Server == s.name && s.isOwn(from)
	switch {
	case counts && hasRun:
		c.record(ctx, s, radapp.AnnotationFailedProof)
	case counts && err == nil:
		c.record(ctx, s, radapp.AnnotationLastProof)
	}
	if err != nil {
		return proof, fmt.Errorf("backup %s is not verified: %w", b.Name, err)
	}
	return proof, nil
}

func (c *Cluster) prove(ctx context.Context, s Server, from Location, b Backup, room Room) (Proof, error) {
	pod, err := s.VerifyPod(from, b, room)
	if err != nil {
		return Proof{}, err
	}
	job := s.newJob(pod)
	job.GenerateName, job.Spec.ActiveDeadlineSeconds = product.Verify.NameFor(s.name)+"-", new(int64(deadlineSeconds))
	if job, err = c.create(ctx, job); err != nil {
		return Proof{}, err
	}
	if err := c.awaitNode(ctx, job); err != nil {
		return Proof{}, errors.Join(err, c.discard(ctx, job))
	}

	log, err := c.Follow(ctx, job, "restoring the backup into a throwaway server")
	if err != nil {
		return Proof{}, err
	}
	proof := Proof{Backup: b}
	if _, err := fmt.Sscan(lastLine(log, "proved "), &proof.Tables, &proof.Rows); err != nil {
		return Proof{}, errors.New("the Job has ended without a result")
	}
	return proof, nil
}

// awaitNode waits until the pod of a Job has a node.
func (c *Cluster) awaitNode(ctx context.Context, job *batchv1.Job) error {
	watching, stop := context.WithTimeout(ctx, nodePatience)
	defer stop()
	obstacle := "its pod was not created, perhaps because of a quota or a limit of the namespace"
	err := c.watchStart(watching, job, func(pod *corev1.Pod, _ bool) {
		if pod.Spec.NodeName != "" {
			obstacle = ""
			stop()
		} else if i := slices.IndexFunc(pod.Status.Conditions, isAboutScheduling); i >= 0 {
			obstacle = "no node has taken its pod: " + pod.Status.Conditions[i].Message
		}
	})

	switch {
	case ctx.Err() != nil, obstacle == "":
		return ctx.Err()
	case watching.Err() != nil:
		return fmt.Errorf("%w: %s", errNoRoom, obstacle)
	}
	return err
}

func isAboutScheduling(c corev1.PodCondition) bool { return c.Type == corev1.PodScheduled }
