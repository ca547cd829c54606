package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/remotecommand"

	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

const (
	shellContainer = "client"
	// idleScript ends the pod once nobody renews the file alive, so that a killed command leaves neither a login nor a running copy.
	idleScript = `trap exit INT TERM
echo "This pod serves radial resource copy. If that command is killed, it ends within two minutes."
while sleep 60 & wait; rm alive 2>/dev/null; do :; done`
	heartbeat = 15 * time.Second
)

// Shell is a pod with the client programs of a product. It implements [dbclient.Shell].
type Shell struct {
	cluster *Cluster
	job     *batchv1.Job
	pod     *corev1.Pod
	stop    func()
}

// ShellPod returns the pod of a [Shell]. Its working directory, which receives logins, is in memory.
func (s Server) ShellPod() corev1.PodTemplateSpec {
	client := step(shellContainer, s.container.Image)
	client.Command, client.Args = []string{"bash", "-c", idleScript}, nil
	client.WorkingDir = "/client"
	client.VolumeMounts = []corev1.VolumeMount{{Name: "client", MountPath: client.WorkingDir}, {Name: "tmp", MountPath: "/tmp"}}
	memory := volume("client", "")
	memory.EmptyDir.Medium = corev1.StorageMediumMemory

	return s.newPod(client, memory, volume("tmp", ""))
}

// OpenSource starts a shell for reading a server.
func (c *Cluster) OpenSource(ctx context.Context, s Server) (*Shell, error) {
	job := s.newJob(s.ShellPod())
	job.GenerateName = s.name + "-copy-"
	return c.openShell(ctx, job)
}

// OpenTarget starts a shell for writing to a server. Its Job has the name of a restore, so that a server has one of either at a time.
func (c *Cluster) OpenTarget(ctx context.Context, s Server) (*Shell, error) {
	if err := c.freeRestoreName(ctx, s); err != nil {
		return nil, err
	}
	job := s.newJob(s.ShellPod())
	job.Name = s.restoreName()
	return c.openShell(ctx, job)
}

// CheckSettled fails while a server is being restored or copied into.
func (c *Cluster) CheckSettled(ctx context.Context, s Server) error {
	_, err := c.finishedRestore(ctx, s)
	return err
}

func (c *Cluster) openShell(ctx context.Context, job *batchv1.Job) (*Shell, error) {
	namespace := job.Namespace
	err := c.checkRights(ctx, namespace, authorizationv1.ResourceAttributes{Verb: "create", Resource: "pods", Subresource: "exec"})
	if err != nil {
		return nil, err
	}

	defer c.term.StartSpinner("starting a client in namespace " + namespace)()
	job.Spec.TTLSecondsAfterFinished = new(int32(0))
	s := &Shell{cluster: c}
	if s.job, err = c.create(ctx, job); err != nil {
		return nil, fmt.Errorf("cannot start a client in namespace %s: %w", namespace, err)
	}
	if s.pod, err = c.awaitRunning(ctx, s.job); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot start a client in namespace %s (--client-image selects another image): %w", namespace, err),
			c.discard(ctx, s.job))
	}

	s.stop = ui.Background(ctx, func(ctx context.Context) {
		for core.Sleep(ctx, heartbeat) == nil {
			attempt, cancel := context.WithTimeout(ctx, heartbeat)
			_ = s.Exec(attempt, []string{"touch", "alive"}, nil, io.Discard, io.Discard) // The next one may arrive in time.
			cancel()
		}
	})
	return s, nil
}

func (c *Cluster) awaitRunning(ctx context.Context, job *batchv1.Job) (started *corev1.Pod, _ error) {
	watching, stop := context.WithCancel(ctx)
	defer stop()
	err := c.watchStart(watching, job, func(pod *corev1.Pod, _ bool) {
		if pod.Status.Phase != corev1.PodPending || pod.DeletionTimestamp != nil {
			started = pod
			stop()
		}
	})

	switch {
	case started == nil:
		return nil, cmp.Or(ctx.Err(), err)
	case started.Status.Phase != corev1.PodRunning:
		return nil, errors.New(cmp.Or(started.Status.Message, "its pod has ended at once, as it does in an image without bash"))
	}
	return started, nil
}

// Exec implements [dbclient.Shell].
func (s *Shell) Exec(ctx context.Context, command []string, in io.Reader, out, problems io.Writer) error {
	return s.cluster.clients.Exec(ctx, s.pod, shellContainer, command, remotecommand.StreamOptions{Stdin: in, Stdout: out, Stderr: problems})
}

// Close deletes the pod, which ends everything that runs in it. It also works after ctx has ended.
func (s *Shell) Close(ctx context.Context) {
	s.stop()
	_ = s.cluster.discard(ctx, s.job) // Without its heartbeat, the Job ends and expires by itself.
}
