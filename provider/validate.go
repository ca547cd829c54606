package provider

import (
	"errors"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
)

// validate parses a request into the Ask type of its kind and rejects references to anything that does not
// belong to its subject. It makes no cloud calls: checks that need the cloud run later.
func validate(r *v1alpha1.CloudResource, s Settings, c Cloud) (any, error) {
	kind := r.Spec.Kind
	if !v1alpha1.KnownKind(kind) || !Implements(c, kind) {
		return nil, invalid("%s", v1alpha1.DetailNotImplemented(kind, c.Version()))
	}
	if r.Status.Account != "" && r.Status.Account != s.Account || r.Status.Location != "" && r.Status.Location != s.Location {
		return nil, invalid("%s", v1alpha1.DetailMoved)
	}
	subject := r.Spec.Subject
	if err := subject.Validate(); err != nil {
		return nil, invalid("%v", err)
	}
	if r.Namespace != v1alpha1.Namespace(subject.Project) {
		return nil, invalid("the request is not in the namespace of project %s", subject.Project)
	}
	ownerKind, err := checkOwner(r)
	if err != nil {
		return nil, err
	}
	secret, _ := v1alpha1.SyncedSecret(subject.Project, r.Name)
	switch name, err := v1alpha1.RequestName(subject, kind, secret); {
	case kind == v1alpha1.KindSecretSync && subject.Service == "" && secret == "":
		return nil, invalid("invalid name: a request of kind %s is named %s", kind, v1alpha1.SecretSyncName(subject.Project, "<secret>"))
	case err != nil:
		return nil, invalid("%v", err)
	case name != r.Name:
		// A subject has one request of each kind. Two would revoke each other's credentials.
		return nil, invalid("invalid name: the request of kind %s for %s is named %s", kind, subject, name)
	}
	ask, err := parse(r)
	if err != nil {
		return nil, invalid("%v", err)
	}
	return ask, checkParameters(r, ask, s, ownerKind, secret)
}

func parse(r *v1alpha1.CloudResource) (any, error) {
	p := r.Spec.Parameters
	switch r.Spec.Kind {
	case v1alpha1.KindIdentity:
		return v1alpha1.ParseIdentityAsk(p)
	case v1alpha1.KindSecretAccess:
		return v1alpha1.ParseSecretAccessAsk(p)
	case v1alpha1.KindSecretSync:
		return v1alpha1.ParseSecretSyncAsk(p)
	case v1alpha1.KindBucket:
		return v1alpha1.ParseBucketAsk(p)
	case v1alpha1.KindBucketCredential:
		if r.Spec.CredentialGeneration < 1 {
			return nil, errors.New("credentialGeneration is missing")
		}
		return v1alpha1.ParseCredentialAsk(p)
	}
	return v1alpha1.ParseWrappingKeyAsk(p)
}

// checkParameters checks a request's parameters against its subject and the installation's settings.
func checkParameters(r *v1alpha1.CloudResource, ask any, s Settings, ownerKind schema.GroupKind, secret string) error {
	subject := r.Spec.Subject
	switch a := ask.(type) {
	case v1alpha1.IdentityAsk:
		// A workload may use any ServiceAccount, and a service the one named after it. Neither may use the
		// default ServiceAccount, which every Pod in the namespace shares.
		if a.ServiceAccount == "default" {
			return invalid("ServiceAccount default is shared by all Pods in the namespace and cannot be given an identity")
		}
		if ownerKind == workloadOwner {
			return nil
		}
		if want := v1alpha1.ServiceAccountName(subject); a.ServiceAccount != want {
			return invalid("the ServiceAccount of %s must be %s", subject, want)
		}
	case v1alpha1.SecretAccessAsk:
		own, project := v1alpha1.ServiceSecretPrefix(subject.Project, subject.Service), v1alpha1.ProjectSecretPrefix(subject.Project)
		foreign := func(id string) bool { return !strings.HasPrefix(id, own) }
		if slices.ContainsFunc(a.Own, foreign) {
			return invalid("parameter own has an id that matches no secret of %s: ids must start with %s", subject, own)
		}
		if slices.ContainsFunc(a.Read, func(id string) bool { return foreign(id) && !strings.HasPrefix(id, project) }) {
			return invalid("parameter read has an id that matches no secret of %s or its project: ids must start with %s or %s",
				subject, own, project)
		}
	case v1alpha1.SecretSyncAsk:
		if want := v1alpha1.SyncedSecretName(secret); a.SecretName != want {
			return invalid("secret %s must be synced into %s", secret, want)
		}
		prefix := v1alpha1.ProjectSecretPrefix(subject.Project)
		for _, id := range a.Entries {
			if !strings.HasPrefix(id, prefix) {
				return invalid("parameter entries has an id that matches no secret of project %s: ids must start with %s", subject.Project, prefix)
			}
		}
	case v1alpha1.BucketAsk:
		return checkBucket(r, a, s)
	case v1alpha1.CredentialAsk:
		return checkCredential(subject, a)
	case v1alpha1.WrappingKeyAsk:
		if s.KMSKey == "" {
			return invalid("the installation names no key")
		}
		if a.Key != s.KMSKey {
			return invalid("the request names another key; only the installation's KMS key is allowed")
		}
	}
	return nil
}

func checkBucket(r *v1alpha1.CloudResource, a v1alpha1.BucketAsk, s Settings) error {
	name, err := v1alpha1.BucketNameFor(a.NamePrefix, r.Spec.Subject, a.Purpose)
	if err != nil {
		return invalid("%v", err)
	}
	switch existing := r.Status.Outputs[v1alpha1.OutputBucket]; {
	case r.Status.Location != "" && a.Location != r.Status.Location:
		return invalid("%s", v1alpha1.DetailMoved)
	case a.Location != s.Location:
		return invalid("the requested location is not the installation's location, %s", s.Location)
	case a.KMSKey != "" && a.KMSKey != s.KMSKey:
		return invalid("the request names another key; only the installation's KMS key is allowed")
	case existing != "" && existing != name:
		return invalid("the bucket was created as %s and cannot be renamed", existing)
	}
	return nil
}

func checkCredential(subject v1alpha1.Subject, a v1alpha1.CredentialAsk) error {
	if want := v1alpha1.StorageSecretName(subject); a.SecretName != want {
		return invalid("the Secret for the storage credential of %s must be named %s", subject, want)
	}
	if !isBucketOf(subject, a.Bucket) {
		if subject.Service != "" && isBucketOf(v1alpha1.Subject{Project: subject.Project}, a.Bucket) {
			return invalid("%s", v1alpha1.DetailBackupIdentity)
		}
		return invalid("the bucket does not belong to %s", subject)
	}
	return nil
}

// workloadOwner represents an owner that is neither a service nor a project.
var workloadOwner = schema.GroupKind{Kind: "workload"}

// checkOwner checks that the request is controlled by its subject and returns the controller's kind. The
// controller must be a service, project, Recipe or adopted Deployment with the subject's name, or any Recipe if
// that name is reserved for Recipes.
func checkOwner(r *v1alpha1.CloudResource) (schema.GroupKind, error) {
	subject := r.Spec.Subject
	o := metav1.GetControllerOf(r)
	if o == nil {
		return schema.GroupKind{}, invalid("the request has no owner; it must be controlled by its subject")
	}
	gv, err := schema.ParseGroupVersion(o.APIVersion)
	if err != nil {
		return schema.GroupKind{}, invalid("the request's owner has an invalid apiVersion")
	}
	gk := gv.WithKind(o.Kind).GroupKind()
	service := schema.GroupKind{Group: v1alpha1.Group, Kind: v1alpha1.AnkkaServiceKind}
	project := schema.GroupKind{Group: v1alpha1.Group, Kind: v1alpha1.AnkkaProjectKind}
	recipe := schema.GroupKind{Group: "radapp.io", Kind: "Recipe"}
	switch {
	case v1alpha1.IsRecipeSubjectName(subject.Service):
		if gk == recipe {
			return workloadOwner, nil
		}
	case subject.Service == "" && gk == project && o.Name == subject.Project, subject.Service != "" && gk == service &&
		o.Name == subject.Service:
		return gk, nil
	case subject.Service != "" && o.Name == subject.Service &&
		(gk == recipe || gk == schema.GroupKind{Group: "apps", Kind: "Deployment"}):
		return workloadOwner, nil
	}
	return schema.GroupKind{}, invalid("the request is not controlled by its subject, %s", subject)
}

// isBucketOf reports whether the naming rule gives the subject this bucket name under some prefix. The digest
// in the name is short, so ownership is also verified with the cloud.
func isBucketOf(s v1alpha1.Subject, bucket string) bool {
	purpose := cloud.BucketPurpose(s)
	for n := 1; n <= min(v1alpha1.MaxNamePrefix, len(bucket)); n++ {
		if name, err := v1alpha1.BucketNameFor(bucket[:n], s, purpose); err == nil && name == bucket {
			return true
		}
	}
	return false
}
