package backups

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/core"
)

// This file adapts the pods of backups to a server that is known only by its connection data.

// ClientImageUsage describes the flag that sets [Cluster.ClientImage].
const ClientImageUsage = "container image with bash and the database's client programs (default: the product's official image)"

const (
	// clientPrefix begins the name of a server that is not bundled.
	clientPrefix = "connection-"
	loginVolume  = "login"
	loginFile    = "client.sh"
	runClient    = "exec bash /" + loginVolume + "/" + loginFile + " "
)

// IsOfClient reports whether the backup was written with connection data.
func (b Backup) IsOfClient() bool { return strings.HasPrefix(b.Server, clientPrefix) }

// NewForeignServer returns a server that no recipe describes, and that needs [Server.WithLogin]. The time of its creation tells a
// resource from the earlier ones with its id.
func NewForeignServer(id core.ID, created time.Time, namespace string) Server {
	s := Server{
		Resource: id, name: fmt.Sprintf("%s%.7x", clientPrefix, sha256.Sum256([]byte(id.Key()))), namespace: namespace,
		settings: map[string]string{"keep": "0", "bucketImage": DefaultImage}, security: defaultSecurity(), container: step("", ""),
	}
	s.security.FSGroup, s.security.FSGroupChangePolicy = s.security.RunAsGroup, new(corev1.FSGroupChangeOnRootMismatch)
	s.container.Env = []corev1.EnvVar{variable("NAME", s.name), variable("INTERNAL_KEY", fmt.Sprint(created.UnixNano()))}
	return s
}

// WithLogin returns the server with Jobs that work as its clients. An empty image means that of the product.
func (s Server) WithLogin(login dbclient.Login, image string) Server {
	s.Login, s.product = &login, login.Product.Name
	s.container.Image = cmp.Or(image, login.Product.Image)
	if s.IsBundled() {
		s.container.Env = nil // It has the key of the server's administrator.
	}

	s.settings = maps.Clone(s.settings)
	delete(s.settings, backupPodKey)
	delete(s.settings, verifyPodKey)
	maps.Copy(s.settings, map[string]string{
		"image": s.container.Image, "shell": "sh", "backup.sh": runClient + "save", "restore.sh": runClient + "restore",
		"identify.sh": runClient + "lineage",
	})
	return s
}

// mountLogin gives a container the client's script, if the server has a login, and returns the volume that it needs.
func (s Server) mountLogin(c *corev1.Container) []corev1.Volume {
	if s.Login == nil {
		return nil
	}
	c.VolumeMounts = append(slices.Clip(c.VolumeMounts), corev1.VolumeMount{Name: loginVolume, MountPath: "/" + loginVolume, ReadOnly: true})
	secret := &corev1.SecretVolumeSource{SecretName: s.name + "-login-" + strings.ToLower(rand.Text()[:10])}
	return []corev1.Volume{{Name: loginVolume, VolumeSource: corev1.VolumeSource{Secret: secret}}}
}

// Secrets returns the Secrets that must be created for one of the server's pods.
func (s Server) Secrets(pod corev1.PodTemplateSpec) (all []*corev1.Secret) {
	for _, v := range pod.Spec.Volumes {
		if v.Name == loginVolume {
			all = append(all, &corev1.Secret{
				ObjectMeta: metav1.ObjectMeta{Name: v.Secret.SecretName}, StringData: map[string]string{loginFile: s.Login.Script()},
			})
		}
	}
	return all
}
