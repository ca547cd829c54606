package provider

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// Cloud is the cloud-specific part of a provider. It also implements one interface for each request kind that
// it supports: [Identities], [SecretAccess], [SecretValues], [Buckets], [Credentials] and [WrappingKeys].
// Requests of other kinds are reported as Failed, with the kind and the provider's version.
//
// Methods are called concurrently, but never for the same request. They must be idempotent, because any call
// may be repeated after a failure of the cloud or of this process. The context is cancelled after
// [Options.CallTimeout] or on shutdown.
//
// The returned error determines the request's status. The messages of [Waiting], [Refused] and [ErrMoved] are
// shown to project members. Any other error is treated as transient: it is truncated, redacted, reported as
// Waiting and retried with backoff. For a missing permission, return a Refused error that names the permission.
type Cloud interface {
	// Version returns the program's name and version, such as "radial-provider-gcp 0.1.0". It is written to
	// every status.
	Version() string
}

// Request identifies the installation and subject of a call. A provider marks every resource that it creates
// with the installation, subject and purpose, for example with labels. A resource without exactly these marks
// has another owner, even in the same account, and must be refused with [Taken] instead of adopted.
type Request struct {
	// Installation is the id of this installation: 1 to 63 characters of a-z,
	// 0-9 and hyphens.
	Installation string
	// Subject is a project or one of its services. The request has been verified to be in the project's
	// namespace and owned by the subject.
	Subject v1alpha1.Subject
	// Namespace is the project's namespace.
	Namespace string
	// Account, Location and KMSKey are the installation's settings, verbatim. KMSKey may be empty.
	Account, Location, KMSKey string
	// CreatedAt is the request's creation time by the API server's clock.
	CreatedAt time.Time
}

// Thing describes the origin of the resource that an Ensure method returns. It determines whether the request
// is Ready or Recovered.
type Thing struct {
	// Made is true if this call created the resource. The request is then Ready, regardless of timestamps.
	Made bool
	// CreatedAt is the creation time that the cloud reports. The resource is Recovered if it was created before
	// the request, or in the same second but before the first call for the request. If CreatedAt is zero, the
	// resource is Recovered unless Made is true.
	CreatedAt time.Time
}

// Identities handles requests of kind identity.
type Identities interface {
	// EnsureIdentity creates the subject's identity and allows ask.ServiceAccount in the request's namespace to
	// act as it. Each subject has one identity.
	EnsureIdentity(ctx context.Context, r Request, ask v1alpha1.IdentityAsk) (v1alpha1.IdentityAnswer, Thing, error)
	// OwnsIdentity reports whether identity is the one that EnsureIdentity returns for the subject. It is
	// read-only and is used to verify requests that name an identity.
	OwnsIdentity(ctx context.Context, r Request, identity string) (bool, error)
}

// SecretAccess handles requests of kind secret-access.
type SecretAccess interface {
	// EnsureSecretAccess allows the identity to read, write and delete secrets whose id starts with a prefix in
	// ask.Own, and to read those with a prefix in ask.Read. It revokes access that is no longer requested. The
	// identity and prefixes have been verified to belong to the subject.
	EnsureSecretAccess(ctx context.Context, r Request, ask v1alpha1.SecretAccessAsk) error
}

// SecretValues handles requests of kind secret-sync.
type SecretValues interface {
	// SecretValues returns the current value of each id. It omits ids that have no value yet, and the request
	// then waits for them. The values are written only to the Secret. The ids have been verified to belong to
	// the project.
	SecretValues(ctx context.Context, r Request, ids []string) (map[string][]byte, error)
}

// BucketAsk is the desired state of a bucket.
type BucketAsk struct {
	v1alpha1.BucketAsk
	// Name is the name that the bucket must have, according to the protocol's naming rule.
	Name string
}

// Buckets handles requests of kind bucket.
type Buckets interface {
	// EnsureBucket creates the bucket or updates it to match ask. If the bucket has another owner, it changes
	// nothing and returns [Taken]. If the subject's bucket is in another account or location, it returns
	// [ErrMoved].
	EnsureBucket(ctx context.Context, r Request, ask BucketAsk) (v1alpha1.BucketAnswer, Thing, error)
	// OwnsBucket reports whether the bucket exists and was marked by EnsureBucket as belonging to the subject.
	// It is read-only.
	OwnsBucket(ctx context.Context, r Request, bucket string) (bool, error)
}

// Credential is a newly issued key, which the cloud reveals only once. The keys are never logged and are stored
// only in the Secret.
type Credential struct {
	// ID identifies the credential in calls to [Credentials] and in the status. It must not grant access by
	// itself, and has at most 512 bytes.
	ID string
	// AccessKey and SecretKey are the Secret's two entries.
	AccessKey, SecretKey string
}

// String hides the keys from logs and errors.
func (c Credential) String() string { return "credential " + c.ID }

// GoString hides the keys from the %#v verb.
func (c Credential) GoString() string { return c.String() }

// LogValue hides the keys from log/slog.
func (c Credential) LogValue() slog.Value { return slog.StringValue(c.String()) }

// MarshalJSON encodes only the id.
func (c Credential) MarshalJSON() ([]byte, error) { return json.Marshal(c.String()) }

// Issued describes an existing credential, without its keys.
type Issued struct {
	ID string
	// CreatedAt is the time of issue, or zero if the cloud does not report it.
	CreatedAt time.Time
}

// Credentials handles requests of kind bucket-credential. The bucket and identity have been verified to belong
// to the subject.
//
// This package decides when credentials are issued and revoked. An implementation only makes the cloud calls.
type Credentials interface {
	// EnsureBucketAccess allows the identity to read, write and delete objects in the bucket, and nothing else.
	// It is called before a credential is issued and at every periodic recheck.
	EnsureBucketAccess(ctx context.Context, r Request, ask v1alpha1.CredentialAsk) error
	// IssueCredential creates a credential. It must not retry a call whose response may have been lost: this
	// package finds such credentials with ListCredentials. A [Refused] error is reported as Waiting while an
	// earlier credential awaits revocation, because the cause may be a key limit.
	IssueCredential(ctx context.Context, r Request, ask v1alpha1.CredentialAsk) (Credential, error)
	// CredentialUsable returns nil once the cloud accepts the credential, and a [Waiting] error before that.
	// Meanwhile the credential is already in the Secret, but it is not reported and its predecessor is not
	// retired. After a restart only c.ID is set. In that case, query the credential's state, or compare its age
	// since issuedAt with the cloud's documented propagation time.
	CredentialUsable(ctx context.Context, r Request, ask v1alpha1.CredentialAsk, c Credential, issuedAt time.Time) error
	// EndCredential permanently revokes a credential. It returns nil if the credential is already revoked or
	// never existed.
	EndCredential(ctx context.Context, r Request, ask v1alpha1.CredentialAsk, id string) error
	// ListCredentials returns all of the identity's unrevoked credentials, including those issued by another
	// process or for an older request.
	ListCredentials(ctx context.Context, r Request, ask v1alpha1.CredentialAsk) ([]Issued, error)
}

// WrappingKeys handles requests of kind wrapping-key.
type WrappingKeys interface {
	// EnsureWrappingKey allows the identity to wrap and unwrap with the key. The key has been verified to
	// belong to the installation, and the identity to the subject.
	EnsureWrappingKey(ctx context.Context, r Request, ask v1alpha1.WrappingKeyAsk) error
}

// Implements reports whether a cloud supports a request kind.
func Implements(c Cloud, kind string) bool {
	var ok bool
	switch kind {
	case v1alpha1.KindIdentity:
		_, ok = c.(Identities)
	case v1alpha1.KindSecretAccess:
		_, ok = c.(SecretAccess)
	case v1alpha1.KindSecretSync:
		_, ok = c.(SecretValues)
	case v1alpha1.KindBucket:
		_, ok = c.(Buckets)
	case v1alpha1.KindBucketCredential:
		_, ok = c.(Credentials)
	case v1alpha1.KindWrappingKey:
		_, ok = c.(WrappingKeys)
	}
	return ok
}
