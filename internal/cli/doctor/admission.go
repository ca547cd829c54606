package doctor

import (
	"cmp"
	"context"
	"crypto/x509"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/util/cert"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
)

const (
	crdKind     = "CustomResourceDefinition"
	policyKind  = "MutatingAdmissionPolicy"
	webhookKind = "MutatingWebhookConfiguration"
	refusalKind = "ValidatingAdmissionPolicy"
)

var webhookObject = Object{Kind: webhookKind, Name: installation.Holding}

// compareManifests compares the cluster-scoped objects of the given kinds with the manifests in this program. It
// reports those that differ and returns those that are missing.
func (e *examination) compareManifests(ctx context.Context, kinds ...string) (missing []string, found int, err error) {
	manifests, err := setup.Manifests(e.layout.namespace, kinds...)
	if err != nil {
		return nil, 0, err
	}
	for _, want := range manifests {
		if strings.HasPrefix(want.GetKind(), refusalKind) && want.GetName() != installation.HeldRevisions {
			continue // The server's policies are optional.
		}
		object := Object{Kind: want.GetKind(), Name: want.GetName()}
		resource, _ := meta.UnsafeGuessKindToResource(want.GroupVersionKind())
		live, err := e.dynamic.Resource(resource).Get(ctx, want.GetName(), metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			missing = append(missing, object.String())
			continue
		} else if err != nil {
			return nil, 0, err
		}
		found++
		if !e.layout.guessed && !matchesManifest(want, live) {
			e.add(Finding{Severity: Warning, Reason: "ManifestDiffers", Object: object, NextStep: e.layout.reinstall(),
				Cause: "it was edited, or belongs to another version of Radial than this command", needs: []dependency{needsVersion}})
		}
	}
	return missing, found, nil
}

// matchesManifest ignores metadata, the webhook's address, and fields that the manifest leaves to their defaults.
func matchesManifest(want, live *unstructured.Unstructured) bool {
	if webhooks, ok := want.Object["webhooks"].([]any); ok {
		for _, webhook := range webhooks {
			delete(webhook.(map[string]any), "clientConfig")
		}
		return equality.Semantic.DeepDerivative(webhooks, live.Object["webhooks"])
	}
	return equality.Semantic.DeepDerivative(want.Object["spec"], live.Object["spec"])
}

// checkCRD leaves a missing CRD to checkRecipes, which detects it with fewer permissions.
func (e *examination) checkCRD(ctx context.Context) error {
	_, _, err := e.compareManifests(ctx, crdKind)
	return err
}

// checkHolding checks that the API server holds rollouts, by policy or by webhook.
func (e *examination) checkHolding(ctx context.Context) error {
	problem, err := e.holdingProblem(ctx)
	e.recordError("admission policy and webhook", err)
	if problem == nil {
		problem = e.probeHolding(ctx)
	}
	if problem != nil {
		e.add(*problem)
	}
	return nil
}

// holdingProblem examines the configuration. A webhook replaces the mutating policies on any cluster, because it survives an upgrade.
func (e *examination) holdingProblem(ctx context.Context) (*Finding, error) {
	webhook, err := e.kube.AdmissionregistrationV1().MutatingWebhookConfigurations().Get(ctx, installation.Holding, metav1.GetOptions{})
	if ignoreNotFound(err) != nil {
		return nil, err
	}
	kinds := []string{policyKind, policyKind + "Binding"}
	if err == nil && len(webhook.Webhooks) > 0 {
		kinds = []string{webhookKind}
		authorities, _ := cert.ParseCertsPEM(webhook.Webhooks[0].ClientConfig.CABundle)
		if len(authorities) == 0 {
			return e.certificateProblem("the controller has not published the webhook's CA certificate"), nil
		}
		if !slices.ContainsFunc(authorities, func(c *x509.Certificate) bool { return e.clock.Now().Before(c.NotAfter) }) {
			return e.certificateProblem("the webhook's CA certificate has expired"), nil
		}
	}
	missing, found, err := e.compareManifests(ctx, kinds...)
	if found > 0 { // Both mechanisms need the policy that refuses revisions, which holds nothing by itself.
		var refusals []string
		refusals, _, err = e.compareManifests(ctx, refusalKind, refusalKind+"Binding")
		missing = append(missing, refusals...)
	}
	if len(missing) == 0 {
		return nil, err
	}
	f := &Finding{Reason: "HoldingMissing", Object: Object{Kind: "Installation"}, NextStep: e.layout.reinstall(),
		Cause: "pods may start without their variables, because ", needs: []dependency{needsCRD}}
	if found > 0 {
		f.Cause += "these objects are missing: " + strings.Join(missing, ", ")
		return f, nil
	}
	f.Cause += "neither the admission policy nor the webhook that holds rollouts is installed"
	if e.layout.release != "" { // The chart can disable holding on purpose.
		f.Severity, f.NextStep = Warning, f.NextStep+" --set holding.enabled=true"
	}
	return f, nil
}

func (e *examination) certificateProblem(cause string) *Finding {
	return &Finding{Reason: "WebhookCertificate", Object: webhookObject, Cause: cause, needs: []dependency{needsPermissions, needsController},
		NextStep: "check that nothing overwrites caBundle or serves the webhook's address, and " + e.layout.readControllerLog()}
}

// probeHolding sends a dry run, because only the API server can tell whether it reaches and trusts the webhook.
func (e *examination) probeHolding(ctx context.Context) *Finding {
	held, err := setup.HoldsRollouts(ctx, e.dynamic, cmp.Or(e.Namespace, metav1.NamespaceDefault))
	switch {
	case held:
		return nil
	case err == nil:
		return &Finding{Reason: "HoldingInactive", Object: Object{Kind: "Installation"},
			Cause:    "the API server did not hold a trial rollout, so pods may start without their variables",
			NextStep: "with a webhook whose failurePolicy is Ignore, " + e.layout.readControllerLog() + "; otherwise " + e.layout.reinstall()}
	case apierrors.IsForbidden(err) && strings.Contains(err.Error(), "cannot create resource"):
		e.skip("trial rollout", forbidden)
		return nil
	case !setup.IsWebhookFailure(err):
		e.skip("trial rollout", err.Error()) // Quotas and other admission rules may reject the probe.
		return nil
	case strings.Contains(err.Error(), "x509:"):
		return e.certificateProblem("rollouts with connections are rejected, because the certificate is not trusted: " + err.Error())
	}
	return &Finding{Reason: "WebhookDown", Object: webhookObject, needs: []dependency{needsController},
		Cause:    "rollouts with connections are rejected: " + err.Error(),
		NextStep: "check that firewalls let the API server reach the controller (docs/reference/holding.md), and " + e.layout.readControllerLog()}
}
