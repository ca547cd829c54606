package tfstate

import (
	"context"
	"encoding/base64"
	"encoding/json"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// secret is a state in a Kubernetes Secret.
type secret struct {
	secrets, leases dynamic.ResourceInterface
	workspace, name string
	// version is the resource version of the Secret, or empty if it does not exist.
	version string
}

func secretName(workspace string) string { return "tfstate-default-" + workspace }

func (m *Manager) openSecret(ctx context.Context, b recipeconfig.BackendAccess, workspace string) (*secret, error) {
	scope := extension.Scope{Extension: "Kubernetes", Cluster: b.Cluster, Namespace: b.Namespace}
	target, err := kubernetes.Resolve(ctx, extension.WithGuard(m.resolver, b.Guard), scope)
	if err != nil {
		return nil, err
	}
	client, err := target.ClientForSecret(ctx, secretName(workspace))
	if err != nil {
		return nil, err
	}
	in := func(group, resource string) dynamic.ResourceInterface {
		return client.Resource(schema.GroupVersionResource{Group: group, Version: "v1", Resource: resource}).Namespace(b.Namespace)
	}
	return &secret{
		secrets: in("", "secrets"), leases: in("coordination.k8s.io", "leases"), workspace: workspace, name: secretName(workspace),
	}, nil
}

func (s *secret) get(ctx context.Context) ([]byte, error) {
	o, err := s.secrets.Get(ctx, s.name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	s.version = o.GetResourceVersion()
	text, _, _ := unstructured.NestedString(o.Object, "data", "tfstate")
	data, err := base64.StdEncoding.DecodeString(text)
	return decompress(data), err
}

func (s *secret) put(ctx context.Context, state []byte) (err error) {
	o := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Secret", "data": map[string]any{"tfstate": base64.StdEncoding.EncodeToString(compress(state))},
	}}
	o.SetName(s.name)
	o.SetResourceVersion(s.version)
	o.SetAnnotations(map[string]string{"encoding": "gzip"})
	o.SetLabels(map[string]string{
		"tfstate": "true", "tfstateSecretSuffix": s.workspace, "tfstateWorkspace": "default", "app.kubernetes.io/managed-by": "terraform",
	})
	if s.version == "" {
		o, err = s.secrets.Create(ctx, o, metav1.CreateOptions{})
	} else {
		patch, _ := json.Marshal(o.Object) // It consists of strings.
		o, err = s.secrets.Patch(ctx, s.name, types.MergePatchType, patch, metav1.PatchOptions{})
	}
	if err == nil {
		s.version = o.GetResourceVersion()
	}
	return err
}

func (s *secret) delete(ctx context.Context) error {
	return s.secrets.Delete(ctx, s.name, metav1.DeleteOptions{})
}

// locked does not require the permission to read Leases.
func (s *secret) locked(ctx context.Context) (bool, error) {
	lease, err := s.leases.Get(ctx, "lock-"+s.name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	holder, _, _ := unstructured.NestedString(lease.Object, "spec", "holderIdentity")
	return holder != "", nil
}
