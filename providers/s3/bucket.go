package s3

import (
	"context"
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/provider"
)

// EnsureBucket implements [provider.Buckets].
func (c *Cloud) EnsureBucket(
	ctx context.Context, r provider.Request, ask provider.BucketAsk,
) (v1alpha1.BucketAnswer, provider.Thing, error) {
	fail := func(err error) (v1alpha1.BucketAnswer, provider.Thing, error) {
		return v1alpha1.BucketAnswer{}, provider.Thing{}, err
	}
	if err := checkSoftDelete(ask.BucketAsk); err != nil {
		return fail(err)
	}
	have, found, err := c.bucketTags(ctx, ask.Name)
	if err != nil && !isAccessDenied(err) {
		return fail(c.classify("s3:GetBucketTagging", err))
	}
	created := false
	if !found {
		// If reading the tags was denied, the create call reveals whether the bucket has another owner. It
		// leaves an existing bucket unchanged.
		if have, created, err = c.createBucket(ctx, r, ask); err != nil {
			return fail(err)
		}
	}
	if have, err = c.tagNewBucket(ctx, ask.Name, have); err != nil {
		return fail(err)
	}
	switch owns, sameLocation := checkOwnership(have, r, ask.Purpose); {
	case !owns:
		return fail(provider.Taken(ask.Name))
	case !sameLocation:
		return fail(provider.ErrMoved)
	}
	for _, configure := range []func(context.Context, provider.BucketAsk) error{c.setVersioning, c.setLifecycle, c.setCORS, c.setEncryption} {
		if err := configure(ctx, ask); err != nil {
			return fail(err)
		}
	}
	return v1alpha1.BucketAnswer{
		Bucket: ask.Name, Endpoint: c.config.InstanceEndpoint, Region: c.config.Region,
	}, creationInfo(have, created), nil
}

// checkSoftDelete verifies that versioning can provide the requested soft delete period. S3 retains deleted
// objects only as noncurrent versions, and one expiration rule covers both deleted and overwritten objects.
// Issued credentials cannot delete versions.
func checkSoftDelete(a v1alpha1.BucketAsk) error {
	switch {
	case a.SoftDeleteDays == 0:
		return nil
	case !a.Versioning:
		return provider.Refused("S3 retains deleted objects only as versions: parameter softDeleteDays needs versioning")
	case a.NoncurrentVersionDays != nil && *a.NoncurrentVersionDays < a.SoftDeleteDays:
		return provider.Refused("S3 retains deleted objects only as versions: noncurrentVersionDays (%d) must be empty or at least "+
			"softDeleteDays (%d)",
			*a.NoncurrentVersionDays, a.SoftDeleteDays)
	}
	return nil
}

// OwnsBucket implements [provider.Buckets].
func (c *Cloud) OwnsBucket(ctx context.Context, r provider.Request, bucket string) (bool, error) {
	have, found, err := c.bucketTags(ctx, bucket)
	if err != nil || !found {
		return false, c.classify("s3:GetBucketTagging", err)
	}
	owns, sameLocation := checkOwnership(have, r, cloud.BucketPurpose(r.Subject))
	return owns && sameLocation, nil
}

// bucketTags returns a bucket's tags and whether the bucket exists. It returns the store's error unclassified.
func (c *Cloud) bucketTags(ctx context.Context, bucket string) (map[string]string, bool, error) {
	out, err := c.s3.GetBucketTagging(ctx, &s3.GetBucketTaggingInput{Bucket: &bucket})
	switch {
	case hasCode(err, "NoSuchBucket"):
		return nil, false, nil
	case hasCode(err, "NoSuchTagSet", "NoSuchTagSetError"):
		return nil, true, nil
	case err != nil:
		return nil, false, err
	}
	tags := map[string]string{}
	for _, t := range out.TagSet {
		tags[aws.ToString(t.Key)] = aws.ToString(t.Value)
	}
	return tags, true, nil
}

// createBucket creates the bucket with its tags and returns the tags that it actually has afterwards.
func (c *Cloud) createBucket(
	ctx context.Context, r provider.Request, ask provider.BucketAsk,
) (have map[string]string, created bool, err error) {
	want := resourceTags(r, ask.Purpose)
	in := &s3.CreateBucketInput{Bucket: &ask.Name, CreateBucketConfiguration: &types.CreateBucketConfiguration{Tags: tagSet(want)}}
	if c.config.Region != "us-east-1" {
		// us-east-1 is the default location, and S3 rejects it as an explicit constraint.
		in.CreateBucketConfiguration.LocationConstraint = types.BucketLocationConstraint(c.config.Region)
	}
	_, err = c.s3.CreateBucket(ctx, in)
	switch {
	case hasCode(err, "BucketAlreadyExists"):
		return nil, false, provider.Taken(ask.Name)
	case hasCode(err, "BucketAlreadyOwnedByYou"):
		// The bucket was created concurrently. Its tags identify the owner.
	case err != nil:
		return nil, false, c.classify("s3:CreateBucket", err)
	default:
		created = true
		c.untagged.Store(ask.Name, want)
	}
	have, _, err = c.bucketTags(ctx, ask.Name)
	if err != nil {
		return nil, false, c.classify("s3:GetBucketTagging", err)
	}
	return have, created, nil
}

// tagNewBucket tags a bucket that this process created in a store that ignores
// tags at creation, and returns the bucket's tags. A failure can be retried until
// the process ends; after that nothing proves who owns the bucket.
func (c *Cloud) tagNewBucket(ctx context.Context, bucket string, have map[string]string) (map[string]string, error) {
	if want, ok := c.untagged.Load(bucket); ok && len(have) == 0 {
		have = want.(map[string]string)
		_, err := c.s3.PutBucketTagging(ctx, &s3.PutBucketTaggingInput{Bucket: &bucket, Tagging: &types.Tagging{TagSet: tagSet(have)}})
		if err != nil {
			return nil, c.classify("s3:PutBucketTagging", err)
		}
	}
	c.untagged.Delete(bucket)
	return have, nil
}

func tagSet(tags map[string]string) []types.Tag {
	var set []types.Tag
	for _, k := range slices.Sorted(maps.Keys(tags)) {
		set = append(set, types.Tag{Key: aws.String(k), Value: aws.String(tags[k])})
	}
	return set
}

func (c *Cloud) setVersioning(ctx context.Context, ask provider.BucketAsk) error {
	out, err := c.s3.GetBucketVersioning(ctx, &s3.GetBucketVersioningInput{Bucket: &ask.Name})
	switch {
	case isUnsupported(err) && ask.Versioning:
		return unsupportedParameter(v1alpha1.ParamVersioning, "versioning")
	case isUnsupported(err):
		return nil
	case err != nil:
		return c.classify("s3:GetBucketVersioning", err)
	}
	want := out.Status
	if ask.Versioning {
		want = types.BucketVersioningStatusEnabled
	} else if out.Status == types.BucketVersioningStatusEnabled {
		want = types.BucketVersioningStatusSuspended
	}
	if want == out.Status {
		return nil
	}
	_, err = c.s3.PutBucketVersioning(ctx,
		&s3.PutBucketVersioningInput{Bucket: &ask.Name, VersioningConfiguration: &types.VersioningConfiguration{Status: want}})
	if isUnsupported(err) {
		return unsupportedParameter(v1alpha1.ParamVersioning, "versioning")
	}
	return c.classify("s3:PutBucketVersioning", err)
}

// ruleNoncurrent is the ID of the only lifecycle rule that the provider manages. Other rules are preserved.
const ruleNoncurrent = "radial-noncurrent-versions"

func (c *Cloud) setLifecycle(ctx context.Context, ask provider.BucketAsk) error {
	var rules []types.LifecycleRule
	out, err := c.s3.GetBucketLifecycleConfiguration(ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: &ask.Name})
	switch {
	case hasCode(err, "NoSuchLifecycleConfiguration"):
	case isUnsupported(err) && ask.NoncurrentVersionDays != nil:
		return unsupportedParameter(v1alpha1.ParamNoncurrentVersionDays, "lifecycle rules")
	case isUnsupported(err):
		return nil
	case err != nil:
		return c.classify("s3:GetLifecycleConfiguration", err)
	default:
		rules = out.Rules
	}
	i := slices.IndexFunc(rules, func(r types.LifecycleRule) bool { return aws.ToString(r.ID) == ruleNoncurrent })
	switch days := ask.NoncurrentVersionDays; {
	case days == nil && i < 0:
		return nil
	case days == nil:
		rules = slices.Delete(rules, i, i+1)
	case i >= 0 && rules[i].Status == types.ExpirationStatusEnabled && rules[i].NoncurrentVersionExpiration != nil &&
		int64(aws.ToInt32(rules[i].NoncurrentVersionExpiration.NoncurrentDays)) == *days:
		return nil
	case *days > 1<<31-1:
		return provider.Refused("noncurrentVersionDays is too large for the object store")
	default:
		if i >= 0 {
			rules = slices.Delete(rules, i, i+1)
		}
		rules = append(rules, types.LifecycleRule{
			ID: aws.String(ruleNoncurrent), Status: types.ExpirationStatusEnabled, Filter: &types.LifecycleRuleFilter{Prefix: aws.String("")},
			NoncurrentVersionExpiration: &types.NoncurrentVersionExpiration{NoncurrentDays: aws.Int32(int32(*days))},
		})
	}
	if len(rules) == 0 {
		_, err = c.s3.DeleteBucketLifecycle(ctx, &s3.DeleteBucketLifecycleInput{Bucket: &ask.Name})
	} else {
		_, err = c.s3.PutBucketLifecycleConfiguration(ctx, &s3.PutBucketLifecycleConfigurationInput{Bucket: &ask.Name,
			LifecycleConfiguration: &types.BucketLifecycleConfiguration{Rules: rules}})
	}
	if isUnsupported(err) {
		return unsupportedParameter(v1alpha1.ParamNoncurrentVersionDays, "lifecycle rules")
	}
	return c.classify("s3:PutLifecycleConfiguration", err)
}

// corsMethods lists the HTTP methods that browsers may use on objects.
var corsMethods = []string{"GET", "HEAD", "PUT", "POST", "DELETE"}

func (c *Cloud) setCORS(ctx context.Context, ask provider.BucketAsk) error {
	var rules []types.CORSRule
	out, err := c.s3.GetBucketCors(ctx, &s3.GetBucketCorsInput{Bucket: &ask.Name})
	switch {
	case hasCode(err, "NoSuchCORSConfiguration"):
	case isUnsupported(err) && len(ask.CORSOrigins) > 0:
		return unsupportedParameter(v1alpha1.ParamCORSOrigins, "CORS rules")
	case isUnsupported(err):
		return nil
	case err != nil:
		return c.classify("s3:GetBucketCORS", err)
	default:
		rules = out.CORSRules
	}
	if len(ask.CORSOrigins) == 0 {
		if len(rules) == 0 {
			return nil
		}
		_, err = c.s3.DeleteBucketCors(ctx, &s3.DeleteBucketCorsInput{Bucket: &ask.Name})
		return c.classify("s3:PutBucketCORS", err)
	}
	if len(rules) == 1 && slices.Equal(rules[0].AllowedOrigins, ask.CORSOrigins) && slices.Equal(rules[0].AllowedMethods, corsMethods) {
		return nil
	}
	_, err = c.s3.PutBucketCors(ctx,
		&s3.PutBucketCorsInput{Bucket: &ask.Name, CORSConfiguration: &types.CORSConfiguration{CORSRules: []types.CORSRule{{
			AllowedOrigins: ask.CORSOrigins, AllowedMethods: corsMethods, AllowedHeaders: []string{"*"}, ExposeHeaders: []string{"ETag"},
			MaxAgeSeconds: aws.Int32(3600),
		}}}})
	if isUnsupported(err) {
		return unsupportedParameter(v1alpha1.ParamCORSOrigins, "CORS rules")
	}
	return c.classify("s3:PutBucketCORS", err)
}

func (c *Cloud) setEncryption(ctx context.Context, ask provider.BucketAsk) error {
	currentKey := ""
	out, err := c.s3.GetBucketEncryption(ctx, &s3.GetBucketEncryptionInput{Bucket: &ask.Name})
	switch {
	case hasCode(err, "ServerSideEncryptionConfigurationNotFoundError"):
	case isUnsupported(err) && ask.KMSKey != "":
		return unsupportedParameter(v1alpha1.ParamKMSKey, "KMS encryption")
	case isUnsupported(err):
		return nil
	case err != nil:
		return c.classify("s3:GetEncryptionConfiguration", err)
	case out.ServerSideEncryptionConfiguration != nil:
		for _, rule := range out.ServerSideEncryptionConfiguration.Rules {
			if d := rule.ApplyServerSideEncryptionByDefault; d != nil && d.SSEAlgorithm == types.ServerSideEncryptionAwsKms {
				currentKey = aws.ToString(d.KMSMasterKeyID)
			}
		}
	}
	switch {
	case currentKey == ask.KMSKey:
		return nil
	case ask.KMSKey == "":
		_, err = c.s3.DeleteBucketEncryption(ctx, &s3.DeleteBucketEncryptionInput{Bucket: &ask.Name})
	default:
		_, err = c.s3.PutBucketEncryption(ctx,
			&s3.PutBucketEncryptionInput{Bucket: &ask.Name, ServerSideEncryptionConfiguration: &types.ServerSideEncryptionConfiguration{
				Rules: []types.ServerSideEncryptionRule{{ApplyServerSideEncryptionByDefault: &types.ServerSideEncryptionByDefault{
					SSEAlgorithm: types.ServerSideEncryptionAwsKms, KMSMasterKeyID: aws.String(ask.KMSKey)}}}}})
	}
	if isUnsupported(err) {
		return unsupportedParameter(v1alpha1.ParamKMSKey, "KMS encryption")
	}
	return c.classify("s3:PutEncryptionConfiguration", err)
}
