package gcp

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"net/http"
	"slices"
	"strings"

	cloudresourcemanager "google.golang.org/api/cloudresourcemanager/v3"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
)

// roleSecretAccessor allows reading secret values.
const roleSecretAccessor = "roles/secretmanager.secretAccessor"

// maxPrefixes keeps an IAM condition within Google's limit of twelve logical operators.
const maxPrefixes = 12

// EnsureSecretAccess implements provider.SecretAccess with conditional bindings in the account's policy. Google
// cannot restrict secret creation by name, so an identity that owns a prefix can create any secret, but it can
// read and delete only secrets with its prefixes.
func (c *Cloud) EnsureSecretAccess(ctx context.Context, r provider.Request, ask v1alpha1.SecretAccessAsk) error {
	number, err := c.projectNumber(ctx)
	if err != nil {
		return err
	}
	if len(ask.Own) > maxPrefixes || len(ask.Read) > maxPrefixes {
		return provider.Refused("own and read are limited to %d prefixes each in Google Cloud", maxPrefixes)
	}
	member := "serviceAccount:" + ask.Identity
	var want []binding
	add := func(role, action string, prefixes []string) {
		want = append(want, binding{Role: role, Members: []string{member}, Condition: c.prefixCondition(r, number, action, prefixes)})
	}
	if len(ask.Own) > 0 {
		add(c.options.KeeperRole, "keep", ask.Own)
		want = append(want, binding{Role: c.options.CreatorRole, Members: []string{member}})
	}
	if len(ask.Read) > 0 {
		add(roleSecretAccessor, "read", ask.Read)
	}
	roles := []string{roleSecretAccessor, c.options.KeeperRole, c.options.CreatorRole}
	c.policyMu.Lock()
	defer c.policyMu.Unlock()
	project := "projects/" + c.account
	return c.updatePolicy(func() ([]binding, func([]binding) error, error) {
		p, err := c.projects.Projects.GetIamPolicy(project, &cloudresourcemanager.GetIamPolicyRequest{
			Options: &cloudresourcemanager.GetPolicyOptions{RequestedPolicyVersion: policyVersion}}).Context(ctx).Do()
		if err != nil {
			return nil, nil, c.classify(err, resourceManager, "resourcemanager.projects.getIamPolicy")
		}
		return fromAPIBindings(p.Bindings), func(b []binding) error {
			p.Bindings, p.Version = toAPIBindings[*cloudresourcemanager.Binding](b), policyVersion
			_, err := c.projects.Projects.SetIamPolicy(project, &cloudresourcemanager.SetIamPolicyRequest{Policy: p}).Context(ctx).Do()
			switch {
			case isConflict(err):
				return err
			case statusCode(err) == http.StatusBadRequest:
				return c.newMemberClassifier(ctx, r)(err)
			}
			return c.classify(err, resourceManager, "resourcemanager.projects.setIamPolicy")
		}, nil
	}, func(b []binding) []binding { return replaceBindings(b, member, roles, want) })
}

// replaceBindings makes want the member's only bindings of the given roles. Bindings that are already correct keep
// their position, so that an unchanged policy is not written.
func replaceBindings(b []binding, member string, roles []string, want []binding) []binding {
	missing := slices.Clone(want)
	var out []binding
	for _, x := range b {
		if !slices.Contains(roles, x.Role) || !slices.Contains(x.Members, member) {
			out = append(out, x)
			continue
		}
		if i := slices.IndexFunc(missing, func(w binding) bool { return w.Role == x.Role && sameCondition(w.Condition, x.Condition) }); i >= 0 {
			missing = slices.Delete(missing, i, i+1)
			out = append(out, x)
			continue
		}
		x.Members = slices.DeleteFunc(slices.Clone(x.Members), func(m string) bool { return m == member })
		if len(x.Members) > 0 {
			out = append(out, x)
		}
	}
	for _, w := range missing {
		if w.Condition == nil {
			out = grant(out, w.Role, member)
		} else {
			out = append(out, w)
		}
	}
	return out
}

// prefixCondition restricts a binding to secrets whose IDs start with one of the prefixes. Resource names in
// conditions use the project number.
func (c *Cloud) prefixCondition(r provider.Request, number uint64, action string, prefixes []string) *condition {
	var parts []string
	for _, p := range prefixes {
		parts = append(parts, fmt.Sprintf(`resource.name.startsWith("projects/%d/secrets/%s")`, number, p))
	}
	// The title is unique per subject, so that the bindings of two subjects are never confused.
	sum := sha256.Sum256([]byte(r.Installation + "." + r.Subject.Project + "." + r.Subject.Service))
	return &condition{
		Title:       "radial-" + action + "-" + hex.EncodeToString(sum[:8]),
		Description: fmt.Sprintf("radial installation=%s project=%s service=%s", r.Installation, r.Subject.Project, r.Subject.Service),
		Expression:  strings.Join(parts, " || "),
	}
}

func sameCondition(a, b *condition) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// SecretValues implements provider.SecretValues.
func (c *Cloud) SecretValues(ctx context.Context, r provider.Request, ids []string) (map[string][]byte, error) {
	out := map[string][]byte{}
	for _, id := range ids {
		v, err := c.secrets.Projects.Secrets.Versions.Access("projects/" + c.account + "/secrets/" + id + "/versions/latest").Context(ctx).Do()
		switch statusCode(err) {
		case http.StatusNotFound:
			continue // The secret has no value yet.
		case http.StatusBadRequest:
			continue // The latest version is disabled or destroyed.
		}
		if err != nil {
			return nil, c.classify(err, secretManager, "secretmanager.versions.access")
		}
		if v.Payload == nil {
			return nil, fmt.Errorf("%s returned no value", secretManager)
		}
		raw, err := base64.StdEncoding.DecodeString(v.Payload.Data)
		if err != nil {
			if raw, err = base64.URLEncoding.DecodeString(v.Payload.Data); err != nil {
				return nil, fmt.Errorf("%s returned a value that cannot be decoded", secretManager)
			}
		}
		if sum := v.Payload.DataCrc32c; sum != 0 && sum != int64(crc32.Checksum(raw, castagnoli)) {
			return nil, errors.New("a value from Secret Manager does not match its checksum")
		}
		out[id] = raw
	}
	return out, nil
}
