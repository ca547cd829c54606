package gcp

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	iam "google.golang.org/api/iam/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
)

const (
	// annotationIdentity binds a Kubernetes ServiceAccount to a Google service account.
	annotationIdentity = "iam.gke.io/gcp-service-account"
	roleWorkload       = "roles/iam.workloadIdentityUser"

	// Service account IDs have 6 to 30 characters, far fewer than a subject's names may have, so an ID relies
	// on a digest for uniqueness.
	maxID             = 30
	idPrefix          = "r-"
	idDigest          = 10
	idReadable        = maxID - len(idPrefix) - 1 - idDigest
	maxDisplay        = 100
	propagationWindow = 3 * time.Minute
)

// identityID returns the ID of a subject's service account: r-<project>-<service>, truncated to fit, followed
// by a fixed-length digest of the installation, project and service. Two installations in one account get
// different IDs.
func identityID(r provider.Request) string {
	sum := sha256.Sum256([]byte(r.Installation + "." + r.Subject.Project + "." + r.Subject.Service))
	readable := r.Subject.Project
	if r.Subject.Service != "" {
		readable += "-" + r.Subject.Service
	}
	return idPrefix + readable[:min(len(readable), idReadable)] + "-" + hex.EncodeToString(sum[:])[:idDigest]
}

var identityPattern = regexp.MustCompile(`^r-[-a-z0-9]{1,` + strconv.Itoa(idReadable) + `}-[0-9a-f]{10}@`)

// identityEmail returns the email address that identifies the subject's service account in all APIs.
func (c *Cloud) identityEmail(r provider.Request) string {
	return identityID(r) + "@" + accountDomain(c.account)
}

// accountDomain returns the email domain of a project's service accounts. For a domain-scoped project
// (example.com:project), the two parts are swapped.
func accountDomain(project string) string {
	if domain, id, ok := strings.Cut(project, ":"); ok {
		project = id + "." + domain
	}
	return project + ".iam.gserviceaccount.com"
}

// identityDescription returns the description that records a service account's owner, because service accounts
// have no labels. It includes the time of the request for which the account was created, in Unix seconds. That
// time distinguishes Ready from Recovered regardless of clock skew and crashes.
func identityDescription(r provider.Request, requestedAt time.Time) string {
	return ownerMarker(r) + " asked=" + strconv.FormatInt(requestedAt.Unix(), 10)
}

func ownerMarker(r provider.Request) string {
	return fmt.Sprintf("radial installation=%s project=%s service=%s purpose=identity", r.Installation, r.Subject.Project, r.Subject.Service)
}

// parseDescription returns the request time in a description and reports whether the description names the
// subject as owner.
func parseDescription(r provider.Request, text string) (time.Time, bool) {
	rest, ok := strings.CutPrefix(text, ownerMarker(r)+" asked=")
	n, err := strconv.ParseInt(rest, 10, 64)
	return time.Unix(n, 0), ok && err == nil
}

// getIdentity returns the subject's service account, or nil if it does not exist.
func (c *Cloud) getIdentity(ctx context.Context, r provider.Request) (*iam.ServiceAccount, error) {
	sa, err := c.iam.Projects.ServiceAccounts.Get(c.serviceAccountPath(c.identityEmail(r))).Context(ctx).Do()
	switch {
	case statusCode(err) == http.StatusNotFound:
		return nil, nil
	case err != nil:
		return nil, c.classify(err, iamAPI, "iam.serviceAccounts.get")
	}
	return sa, nil
}

func (c *Cloud) serviceAccountPath(email string) string {
	return "projects/" + c.account + "/serviceAccounts/" + email
}

// EnsureIdentity implements provider.Identities.
func (c *Cloud) EnsureIdentity(
	ctx context.Context, r provider.Request, ask v1alpha1.IdentityAsk,
) (v1alpha1.IdentityAnswer, provider.Thing, error) {
	var none v1alpha1.IdentityAnswer
	email := c.identityEmail(r)
	sa, err := c.getIdentity(ctx, r)
	if err != nil {
		return none, provider.Thing{}, err
	}
	info := provider.Thing{}
	if sa == nil {
		display := r.Subject.String()
		sa, err = c.iam.Projects.ServiceAccounts.Create("projects/"+c.account, &iam.CreateServiceAccountRequest{
			AccountId: identityID(r),
			ServiceAccount: &iam.ServiceAccount{
				DisplayName: display[:min(len(display), maxDisplay)], Description: identityDescription(r, r.CreatedAt),
			},
		}).Context(ctx).Do()
		switch {
		case statusCode(err) == http.StatusConflict:
			// The account was created by a call whose response was lost, or it was deleted recently.
			return none, info, provider.Waiting("the identity already exists but is not visible in Google Cloud yet")
		case statusCode(err) == http.StatusTooManyRequests && !isTransient(err):
			return none, info, provider.Refused("the account has as many service accounts as Google allows; " +
				"ask Google to raise the quota, or delete unused service accounts")
		case err != nil:
			return none, info, c.classify(err, iamAPI, "iam.serviceAccounts.create")
		}
		info.Made = true
	}
	requestedAt, ok := parseDescription(r, sa.Description)
	switch {
	case !ok:
		return none, info, provider.Refused("service account %s exists but was not created for %s; the provider never adopts it",
			email, r.Subject)
	case sa.Disabled:
		return none, info, provider.Refused("service account %s is disabled; enable it in the account", email)
	}
	info.CreatedAt = requestedAt
	// Only the subject's workload may impersonate the service account.
	member := fmt.Sprintf("serviceAccount:%s[%s/%s]", c.pool, r.Namespace, ask.ServiceAccount)
	if err := c.bindWorkload(ctx, email, member, requestedAt); err != nil {
		return none, info, err
	}
	return v1alpha1.IdentityAnswer{Identity: email, ServiceAccountAnnotations: map[string]string{annotationIdentity: email}}, info, nil
}

// bindWorkload makes member the only workload that may act as the service account.
func (c *Cloud) bindWorkload(ctx context.Context, email, member string, requestedAt time.Time) error {
	return c.updatePolicy(func() ([]binding, func([]binding) error, error) {
		p, err := c.iam.Projects.ServiceAccounts.GetIamPolicy(c.serviceAccountPath(email)).OptionsRequestedPolicyVersion(policyVersion).
			Context(ctx).Do()
		if err != nil {
			return nil, nil, c.classifyIdentityError(err, requestedAt, "iam.serviceAccounts.getIamPolicy")
		}
		return fromAPIBindings(p.Bindings), func(b []binding) error {
			p.Bindings, p.Version = toAPIBindings[*iam.Binding](b), policyVersion
			_, err := c.iam.Projects.ServiceAccounts.SetIamPolicy(c.serviceAccountPath(email), &iam.SetIamPolicyRequest{Policy: p}).Context(ctx).Do()
			if isConflict(err) {
				return err
			}
			return c.classifyIdentityError(err, requestedAt, "iam.serviceAccounts.setIamPolicy")
		}, nil
	}, func(b []binding) []binding {
		b = slices.DeleteFunc(b, func(b binding) bool { return b.Role == roleWorkload })
		return append(b, binding{Role: roleWorkload, Members: []string{member}})
	})
}

// classifyIdentityError translates an error about a service account that is known to exist. Google returns 400,
// 403 or 404 until a new account has propagated.
func (c *Cloud) classifyIdentityError(err error, requestedAt time.Time, permission string) error {
	switch statusCode(err) {
	case http.StatusNotFound, http.StatusBadRequest:
		return provider.Waiting("the identity was created but has not propagated in Google Cloud yet")
	case http.StatusForbidden:
		if !isTransient(err) && !isAPIDisabled(err) && c.options.Now().Sub(requestedAt) < propagationWindow {
			return provider.Waiting("the identity was created but has not propagated in Google Cloud yet, or permission %s is missing", permission)
		}
	}
	return c.classify(err, iamAPI, permission)
}

// OwnsIdentity implements provider.Identities.
func (c *Cloud) OwnsIdentity(ctx context.Context, r provider.Request, identity string) (bool, error) {
	if identity != c.identityEmail(r) {
		return false, nil
	}
	sa, err := c.getIdentity(ctx, r)
	if err != nil || sa == nil {
		return false, err
	}
	_, ok := parseDescription(r, sa.Description)
	return ok, nil
}
