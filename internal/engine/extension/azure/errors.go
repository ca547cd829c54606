package azure

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// maxMessage limits the characters of what Azure says about one failure.
const maxMessage = 1000

// refusal is an error response of ARM, or the error of a failed operation.
type refusal struct {
	status int
	// codes and messages are those of the error and then of its details.
	codes, messages []string
	// fromARM is false for a response that a proxy may have made.
	fromARM bool
	// path is that of the request.
	path string
}

// cloudError is the format of ARM's errors. Some providers omit the envelope.
type cloudError struct {
	Code, Message string
	Details       []cloudError
	Error         *cloudError
}

func readRefusal(resp *http.Response) *refusal {
	r := &refusal{status: resp.StatusCode}
	if resp.Request != nil {
		r.path = resp.Request.URL.Path
	}
	var e cloudError
	if payload, err := runtime.Payload(resp); err == nil {
		_ = json.Unmarshal(payload, &e) // The fields that can be read are enough.
	}
	r.add(e)
	r.fromARM = len(r.codes) > 0 || resp.Header.Get("X-Ms-Request-Id") != "" || resp.Header.Get("X-Ms-Correlation-Request-Id") != ""
	return r
}

func (r *refusal) add(e cloudError) {
	if e.Error != nil {
		e = *e.Error
	}
	if e.Code != "" && len(r.codes) < 10 {
		r.codes = append(r.codes, core.TruncateRunes(e.Code, 100))
	}
	if e.Message != "" && !slices.Contains(r.messages, e.Message) {
		r.messages = append(r.messages, e.Message)
	}
	for _, detail := range e.Details {
		r.add(detail)
	}
}

// refusalOf returns the refusal that err wraps, or one that matches nothing.
func refusalOf(err error) *refusal {
	r := &refusal{}
	errors.As(err, &r)
	return r
}

// Error omits Azure's messages, which may quote the request. [client.explain] adds them once they are redacted.
func (r *refusal) Error() string {
	switch {
	case len(r.codes) > 0:
		return "Azure answered " + strings.Join(slices.Compact(slices.Clone(r.codes)), ", ")
	case r.status < 300:
		return "Azure reported a failure"
	}
	return "Azure answered " + httpclient.Status(r.status)
}

// has reports whether one of the codes contains one of the words, which are in lower case.
func (r *refusal) has(words ...string) bool {
	return slices.ContainsFunc(r.codes, func(code string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(strings.ToLower(code), word) })
	})
}

func (r *refusal) isQuota() bool {
	return r.has("quota", "limitexceeded", "limitreached") && !r.has("ratelimit") ||
		r.has("operationnotallowed") && r.says("quota")
}

// says reports whether a message contains a text in lower case. Some providers have one code for many reasons.
func (r *refusal) says(text string) bool {
	return strings.Contains(strings.ToLower(strings.Join(r.messages, " ")), text)
}

func (r *refusal) isUnknownType() bool {
	return r.has("invalidresourcetype", "invalidresourcenamespace", "noregisteredproviderfound", "invalidapiversion")
}

// isUnknownSubscription reports whether the Azure subscription is unknown. Service Bus has the same code for the subscription
// of a topic, but its message does not name the Azure subscription, as that of ARM does.
func (r *refusal) isUnknownSubscription() bool {
	parts := strings.Split(strings.ToLower(r.path), "/")
	if len(parts) > 3 && slices.Contains(parts[3:], "subscriptions") && !r.says(parts[2]) {
		return false
	}
	return slices.ContainsFunc(r.codes, func(code string) bool { return code == "SubscriptionNotFound" || code == "InvalidSubscriptionId" })
}

// isMissing reports whether the resource, or something that contains it, certainly does not exist. ARM also answers 404
// for a subscription that the identity cannot see, and that says nothing about its resources.
func (r *refusal) isMissing() bool {
	return r.status == http.StatusNotFound && r.fromARM && !r.isUnknownSubscription() && !r.isUnknownType()
}

// isUnsupported reports whether the type of the resource lacks the method of the request.
func (r *refusal) isUnsupported() bool {
	return r.fromARM && (r.status == http.StatusMethodNotAllowed || r.status >= 400 && r.status < 500 &&
		r.has("disallowedresourceoperation", "methodnotallowed", "methodnotsupported", "deletenotsupported"))
}

func (r *refusal) isLocked() bool { return r.has("scopelocked") }

// isUnregistered reports whether the subscription has yet to register a resource provider.
func (r *refusal) isUnregistered() bool {
	return r.has("missingsubscriptionregistration", "missingregistrationforresourceprovider")
}

// advice returns the code of a refusal, and the next step.
func (c *client) advice(r *refusal) (core.Code, string) {
	who := fmt.Sprintf("the identity %s of environment %q", c.identity.ClientID, c.identity.Environment.Name())
	switch {
	case r.status == http.StatusUnauthorized:
		return core.CodeForbidden, "check that " + who + " exists in the subscription's tenant; radial credential list shows its credential"
	case r.isLocked():
		return core.CodeConflict, "have the lock's owner remove it (az lock list), and try again; a removed lock can last some minutes"
	case r.isQuota():
		return core.CodeQuotaExceeded, "request more quota, delete unused resources, or choose another size or location, and try again"
	case r.has("disallowedbypolicy"):
		return core.CodeForbidden, "change the resource to comply with the policy, or ask its owner for an exemption"
	case r.has("authorizationfailed"):
		return core.CodeForbidden, "assign " + who + " a role that allows this, and try again"
	case r.isUnknownSubscription():
		return core.CodeTarget, "check the subscription's ID, and that " + who + " has a role in it"
	case r.isUnregistered():
		return core.CodeTarget, "have a Contributor of the subscription register the provider (az provider register), and try again"
	case r.isUnknownType():
		return core.CodeInvalidTemplate, "correct the type, the API version or the location"
	case r.has("roleassignmentexists"):
		return core.CodeConflict, "the principal has this role under another name: remove one of the two assignments"
	case r.has("alreadytaken", "alreadyexists", "alreadyinuse", "notavailable", "nameinuse", "nameunavailable") && !r.has("sku", "location"):
		return core.CodeConflict, "choose another name; some are unique across all of Azure, and uniqueString() makes one"
	case r.has("principalnotfound"):
		return core.CodeInvalidTemplate, "check that principalId is the object ID of a principal in this tenant, and set principalType"
	case r.has("resourcegroupnotfound"):
		return core.CodeNotFound, "create the resource group, or correct the environment's providers.azure"
	}
	return adviceForStatus(r, who)
}

func adviceForStatus(r *refusal, who string) (core.Code, string) {
	switch {
	case r.isMissing():
		return core.CodeNotFound, "create what is missing first, or add it to dependsOn"
	case r.status == http.StatusForbidden:
		return core.CodeForbidden, "check the roles of " + who
	case r.status == http.StatusTooManyRequests:
		return core.CodeTooManyRequests, "Azure keeps throttling the requests: try again later"
	case r.status == http.StatusBadRequest:
		return core.CodeInvalidTemplate, "correct the resource, and try again"
	case r.status == http.StatusNotFound, r.status >= 500:
		return core.CodeTarget, "try again later"
	}
	return core.CodeConflict, "remove the cause, and try again"
}

// explain returns the error of a failed request with Azure's reason and the next step. Azure's codes are its details, so that
// a template's retryOn can name them.
func (c *client) explain(ctx context.Context, action string, a address, err error) error {
	var known *core.Error
	switch r := refusalOf(err); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, &known) && known.Target == a.id:
		return err
	case known != nil: // Signing in has failed.
		return core.Errorf(known.Code, "cannot %s %s: %w", action, a, known).WithTarget(a.id)
	case r.status != 0:
		code, next := c.advice(r)
		said := strings.Join(strings.Fields(redact.Text(ctx, strings.Join(r.messages, " "))), " ")
		said = cmp.Or(strings.TrimSuffix(core.TruncateRunes(said, maxMessage), "."), "no reason given")
		e := core.Errorf(code, "cannot %s %s: %w (%s): %s", action, a, r, said, next).WithTarget(a.id)
		for _, code := range r.codes {
			e = e.WithDetails(core.Error{Code: core.Code(code), Message: code}) // A detail that the message quotes is not shown again.
		}
		return e
	case errors.Is(err, errBusy), errors.Is(err, errLingers):
		return core.Errorf(core.CodeConflict, "cannot %s %s: %w: try again when that has finished", action, a, err).WithTarget(a.id)
	case errors.Is(err, errOtherHost), errors.Is(err, errNotJSON):
		return core.Errorf(core.CodeTarget, "cannot %s %s: %w: check the address of Azure Resource Manager", action, a, err).WithTarget(a.id)
	}
	return core.Errorf(core.CodeTarget, "cannot %s %s: Azure Resource Manager gave no usable response: %s: try again later",
		action, a, httpclient.Explain(err)).WithTarget(a.id)
}
