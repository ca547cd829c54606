package operator

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

func doneState(phase v1alpha1.Phase, generation int64, outputs map[string]string) *requestState {
	return &requestState{
		Phase: phase, Response: &v1alpha1.CloudResourceStatus{
			Phase: phase, Location: "Nowhere-1", CredentialGeneration: generation, Outputs: outputs,
		},
	}
}

func waitingState(detail string) *requestState {
	return &requestState{Phase: v1alpha1.PhaseWaiting, Detail: detail}
}

var (
	identityOutputs   = map[string]string{"identity": "i", "serviceAccountAnnotations": "a=b,c=d=e"}
	bucketOutputs     = map[string]string{"bucket": "b", "endpoint": "e", "region": "r"}
	credentialOutputs = map[string]string{"secretName": "s"}
	readyState        = func(o map[string]string) *requestState { return doneState(v1alpha1.PhaseReady, 0, o) }
)

func TestRequestsDetermineGateAndStatus(t *testing.T) {
	next := noon.Add(time.Minute)
	for name, tc := range map[string]struct {
		reason   string
		requests serviceRequests
		gate     gateState
		detail   string
		storage  *v1alpha1.ObjectStorageStatus
		given    *storageAccess
	}{
		"nothing": {"a service that needs nothing starts", serviceRequests{}, gateOpen, "", nil, nil},
		"all ready": {"the gate opens when all requests are ready",
			serviceRequests{
				Identity: readyState(identityOutputs), Bucket: readyState(bucketOutputs), Credential: doneState("Ready", 3, credentialOutputs),
			},
			gateOpen, "", &v1alpha1.ObjectStorageStatus{
				Phase: v1alpha1.PhaseProvisioned, Bucket: "b", Endpoint: "e", Region: "r", Location: "Nowhere-1",
			},
			&storageAccess{Bucket: "b", Endpoint: "e", Region: "r", SecretName: "s", CredentialGeneration: 3}},
		"recovered bucket": {"a recovered bucket makes the storage Recovered",
			serviceRequests{
				Identity: readyState(identityOutputs), Bucket: doneState("Recovered", 0, bucketOutputs),
				Credential: doneState("Ready", 1, credentialOutputs),
			},
			gateOpen, "", &v1alpha1.ObjectStorageStatus{
				Phase: v1alpha1.PhaseRecovered, Bucket: "b", Endpoint: "e", Region: "r", Location: "Nowhere-1", Recovered: true,
			},
			&storageAccess{Bucket: "b", Endpoint: "e", Region: "r", SecretName: "s", CredentialGeneration: 1}},
		"recovered identity": {"other recovered requests do not make the storage Recovered",
			serviceRequests{
				Identity: doneState("Recovered", 0, identityOutputs), Bucket: readyState(bucketOutputs),
				Credential: doneState("Recovered", 1, credentialOutputs),
			},
			gateOpen, "", &v1alpha1.ObjectStorageStatus{
				Phase: v1alpha1.PhaseProvisioned, Bucket: "b", Endpoint: "e", Region: "r", Location: "Nowhere-1",
			},
			&storageAccess{Bucket: "b", Endpoint: "e", Region: "r", SecretName: "s", CredentialGeneration: 1}},
		"first detail": {"the first detail is reported",
			serviceRequests{Identity: waitingState(""), Bucket: waitingState("making it"), Credential: waitingState("later")},
			gateWaiting, "object storage: making it", &v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseWaiting, Detail: "making it"}, nil},
		"no detail": {"a default detail is used if the provider gives none",
			serviceRequests{Identity: waitingState(""), Bucket: waitingState(""), Credential: waitingState("")},
			gateWaiting, "object storage: waiting on the cloud provider for the bucket",
			&v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseWaiting}, nil},
		"failed over waiting": {"a failed request takes precedence over a waiting one",
			serviceRequests{Identity: waitingState("first"), Bucket: failedState("taken"), Credential: waitingState("")},
			gateFailed, "object storage: taken", &v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseFailed, Detail: "taken"}, nil},
		"failed identity": {"any failed request fails the storage",
			serviceRequests{Identity: failedState("no quota"), Bucket: readyState(bucketOutputs), Credential: waitingState("")},
			gateFailed, "object storage: no quota", &v1alpha1.ObjectStorageStatus{
				Phase: v1alpha1.PhaseFailed, Detail: "no quota", Bucket: "b", Endpoint: "e", Region: "r", Location: "Nowhere-1",
			}, nil},
		"missing output": {"a missing output fails the request and is named",
			serviceRequests{
				Identity: readyState(identityOutputs), Bucket: readyState(map[string]string{"bucket": "b", "region": "r"}),
				Credential: waitingState(""),
			},
			gateFailed, "object storage: invalid outputs for kind bucket: endpoint is missing",
			&v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseFailed, Detail: "invalid outputs for kind bucket: endpoint is missing"}, nil},
		"no generation": {"the pod template needs the credential generation",
			serviceRequests{Identity: readyState(identityOutputs), Bucket: readyState(bucketOutputs), Credential: readyState(credentialOutputs)},
			gateFailed, "object storage: invalid response for kind bucket-credential: credentialGeneration is missing",
			&v1alpha1.ObjectStorageStatus{
				Phase: v1alpha1.PhaseFailed, Detail: "invalid response for kind bucket-credential: " +
					"credentialGeneration is missing", Bucket: "b", Endpoint: "e", Region: "r", Location: "Nowhere-1",
			}, nil},
		"identity alone": {"without storage the identity is reported separately",
			serviceRequests{Identity: waitingState(""), Access: waitingState("")},
			gateWaiting, "identity: waiting on the cloud provider for the identity", nil, nil},
		"access": {"secret access is reported once the identity is ready",
			serviceRequests{Identity: readyState(identityOutputs), Access: waitingState("")},
			gateWaiting, "secrets: waiting on the cloud provider for access to its secrets", nil, nil},
		"secret behind": {"an outdated synced secret closes the gate",
			serviceRequests{Identity: readyState(identityOutputs), Access: readyState(nil),
				Secrets: []secretState{{requestState: *readyState(map[string]string{"entryGeneration": "1"}), Name: "checkout", EntryGeneration: 2}}},
			gateWaiting, "project secrets: waiting on the cloud provider for the project secret 'checkout'", nil, nil},
		"secret ahead": {"a newer synced secret opens the gate", serviceRequests{Identity: readyState(identityOutputs), Access: readyState(nil),
			Secrets: []secretState{{requestState: *readyState(map[string]string{"entryGeneration": "3"}), Name: "checkout", EntryGeneration: 2}}},
			gateOpen, "", nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			if tc.requests.Identity != nil && tc.requests.Identity.Phase == v1alpha1.PhaseWaiting {
				tc.requests.Identity.Next = next
			}
			f := summarizeService(tc.requests)
			if f.Gate != tc.gate || f.Detail != tc.detail {
				t.Errorf("%s: gate %s, detail %q; want %s, %q", tc.reason, f.Gate, f.Detail, tc.gate, tc.detail)
			}
			if d := cmp.Diff(tc.storage, f.ObjectStorage); d != "" {
				t.Errorf("%s: status (-want +got):\n%s", tc.reason, d)
			}
			if d := cmp.Diff(tc.given, f.Storage); d != "" {
				t.Errorf("%s: storage access (-want +got):\n%s", tc.reason, d)
			}
			if i := tc.requests.Identity; i != nil && i.Phase.Done() {
				if d := cmp.Diff(map[string]string{"a": "b", "c": "d=e"}, f.Annotations); d != "" {
					t.Errorf("annotations (-want +got):\n%s", d)
				}
			} else if f.Annotations != nil {
				t.Errorf("annotations = %v, want nil without a ready identity", f.Annotations)
			}
			if i := tc.requests.Identity; i != nil && !f.Next.Equal(i.Next) {
				t.Errorf("Next = %v, want %v", f.Next, i.Next)
			}
		})
	}
}

func TestDeploymentStatusDeterminesLifecycle(t *testing.T) {
	progressing := func(status corev1.ConditionStatus, reason string) appsv1.DeploymentCondition {
		return appsv1.DeploymentCondition{Type: appsv1.DeploymentProgressing, Status: status, Reason: reason}
	}
	available := progressing(corev1.ConditionTrue, "NewReplicaSetAvailable")
	for name, tc := range map[string]struct {
		status   appsv1.DeploymentStatus
		replicas int32
		paused   bool
		want     v1alpha1.Lifecycle
	}{
		"not seen": {appsv1.DeploymentStatus{ObservedGeneration: 1, Replicas: 2, UpdatedReplicas: 2, ReadyReplicas: 2},
			2, false, v1alpha1.LifecycleUpdateInProgress},
		"ready": {appsv1.DeploymentStatus{ObservedGeneration: 2, Replicas: 2, UpdatedReplicas: 2, ReadyReplicas: 2},
			2, false, v1alpha1.LifecycleReady},
		"rolling": {appsv1.DeploymentStatus{
			ObservedGeneration: 2, Replicas: 3, UpdatedReplicas: 1, ReadyReplicas: 2,
			Conditions: []appsv1.DeploymentCondition{progressing(corev1.ConditionTrue, "ReplicaSetUpdated")},
		}, 2, false, v1alpha1.LifecycleUpdateInProgress},
		"lost one": {appsv1.DeploymentStatus{
			ObservedGeneration: 2, Replicas: 2, UpdatedReplicas: 2, ReadyReplicas: 1, Conditions: []appsv1.DeploymentCondition{available},
		}, 2, false, v1alpha1.LifecyclePartiallyReady},
		"lost all": {appsv1.DeploymentStatus{
			ObservedGeneration: 2, Replicas: 2, UpdatedReplicas: 2, Conditions: []appsv1.DeploymentCondition{available},
		}, 2, false, v1alpha1.LifecycleUnavailable},
		"stuck": {appsv1.DeploymentStatus{
			ObservedGeneration: 2, Replicas: 3, UpdatedReplicas: 1, ReadyReplicas: 2,
			Conditions: []appsv1.DeploymentCondition{progressing(corev1.ConditionFalse, "ProgressDeadlineExceeded")},
		}, 2, false, v1alpha1.LifecyclePartiallyReady},
		"quota": {appsv1.DeploymentStatus{
			ObservedGeneration: 2, Conditions: []appsv1.DeploymentCondition{
				{Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue, Message: "exceeded quota"},
			},
		}, 2, false, v1alpha1.LifecycleUnavailable},
		"paused": {appsv1.DeploymentStatus{ObservedGeneration: 2}, 0, true, v1alpha1.LifecyclePaused},
		"pausing": {appsv1.DeploymentStatus{
			ObservedGeneration: 2, Replicas: 1, ReadyReplicas: 1, Conditions: []appsv1.DeploymentCondition{available},
		}, 0, true, v1alpha1.LifecycleUpdateInProgress},
		"paused not scaled": {appsv1.DeploymentStatus{ObservedGeneration: 2, Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1},
			1, true, v1alpha1.LifecycleUpdateInProgress},
	} {
		t.Run(name, func(t *testing.T) {
			d := &appsv1.Deployment{
				ObjectMeta: metav1.ObjectMeta{Generation: 2}, Spec: appsv1.DeploymentSpec{Replicas: &tc.replicas}, Status: tc.status,
			}
			got := observeInstances(d, tc.paused)
			if got.Lifecycle != tc.want || got.Ready != tc.status.ReadyReplicas || got.Desired != tc.replicas {
				t.Errorf("observeInstances() = %+v, want %s", got, tc.want)
			}
		})
	}
}

func TestOwnershipRequiresMatchingController(t *testing.T) {
	owner := ownerRef{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.AnkkaServiceKind, Name: "reports", UID: "now"}
	controller := func(apiVersion, kind, name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{
			OwnerReferences: []metav1.OwnerReference{{APIVersion: apiVersion, Kind: kind, Name: name, Controller: new(true)}},
		}
	}
	gone := metav1.NewTime(noon)
	for name, tc := range map[string]struct {
		meta metav1.ObjectMeta
		uid  string
		want ownership
	}{
		"no owner":      {metav1.ObjectMeta{}, "", foreign},
		"owned":         {controller(owner.APIVersion, owner.Kind, owner.Name), "now", owned},
		"other version": {controller(v1alpha1.Group+"/v2", owner.Kind, owner.Name), "now", owned},
		"predecessor":   {controller(owner.APIVersion, owner.Kind, owner.Name), "before", awaitingDeletion},
		"other service": {controller(owner.APIVersion, owner.Kind, "orders"), "now", foreign},
		"other kind":    {controller(owner.APIVersion, v1alpha1.AnkkaProjectKind, owner.Name), "now", foreign},
		"other group":   {controller("example.com/v1", owner.Kind, owner.Name), "now", foreign},
		"recipe":        {controller("radapp.io/v1alpha3", "Recipe", owner.Name), "now", foreign},
	} {
		t.Run(name, func(t *testing.T) {
			if len(tc.meta.OwnerReferences) > 0 {
				tc.meta.OwnerReferences[0].UID = "now"
				if tc.uid != "now" {
					tc.meta.OwnerReferences[0].UID = "before"
				}
			}
			if got := ownershipOf(&corev1.ServiceAccount{ObjectMeta: tc.meta}, owner); got != tc.want {
				t.Errorf("ownershipOf() = %v, want %v", got, tc.want)
			}
		})
	}
	m := controller(owner.APIVersion, owner.Kind, owner.Name)
	m.OwnerReferences[0].UID, m.DeletionTimestamp = "now", &gone
	if got := ownershipOf(&corev1.ServiceAccount{ObjectMeta: m}, owner); got != awaitingDeletion {
		t.Errorf("ownershipOf(terminating object) = %v, want awaitingDeletion", got)
	}
}

func TestRefusedBucketNamesTheFieldsOfItsParameters(t *testing.T) {
	for detail, want := range map[string]string{
		"parameter noncurrentVersionDays requires it; remove it": " (noncurrentVersionDays is the descriptor's objectStorageVersionAgeDays)",
		"parameter softDeleteDays needs versioning": " (versioning is the descriptor's objectStorageVersioning; " +
			"softDeleteDays is the descriptor's objectStorageSoftDeleteDays)",
		`no support for "corsOrigins".`:                " (corsOrigins is the descriptor's objectStorageOrigins)",
		"kmsKey: not supported":                        " (kmsKey is the installation's cloudKmsKey)",
		"bucket acme-shop-versioning-1a2b3c4d is held": "",
		"made in another account or location":          "",
	} {
		got := summarizeService(serviceRequests{Bucket: &requestState{Phase: v1alpha1.PhaseFailed, Detail: detail}})
		if got.Detail != "object storage: "+detail+want {
			t.Errorf("got %q, want the provider's words and then %q", got.Detail, want)
		}
	}
}
