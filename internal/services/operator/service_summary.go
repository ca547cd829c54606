package operator

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// gateState determines whether a service's current spec may be rolled out.
type gateState string

// Only gateOpen allows a rollout. The other states leave running instances unchanged.
const (
	gateOpen    gateState = "Open"
	gateWaiting gateState = "Waiting"
	gateFailed  gateState = "Failed"
)

// serviceRequests holds the states of a service's cloud requests. A field is nil if the request is not needed.
// A request that depends on another pending request is Waiting.
type serviceRequests struct {
	Identity, Bucket, Credential, Access *requestState
	// ClusterStorage takes the place of Bucket and Credential if no provider makes the bucket.
	ClusterStorage *v1alpha1.ObjectStorageStatus
	// Secrets are the synced project secrets that the service refers to.
	Secrets []secretState
}

// secretState is the state of the sync request for one project secret.
type secretState struct {
	requestState
	Name string
	// EntryGeneration is the generation that must be synced before a rollout.
	EntryGeneration int64
}

// storageAccess is the configuration that instances need to access their bucket.
type storageAccess struct {
	Bucket, Endpoint, Region, SecretName string
	// CredentialGeneration is the generation currently in the Secret.
	CredentialGeneration int64
}

// serviceSummary is the combined result of a service's cloud requests.
type serviceSummary struct {
	// These status sections are nil for features that were not requested.
	Identity          *v1alpha1.IdentityStatus
	ObjectStorage     *v1alpha1.ObjectStorageStatus
	StorageCredential *v1alpha1.StorageCredentialStatus
	SecretAccess      *v1alpha1.PartStatus
	ProjectSecrets    *v1alpha1.PartStatus

	Gate gateState
	// Detail explains to the user why the gate is not open.
	Detail string
	// Storage is set if a bucket was requested from the provider and the gate is open.
	Storage *storageAccess
	// InCluster is true if the bucket comes from the service's Recipe.
	InCluster bool
	// Annotations are the provider's annotations for the ServiceAccount, or nil until the identity is ready.
	Annotations map[string]string
	// Next is the time at which the summary changes even without a new response.
	Next time.Time
}

// part is a copy of an optional request's state, used while building a summary. It changes to Failed if its
// outputs are invalid.
type part struct {
	requestState
	requested bool
}

func newPart(v *requestState) part {
	if v == nil {
		return part{}
	}
	return part{requestState: *v, requested: true}
}

func (p *part) done() bool   { return p.requested && p.Phase.Done() }
func (p *part) failed() bool { return p.requested && p.Phase == v1alpha1.PhaseFailed }

// warning returns the detail of a Ready response, which is usually empty.
func (p *part) warning() string {
	if !p.done() || p.Phase != v1alpha1.PhaseReady {
		return ""
	}
	return v1alpha1.Clean(p.Response.Detail)
}

func (p *part) fail(err error) {
	p.Phase, p.Detail, p.Response = v1alpha1.PhaseFailed, v1alpha1.Clean(err.Error()), nil
}

// parseOutputs parses the outputs of a completed part, and fails the part if they are invalid. It returns the
// zero value for any other part.
func parseOutputs[T any](p *part, f func(map[string]string) (T, error)) T {
	var zero T
	if !p.done() {
		return zero
	}
	v, err := f(p.Response.Outputs)
	if err != nil {
		p.fail(err)
		return zero
	}
	return v
}

// requireSecretName fails a credential request if the response names a Secret other than the requested one.
// Otherwise a provider could expose any Secret to the instances.
func requireSecretName(v *requestState, name string) *requestState {
	p := newPart(v)
	if key := parseOutputs(&p, v1alpha1.ParseCredentialAnswer); p.done() && key.SecretName != name {
		p.fail(fmt.Errorf("invalid response for kind %s: it names a Secret other than %s", v1alpha1.KindBucketCredential, name))
	}
	return &p.requestState
}

// summarizeService builds a service's status sections from its requests and decides whether its instances may
// start.
func summarizeService(a serviceRequests) serviceSummary {
	var f serviceSummary
	identity, bucket, credential, access := newPart(a.Identity), newPart(a.Bucket), newPart(a.Credential), newPart(a.Access)

	f.Identity, f.Annotations = summarizeIdentity(&identity)
	if bucket.failed() {
		bucket.Detail = withParameterSources(bucket.Detail)
	}
	bucketInfo := parseOutputs(&bucket, v1alpha1.ParseBucketAnswer)
	key := parseOutputs(&credential, v1alpha1.ParseCredentialAnswer)
	if credential.done() && credential.Response.CredentialGeneration < 1 {
		credential.fail(fmt.Errorf("invalid response for kind %s: credentialGeneration is missing",
			v1alpha1.KindBucketCredential))
	}
	if access.requested {
		f.SecretAccess = &v1alpha1.PartStatus{Phase: access.Phase, Detail: access.Detail}
	}
	f.ObjectStorage, f.InCluster = a.ClusterStorage, a.ClusterStorage != nil
	if bucket.requested {
		f.ObjectStorage = summarizeStorage(identity, bucket, credential, bucketInfo)
		f.StorageCredential = &v1alpha1.StorageCredentialStatus{Phase: credential.Phase, Detail: cmp.Or(credential.Detail, credential.warning())}
		if credential.done() {
			f.StorageCredential.SecretName, f.StorageCredential.Generation = key.SecretName, credential.Response.CredentialGeneration
			f.StorageCredential.ReportedAt = credential.Response.CredentialReportedAt
		}
	}
	f.ProjectSecrets = summarizeSecrets(a.Secrets)
	f.setGate(identity)
	if f.Gate == gateOpen && bucket.requested {
		f.Storage = &storageAccess{Bucket: bucketInfo.Bucket, Endpoint: bucketInfo.Endpoint, Region: bucketInfo.Region,
			SecretName: key.SecretName, CredentialGeneration: credential.Response.CredentialGeneration}
	}
	for _, p := range []part{identity, bucket, credential, access} {
		f.Next = earliest(f.Next, p.Next)
	}
	for _, s := range a.Secrets {
		f.Next = earliest(f.Next, s.Next)
	}
	return f
}

// summarizeIdentity returns the status of a requested identity, and its ServiceAccount's annotations once they are known.
func summarizeIdentity(p *part) (status *v1alpha1.IdentityStatus, annotations map[string]string) {
	result := parseOutputs(p, v1alpha1.ParseIdentityAnswer)
	if p.done() {
		annotations = map[string]string{}
		maps.Copy(annotations, result.ServiceAccountAnnotations)
	}
	if p.requested {
		status = &v1alpha1.IdentityStatus{Phase: p.Phase, Detail: p.Detail, Identity: result.Identity}
	}
	return status, annotations
}

// summarizeStorage combines the three requests for object storage. It reports the detail of the first failed
// request verbatim, or else the first detail of a pending one.
func summarizeStorage(identity, bucket, credential part, bucketInfo v1alpha1.BucketAnswer) *v1alpha1.ObjectStorageStatus {
	s := &v1alpha1.ObjectStorageStatus{
		Phase: v1alpha1.PhaseProvisioned, Bucket: bucketInfo.Bucket, Endpoint: bucketInfo.Endpoint, Region: bucketInfo.Region,
	}
	if bucket.done() {
		s.Location, s.Recovered = bucket.Response.Location, bucket.Phase == v1alpha1.PhaseRecovered
	}
	parts := []part{identity, bucket, credential}
	if i := slices.IndexFunc(parts, func(p part) bool { return p.failed() }); i >= 0 {
		s.Phase, s.Detail = v1alpha1.PhaseFailed, parts[i].Detail
		return s
	}
	for _, p := range parts {
		if !p.done() {
			s.Phase = v1alpha1.PhaseWaiting
			s.Detail = cmp.Or(s.Detail, p.Detail)
		}
	}
	if s.Phase == v1alpha1.PhaseProvisioned {
		s.Detail = credential.warning()
	}
	if s.Phase == v1alpha1.PhaseProvisioned && s.Recovered {
		s.Phase = v1alpha1.PhaseRecovered
	}
	return s
}

// summarizeSecrets combines the synced secrets that a service refers to into one status.
func summarizeSecrets(secrets []secretState) *v1alpha1.PartStatus {
	if len(secrets) == 0 {
		return nil
	}
	s := &v1alpha1.PartStatus{Phase: v1alpha1.PhaseReady}
	for _, a := range secrets {
		p := newPart(&a.requestState)
		synced := parseOutputs(&p, v1alpha1.ParseSecretSyncAnswer)
		switch {
		case p.failed():
			return &v1alpha1.PartStatus{
				Phase:  v1alpha1.PhaseFailed,
				Detail: v1alpha1.Clean(fmt.Sprintf("the cloud provider could not sync the project secret '%s': %s", a.Name, p.Detail)),
			}
		case !p.done() || synced.EntryGeneration < a.EntryGeneration:
			s.Phase = v1alpha1.PhaseWaiting
			s.Detail = cmp.Or(s.Detail, p.Detail, fmt.Sprintf("waiting on the cloud provider for the project secret '%s'", a.Name))
		}
	}
	return s
}

// setGate sets Gate and Detail from the sections that instances depend on. A failed section takes precedence
// over a waiting one, and the detail is prefixed with the section's name.
func (f *serviceSummary) setGate(identity part) {
	type need struct {
		name, waiting string
		phase         v1alpha1.Phase
		detail        string
	}
	var needs []need
	if s := f.ObjectStorage; s != nil {
		needs = append(needs, need{"object storage", "waiting on the cloud provider for the bucket", s.Phase, s.Detail})
	}
	if identity.requested && (f.ObjectStorage == nil || f.InCluster) {
		needs = append(needs, need{"identity", "waiting on the cloud provider for the identity", identity.Phase, identity.Detail})
	}
	if s := f.SecretAccess; s != nil {
		needs = append(needs, need{"secrets", "waiting on the cloud provider for access to its secrets", s.Phase, s.Detail})
	}
	if s := f.ProjectSecrets; s != nil {
		needs = append(needs, need{"project secrets", "waiting on the cloud provider for the project's secrets", s.Phase, s.Detail})
	}
	f.Gate = gateOpen
	for _, n := range needs {
		switch {
		case n.phase == v1alpha1.PhaseFailed && f.Gate != gateFailed:
			f.Gate, f.Detail = gateFailed, n.name+": "+n.detail
		case n.phase == v1alpha1.PhaseWaiting && f.Gate == gateOpen:
			f.Gate, f.Detail = gateWaiting, n.name+": "+cmp.Or(n.detail, n.waiting)
		}
	}
}

// instanceState is the observed state of a service's instances.
type instanceState struct {
	Lifecycle      v1alpha1.Lifecycle
	Detail         string
	Ready, Desired int32
}

// observeInstances derives the state of the instances from their Deployment, which may be nil.
func observeInstances(d *appsv1.Deployment, paused bool) instanceState {
	if d == nil {
		return instanceState{Lifecycle: v1alpha1.LifecycleUpdateInProgress}
	}
	r := instanceState{Ready: d.Status.ReadyReplicas, Desired: 1}
	if d.Spec.Replicas != nil {
		r.Desired = *d.Spec.Replicas
	}
	var progressing, failing *appsv1.DeploymentCondition
	for i := range d.Status.Conditions {
		switch c := &d.Status.Conditions[i]; c.Type {
		case appsv1.DeploymentProgressing:
			progressing = c
		case appsv1.DeploymentReplicaFailure:
			failing = c
		}
	}
	s := d.Status
	complete := s.ObservedGeneration >= d.Generation && s.UpdatedReplicas == r.Desired && s.Replicas == r.Desired
	switch {
	case failing != nil && failing.Status == corev1.ConditionTrue && r.Ready < r.Desired:
		r.Lifecycle, r.Detail = degradedLifecycle(r), "the cluster cannot create instances: "+v1alpha1.Clean(failing.Message)
	case s.ObservedGeneration < d.Generation:
		r.Lifecycle = v1alpha1.LifecycleUpdateInProgress
	case progressing != nil && progressing.Status == corev1.ConditionFalse:
		r.Lifecycle, r.Detail = degradedLifecycle(r), "the new instances did not become ready in time"
	case paused && s.Replicas == 0 && r.Desired == 0:
		r.Lifecycle = v1alpha1.LifecyclePaused
	case complete && r.Ready == r.Desired && !paused:
		r.Lifecycle = v1alpha1.LifecycleReady
	case progressing != nil && progressing.Reason == "DeploymentPaused" && !paused:
		r.Lifecycle, r.Detail = v1alpha1.LifecycleUpdateInProgress, "the rollout is paused: run kubectl rollout resume deployment/"+d.Name
	case progressing != nil && progressing.Reason == "NewReplicaSetAvailable" && s.UpdatedReplicas >= min(r.Desired, s.Replicas) && !paused:
		// The rollout completed, but instances have become unavailable since.
		r.Lifecycle = degradedLifecycle(r)
	default:
		r.Lifecycle = v1alpha1.LifecycleUpdateInProgress
	}
	return r
}

func degradedLifecycle(r instanceState) v1alpha1.Lifecycle {
	if r.Ready > 0 {
		return v1alpha1.LifecyclePartiallyReady
	}
	return v1alpha1.LifecycleUnavailable
}
