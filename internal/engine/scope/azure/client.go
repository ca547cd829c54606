package azure

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	armpolicy "github.com/Azure/azure-sdk-for-go/sdk/azcore/arm/policy"
	armruntime "github.com/Azure/azure-sdk-for-go/sdk/azcore/arm/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// These are the values of a scope's credentialType.
const (
	credentialAdmin = "Admin"
	credentialUser  = "User"
)

// Client calls ARM for one scope.
type Client struct {
	pipeline runtime.Pipeline
	endpoint string
	// scope is the ID as written in the template, for errors.
	scope string
	as    identity
}

// orDefault returns t, or a client for Azure's endpoints if t is nil. The operator
// configures those, so their addresses are not restricted.
func orDefault(t policy.Transporter, roots *x509.CertPool) policy.Transporter {
	if t != nil {
		return t
	}
	return httpclient.New(httpclient.Options{Roots: roots, Timeout: time.Minute, MaxBytes: 4 << 20})
}

func newClient(as identity, retry policy.RetryOptions, scopeID string) (*Client, error) {
	options := policy.ClientOptions{
		Cloud: as.Cloud, Transport: orDefault(as.Transport, nil), Retry: retry,
		Telemetry: policy.TelemetryOptions{ApplicationID: "radial/" + core.Version},
	}
	if len(as.Cloud.Services) == 0 {
		options.Cloud = cloud.AzurePublic
	}
	p, err := armruntime.NewPipeline("radial", core.Version, as.Credential, runtime.PipelineOptions{},
		&armpolicy.ClientOptions{ClientOptions: options, DisableRPRegistration: true})
	if err != nil {
		return nil, core.Errorf(core.CodeTarget, "the scope %s cannot be used: the server's Azure settings are invalid: %w", scopeID, err).
			WithTarget(scopeID)
	}
	return &Client{p, options.Cloud.Services[cloud.ResourceManager].Endpoint, scopeID, as}, nil
}

// Post invokes an action on a resource and returns the response body. Any status other than 200 is an error.
func (c *Client) Post(ctx context.Context, id *arm.ResourceID, action, apiVersion string) ([]byte, error) {
	r, err := runtime.NewRequest(ctx, http.MethodPost, runtime.JoinPaths(c.endpoint, id.String(), action))
	if err != nil {
		return nil, core.Errorf(core.CodeTarget, "cannot call %s of %s: the Azure Resource Manager endpoint is invalid", action, c.scope).
			WithTarget(c.scope)
	}
	query := r.Raw().URL.Query()
	query.Set("api-version", apiVersion)
	r.Raw().URL.RawQuery = query.Encode()
	r.Raw().Header.Set("Accept", "application/json")
	resp, err := c.pipeline.Do(r)
	if err != nil {
		return nil, c.requestError(ctx, action, err)
	}
	body, err := runtime.Payload(resp)
	if err != nil {
		return nil, c.requestError(ctx, action, err)
	}
	if resp.StatusCode == http.StatusOK {
		return body, nil
	}
	return nil, c.statusError(action, resp, body)
}

// requestError returns the error for a request that got no response, because ARM was unreachable or sign-in
// failed.
func (c *Client) requestError(ctx context.Context, action string, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("%s of %s: %w", action, c.scope, context.Cause(ctx))
	}
	if refused := (*core.Error)(nil); !c.as.Environment.IsZero() && errors.As(err, &refused) { // It has Entra's reason and the next step.
		return core.Errorf(core.CodeTarget, "cannot call %s of %s: %s", action, c.scope, refused.Message).WithTarget(c.scope)
	}
	var signIn interface{ NonRetriable() }
	cause := httpclient.Explain(err)
	if errors.As(err, &signIn) && errors.Is(cause, httpclient.ErrNotUnderstood) {
		return core.Errorf(core.CodeTarget, "cannot call %s of %s: the server cannot sign in to Azure: %s: "+
			"check its workload identity, or AZURE_TENANT_ID, AZURE_CLIENT_ID and related variables", action, c.scope, signInFailure(err)).
			WithTarget(c.scope)
	}
	return core.Errorf(core.CodeTarget, "%s of %s got no response: %s", action, c.scope, cause).WithTarget(c.scope)
}

// statusError returns an error with the action, the status, ARM's message and a remedy.
func (c *Client) statusError(action string, resp *http.Response, body []byte) error {
	var envelope struct {
		Error struct {
			Code    string `json:"code"`
			Message string `json:"message"`
		} `json:"error"`
	}
	_ = json.Unmarshal(body, &envelope)
	detail := core.TruncateRunes(strings.TrimSpace(envelope.Error.Code+": "+envelope.Error.Message), maxMessage)
	if envelope.Error.Code == "" {
		detail = "without an explanation"
	}
	newError := func(code core.Code, remedy string) error {
		return core.Errorf(code, "%s of %s returned %d (%s): %s", action, c.scope, resp.StatusCode, detail, remedy).WithTarget(c.scope)
	}
	switch resp.StatusCode {
	case http.StatusUnauthorized:
		return newError(core.CodeTarget, "the credentials of "+c.as.String()+" were rejected: check its tenant")
	case http.StatusForbidden:
		return newError(core.CodeForbidden, "grant this action to "+c.as.String()+"; for AKS, assign the Azure Kubernetes Service "+
			"Cluster Admin Role (or User Role for credentialType User)")
	case http.StatusNotFound:
		switch strings.ToLower(envelope.Error.Code) {
		case "resourcenotfound", "resourcegroupnotfound", "notfound":
			return newError(extension.CodeScopeGone,
				"the cluster does not exist, and neither do its resources: create it first, or remove it from the template")
		}
		// An inaccessible subscription or a proxy can also cause a 404. Neither means that the cluster was
		// deleted.
		return newError(core.CodeTarget,
			"cannot determine whether the cluster exists: check that "+c.as.String()+" has access to the subscription")
	case http.StatusTooManyRequests:
		wait := resp.Header.Get("Retry-After")
		if _, err := strconv.ParseUint(wait, 10, 32); err != nil {
			wait = "some"
		}
		return newError(core.CodeTarget, "ARM is throttling requests: try again in "+wait+" seconds")
	case http.StatusBadRequest:
		return newError(core.CodeTarget, "a cluster with local accounts disabled has no Admin credentials: "+
			"set credentialType: \"User\" next to the scope, and grant "+c.as.String()+" permissions in the cluster; "+
			"or supply your own kubeConfig (scope type UserOwned)")
	}
	if resp.StatusCode >= 500 {
		return newError(core.CodeTarget, "try again later")
	}
	return newError(core.CodeTarget, "see ARM's message for details")
}

// actionSource is a [RegisterSource] that fetches kubeconfigs with a POST action on the resource.
type actionSource struct {
	APIVersion string
	// Admin and User name the action for each credential type. If one is empty, the other is used.
	Admin, User string
}

// Kubeconfig implements [RegisterSource].
func (a actionSource) Kubeconfig(ctx context.Context, c *Client, id *arm.ResourceID, credentialType string) ([]byte, error) {
	action := cmp.Or(a.Admin, a.User)
	if strings.EqualFold(credentialType, credentialUser) {
		action = cmp.Or(a.User, a.Admin)
	}
	body, err := c.Post(ctx, id, action, a.APIVersion)
	if err != nil {
		return nil, err
	}
	invalid := func(why string) error {
		return core.Errorf(core.CodeTarget, "%s of %s returned 200, but %s: check the state of the cluster in Azure", action, c.scope, why).
			WithTarget(c.scope)
	}
	var resp struct {
		Kubeconfigs []struct {
			Value string `json:"value"`
		} `json:"kubeconfigs"`
	}
	if json.Unmarshal(body, &resp) != nil {
		return nil, invalid("the response is not a list of kubeconfigs")
	}
	if len(resp.Kubeconfigs) == 0 {
		return nil, invalid("its list of kubeconfigs is empty")
	}
	kubeconfig, err := base64.StdEncoding.DecodeString(resp.Kubeconfigs[0].Value)
	if err != nil || len(kubeconfig) == 0 {
		return nil, invalid("its kubeconfig is not valid base64")
	}
	return kubeconfig, nil
}

// signInCauses match the parts of a sign-in error that are safe to show, the most
// helpful first. The SDK flattens its causes to text and quotes whole responses.
var signInCauses = []*regexp.Regexp{
	regexp.MustCompile(`AADSTS[0-9]+[^\r\n"\\]*`),
	regexp.MustCompile(`RESPONSE [0-9]{3}`),
	regexp.MustCompile(`no such host|connection refused|deadline exceeded|i/o timeout|redirects are not followed|` +
		`certificate signed by unknown authority|no such file or directory|permission denied`),
}

// signInFailure returns the reason why no token was issued.
func signInFailure(err error) string {
	for _, cause := range signInCauses {
		if text := cause.FindString(err.Error()); text != "" {
			return core.TruncateRunes(text, maxMessage)
		}
	}
	return "the identity service gave no usable response"
}

// maxMessage limits the characters of a message from Azure.
const maxMessage = 400
