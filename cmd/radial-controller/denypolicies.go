package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
)

// removeDenyPolicies deletes the admission policies that the server in a namespace created for the deny
// settings of its stacks. It needs the server's permissions, which the controller does not have.
func removeDenyPolicies(ctx context.Context, cfg *rest.Config, namespace string, log *slog.Logger) error {
	c, err := kube.New(cfg, kube.Options{})
	if err != nil {
		return err
	}
	var policies admissionv1.ValidatingAdmissionPolicyList
	if err := c.List(ctx, &policies, kube.HasLabels{radapp.AnnotationOwner}); err != nil {
		return fmt.Errorf("cannot list the deny policies of stacks: %w", err)
	}
	var failures error
	for _, p := range policies.Items {
		if !isServersDenyPolicy(&p, namespace) {
			continue
		}
		// The binding is deleted first, because a retry finds it only through its policy.
		binding := &admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: metav1.ObjectMeta{Name: p.Name}}
		err := kube.IgnoreNotFound(c.Delete(ctx, binding))
		if err == nil {
			err = kube.IgnoreNotFound(c.Delete(ctx, &p))
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("cannot delete deny policy %s: %w", p.Name, err))
			continue
		}
		log.Info("deleted the deny policy", "policy", p.Name, "stack", p.Annotations[radapp.AnnotationOwner])
	}
	return failures
}

// isServersDenyPolicy reports whether the server created a deny policy. The match condition not-radial exempts,
// and so identifies, the policy's creator. Stacks that run without a control plane never match, even if they
// were applied with the server's account.
func isServersDenyPolicy(p *admissionv1.ValidatingAdmissionPolicy, namespace string) bool {
	server := strconv.Quote("system:serviceaccount:" + namespace + ":" + installation.ServerAccount)
	return strings.HasPrefix(p.Name, "radial-stack-") &&
		!strings.HasPrefix(p.Annotations[radapp.AnnotationOwner], "/planes/radius/cli/") &&
		slices.ContainsFunc(p.Spec.MatchConditions, func(c admissionv1.MatchCondition) bool {
			return c.Name == "not-radial" && strings.Contains(c.Expression, server)
		})
}
