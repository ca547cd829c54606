package gcp

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"golang.org/x/oauth2"
	"google.golang.org/api/googleapi"

	"github.com/radial-project/radial/provider"
)

// These are the names of the APIs in user-facing messages.
const (
	storageAPI      = "Cloud Storage"
	iamAPI          = "Google Cloud IAM"
	resourceManager = "Google Cloud Resource Manager"
	secretManager   = "Secret Manager"
	kmsAPI          = "Cloud KMS"
)

// statusCode returns the HTTP status of a Google API error, or 0 for nil and any other error.
func statusCode(err error) int {
	if g, ok := errors.AsType[*googleapi.Error](err); ok {
		return g.Code
	}
	return 0
}

// reasons returns the machine-readable reasons of an error, from both of Google's error formats.
func reasons(err error) []string {
	var g *googleapi.Error
	if !errors.As(err, &g) {
		return nil
	}
	var out []string
	for _, e := range g.Errors {
		out = append(out, e.Reason)
	}
	for _, d := range g.Details {
		if m, ok := d.(map[string]any); ok {
			if r, ok := m["reason"].(string); ok {
				out = append(out, r)
			}
		}
	}
	return out
}

func hasReason(err error, wanted ...string) bool {
	for _, r := range reasons(err) {
		for _, a := range wanted {
			if strings.EqualFold(r, a) {
				return true
			}
		}
	}
	return false
}

// Google distinguishes these errors from others only by their message.
var (
	// quotaFull matches an exhausted quota, which has the same status and reason as a rate limit.
	quotaFull = regexp.MustCompile(`(?i)maximum number of .* reached`)
	// memberNotFound matches a policy write that names an unknown member, not necessarily the one being added.
	memberNotFound = regexp.MustCompile(`(?i)\b(service ?account|user|group|principal) \S+ does not exist`)
)

func hasMessage(err error, message *regexp.Regexp) bool {
	var g *googleapi.Error
	return errors.As(err, &g) && message.MatchString(g.Message)
}

// isTransient reports whether err is a rate limit or a temporary backend error.
func isTransient(err error) bool {
	return !hasMessage(err, quotaFull) && hasReason(err, "rateLimitExceeded", "userRateLimitExceeded", "RATE_LIMIT_EXCEEDED", "backendError")
}

// isAPIDisabled reports whether err means that the API is not enabled in the project.
func isAPIDisabled(err error) bool {
	return hasReason(err, "accessNotConfigured", "SERVICE_DISABLED")
}

// classify translates an API error into a user-facing one: Waiting if it is transient, Refused if it needs
// manual action. permission is the IAM permission that the call requires. Callers handle errors specific to
// their call first.
func (c *Cloud) classify(err error, api, permission string) error {
	var token *tokenError
	var g *googleapi.Error
	switch {
	case err == nil || provider.PhaseOf(err) != "":
		return err
	case errors.As(err, &token):
		return provider.Waiting("cannot get a token from Google's metadata server: %v", token.err)
	case !errors.As(err, &g):
		var u *url.Error
		var o *oauth2.RetrieveError
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			return provider.Waiting("the request to %s timed out", api)
		case errors.As(err, &o):
			return provider.Waiting("cannot get a token from Google")
		case errors.As(err, &u):
			return provider.Waiting("%s cannot be reached: %v", api, u.Err)
		}
		return err
	}
	switch {
	case g.Code == http.StatusUnauthorized:
		return provider.Waiting("%s rejected the provider's token", api)
	case isAPIDisabled(err):
		return provider.Refused("%s is not enabled in account %s", api, c.account)
	case hasMessage(err, quotaFull):
		return provider.Refused("a quota of %s is exhausted in account %s; ask Google to raise it: %s", api, c.account, g.Message)
	case g.Code == http.StatusBadRequest && hasMessage(err, memberNotFound):
		return provider.Waiting("an access policy names a member that was just created or deleted; retrying: %s", g.Message)
	case g.Code == http.StatusTooManyRequests || g.Code == http.StatusForbidden && isTransient(err):
		return provider.Waiting("%s is rate limiting requests (%d)", api, g.Code)
	case g.Code == http.StatusForbidden:
		return provider.Refused("%s denied the request: permission %s is missing in account %s", api, permission, c.account)
	case g.Code == http.StatusRequestTimeout || g.Code >= 500:
		return provider.Waiting("%s is temporarily unavailable (%d)", api, g.Code)
	case g.Code == http.StatusConflict || g.Code == http.StatusPreconditionFailed && !hasReason(err, "orgPolicy"):
		return provider.Waiting("%s reported a conflict with a concurrent change (%d)", api, g.Code)
	}
	return provider.Refused("%s rejected the request: %s", api, g.Message)
}
