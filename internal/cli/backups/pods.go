package backups

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/text/lazyregexp"
	"github.com/radial-project/radial/recipes"
)

// DefaultImage is the image with rclone that the bundled recipes use too.
const DefaultImage = "docker.io/rclone/rclone:1.73"

const (
	// defaultDisk is the default of the recipes' parameter backupDisk, which their earlier releases lack.
	defaultDisk = 4 << 30
	// autopilotDisk is the most disk that a pod may request in GKE Autopilot, which evicts a pod that uses more than its request.
	autopilotDisk = 10 << 30
)

// Location is where backups are: in a bucket if it has one, and otherwise in its claim.
type Location struct {
	// Claim is the name of a PersistentVolumeClaim. With a bucket, it holds a new backup during its upload.
	Claim string
	// Bucket is a URL of the form https://HOST/BUCKET/PREFIX, and Secret names the Secret with its keys.
	Bucket, Secret string
	// ServiceAccount takes the place of Secret. Its IAM role reaches the bucket.
	ServiceAccount string
	// Image has a shell and, for a bucket, rclone.
	Image string

	// placement is that of the server whose backups these are, if it is known.
	placement *Placement
}

// IsSet reports whether the location has a bucket or a claim.
func (l Location) IsSet() bool { return l.Bucket != "" || l.Claim != "" }

// String describes the location for messages.
func (l Location) String() string { return cmp.Or(l.Bucket, "PVC "+l.Claim) }

// Credentials names what signs in to the bucket, for messages.
func (l Location) Credentials() string {
	if l.ServiceAccount != "" {
		return "ServiceAccount " + l.ServiceAccount
	}
	return "Secret " + l.Secret
}

// Server is the server of a resource. Either the ConfigMap NAME-backup of its recipe describes it, or its connection data does.
type Server struct {
	Resource core.ID
	// Login is set if the Jobs work as clients with the connection data, and not with the scripts of the recipe.
	Login *dbclient.Login

	name, namespace string
	// product is the name of its row in the table of products, and the folder of its bundled recipe.
	product string
	// onlyIfEmpty makes a restore refuse a database that has data.
	onlyIfEmpty bool
	// lostData means that the server is known to lack the data that its resource had, so that a restore is a recovery.
	lostData bool
	restores restores
	replicas int32
	// volume is the use of the fullest volume of the replicas, if that is known.
	volume *pods.DiskUsage
	// settings has the keys of that ConfigMap, and owners refers to it if there is one.
	settings map[string]string
	owners   []metav1.OwnerReference
	// container has the image, the variables and the resources of the server, and security the ids of its pods.
	container corev1.Container
	security  *corev1.PodSecurityContext
	placement *Placement
}

// NewServer returns the server of a resource from its ConfigMap and the StatefulSet that this names.
func NewServer(id core.ID, settings *corev1.ConfigMap, set *appsv1.StatefulSet) Server {
	pod := set.Spec.Template.Spec
	s := Server{
		Resource: id, name: set.Name, namespace: set.Namespace, settings: settings.Data, security: pod.SecurityContext,
		product: product.OfLabels(set.Labels), replicas: ptr.Deref(set.Spec.Replicas, 1), placement: parsePlacement(settings.Data[placementKey]),
		owners: []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: settings.Name, UID: settings.UID}},
	}
	s.restores.begun = settings.Annotations[radapp.AnnotationRestoreBegun]
	s.restores.finished, s.restores.into, _ = strings.Cut(settings.Annotations[radapp.AnnotationRestoreFinished], " ")
	if len(pod.Containers) > 0 {
		named := slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return c.Name == s.product })
		s.container = pod.Containers[max(0, named)]
		s.container.Env = slices.DeleteFunc(slices.Clone(s.container.Env), func(v corev1.EnvVar) bool {
			return v.Name == product.StartVariable || v.Name == product.ReadyVariable
		})
	}
	return s
}

// Name returns the name of the folder with the server's backups, which is that of its StatefulSet if it is bundled.
func (s Server) Name() string { return s.name }

// Namespace returns the namespace of the server's Jobs.
func (s Server) Namespace() string { return s.namespace }

// IsBundled reports whether the resource has the server to itself, as the ConfigMap of its recipe says.
func (s Server) IsBundled() bool { return len(s.owners) > 0 }

// Location returns chosen if that is set, and otherwise the location in the recipe's parameters. Either gets an image.
func (s Server) Location(chosen Location) Location {
	l, data := chosen, s.settings
	if !l.IsSet() {
		l.Claim, l.Bucket = data["claim"], data["bucket"]
		l.Secret, l.ServiceAccount = data["bucketSecret"], data["bucketServiceAccount"]
	}
	if l.Bucket != "" {
		l.Image = cmp.Or(l.Image, data["bucketImage"])
	}
	l.Image, l.placement = cmp.Or(l.Image, data["image"]), s.placement
	return l
}

// ForeignLocation returns how the server reads the backups that another namespace has at from. The Job runs with the credentials of
// the server's namespace, so it takes only the bucket from there, and only if the server's own credentials are meant for that host.
// chosen holds what the user has named.
func (s Server) ForeignLocation(from, chosen Location) (Location, error) {
	if from.Bucket == "" {
		return Location{}, core.Errorf(core.CodeConflict, "%s is in namespace %s and cannot mount the %s of another namespace: "+
			"back up to a bucket instead", s.Resource.Name(), s.Namespace(), from)
	}
	own := s.Location(chosen)
	if origin := originOf(from.Bucket); own.Bucket != from.Bucket && (origin == "" || origin != originOf(own.Bucket)) {
		return Location{}, core.Errorf(core.CodeConflict, "%s in namespace %s has no keys for the host of the bucket %q, and the settings of "+
			"another namespace do not choose its Secret: name both with --bucket and --bucket-secret or --bucket-service-account",
			s.Resource.Name(), s.Namespace(), from)
	}
	return Location{Bucket: from.Bucket, Secret: own.Secret, ServiceAccount: own.ServiceAccount, Image: own.Image}, nil
}

// bucketPattern matches the URLs that every reader splits in the same way. Its group is the scheme with the host.
var bucketPattern = lazyregexp.New(`^(https?://[\w.:\[\]-]+)/[^\s@?#\\]+$`)

// originOf returns the scheme and the host of a bucket, or "" if its URL is unusual.
func originOf(bucket string) string {
	if m := bucketPattern().FindStringSubmatch(bucket); m != nil {
		return strings.ToLower(m[1])
	}
	return ""
}

// isOwn reports whether a location is the one in the recipe's parameters.
func (s Server) isOwn(l Location) bool {
	return l.Bucket == s.settings["bucket"] && (l.Bucket != "" || l.Claim == s.settings["claim"])
}

// OnlyIfEmpty returns the server with a restore that replaces nothing.
func (s Server) OnlyIfEmpty() Server {
	s.onlyIfEmpty = true
	return s
}

// BackupPod returns the pod that writes a manual backup. It deletes only older manual backups, and only from the recipe's own location.
func (s Server) BackupPod(to Location) corev1.PodTemplateSpec {
	pod, published := s.publishedPod(backupPodKey, dumpStep, storeStep)
	if !published {
		pod = s.plainBackupPod()
	}
	dump, store := containerOf(&pod, dumpStep), containerOf(&pod, storeStep)
	dump.Env = append([]corev1.EnvVar{variable("BACKUP_MANUAL", "true")}, dump.Env...)
	if published && to == s.Location(Location{}) && to.IsSet() {
		return pod
	}

	keep, encryption := "0", ""
	if s.isOwn(to) {
		keep, encryption = s.settings["keep"], s.settings["bucketEncryption"]
	}
	env := append([]corev1.EnvVar{variable("BACKUP_CLAIM", to.Claim), variable("BACKUP_KEEP", keep)}, to.bucketEnv()...)
	if encryption != "" {
		env = append(env, variable("BUCKET_ENCRYPTION", encryption))
	}
	setLocation(store, to.Image, env)
	setVolume(&pod, volume(backupVolume, to.Claim))

	if to.Claim == "" {
		requestDisk(s.disk(), dump, store)
	} else {
		delete(dump.Resources.Requests, corev1.ResourceEphemeralStorage)
		delete(store.Resources.Requests, corev1.ResourceEphemeralStorage)
	}
	return to.signedIn(pod, dumpStep)
}

// plainBackupPod returns the pod of a server whose recipe publishes none, without the location of its backups.
func (s Server) plainBackupPod() corev1.PodTemplateSpec {
	data, server := s.settings, s.container
	dump := step(dumpStep, data["image"], data["shell"], data["backup.sh"], s.script("identify.sh"))
	described := []corev1.EnvVar{s.ancestryEnv(), variable("BACKUP_IMAGE", server.Image), variable("BACKUP_RESOURCE", s.Resource.String())}
	dump.Env = slices.Concat(s.originEnv(), described, server.Env)
	dump.VolumeMounts = []corev1.VolumeMount{{Name: backupVolume, MountPath: "/backup", SubPath: s.Name()}}
	store := step(storeStep, "")
	store.VolumeMounts = dump.VolumeMounts
	volumes := append([]corev1.Volume{volume(backupVolume, "")}, s.mountLogin(&dump)...)
	return s.pod(dump, store, volumes...)
}

// RestorePod returns the pod that restores a backup into the server. The backup is verified before the server is touched.
func (s Server) RestorePod(from Location, b Backup) corev1.PodTemplateSpec {
	data, server := s.settings, s.container
	fetch, volumes := from.fetcher(b)
	restore := step(restoreStep, data["image"], data["shell"], s.script("identify.sh"), data["restore.sh"])
	restore.WorkingDir = fetchedDir
	if s.onlyIfEmpty {
		restore.Args[0] = "fill"
	}
	// Some scripts load the backup into a server of their own.
	restore.Env, restore.Resources = slices.Concat(s.originEnv(), s.capacityEnv(), server.Env), *server.Resources.DeepCopy()
	restore.VolumeMounts = []corev1.VolumeMount{workMount}
	requestDisk(max(b.Bytes, min(b.Bytes+s.disk(), autopilotDisk)), &fetch, &restore)
	s.addSpaceCheck(&restore)
	volumes = append(volumes, s.mountLogin(&restore)...)
	pod := from.signedIn(s.pod(fetch, restore, volumes...), restore.Name)
	// A deleted pod ends within seconds unless it has begun to overwrite, and then it must not be killed halfway.
	pod.Spec.TerminationGracePeriodSeconds = new(int64(deadlineSeconds))
	return pod
}

// capacityEnv returns the variables that bound the jobs of a restore. Servers from earlier releases lack MEMORY_REQUEST.
func (s Server) capacityEnv() (env []corev1.EnvVar) {
	const memoryRequest = "MEMORY_REQUEST"
	resources := s.container.Resources
	memory := cmp.Or(resources.Requests.Memory().Value(), resources.Limits.Memory().Value())
	if memory > 0 && !slices.ContainsFunc(s.container.Env, func(v corev1.EnvVar) bool { return v.Name == memoryRequest }) {
		env = append(env, variable(memoryRequest, strconv.FormatInt(memory>>20, 10)))
	}
	if cores := resources.Limits.Cpu().Value(); cores > 0 {
		env = append(env, variable("CPU_LIMIT", strconv.FormatInt(cores, 10)))
	}
	return env
}

// fetchedDir is where the containers with workMount find the copy of a backup.
const fetchedDir = "/scratch/backup"

var workMount = corev1.VolumeMount{Name: "work", MountPath: "/scratch"}

// fetcher returns the container that copies a backup and checks its digest, and the volumes that it needs.
func (l Location) fetcher(b Backup) (corev1.Container, []corev1.Volume) {
	fetch, source := l.reader(step(fetchStep, l.Image, b.Path(), fetchedDir), b.Server)
	fetch.VolumeMounts = append(fetch.VolumeMounts, workMount)
	return fetch, []corev1.Volume{source, volume(workMount.Name, "")}
}

// DeletePod returns the pod that deletes a backup.
func (s Server) DeletePod(from Location, b Backup) corev1.PodTemplateSpec {
	remove, source := from.reader(step("delete", from.Image, b.Path()), b.Server)
	remove.VolumeMounts[0].ReadOnly = false
	return from.signedIn(s.newPod(remove, source), "")
}

// disk returns the recipe's parameter backupDisk in bytes.
func (s Server) disk() int64 {
	size, err := resource.ParseQuantity(s.settings["disk"])
	if err != nil {
		return defaultDisk
	}
	return size.Value()
}

// requestDisk lets containers request the node's disk. It raises a smaller limit, which they may have from their server.
func requestDisk(bytes int64, containers ...*corev1.Container) {
	size := *resource.NewQuantity(bytes, resource.BinarySI)
	for _, c := range containers {
		if c.Resources.Requests == nil {
			c.Resources.Requests = corev1.ResourceList{}
		}
		c.Resources.Requests[corev1.ResourceEphemeralStorage] = size
		if limit, ok := c.Resources.Limits[corev1.ResourceEphemeralStorage]; ok && limit.Cmp(size) < 0 {
			c.Resources.Limits[corev1.ResourceEphemeralStorage] = size
		}
	}
}

// ListPod returns the pod that prints the manifests of a server's backups, or of all backups if server is empty.
func (l Location) ListPod(server string) corev1.PodTemplateSpec {
	list, source := l.reader(step("list", cmp.Or(l.Image, DefaultImage), cmp.Or(server, "*")), server)
	return l.signedIn(l.placement.Apply(newPod(defaultSecurity(), list, source)), "")
}

func defaultSecurity() *corev1.PodSecurityContext {
	user := new(int64(999))
	return &corev1.PodSecurityContext{
		RunAsNonRoot: new(true), RunAsUser: user, RunAsGroup: user, SupplementalGroups: []int64{7474}, // These are the servers' groups.
		SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}
}

// reader lets a container read the backups of a server, or all backups, and returns the volume that it needs.
func (l Location) reader(c corev1.Container, server string) (corev1.Container, corev1.Volume) {
	if l.Bucket != "" {
		c.Env, c.VolumeMounts = l.bucketEnv(), []corev1.VolumeMount{{Name: backupVolume, MountPath: "/backup"}}
		return c, volume(backupVolume, "")
	}
	c.VolumeMounts = []corev1.VolumeMount{
		{Name: backupVolume, MountPath: strings.TrimSuffix("/backup/"+server, "/"), SubPath: server, ReadOnly: true},
	}
	return c, volume(backupVolume, l.Claim)
}

func (l Location) bucketEnv() []corev1.EnvVar {
	if l.Bucket == "" {
		return nil
	}
	if l.ServiceAccount != "" {
		return []corev1.EnvVar{variable("BACKUP_BUCKET", l.Bucket), variable("BUCKET_SERVICE_ACCOUNT", l.ServiceAccount)}
	}

	fromSecret := func(name, key string, optional *bool) corev1.EnvVar {
		return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{
			LocalObjectReference: corev1.LocalObjectReference{Name: l.Secret}, Key: key, Optional: optional,
		}}}
	}
	return []corev1.EnvVar{
		variable("BACKUP_BUCKET", l.Bucket), fromSecret("BUCKET_ACCOUNT", "accountName", new(true)),
		fromSecret("BUCKET_KEY", "accountKey", nil), fromSecret("BUCKET_REGION", "region", new(true)),
	}
}

const skipContainers = "eks.amazonaws.com/skip-containers"

// signedIn returns a pod that runs as the location's ServiceAccount. The container withoutToken, if one is named, does not get its token.
func (l Location) signedIn(pod corev1.PodTemplateSpec, withoutToken string) corev1.PodTemplateSpec {
	pod.Spec.ServiceAccountName = cmp.Or(l.ServiceAccount, "default")
	if l.ServiceAccount != "" && withoutToken != "" {
		skipped := pod.Annotations[skipContainers] // A recipe may have listed further containers.
		if !slices.Contains(strings.Split(skipped, ","), withoutToken) {
			metav1.SetMetaDataAnnotation(&pod.ObjectMeta, skipContainers, strings.TrimPrefix(skipped+","+withoutToken, ","))
		}
	}
	return pod
}

func (s Server) pod(first, second corev1.Container, volumes ...corev1.Volume) corev1.PodTemplateSpec {
	pod := s.newPod(second, volumes...)
	pod.Spec.InitContainers = []corev1.Container{first}
	return pod
}

// newPod returns a pod with the server's placement, and with the labels by which a network policy can admit its Jobs.
func (s Server) newPod(c corev1.Container, volumes ...corev1.Volume) corev1.PodTemplateSpec {
	pod := newPod(s.security, c, volumes...)
	pod.Labels = map[string]string{"app.kubernetes.io/instance": product.Backup.NameFor(s.name)}
	if s.Login != nil {
		pod.Labels["app.kubernetes.io/name"] = "radial-client"
	}
	return s.placement.Apply(pod)
}

func newPod(security *corev1.PodSecurityContext, c corev1.Container, volumes ...corev1.Volume) corev1.PodTemplateSpec {
	return corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Annotations: doNotEvict()}, Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever, AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
		SecurityContext: security, Containers: []corev1.Container{c}, Volumes: volumes,
	}}
}

// doNotEvict returns the annotations that ask the Cluster Autoscaler and Karpenter not to evict a pod in order to save a node.
func doNotEvict() map[string]string {
	return map[string]string{"cluster-autoscaler.kubernetes.io/safe-to-evict": "false", "karpenter.sh/do-not-disrupt": "true"}
}

// step returns the container that runs a step of the Jobs' script.
func step(name, image string, args ...string) corev1.Container {
	return corev1.Container{
		Name: name, Image: image, WorkingDir: "/backup",
		Command: []string{"sh", "-c", recipes.JobScript, "job"}, Args: slices.Concat([]string{name}, args),
		Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
			corev1.ResourceCPU: resource.MustParse("50m"), corev1.ResourceMemory: resource.MustParse("64Mi"),
		}},
		SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), RunAsNonRoot: new(true), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		},
	}
}

// variable doubles $, so that Kubernetes does not expand $(NAME) in the user's text.
func variable(name, value string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, Value: strings.ReplaceAll(value, "$", "$$")}
}

// volume returns the volume of a claim, or an empty directory if the claim is empty.
func volume(name, claim string) corev1.Volume {
	if claim == "" {
		return corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}
	}
	return corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim},
	}}
}
