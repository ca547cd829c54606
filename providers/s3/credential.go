package s3

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
)

// policyName is the name of a credential's only inline policy.
const policyName = "bucket"

// credentialPath returns the IAM path of a credential's user. The path contains the request's creation time in
// Unix seconds, so credentials of older requests are recognized by the API server's clock rather than the
// store's.
func credentialPath(r provider.Request, identity string) string {
	return identityPath(r, identity) + strconv.FormatInt(r.CreatedAt.Unix(), 10) + "/"
}

// accessPolicy returns a policy that allows reading, writing and deleting objects in one bucket, plus the
// bucket-level reads that clients need. Old versions can be read but not deleted, so they survive accidental or
// malicious deletion by the service.
func accessPolicy(bucket string) string {
	type statement struct {
		Effect   string
		Action   []string
		Resource string
	}
	raw, err := json.Marshal(struct {
		Version   string
		Statement []statement
	}{"2012-10-17", []statement{
		{"Allow", []string{"s3:ListBucket", "s3:ListBucketVersions", "s3:GetBucketLocation", "s3:ListBucketMultipartUploads"},
			"arn:aws:s3:::" + bucket},
		{"Allow", []string{
			"s3:GetObject", "s3:GetObjectVersion", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts",
		}, "arn:aws:s3:::" + bucket + "/*"},
	}})
	if err != nil {
		panic(err) // Marshalling strings cannot fail.
	}
	return string(raw)
}

// EnsureBucketAccess implements [provider.Credentials]. It restores the expected policy on each credential's
// user.
func (c *Cloud) EnsureBucketAccess(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk) error {
	_, users, err := c.listUsers(ctx, r, ask.Identity)
	if err != nil {
		return err
	}
	want := accessPolicy(ask.Bucket)
	for _, u := range users {
		out, err := c.iam.GetUserPolicy(ctx, &iam.GetUserPolicyInput{UserName: u.UserName, PolicyName: aws.String(policyName)})
		if err == nil && samePolicy(aws.ToString(out.PolicyDocument), want) {
			continue
		}
		if err != nil && !hasCode(err, "NoSuchEntity") {
			return c.classify("iam:GetUserPolicy", err)
		}
		if err := c.putPolicy(ctx, aws.ToString(u.UserName), want); err != nil && !hasCode(err, "NoSuchEntity") {
			return c.classify("iam:PutUserPolicy", err)
		}
	}
	return nil
}

func (c *Cloud) putPolicy(ctx context.Context, user, document string) error {
	_, err := c.iam.PutUserPolicy(ctx, &iam.PutUserPolicyInput{UserName: &user, PolicyName: aws.String(policyName), PolicyDocument: &document})
	return err
}

// samePolicy reports whether a policy returned by the store, which is URL-encoded and may be reformatted,
// equals want.
func samePolicy(got, want string) bool {
	if text, err := url.QueryUnescape(got); err == nil {
		got = text
	}
	var a, b any
	return json.Unmarshal([]byte(got), &a) == nil && json.Unmarshal([]byte(want), &b) == nil && reflect.DeepEqual(a, b)
}

// IssueCredential implements [provider.Credentials].
func (c *Cloud) IssueCredential(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk) (provider.Credential, error) {
	name := ask.Identity + "." + strings.ToLower(rand.Text()[:13])
	if _, err := c.iam.CreateUser(ctx, &iam.CreateUserInput{
		UserName: &name, Path: aws.String(credentialPath(r, ask.Identity)), Tags: userTagSet(resourceTags(r, purposeCredential)),
	}); err != nil {
		return provider.Credential{}, c.classify("iam:CreateUser", err)
	}
	if err := c.putPolicy(ctx, name, accessPolicy(ask.Bucket)); err != nil {
		return provider.Credential{}, c.classify("iam:PutUserPolicy", err)
	}
	out, err := c.iam.CreateAccessKey(ctx, &iam.CreateAccessKeyInput{UserName: &name})
	if err != nil {
		return provider.Credential{}, c.classify("iam:CreateAccessKey", err)
	}
	return provider.Credential{
		ID: name, AccessKey: aws.ToString(out.AccessKey.AccessKeyId), SecretKey: aws.ToString(out.AccessKey.SecretAccessKey),
	}, nil
}

// CredentialUsable implements [provider.Credentials]. It tests the credential directly if its keys are
// available, and otherwise relies on its age.
func (c *Cloud) CredentialUsable(
	ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk, k provider.Credential, issuedAt time.Time,
) error {
	if k.AccessKey != "" && k.SecretKey != "" {
		key := aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: k.AccessKey, SecretAccessKey: k.SecretKey}, nil
		})
		_, err := c.client(key).ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &ask.Bucket, MaxKeys: aws.Int32(1)})
		if isAccessDenied(err) || hasCode(err, "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidClientTokenId") {
			return provider.Waiting("the object store does not accept the new credential yet")
		}
		return c.classify("s3:ListBucket", err)
	}
	keys, _, err := c.listAccessKeys(ctx, r, ask, k.ID)
	switch {
	case err != nil:
		return err
	case len(keys) == 0:
		return provider.Refused("the credential was revoked in the object store; request a new one by raising the storage credential generation")
	case c.now().Sub(issuedAt) < c.config.Settle:
		return provider.Waiting("waiting for the new credential to propagate in the object store")
	}
	return nil
}

// EndCredential implements [provider.Credentials]. It deletes the access key first, then the policies and the
// user.
func (c *Cloud) EndCredential(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk, id string) error {
	keys, found, err := c.listAccessKeys(ctx, r, ask, id)
	if err != nil || !found {
		return err
	}
	for _, k := range keys {
		_, err := c.iam.DeleteAccessKey(ctx, &iam.DeleteAccessKeyInput{UserName: &id, AccessKeyId: &k})
		if err != nil && !hasCode(err, "NoSuchEntity") {
			return c.classify("iam:DeleteAccessKey", err)
		}
	}
	// Delete all inline policies, including manually added ones.
	policies, err := c.iam.ListUserPolicies(ctx, &iam.ListUserPoliciesInput{UserName: &id})
	if err != nil {
		return c.classify("iam:ListUserPolicies", err)
	}
	for _, p := range policies.PolicyNames {
		_, err := c.iam.DeleteUserPolicy(ctx, &iam.DeleteUserPolicyInput{UserName: &id, PolicyName: &p})
		if err != nil && !hasCode(err, "NoSuchEntity") {
			return c.classify("iam:DeleteUserPolicy", err)
		}
	}
	if _, err := c.iam.DeleteUser(ctx, &iam.DeleteUserInput{UserName: &id}); err != nil && !hasCode(err, "NoSuchEntity") {
		return c.classify("iam:DeleteUser", err)
	}
	return nil
}

// ListCredentials implements [provider.Credentials].
func (c *Cloud) ListCredentials(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk) ([]provider.Issued, error) {
	_, users, err := c.listUsers(ctx, r, ask.Identity)
	if err != nil {
		return nil, err
	}
	issued := make([]provider.Issued, 0, len(users))
	for _, u := range users {
		i := provider.Issued{ID: aws.ToString(u.UserName), CreatedAt: aws.ToTime(u.CreateDate)}
		at := strings.Trim(strings.TrimPrefix(aws.ToString(u.Path), identityPath(r, ask.Identity)), "/")
		if s, err := strconv.ParseInt(at, 10, 64); err == nil {
			i.CreatedAt = time.Unix(s, 0)
		}
		issued = append(issued, i)
	}
	return issued, nil
}

// listAccessKeys returns the access key IDs of a credential's user and whether the user exists.
func (c *Cloud) listAccessKeys(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk, id string) ([]string, bool, error) {
	_, users, err := c.listUsers(ctx, r, ask.Identity)
	if err != nil || !slices.ContainsFunc(users, func(u types.User) bool { return aws.ToString(u.UserName) == id }) {
		return nil, false, err
	}
	out, err := c.iam.ListAccessKeys(ctx, &iam.ListAccessKeysInput{UserName: &id})
	if err != nil {
		return nil, false, c.classify("iam:ListAccessKeys", err)
	}
	var ids []string
	for _, k := range out.AccessKeyMetadata {
		ids = append(ids, aws.ToString(k.AccessKeyId))
	}
	return ids, true, nil
}
