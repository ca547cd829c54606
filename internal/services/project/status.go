package project

import (
	"bytes"
	"encoding/json"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// The functions in this file are pure. They convert the status that the operator reports into stored resources.

// observedStatus converts an object's status to the value of the "observed" property. It drops the conditions,
// which repeat the same information for Kubernetes tools, and sanitizes all strings, because providers write
// some of them.
func observedStatus(status any) (map[string]any, error) {
	out, err := document.ToObject(status)
	if err != nil {
		return nil, err
	}
	delete(out, "conditions")
	if len(out) == 0 {
		return nil, nil
	}
	return sanitize(out).(map[string]any), nil
}

// withoutKeyName removes the name of the key that wraps a keyring. Only organization owners may see it, through
// the installation endpoint.
func withoutKeyName(st v1alpha1.AnkkaProjectStatus) v1alpha1.AnkkaProjectStatus {
	if st.Keyring != nil {
		keyring := *st.Keyring
		keyring.Key, st.Keyring = "", &keyring
	}
	return st
}

func sanitize(v any) any {
	switch v := v.(type) {
	case string:
		return v1alpha1.Clean(v)
	case map[string]any:
		for k, e := range v {
			v[k] = sanitize(e)
		}
	case []any:
		for i, e := range v {
			v[i] = sanitize(e)
		}
	}
	return v
}

// deletedStatus returns the observed status for an object that was deleted directly in the cluster.
func deletedStatus(isProject bool) map[string]any {
	remedy := "apply it again, or run radial services restart"
	if isProject {
		remedy = "run radial projects create again, with the same id and organization"
	}
	return map[string]any{"lifecycle": string(v1alpha1.LifecycleNotDeployed), "detail": "it was deleted directly in the cluster; " + remedy}
}

// isDeleted reports whether a stored status has the [deletedStatus].
func isDeleted(st resource.Status) bool {
	return core.StringAt(st.ComputedValues, valueObserved, "lifecycle") == string(v1alpha1.LifecycleNotDeployed)
}

// forgetDeletion removes the [deletedStatus] of an object that was applied again, so that no client takes it for the result.
func forgetDeletion(st resource.Status) {
	if isDeleted(st) {
		delete(st.ComputedValues, valueObserved)
	}
}

// storageResources holds the resources that represent a subject's storage in the graph. Either may be nil.
type storageResources struct{ bucket, credential *core.Resource }

type bucketProperties struct {
	Purpose   string         `json:"purpose"`
	Phase     v1alpha1.Phase `json:"phase,omitempty"`
	Detail    string         `json:"detail,omitempty"`
	Bucket    string         `json:"bucket,omitempty"`
	Endpoint  string         `json:"endpoint,omitempty"`
	Region    string         `json:"region,omitempty"`
	Location  string         `json:"location,omitempty"`
	Recovered bool           `json:"recovered,omitempty"`
	// Credential names the target of the bucket's edge, so that the bucket is rewritten when the credential is
	// added or removed.
	Credential string `json:"credential,omitempty"`
}

type credentialProperties struct {
	Phase      v1alpha1.Phase `json:"phase,omitempty"`
	Detail     string         `json:"detail,omitempty"`
	SecretName string         `json:"secretName,omitempty"`
	Generation int64          `json:"generation,omitempty"`
	ReportedAt string         `json:"reportedAt,omitempty"`
}

func serviceStorage(a *v1alpha1.AnkkaService) (storageResources, error) {
	subject := v1alpha1.Subject{Project: a.Spec.ProjectID, Service: a.Name}
	st := a.Status.ObjectStorage
	if st == nil || st.Phase == v1alpha1.PhaseSupplied {
		return storageResources{}, nil
	}
	b := bucketProperties{
		Purpose: "service", Phase: st.Phase, Detail: st.Detail, Bucket: st.Bucket, Endpoint: st.Endpoint, Region: st.Region,
		Location: st.Location, Recovered: st.Recovered,
	}
	var c *credentialProperties
	if sc := a.Status.StorageCredential; sc != nil {
		c = &credentialProperties{Phase: sc.Phase, Detail: sc.Detail, SecretName: sc.SecretName, Generation: sc.Generation}
		if sc.ReportedAt != nil {
			c.ReportedAt = sc.ReportedAt.UTC().Format("2006-01-02T15:04:05Z")
		}
	}
	return newStorageResources(subject, b, c)
}

func projectStorage(a *v1alpha1.AnkkaProject) (storageResources, error) {
	st := a.Status.Backups
	if st == nil {
		return storageResources{}, nil
	}
	b := bucketProperties{
		Purpose: "backup", Phase: st.Phase, Detail: st.Detail, Bucket: st.Bucket, Endpoint: st.Endpoint, Region: st.Region,
		Recovered: st.Recovered,
	}
	var c *credentialProperties
	if st.SecretName != "" || st.CredentialGeneration > 0 {
		c = &credentialProperties{SecretName: st.SecretName, Generation: st.CredentialGeneration, Phase: v1alpha1.PhaseReady}
	}
	return newStorageResources(v1alpha1.Subject{Project: a.Spec.ProjectID}, b, c)
}

func newStorageResources(subject v1alpha1.Subject, b bucketProperties, c *credentialProperties) (storageResources, error) {
	if c != nil {
		b.Credential = storageName(subject)
	}
	bucket, err := newStorageResource(bucketID(subject), b.Phase, b)
	if err != nil || c == nil {
		return storageResources{bucket: bucket}, err
	}
	credential, err := newStorageResource(credentialID(subject), c.Phase, *c)
	return storageResources{bucket, credential}, err
}

func newStorageResource(id core.ID, phase v1alpha1.Phase, source any) (*core.Resource, error) {
	props, err := document.ToObject(source)
	if err != nil {
		return nil, err
	}
	raw, err := json.Marshal(sanitize(props))
	if err != nil {
		return nil, err
	}
	state := core.StateSucceeded
	switch phase {
	case v1alpha1.PhaseFailed:
		state = core.StateFailed
	case v1alpha1.PhaseWaiting, "":
		state = core.StateUpdating
	}
	return &core.Resource{ID: id, APIVersion: APIVersion, Location: "global", Properties: raw, State: state}, nil
}

// edges returns the edges of the bucket and of the credential. Each points to its cloud request. The bucket
// also points to the credential, and the credential to its Secret.
func (p storageResources) edges(cluster string, subject v1alpha1.Subject) (bucket, credential []core.Edge) {
	if p.bucket == nil {
		return nil, nil
	}
	namespace := v1alpha1.Namespace(subject.Project)
	request := func(suffix, suffixOfProject string) core.ID {
		name := v1alpha1.ServiceRequestName(subject.Service, suffix)
		if subject.Service == "" {
			name = v1alpha1.ProjectRequestName(subject.Project, suffixOfProject)
		}
		return core.KubernetesID(cluster, namespace, v1alpha1.Group, "CloudResource", name)
	}
	bucket = []core.Edge{{From: p.bucket.ID, To: request(v1alpha1.SuffixBucket, v1alpha1.SuffixBackupBucket), Kind: core.EdgeReference}}
	if p.credential == nil {
		return bucket, nil
	}
	bucket = append(bucket, core.Edge{From: p.bucket.ID, To: p.credential.ID, Kind: core.EdgeConnection, Name: "credential"})
	credential = []core.Edge{
		{From: p.credential.ID, To: request(v1alpha1.SuffixStorageCredential, v1alpha1.SuffixBackupCredential), Kind: core.EdgeReference},
		{From: p.credential.ID, To: core.KubernetesID(cluster, namespace, "", "Secret", v1alpha1.StorageSecretName(subject)),
			Kind: core.EdgeReference},
	}
	return bucket, credential
}

// storageEdges returns the edges with which a bucket or a credential is stored.
func (in *Installation) storageEdges(id core.ID, props map[string]any) []core.Edge {
	if in == nil {
		return nil
	}
	var subject v1alpha1.Subject
	if subject.Project, _ = projectOf(id); id.Name() != storageName(subject) {
		subject.Service = id.Name()
	}
	p := storageResources{bucket: &core.Resource{ID: bucketID(subject)}}
	if id.Type() == typeCredential || props["credential"] != nil {
		p.credential = &core.Resource{ID: credentialID(subject)}
	}
	bucket, credential := p.edges(in.Cluster, subject)
	if id.Type() == typeCredential {
		return credential
	}
	return bucket
}

// withObserved returns r with the given observed status and reports whether the status changed.
func withObserved(r core.Resource, observed map[string]any) (core.Resource, bool, error) {
	st, err := readStatus(r)
	if err != nil {
		return r, false, err
	}
	before, err := json.Marshal(st.ComputedValues[valueObserved])
	if err != nil {
		return r, false, err
	}
	if observed == nil {
		delete(st.ComputedValues, valueObserved)
	} else {
		st.ComputedValues[valueObserved] = observed
	}
	after, err := json.Marshal(st.ComputedValues[valueObserved])
	if err != nil || bytes.Equal(before, after) {
		return r, false, err
	}
	r, err = withStatus(r, resource.Status{ComputedValues: st.ComputedValues})
	return r, true, err
}
