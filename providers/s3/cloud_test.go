//go:build integration && slow

package s3

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/provider"
)

// newRequest returns a request for a service in a uniquely named project.
func newRequest(service string) provider.Request {
	return provider.Request{Installation: testInstallation,
		Subject: v1alpha1.Subject{Project: "p" + strings.ToLower(rand.Text()[:9]), Service: service},
		Account: "cellar", Location: "Rack 4, Cellar", CreatedAt: time.Now().Truncate(time.Second)}
}

func bucketParams(t *testing.T, r provider.Request) provider.BucketAsk {
	t.Helper()
	a := provider.BucketAsk{
		BucketAsk: v1alpha1.BucketAsk{Purpose: cloud.BucketPurpose(r.Subject), Location: r.Location, NamePrefix: testPrefix},
	}
	var err error
	if a.Name, err = v1alpha1.BucketNameFor(testPrefix, r.Subject, a.Purpose); err != nil {
		t.Fatal(err)
	}
	return a
}

// wantPhase fails the test unless err has the given phase and contains every substring.
func wantPhase(t *testing.T, err error, phase v1alpha1.Phase, substrings ...string) {
	t.Helper()
	if provider.PhaseOf(err) != phase {
		t.Errorf("%v: got phase %q, want %q", err, provider.PhaseOf(err), phase)
		return
	}
	for _, w := range substrings {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("error %q does not contain %q", err, w)
		}
	}
}

func must[A, B any](t *testing.T) func(A, B, error) (A, B) {
	t.Helper()
	return func(a A, b B, err error) (A, B) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return a, b
	}
}

// provisionStorage creates a subject's identity and bucket, and returns the parameters of a credential request.
func provisionStorage(t *testing.T, c *Cloud, r provider.Request) v1alpha1.CredentialAsk {
	t.Helper()
	i, _ := must[v1alpha1.IdentityAnswer, provider.Thing](t)(c.EnsureIdentity(t.Context(), r, v1alpha1.IdentityAsk{}))
	b, _ := must[v1alpha1.BucketAnswer, provider.Thing](t)(c.EnsureBucket(t.Context(), r, bucketParams(t, r)))
	ask := v1alpha1.CredentialAsk{Identity: i.Identity, Bucket: b.Bucket}
	if err := c.EnsureBucketAccess(t.Context(), r, ask); err != nil {
		t.Fatal(err)
	}
	return ask
}

func TestIdentityBelongsOnlyToItsSubject(t *testing.T) {
	s := sharedStore(t)
	c := s.cloud(t, nil)
	r := newRequest("reports")
	if owns, err := c.OwnsIdentity(t.Context(), r, identityName(r)); owns || err != nil {
		t.Errorf("OwnsIdentity before creation = %v, %v; want false, nil", owns, err)
	}
	a, info := must[v1alpha1.IdentityAnswer, provider.Thing](t)(c.EnsureIdentity(t.Context(), r,
		v1alpha1.IdentityAsk{ServiceAccount: "reports"}))
	if !info.Made || a.Identity == "" || len(a.ServiceAccountAnnotations) != 0 {
		t.Errorf("got %+v, %+v; want a new identity without annotations", a, info)
	}
	if _, err := a.Outputs(); err != nil {
		t.Error(err)
	}
	t.Run("an identity is recovered only by a later request", func(t *testing.T) {
		_, again := must[v1alpha1.IdentityAnswer, provider.Thing](t)(c.EnsureIdentity(t.Context(), r, v1alpha1.IdentityAsk{}))
		if again.Made || again.CreatedAt.Before(r.CreatedAt) {
			t.Errorf("got %+v, want an existing identity that is not older than the request (%v)", again, r.CreatedAt)
		}
		later := r
		later.CreatedAt = r.CreatedAt.Add(time.Hour)
		_, again = must[v1alpha1.IdentityAnswer, provider.Thing](t)(c.EnsureIdentity(t.Context(), later, v1alpha1.IdentityAsk{}))
		if !again.CreatedAt.Before(later.CreatedAt) {
			t.Errorf("got %+v, want a creation time before the later request", again)
		}
	})
	t.Run("only its subject owns the identity", func(t *testing.T) {
		other := newRequest("reports")
		for name, x := range map[string]provider.Request{"another project": other,
			"another installation": {Installation: "another", Subject: r.Subject, Account: r.Account, Location: r.Location}} {
			if owns, err := c.OwnsIdentity(t.Context(), x, a.Identity); owns || err != nil {
				t.Errorf("%s: OwnsIdentity = %v, %v; want false, nil", name, owns, err)
			}
		}
		if owns, err := c.OwnsIdentity(t.Context(), r, a.Identity); !owns || err != nil {
			t.Errorf("OwnsIdentity for the subject = %v, %v; want true, nil", owns, err)
		}
	})
	t.Run("a foreign user with the same name is not adopted", func(t *testing.T) {
		for name, path := range map[string]string{"elsewhere": "/", "same path, without tags": "here"} {
			x := newRequest("reports")
			if path == "here" {
				path = identityPath(x, identityName(x))
			}
			if _, err := s.IAM(s.root).CreateUser(t.Context(),
				&iam.CreateUserInput{UserName: aws.String(identityName(x)), Path: &path}); err != nil {
				t.Fatal(err)
			}
			_, _, err := c.EnsureIdentity(t.Context(), x, v1alpha1.IdentityAsk{})
			if err == nil {
				t.Errorf("%s: the user was adopted, want an error", name)
				continue
			}
			wantPhase(t, err, v1alpha1.PhaseFailed, "belongs to someone else")
			if owns, _ := c.OwnsIdentity(t.Context(), x, identityName(x)); owns {
				t.Errorf("%s: OwnsIdentity = true, want false", name)
			}
		}
	})
	t.Run("a changed account or location is refused", func(t *testing.T) {
		for _, x := range []provider.Request{{Account: "attic", Location: r.Location}, {Account: r.Account, Location: "Attic"}} {
			x.Installation, x.Subject = r.Installation, r.Subject
			if _, _, err := c.EnsureIdentity(t.Context(), x, v1alpha1.IdentityAsk{}); err != provider.ErrMoved {
				t.Errorf("got %v, want ErrMoved", err)
			}
		}
	})
}

func TestBucketBelongsOnlyToItsSubject(t *testing.T) {
	s := sharedStore(t)
	c := s.cloud(t, func(c *Config) { c.InstanceEndpoint = "https://s3.inside.example" })
	r := newRequest("reports")
	ask := bucketParams(t, r)
	a, info := must[v1alpha1.BucketAnswer, provider.Thing](t)(c.EnsureBucket(t.Context(), r, ask))
	if want := (v1alpha1.BucketAnswer{Bucket: ask.Name, Endpoint: "https://s3.inside.example", Region: testRegion}); a != want || !info.Made {
		t.Errorf("got %+v, %+v; want a new bucket with the instance endpoint and the region", a, info)
	}
	root := s.S3(s.root)
	t.Run("tags identify the owner", func(t *testing.T) {
		have := tagsOf(t, root, ask.Name)
		for k, v := range map[string]string{
			cloud.LabelInstallation: testInstallation, cloud.LabelProject: r.Subject.Project, cloud.LabelService: "reports",
			cloud.LabelPurpose: "service",
		} {
			if have[k] != v {
				t.Errorf("tag %s = %q, want %q", k, have[k], v)
			}
		}
	})
	t.Run("a bucket is recovered only by a later request", func(t *testing.T) {
		_, again := must[v1alpha1.BucketAnswer, provider.Thing](t)(c.EnsureBucket(t.Context(), r, ask))
		if again.Made || again.CreatedAt.Before(r.CreatedAt) {
			t.Errorf("got %+v, want an existing bucket that is not older than the request (%v)", again, r.CreatedAt)
		}
		// Writing an object must not change the bucket's reported creation time.
		_, err := root.PutObject(t.Context(), &s3.PutObjectInput{Bucket: &ask.Name, Key: aws.String("x"), Body: strings.NewReader("x")})
		if err != nil {
			t.Fatal(err)
		}
		later := r
		later.CreatedAt = r.CreatedAt.Add(time.Hour)
		if _, again = must[v1alpha1.BucketAnswer, provider.Thing](t)(c.EnsureBucket(t.Context(), later,
			ask)); !again.CreatedAt.Before(later.CreatedAt) {
			t.Errorf("got %+v, want a creation time before the later request", again)
		}
	})
	t.Run("a foreign bucket is left unchanged", func(t *testing.T) {
		for name, have := range map[string]map[string]string{
			"untagged": nil,
			"another installation": {cloud.LabelInstallation: "another", cloud.LabelProject: "PROJECT", cloud.LabelService: "reports",
				cloud.LabelPurpose: "service"},
			"another purpose": {cloud.LabelInstallation: testInstallation, cloud.LabelProject: "PROJECT",
				cloud.LabelService: "reports", cloud.LabelPurpose: "backup"},
			"another service": {cloud.LabelInstallation: testInstallation, cloud.LabelProject: "PROJECT",
				cloud.LabelService: "accounts", cloud.LabelPurpose: "service"},
		} {
			x := newRequest("reports")
			xa := bucketParams(t, x)
			xa.Versioning, xa.CORSOrigins = true, []string{"*"}
			createForeignBucket(t, root, xa.Name, have, x)
			before := tagsOf(t, root, xa.Name)
			_, _, err := c.EnsureBucket(t.Context(), x, xa)
			wantPhase(t, err, v1alpha1.PhaseFailed, xa.Name, "someone else")
			if owns, err := c.OwnsBucket(t.Context(), x, xa.Name); owns || err != nil {
				t.Errorf("%s: OwnsBucket = %v, %v; want false, nil", name, owns, err)
			}
			if after := tagsOf(t, root, xa.Name); fmt.Sprint(after) != fmt.Sprint(before) {
				t.Errorf("%s: tags changed from %v to %v", name, before, after)
			}
			v, err := root.GetBucketVersioning(t.Context(), &s3.GetBucketVersioningInput{Bucket: &xa.Name})
			if err != nil || v.Status != "" {
				t.Errorf("%s: got versioning %q, %v; want it unset", name, v.Status, err)
			}
			if _, err := root.GetBucketCors(t.Context(), &s3.GetBucketCorsInput{Bucket: &xa.Name}); !hasCode(err, "NoSuchCORSConfiguration") {
				t.Errorf("%s: got %v, want NoSuchCORSConfiguration", name, err)
			}
		}
	})
	t.Run("a bucket in another account or location is neither moved nor recreated", func(t *testing.T) {
		for _, x := range []provider.Request{{Account: "attic", Location: r.Location}, {Account: r.Account, Location: "Attic"}} {
			x.Installation, x.Subject, x.CreatedAt = r.Installation, r.Subject, r.CreatedAt
			before := tagsOf(t, root, ask.Name)
			if _, _, err := c.EnsureBucket(t.Context(), x, ask); err != provider.ErrMoved {
				t.Errorf("got %v, want ErrMoved", err)
			}
			if after := tagsOf(t, root, ask.Name); fmt.Sprint(after) != fmt.Sprint(before) {
				t.Errorf("tags changed from %v to %v", before, after)
			}
		}
	})
}

func tagsOf(t *testing.T, c *s3.Client, bucket string) map[string]string {
	t.Helper()
	out, err := c.GetBucketTagging(t.Context(), &s3.GetBucketTaggingInput{Bucket: &bucket})
	if hasCode(err, "NoSuchTagSet") {
		return nil
	}
	if err != nil {
		t.Fatal(err)
	}
	m := map[string]string{}
	for _, x := range out.TagSet {
		m[*x.Key] = *x.Value
	}
	return m
}

// createForeignBucket creates a bucket without using the provider.
func createForeignBucket(t *testing.T, c *s3.Client, name string, have map[string]string, r provider.Request) {
	t.Helper()
	all := map[string]string{}
	for k, v := range have {
		all[k] = strings.Replace(v, "PROJECT", r.Subject.Project, 1)
	}
	in := &s3.CreateBucketInput{
		Bucket: &name, CreateBucketConfiguration: &types.CreateBucketConfiguration{LocationConstraint: testRegion, Tags: tagSet(all)},
	}
	if _, err := c.CreateBucket(t.Context(), in); err != nil {
		t.Fatal(err)
	}
}

func TestBucketSettingsFollowRequest(t *testing.T) {
	s := sharedStore(t)
	c, root := s.cloud(t, nil), s.S3(s.root)
	r := newRequest("forms")
	ask := bucketParams(t, r)
	ensure := func(t *testing.T) {
		t.Helper()
		must[v1alpha1.BucketAnswer, provider.Thing](t)(c.EnsureBucket(t.Context(), r, ask))
	}
	versioning := func(t *testing.T, want types.BucketVersioningStatus) {
		t.Helper()
		v, err := root.GetBucketVersioning(t.Context(), &s3.GetBucketVersioningInput{Bucket: &ask.Name})
		if err != nil || v.Status != want {
			t.Errorf("versioning = %q, want %q (error: %v)", v.Status, want, err)
		}
	}
	ensure(t)
	versioning(t, "")
	ask.Versioning, ask.SoftDeleteDays, ask.CORSOrigins = true, 30, []string{"https://a.example", "https://b.example"}
	ensure(t)
	versioning(t, types.BucketVersioningStatusEnabled)
	out, err := root.GetBucketCors(t.Context(), &s3.GetBucketCorsInput{Bucket: &ask.Name})
	if err != nil || len(out.CORSRules) != 1 || strings.Join(out.CORSRules[0].AllowedOrigins, " ") != "https://a.example https://b.example" {
		t.Errorf("got %+v, %v; want one CORS rule with both origins", out, err)
	}
	ask.Versioning, ask.SoftDeleteDays, ask.CORSOrigins = false, 0, nil
	ensure(t)
	versioning(t, types.BucketVersioningStatusSuspended)
	if _, err := root.GetBucketCors(t.Context(), &s3.GetBucketCorsInput{Bucket: &ask.Name}); !hasCode(err, "NoSuchCORSConfiguration") {
		t.Errorf("got %v, want NoSuchCORSConfiguration", err)
	}
}

// An unsupported setting fails with the parameter's name instead of being ignored.
func TestUnsupportedBucketSettingsAreRefused(t *testing.T) {
	s := sharedStore(t)
	c := s.cloud(t, nil)
	days := int64(7)
	for name, x := range map[string]struct {
		change func(*provider.BucketAsk)
		substr []string
	}{
		"lifecycle": {func(a *provider.BucketAsk) {
			a.Versioning, a.NoncurrentVersionDays = true, &days
		}, []string{"noncurrentVersionDays", "does not support"}},
		"key":                          {func(a *provider.BucketAsk) { a.KMSKey = "keys/one" }, []string{"kmsKey", "does not support"}},
		"soft delete without versions": {func(a *provider.BucketAsk) { a.SoftDeleteDays = 7 }, []string{"softDeleteDays needs versioning"}},
		"soft delete longer than versions": {func(a *provider.BucketAsk) {
			a.Versioning, a.SoftDeleteDays, a.NoncurrentVersionDays = true, 30, &days
		}, []string{"noncurrentVersionDays", "30"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRequest("limits")
			ask := bucketParams(t, r)
			x.change(&ask)
			_, _, err := c.EnsureBucket(t.Context(), r, ask)
			wantPhase(t, err, v1alpha1.PhaseFailed, x.substr...)
			// The request succeeds without the setting.
			must[v1alpha1.BucketAnswer, provider.Thing](t)(c.EnsureBucket(t.Context(), r, bucketParams(t, r)))
		})
	}
	t.Run("store without versioning", func(t *testing.T) {
		plain := dedicatedStore(t, false)
		r := newRequest("limits")
		ask := bucketParams(t, r)
		ask.Versioning = true
		_, _, err := plain.cloud(t, nil).EnsureBucket(t.Context(), r, ask)
		wantPhase(t, err, v1alpha1.PhaseFailed, "versioning", "does not support versioning")
		ask.Versioning = false
		must[v1alpha1.BucketAnswer, provider.Thing](t)(plain.cloud(t, nil).EnsureBucket(t.Context(), r, ask))
	})
}

func TestCredentialAccessesOnlyItsBucketUntilRevoked(t *testing.T) {
	s := sharedStore(t)
	c := s.cloud(t, nil)
	r, other := newRequest("reports"), newRequest("accounts")
	backup := r
	backup.Subject.Service = ""
	ask, otherAsk, backups := provisionStorage(t, c, r), provisionStorage(t, c, other), provisionStorage(t, c, backup)
	issue := func(r provider.Request, ask v1alpha1.CredentialAsk) provider.Credential {
		t.Helper()
		k, err := c.IssueCredential(t.Context(), r, ask)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.CredentialUsable(t.Context(), r, ask, k, time.Now()); err != nil {
			t.Fatal(err)
		}
		return k
	}
	k, b := issue(r, ask), issue(backup, backups)
	if err := s.checkAccess(t.Context(), k.AccessKey, k.SecretKey, ask.Bucket); err != nil {
		t.Errorf("the key cannot access its own bucket: %v", err)
	}
	if err := s.checkAccess(t.Context(), b.AccessKey, b.SecretKey, backups.Bucket); err != nil {
		t.Errorf("the database's key cannot access the backup bucket: %v", err)
	}
	for name, bucket := range map[string]string{"another service's": otherAsk.Bucket, "the project's backup": backups.Bucket} {
		if err := s.checkAccess(t.Context(), k.AccessKey, k.SecretKey, bucket); !hasCode(err, "AccessDenied") {
			t.Errorf("%s bucket: got %v, want AccessDenied", name, err)
		}
	}
	t.Run("administrative actions are denied", func(t *testing.T) {
		key := aws.Credentials{AccessKeyID: k.AccessKey, SecretAccessKey: k.SecretKey}
		x := s.S3(key)
		for name, f := range map[string]func() error{
			"list buckets": func() error { _, err := x.ListBuckets(t.Context(), &s3.ListBucketsInput{}); return err },
			"create a bucket": func() error {
				_, err := x.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("acme-of-its-own-1")})
				return err
			},
			"delete its bucket": func() error {
				_, err := x.DeleteBucket(t.Context(), &s3.DeleteBucketInput{Bucket: &ask.Bucket})
				return err
			},
			"retag its bucket": func() error {
				_, err := x.PutBucketTagging(t.Context(),
					&s3.PutBucketTaggingInput{Bucket: &ask.Bucket, Tagging: &types.Tagging{TagSet: tagSet(map[string]string{"a": "b"})}})
				return err
			},
			"set a bucket policy": func() error {
				_, err := x.PutBucketPolicy(t.Context(), &s3.PutBucketPolicyInput{Bucket: &ask.Bucket, Policy: aws.String("{}")})
				return err
			},
			"suspend versioning": func() error {
				_, err := x.PutBucketVersioning(t.Context(),
					&s3.PutBucketVersioningInput{Bucket: &ask.Bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: "Suspended"}})
				return err
			},
			"extend its own policy": func() error {
				_, err := s.IAM(key).PutUserPolicy(t.Context(),
					&iam.PutUserPolicyInput{UserName: &k.ID, PolicyName: aws.String("more"), PolicyDocument: aws.String(accessPolicy("*"))})
				return err
			},
			"create another key": func() error {
				_, err := s.IAM(key).CreateAccessKey(t.Context(), &iam.CreateAccessKeyInput{UserName: &k.ID})
				return err
			},
		} {
			if err := f(); !hasCode(err, "AccessDenied") {
				t.Errorf("%s: got %v, want AccessDenied", name, err)
			}
		}
	})
	t.Run("a manually deleted policy is restored", func(t *testing.T) {
		_, err := s.IAM(s.root).DeleteUserPolicy(t.Context(), &iam.DeleteUserPolicyInput{UserName: &k.ID, PolicyName: aws.String(policyName)})
		if err != nil {
			t.Fatal(err)
		}
		if err := s.checkAccess(t.Context(), k.AccessKey, k.SecretKey, ask.Bucket); !hasCode(err, "AccessDenied") {
			t.Errorf("without the policy: got %v, want AccessDenied", err)
		}
		wantPhase(t, c.CredentialUsable(t.Context(), r, ask, k, time.Now()), v1alpha1.PhaseWaiting)
		if err := c.EnsureBucketAccess(t.Context(), r, ask); err != nil {
			t.Fatal(err)
		}
		if err := s.checkAccess(t.Context(), k.AccessKey, k.SecretKey, ask.Bucket); err != nil {
			t.Error(err)
		}
	})
	t.Run("more than two credentials work at once and are listed", func(t *testing.T) {
		all := map[string]provider.Credential{k.ID: k}
		for range 4 {
			n := issue(r, ask)
			all[n.ID] = n
		}
		listed, err := c.ListCredentials(t.Context(), r, ask)
		if err != nil || len(listed) != len(all) {
			t.Fatalf("ListCredentials = %v, %v; want all issued credentials", listed, err)
		}
		for _, i := range listed {
			if _, ok := all[i.ID]; !ok || !i.CreatedAt.Equal(r.CreatedAt) {
				t.Errorf("listed %+v, want an issued credential with the request's time %v", i, r.CreatedAt)
			}
			if err := s.checkAccess(t.Context(), all[i.ID].AccessKey, all[i.ID].SecretKey, ask.Bucket); err != nil {
				t.Error(err)
			}
		}
		for id := range all {
			if id != k.ID {
				if err := c.EndCredential(t.Context(), r, ask, id); err != nil {
					t.Fatal(err)
				}
			}
		}
	})
	t.Run("a user left without a key by a crash is listed and deleted", func(t *testing.T) {
		name := ask.Identity + ".halfway"
		_, err := s.IAM(s.root).CreateUser(t.Context(), &iam.CreateUserInput{UserName: &name, Path: aws.String(credentialPath(r, ask.Identity))})
		if err != nil {
			t.Fatal(err)
		}
		if listed, err := c.ListCredentials(t.Context(), r, ask); err != nil || len(listed) != 2 {
			t.Errorf("ListCredentials = %v, %v; want 2 credentials", listed, err)
		}
		if err := c.EndCredential(t.Context(), r, ask, name); err != nil {
			t.Fatal(err)
		}
	})
	t.Run("listing follows pagination", func(t *testing.T) {
		x := newRequest("pages")
		xa := provisionStorage(t, c, x)
		const many = 130
		for i := range many {
			_, err := s.IAM(s.root).CreateUser(t.Context(), &iam.CreateUserInput{
				UserName: aws.String(fmt.Sprintf("%s.%03d", xa.Identity, i)), Path: aws.String(credentialPath(x, xa.Identity)),
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		listed, err := c.ListCredentials(t.Context(), x, xa)
		if err != nil || len(listed) != many {
			t.Errorf("listed %d credentials, %v; want all of them", len(listed), err)
		}
		if owns, err := c.OwnsIdentity(t.Context(), x, xa.Identity); !owns || err != nil {
			t.Errorf("OwnsIdentity = %v, %v; want true, nil", owns, err)
		}
	})
	t.Run("age decides usability after a restart", func(t *testing.T) {
		restarted, now, bare := s.cloud(t, nil), time.Now(), provider.Credential{ID: k.ID}
		restarted.now = func() time.Time { return now }
		wantPhase(t, restarted.CredentialUsable(t.Context(), r, ask, bare, now), v1alpha1.PhaseWaiting)
		if err := restarted.CredentialUsable(t.Context(), r, ask, bare, now.Add(-restarted.config.Settle)); err != nil {
			t.Error(err)
		}
	})
	t.Run("unrelated users are not revoked", func(t *testing.T) {
		for _, id := range []string{b.ID, "radial-provider", otherAsk.Identity, ask.Identity, "nobody"} {
			if err := c.EndCredential(t.Context(), r, ask, id); err != nil {
				t.Errorf("EndCredential(%s) = %v, want nil", id, err)
			}
		}
		if err := s.checkAccess(t.Context(), b.AccessKey, b.SecretKey, backups.Bucket); err != nil {
			t.Error(err)
		}
		if owns, err := c.OwnsIdentity(t.Context(), r, ask.Identity); !owns || err != nil {
			t.Errorf("OwnsIdentity = %v, %v; want true, nil", owns, err)
		}
	})
	t.Run("a revoked key is rejected", func(t *testing.T) {
		for range 2 {
			if err := c.EndCredential(t.Context(), r, ask, k.ID); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.checkAccess(t.Context(), k.AccessKey, k.SecretKey, ask.Bucket); !hasCode(err, "InvalidAccessKeyId") {
			t.Errorf("got %v, want InvalidAccessKeyId", err)
		}
		if listed, err := c.ListCredentials(t.Context(), r, ask); err != nil || len(listed) != 0 {
			t.Errorf("ListCredentials = %v, %v; want none", listed, err)
		}
		wantPhase(t, c.CredentialUsable(t.Context(), r, ask, provider.Credential{ID: k.ID}, time.Now().Add(-time.Minute)),
			v1alpha1.PhaseFailed, "was revoked")
	})
}

func TestProviderPolicyDeniesUnneededActions(t *testing.T) {
	s := sharedStore(t)
	providerKey, err := s.cloud(t, nil).providerKey.Retrieve(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	c := s.cloud(t, nil)
	r := newRequest("rights")
	ask := provisionStorage(t, c, r)
	x, api := s.S3(providerKey), s.IAM(providerKey)
	for name, f := range map[string]func() error{
		"read objects": func() error {
			_, err := x.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: &ask.Bucket})
			return err
		},
		"delete a bucket": func() error {
			_, err := x.DeleteBucket(t.Context(), &s3.DeleteBucketInput{Bucket: &ask.Bucket})
			return err
		},
		"create a bucket with another prefix": func() error {
			_, err := x.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("others-bucket")})
			return err
		},
		"create a user in another installation": func() error {
			_, err := api.CreateUser(t.Context(), &iam.CreateUserInput{UserName: aws.String("x"), Path: aws.String("/radial/another/")})
			return err
		},
		"extend its own policy": func() error {
			_, err := api.PutUserPolicy(t.Context(), &iam.PutUserPolicyInput{
				UserName: aws.String("radial-provider"), PolicyName: aws.String("more"), PolicyDocument: aws.String(accessPolicy("*")),
			})
			return err
		},
	} {
		if err := f(); !hasCode(err, "AccessDenied") {
			t.Errorf("%s: got %v, want AccessDenied", name, err)
		}
	}
}
