package signin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	signer "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// renewBefore is the remaining lifetime at which a temporary key is replaced.
const renewBefore = 5 * time.Minute

var (
	// awsRegion is strict, because a region becomes part of a host name.
	awsRegion = lazyregexp.New(`^[a-z]{2,4}(-[a-z]+)+-\d+$`)
	ecrHost   = lazyregexp.New(`^\d{12}\.dkr[.-]ecr(?:-fips)?\.([a-z0-9-]+)\.([a-z0-9.-]+)$`)
)

// temporaryKey is the answer of STS.
type temporaryKey struct {
	AccessKeyID     string
	SecretAccessKey string
	SessionToken    string
	Expiration      time.Time
}

// AWSKey implements [cloudauth.Tokens].
func (s *Session) AWSKey(ctx context.Context, region string) (key cloudauth.AWSKey, err error) {
	err = s.signIn(ctx, func() error {
		if !s.credential.Federated() {
			key = cloudauth.AWSKey{ID: s.credential.AccessKeyID, Secret: s.credential.Key}
			return nil
		}
		if time.Until(s.aws.Expiration) < renewBefore {
			if err := s.assumeRole(ctx, region); err != nil {
				return err
			}
		}
		key = cloudauth.AWSKey{ID: s.aws.AccessKeyID, Secret: s.aws.SecretAccessKey, SessionToken: s.aws.SessionToken}
		s.hide(ctx, key.Secret, key.SessionToken)
		return nil
	})
	return key, err
}

// assumeRole calls AssumeRoleWithWebIdentity, which needs no signature.
func (s *Session) assumeRole(ctx context.Context, region string) error {
	if !awsRegion().MatchString(region) {
		s.failure = core.Errorf(core.CodeBadRequest, "%.40q is not a region of AWS: use a name such as eu-west-1", region)
		return s.failure
	}
	token, err := s.assertion(ctx)
	if err != nil {
		return err
	}
	client := sts.New(sts.Options{
		Region: region, BaseEndpoint: new(cmp.Or(s.client.o.STS, cloudauth.AWSEndpoint("sts", region))),
		HTTPClient: s.recording(s.client.services), Retryer: aws.NopRetryer{},
	})
	answer, err := client.AssumeRoleWithWebIdentity(ctx, &sts.AssumeRoleWithWebIdentityInput{
		RoleArn: &s.credential.RoleARN, RoleSessionName: new(cloudauth.SessionName(s.subject.Name)), WebIdentityToken: &token,
	})
	if err != nil { // The library's error may quote the answer. The session has recorded a refusal or an outage.
		return httpclient.ErrNotUnderstood
	}
	key := answer.Credentials
	if key == nil || aws.ToString(key.SecretAccessKey) == "" {
		return httpclient.ErrNotUnderstood
	}
	s.aws = temporaryKey{aws.ToString(key.AccessKeyId), *key.SecretAccessKey, aws.ToString(key.SessionToken), aws.ToTime(key.Expiration)}
	return nil
}

// ecrLogin calls GetAuthorizationToken in the region of a registry.
func (s *Session) ecrLogin(ctx context.Context, host string) (username, password string, err error) {
	match := ecrHost().FindStringSubmatch(host)
	if match == nil || !awsRegion().MatchString(match[1]) || match[2] != cloudauth.AWSDomain(match[1]) && match[2] != "on.aws" {
		return "", "", core.Errorf(core.CodeBadRequest, "%s is not a registry of AWS, such as 123456789012.dkr.ecr.eu-west-1.amazonaws.com: "+
			"give it a username and a password", host)
	}
	region := match[1]
	key, err := s.AWSKey(ctx, region)
	if err != nil {
		return "", "", err
	}
	err = s.signIn(ctx, func() error {
		const request = "{}"
		r, err := newPost(ctx, cmp.Or(s.client.o.ECR, cloudauth.AWSEndpoint("api.ecr", region)), "application/x-amz-json-1.1", request)
		if err != nil {
			return err
		}
		r.Header.Set("X-Amz-Target", "AmazonEC2ContainerRegistry_V20150921.GetAuthorizationToken")
		signing := aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret, SessionToken: key.SessionToken}
		hash := fmt.Sprintf("%x", sha256.Sum256([]byte(request)))
		if err := signer.NewSigner().SignHTTP(ctx, signing, r, hash, "ecr", region, time.Now()); err != nil {
			return err
		}
		body, err := s.send(s.client.services, r)
		if err != nil {
			return err
		}
		var answer struct {
			AuthorizationData []struct{ AuthorizationToken []byte }
		}
		if json.Unmarshal(body, &answer) != nil || len(answer.AuthorizationData) == 0 {
			return httpclient.ErrNotUnderstood
		}
		username, password, _ = strings.Cut(string(answer.AuthorizationData[0].AuthorizationToken), ":")
		s.hide(ctx, password)
		return nil
	})
	return username, password, err
}
