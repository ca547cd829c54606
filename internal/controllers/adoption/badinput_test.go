//go:build integration

package adoption

import (
	"context"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"regexp"
	"testing"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	review "sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// everyKind returns one workload of each kind, connected to the Recipe db.
func (s *system) everyKind(t *testing.T) (all []kube.Object) {
	for _, k := range kinds {
		all = append(all, k.parse(t, s.ns, "", plainPod))
	}
	return all
}

func TestEveryKindSurvivesAdoptionWithALookalikeSecret(t *testing.T) {
	t.Parallel()
	s := start(t)
	for _, k := range kinds {
		o := k.parse(t, s.ns, "", plainPod)
		o.SetAnnotations(map[string]string{radapp.AnnotationEnabled: "true"})
		observe(o).containers[0].Env = []corev1.EnvVar{ref(o.GetName()+"-connections-prod", "URL")}
		s.create(t, o)
		if w := s.awaitWorkload(t, o, radapp.ReasonReady); w.observedHash != observe(o).observedHash {
			t.Errorf("adoption changed the template of %s to %s", w.Name, marshal(w.template))
		}
	}
}

// completeSecretReferences installs a webhook that sets optional: false in every reference to a Secret.
func (s *system) completeSecretReferences(t *testing.T) (configuration kube.Object) {
	reference := regexp.MustCompile(`"secret(Key)?Ref":\{`)
	server := httptest.NewTLSServer(&review.Webhook{Handler: review.HandlerFunc(func(_ context.Context, r review.Request) review.Response {
		return review.PatchResponseFromRaw(r.Object.Raw, reference.ReplaceAll(r.Object.Raw, []byte(`$0"optional":false,`)))
	})})
	t.Cleanup(server.Close)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	configuration = s.applyYAML(t, "", fmt.Sprintf(`{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration,
		metadata: {name: optional-%s}, webhooks: [{name: optional.example.com, sideEffects: None, admissionReviewVersions: [v1],
		namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}, clientConfig: {url: %q, caBundle: %s},
		rules: [{apiGroups: [apps, batch], apiVersions: [v1], operations: [CREATE, UPDATE],
		resources: [deployments, statefulsets, daemonsets, jobs, cronjobs]}]}]}`, s.ns, server.URL, marshal(ca)))
	wait.Until(t, "the webhook", func() bool {
		job := jobKind.parse(t, s.ns, "", plainPod)
		must(t, s.user.Create(t.Context(), job, kube.DryRunAll))
		return observe(job).containers[0].EnvFrom[0].SecretRef.Optional != nil
	})
	return configuration
}
