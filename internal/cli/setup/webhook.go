package setup

import (
	"context"
	"fmt"
	"slices"
	"strings"

	registrationv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/installation"
)

const (
	policyKind  = "MutatingAdmissionPolicy"
	webhookKind = "MutatingWebhookConfiguration"
)

// UsesWebhook reports whether an installation holds rollouts with the controller's webhook instead of a policy.
func UsesWebhook(objects []Applied) bool {
	return slices.ContainsFunc(objects, func(a Applied) bool { return a.Kind == webhookKind && a.Result != "deleted" })
}

// isPolicy reports whether an object is a mutating admission policy or its binding.
func isPolicy(o *unstructured.Unstructured) bool { return strings.HasPrefix(o.GetKind(), policyKind) }

// substituteWebhook replaces the mutating admission policies with the webhook if the API server does not serve them.
func (in installer) substituteWebhook(objects []*unstructured.Unstructured) ([]*unstructured.Unstructured, error) {
	if !slices.ContainsFunc(objects, isPolicy) {
		return objects, nil
	}
	_, err := in.mapper.RESTMapping(registrationv1.SchemeGroupVersion.WithKind(policyKind).GroupKind(), "v1")
	if !meta.IsNoMatchError(err) {
		return objects, err
	}
	webhook, err := readManifests(installation.WebhookFiles)
	return append(slices.DeleteFunc(objects, isPolicy), webhook...), err
}

// setWebhookURL makes the webhook configuration call a URL instead of the chart's Service.
func setWebhookURL(configuration *unstructured.Unstructured, url string) {
	for _, webhook := range configuration.Object["webhooks"].([]any) {
		webhook.(map[string]any)["clientConfig"] = map[string]any{"url": url}
	}
}

// removeWebhook deletes the webhook's objects if the policies among objects are in the cluster. This happens after a
// Kubernetes upgrade. A Helm release that has no policies yet keeps its webhook.
func (in installer) removeWebhook(ctx context.Context, objects []*unstructured.Unstructured) (removed []Applied, _ error) {
	i := slices.IndexFunc(objects, isPolicy)
	if i < 0 {
		return nil, nil
	}
	if _, _, err := in.get(ctx, objects[i]); err != nil {
		return nil, ignoreNotFound(err)
	}
	webhook, err := readManifests(installation.WebhookFiles)
	if err != nil {
		return nil, err
	}
	for _, o := range slices.Backward(webhook) {
		client, _, err := in.get(ctx, o)
		if err == nil {
			err = client.Delete(ctx, o.GetName(), metav1.DeleteOptions{})
		}
		if err == nil {
			removed = append(removed, Applied{Kind: o.GetKind(), Name: o.GetName(), Result: "deleted"})
		} else if ignoreNotFound(err) != nil {
			return removed, fmt.Errorf("cannot delete %s %s: %w", o.GetKind(), o.GetName(), err)
		}
	}
	return removed, nil
}

// IsWebhookFailure reports whether a write was rejected because the API server could not call Radial's webhook.
func IsWebhookFailure(err error) bool {
	return err != nil && strings.Contains(err.Error(), `failed calling webhook "`+installation.Holding+`"`)
}
