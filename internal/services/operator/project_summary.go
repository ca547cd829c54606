package operator

import (
	"cmp"
	"fmt"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// projectRequests holds the states of a project's cloud requests. A field is nil if the request is not needed.
type projectRequests struct {
	Identity, Bucket, Credential, Key *requestState
	Secrets                           []secretState
}

// projectSummary is the combined result of a project's cloud requests.
type projectSummary struct {
	Identity *v1alpha1.IdentityStatus
	Secrets  []v1alpha1.ProjectSecretStatus
	Backups  *v1alpha1.BackupStatus
	Keyring  *v1alpha1.KeyringStatus

	Lifecycle v1alpha1.Lifecycle
	Detail    string
	// Annotations are for the database's ServiceAccount. They are nil until the identity is ready.
	Annotations map[string]string
	Next        time.Time
}

// summarizeProject builds a project's status sections from its requests.
func summarizeProject(a projectRequests) projectSummary {
	f := projectSummary{Lifecycle: v1alpha1.LifecycleReady}
	identity, bucket, credential, wrap := newPart(a.Identity), newPart(a.Bucket), newPart(a.Credential), newPart(a.Key)
	f.Identity, f.Annotations = summarizeIdentity(&identity)
	bucketInfo := parseOutputs(&bucket, v1alpha1.ParseBucketAnswer)
	key := parseOutputs(&credential, v1alpha1.ParseCredentialAnswer)
	wrapped := parseOutputs(&wrap, v1alpha1.ParseWrappingKeyAnswer)

	for _, s := range a.Secrets {
		p := newPart(&s.requestState)
		synced := parseOutputs(&p, v1alpha1.ParseSecretSyncAnswer)
		st := v1alpha1.ProjectSecretStatus{
			Name: s.Name, Phase: p.Phase, Detail: p.Detail, SecretName: v1alpha1.SyncedSecretName(s.Name), EntryGeneration: synced.EntryGeneration,
		}
		if p.done() && synced.EntryGeneration < s.EntryGeneration {
			st.Phase = v1alpha1.PhaseWaiting
		}
		f.Secrets = append(f.Secrets, st)
		f.mergePhase(fmt.Sprintf("project secret '%s'", s.Name), st.Phase, st.Detail)
		f.Next = earliest(f.Next, s.Next)
	}
	if bucket.requested {
		s := summarizeStorage(identity, bucket, credential, bucketInfo)
		f.Backups = &v1alpha1.BackupStatus{
			Phase: s.Phase, Detail: s.Detail, Bucket: s.Bucket, Endpoint: s.Endpoint, Region: s.Region, Recovered: s.Recovered,
			SecretName: key.SecretName,
		}
		if credential.done() {
			f.Backups.CredentialGeneration = credential.Response.CredentialGeneration
		}
		f.mergePhase("backups", s.Phase, s.Detail)
	}
	if wrap.requested {
		s := &v1alpha1.KeyringStatus{Phase: wrap.Phase, Detail: wrap.Detail, Key: wrapped.Key}
		// The key depends on the identity, so report an unready identity first.
		if !wrap.failed() && !identity.done() {
			s.Phase, s.Detail = identity.Phase, identity.Detail
		}
		f.Keyring = s
		f.mergePhase("keyring", s.Phase, s.Detail)
	}
	for _, p := range []part{identity, bucket, credential, wrap} {
		f.Next = earliest(f.Next, p.Next)
	}
	return f
}

// mergePhase merges one section into the lifecycle. The first failed section is reported, or else the first
// waiting one.
func (f *projectSummary) mergePhase(name string, phase v1alpha1.Phase, detail string) {
	switch {
	case phase == v1alpha1.PhaseFailed && f.Lifecycle != v1alpha1.LifecycleFailed:
		f.Lifecycle, f.Detail = v1alpha1.LifecycleFailed, name+": "+detail
	case phase == v1alpha1.PhaseWaiting && f.Lifecycle == v1alpha1.LifecycleReady:
		f.Lifecycle, f.Detail = v1alpha1.LifecycleUpdateInProgress, name+": "+cmp.Or(detail, "waiting on the cloud provider")
	}
}
