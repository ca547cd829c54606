package s3

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
)

// identityName returns the subject's IAM user name: the service and project names, truncated to fit, and a
// digest of the installation, project and service for uniqueness. With a credential's suffix it stays within
// IAM's limit of 64 characters.
func identityName(r provider.Request) string {
	const maxLength, digestLength = 50, 10
	text := r.Subject.Project
	if r.Subject.Service != "" {
		text = r.Subject.Service + "." + r.Subject.Project
	}
	sum := sha256.Sum256([]byte(r.Installation + "\x00" + r.Subject.Project + "\x00" + r.Subject.Service))
	return text[:min(len(text), maxLength-digestLength-1)] + "-" + hex.EncodeToString(sum[:])[:digestLength]
}

// installationPath returns the IAM path prefix of all users of an installation.
func installationPath(r provider.Request) string { return "/radial/" + r.Installation + "/" }

// identityPath returns the IAM path of an identity, which is also the path prefix of its credentials.
func identityPath(r provider.Request, identity string) string {
	return installationPath(r) + identity + "/"
}

// EnsureIdentity implements [provider.Identities]. It returns no annotations, because a ServiceAccount cannot
// impersonate a user of an on-premises store. Service instances use the credential in their Secret instead.
func (c *Cloud) EnsureIdentity(
	ctx context.Context, r provider.Request, _ v1alpha1.IdentityAsk,
) (v1alpha1.IdentityAnswer, provider.Thing, error) {
	fail := func(err error) (v1alpha1.IdentityAnswer, provider.Thing, error) {
		return v1alpha1.IdentityAnswer{}, provider.Thing{}, err
	}
	name := identityName(r)
	user, _, err := c.listUsers(ctx, r, name)
	if err != nil {
		return fail(err)
	}
	created := false
	if user == nil {
		_, err := c.iam.CreateUser(ctx,
			&iam.CreateUserInput{UserName: &name, Path: aws.String(identityPath(r, name)), Tags: userTagSet(resourceTags(r, purposeIdentity))})
		if err != nil && !hasCode(err, "EntityAlreadyExists") {
			return fail(c.classify("iam:CreateUser", err))
		}
		created = err == nil
		if user, _, err = c.listUsers(ctx, r, name); err != nil {
			return fail(err)
		}
		if user == nil && created {
			return fail(provider.Waiting("the new identity is not visible in the object store yet"))
		}
	}
	// User names are unique across the whole store, regardless of path.
	taken := provider.Refused("user %s in the object store belongs to someone else; the provider never adopts it", name)
	if user == nil {
		return fail(taken)
	}
	have, err := c.userTags(ctx, name)
	if err != nil {
		return fail(err)
	}
	switch owns, sameLocation := checkOwnership(have, r, purposeIdentity); {
	case !owns:
		return fail(taken)
	case !sameLocation:
		return fail(provider.ErrMoved)
	}
	return v1alpha1.IdentityAnswer{Identity: name}, creationInfo(have, created), nil
}

// OwnsIdentity implements [provider.Identities].
func (c *Cloud) OwnsIdentity(ctx context.Context, r provider.Request, identity string) (bool, error) {
	if identity != identityName(r) {
		return false, nil
	}
	user, _, err := c.listUsers(ctx, r, identity)
	if err != nil || user == nil {
		return false, err
	}
	have, err := c.userTags(ctx, identity)
	if err != nil {
		return false, err
	}
	owns, sameLocation := checkOwnership(have, r, purposeIdentity)
	return owns && sameLocation, nil
}

// listUsers returns an identity's user, or nil if it does not exist, and the users of its credentials.
// Existence is always checked by listing: when the provider's permissions are limited to a path, reading a
// missing user by name is denied.
func (c *Cloud) listUsers(
	ctx context.Context, r provider.Request, identity string,
) (identityUser *types.User, credentials []types.User, err error) {
	in := &iam.ListUsersInput{PathPrefix: aws.String(identityPath(r, identity))}
	for {
		out, err := c.iam.ListUsers(ctx, in)
		if err != nil {
			return nil, nil, c.classify("iam:ListUsers", err)
		}
		for _, u := range out.Users {
			switch {
			case aws.ToString(u.UserName) == identity:
				identityUser = &u
			case strings.HasPrefix(aws.ToString(u.UserName), identity+"."):
				credentials = append(credentials, u)
			}
		}
		if in.Marker = out.Marker; !out.IsTruncated || in.Marker == nil {
			return identityUser, credentials, nil
		}
	}
}

// userTags returns the tags of an existing user.
func (c *Cloud) userTags(ctx context.Context, name string) (map[string]string, error) {
	tags := map[string]string{}
	in := &iam.ListUserTagsInput{UserName: &name}
	for {
		out, err := c.iam.ListUserTags(ctx, in)
		if err != nil {
			return nil, c.classify("iam:ListUserTags", err)
		}
		for _, t := range out.Tags {
			tags[aws.ToString(t.Key)] = aws.ToString(t.Value)
		}
		if in.Marker = out.Marker; !out.IsTruncated || in.Marker == nil {
			return tags, nil
		}
	}
}

func userTagSet(tags map[string]string) []types.Tag {
	var set []types.Tag
	for _, k := range slices.Sorted(maps.Keys(tags)) {
		set = append(set, types.Tag{Key: aws.String(k), Value: aws.String(tags[k])})
	}
	return set
}
