package gcp

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	storage "google.golang.org/api/storage/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/providers/gcp/internal/sigv4"
)

// roleObjectUser allows reading, writing, listing and deleting objects. In a bucket's policy it applies to that
// bucket only.
const roleObjectUser = "roles/storage.objectUser"

// maxKeys is Google's limit on undeleted HMAC keys per service account.
const maxKeys = 10

// keyDeadline is the age after which propagation no longer explains a refused key.
const keyDeadline = 15 * time.Minute

// These are the states of an undeleted HMAC key.
const (
	keyActive   = "ACTIVE"
	keyInactive = "INACTIVE"
)

// keyID returns the ID of a key in the journal. It hashes Google's access ID, which is half of the credential
// and must appear only in the Secret.
func keyID(accessID string) string {
	sum := sha256.Sum256([]byte(accessID))
	return "hmac-" + hex.EncodeToString(sum[:])[:26]
}

// EnsureBucketAccess implements provider.Credentials. It grants the identity exactly one role on the bucket and
// removes all roles of other subjects' identities.
func (c *Cloud) EnsureBucketAccess(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk) error {
	member := "serviceAccount:" + ask.Identity
	return c.updatePolicy(func() ([]binding, func([]binding) error, error) {
		p, err := c.storage.Buckets.GetIamPolicy(ask.Bucket).OptionsRequestedPolicyVersion(policyVersion).Context(ctx).Do()
		if err != nil {
			return nil, nil, c.classify(err, storageAPI, "storage.buckets.getIamPolicy")
		}
		return fromAPIBindings(p.Bindings), func(b []binding) error {
			p.Bindings, p.Version = toAPIBindings[*storage.PolicyBindings](b), policyVersion
			_, err := c.storage.Buckets.SetIamPolicy(ask.Bucket, p).Context(ctx).Do()
			switch {
			case isConflict(err):
				return err
			case statusCode(err) == http.StatusBadRequest:
				return c.newMemberClassifier(ctx, r)(err)
			}
			return c.classify(err, storageAPI, "storage.buckets.setIamPolicy")
		}, nil
	}, func(b []binding) []binding {
		b = removeMembers(b, func(x binding) bool {
			return x.Role != roleObjectUser || x.Condition != nil
		}, func(m string) bool { return m == member })
		b = removeMembers(b, func(binding) bool { return true }, func(m string) bool { return m != member && c.isManagedIdentity(m) })
		return grant(b, roleObjectUser, member)
	})
}

// isManagedIdentity reports whether a policy member has the name of an identity created by this provider.
func (c *Cloud) isManagedIdentity(member string) bool {
	email, ok := strings.CutPrefix(member, "serviceAccount:")
	return ok && strings.HasSuffix(email, "@"+accountDomain(c.account)) && identityPattern.MatchString(email)
}

// IssueCredential implements provider.Credentials. It never retries the call that creates the key.
func (c *Cloud) IssueCredential(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk) (provider.Credential, error) {
	k, err := c.storage.Projects.HmacKeys.Create(c.account, ask.Identity).Context(ctx).Do()
	switch {
	case err == nil:
	case statusCode(err) == http.StatusPreconditionFailed:
		return provider.Credential{}, provider.Refused("an organization policy of account %s forbids keys "+
			"(constraints/iam.disableServiceAccountKeyCreation or constraints/storage.restrictAuthTypes)", c.account)
	case c.atKeyLimit(ctx, ask.Identity, err):
		return provider.Credential{}, provider.Waiting("the identity has as many keys as Google allows (%d)", maxKeys)
	case statusCode(err) == http.StatusNotFound, statusCode(err) == http.StatusBadRequest:
		return provider.Credential{}, c.newMemberClassifier(ctx, r)(err)
	default:
		return provider.Credential{}, c.classify(err, storageAPI, "storage.hmacKeys.create")
	}
	if k.Metadata == nil {
		return provider.Credential{}, fmt.Errorf("%s returned a key without metadata", storageAPI)
	}
	return provider.Credential{ID: keyID(k.Metadata.AccessId), AccessKey: k.Metadata.AccessId, SecretKey: k.Secret}, nil
}

// atKeyLimit reports whether err means that the identity can have no more keys.
func (c *Cloud) atKeyLimit(ctx context.Context, identity string, err error) bool {
	if hasReason(err, "quotaExceeded") || hasMessage(err, quotaFull) {
		return true
	}
	if statusCode(err) != http.StatusForbidden && statusCode(err) != http.StatusBadRequest || isTransient(err) || isAPIDisabled(err) {
		return false
	}
	keys, err := c.listKeys(ctx, identity)
	return err == nil && len(keys) >= maxKeys
}

// listKeys returns the undeleted HMAC keys of an identity.
func (c *Cloud) listKeys(ctx context.Context, identity string) ([]*storage.HmacKeyMetadata, error) {
	var out []*storage.HmacKeyMetadata
	err := c.storage.Projects.HmacKeys.List(c.account).ServiceAccountEmail(identity).Pages(ctx, func(p *storage.HmacKeysMetadata) error {
		for _, k := range p.Items {
			if k.State == keyActive || k.State == keyInactive {
				out = append(out, k)
			}
		}
		return nil
	})
	if statusCode(err) == http.StatusNotFound {
		return nil, nil
	}
	return out, c.classify(err, storageAPI, "storage.hmacKeys.list")
}

func (c *Cloud) findKey(ctx context.Context, identity, id string) (*storage.HmacKeyMetadata, error) {
	keys, err := c.listKeys(ctx, identity)
	if i := slices.IndexFunc(keys, func(k *storage.HmacKeyMetadata) bool { return keyID(k.AccessId) == id }); i >= 0 {
		return keys[i], nil
	}
	return nil, err
}

// ListCredentials implements provider.Credentials.
func (c *Cloud) ListCredentials(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk) ([]provider.Issued, error) {
	keys, err := c.listKeys(ctx, ask.Identity)
	var out []provider.Issued
	for _, k := range keys {
		at, _ := time.Parse(time.RFC3339, k.TimeCreated)
		out = append(out, provider.Issued{ID: keyID(k.AccessId), CreatedAt: at})
	}
	return out, err
}

// EndCredential implements provider.Credentials. It deactivates the key, which revokes its access, and then
// deletes it.
func (c *Cloud) EndCredential(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk, id string) error {
	k, err := c.findKey(ctx, ask.Identity, id)
	if err != nil || k == nil {
		return err
	}
	if k.State == keyActive {
		_, err := c.storage.Projects.HmacKeys.Update(c.account, k.AccessId, &storage.HmacKeyMetadata{State: keyInactive, Etag: k.Etag}).
			Context(ctx).Do()
		if err != nil && statusCode(err) != http.StatusNotFound {
			return c.classify(err, storageAPI, "storage.hmacKeys.update")
		}
	}
	err = c.storage.Projects.HmacKeys.Delete(c.account, k.AccessId).Context(ctx).Do()
	switch statusCode(err) {
	case http.StatusNotFound:
		return nil
	case http.StatusBadRequest, http.StatusConflict, http.StatusPreconditionFailed:
		return provider.Waiting("the key is deactivated; Google allows deleting it only after a few minutes")
	}
	return c.classify(err, storageAPI, "storage.hmacKeys.delete")
}

// CredentialUsable implements provider.Credentials. It lists the bucket with the key, as the service will. A
// new key may need a minute to propagate, and a grant longer.
func (c *Cloud) CredentialUsable(
	ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk, cr provider.Credential, issuedAt time.Time,
) error {
	const notYet = "the key was created and stored in its Secret, but Google does not accept it yet"
	if cr.SecretKey == "" {
		k, err := c.findKey(ctx, ask.Identity, cr.ID)
		switch {
		case err != nil:
			return err
		case k == nil || k.State != keyActive:
			return provider.Refused("the key in the Secret was deactivated or deleted in the account; " +
				"request a new one by raising the credential generation")
		case c.options.Now().Sub(issuedAt) < c.options.KeySettles:
			return provider.Waiting(notYet)
		}
		return nil
	}
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, c.s3Endpoint+"/"+ask.Bucket+"?list-type=2&max-keys=1", nil)
	if err != nil {
		return err
	}
	key := sigv4.Key{Access: cr.AccessKey, Secret: cr.SecretKey, Region: "auto", Service: "s3"}
	if err := sigv4.Sign(q, key, c.options.Now()); err != nil {
		return err
	}
	// Do not use c.http here: it would send the provider's token with the signed request.
	res, err := probeClient.Do(q)
	if err != nil {
		return c.classify(err, storageAPI, "")
	}
	_ = res.Body.Close()
	switch s := res.StatusCode; {
	case s == http.StatusOK:
		return nil
	case s == http.StatusNotFound:
		return provider.Refused("bucket %s does not exist", ask.Bucket)
	case s == http.StatusForbidden, s == http.StatusUnauthorized, s == http.StatusBadRequest:
		const check = "check that the identity has " + roleObjectUser + " on the bucket, " +
			"and that organization policy constraints/storage.restrictAuthTypes allows HMAC keys of service accounts"
		switch age := c.options.Now().Sub(issuedAt); {
		case age >= keyDeadline:
			return provider.Refused("Google keeps refusing the new key (%d); %s", s, check)
		case age >= propagationWindow:
			return provider.Waiting("%s; %s", notYet, check)
		}
		return provider.Waiting(notYet)
	default:
		return provider.Waiting("%s; %s returned an unexpected status (%d)", notYet, storageAPI, s)
	}
}

var probeClient = &http.Client{
	Timeout: 30 * time.Second, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}
