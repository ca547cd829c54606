package provider

import (
	"context"
	"encoding/json"
	"net/http"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
)

// metadataOnly is an Accept header that makes the API server omit the Secret's data from its response.
const metadataOnly = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"

// secretWriter is the provider's only access to Secrets. It cannot read them, and checks responses only for
// errors.
type secretWriter struct{ rest rest.Interface }

func newSecretWriter(c *rest.Config, h *http.Client) (*secretWriter, error) {
	c = rest.CopyConfig(c)
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, corev1.SchemeGroupVersion)
	c.GroupVersion, c.APIPath = &corev1.SchemeGroupVersion, "/api"
	c.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	c.ContentType, c.AcceptContentTypes = "", ""
	r, err := rest.RESTClientForConfigAndClient(c, h)
	if err != nil {
		return nil, err
	}
	return &secretWriter{r}, nil
}

// secretRef identifies a Secret and its subject.
type secretRef struct {
	namespace, name string
	subject         v1alpha1.Subject
}

func (ref secretRef) writeError(err error) error { return &apiError{"write Secret " + ref.name, err} }

// create creates the Secret. It returns AlreadyExists and changes nothing if the Secret exists.
func (w *secretWriter) create(ctx context.Context, ref secretRef, annotations map[string]string, data map[string][]byte) error {
	labels := map[string]string{v1alpha1.LabelManagedBy: v1alpha1.ManagedBy, v1alpha1.LabelProject: ref.subject.Project}
	if ref.subject.Service != "" {
		labels[v1alpha1.LabelService] = ref.subject.Service
	}
	body, err := json.Marshal(map[string]any{
		"apiVersion": "v1", "kind": "Secret", "type": "Opaque", "data": data,
		"metadata": map[string]any{"name": ref.name, "namespace": ref.namespace, "annotations": annotations, "labels": labels},
	})
	if err != nil {
		return err
	}
	return w.rest.Post().Namespace(ref.namespace).Resource("secrets").
		SetHeader("Accept", metadataOnly).SetHeader("Content-Type", "application/json").Body(body).Do(ctx).Error()
}

// patchOp is one operation of a JSON patch.
type patchOp struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

func (w *secretWriter) patch(ctx context.Context, ref secretRef, ops ...patchOp) error {
	body, err := json.Marshal(ops)
	if err != nil {
		return err
	}
	return w.rest.Patch(types.JSONPatchType).Namespace(ref.namespace).Resource("secrets").Name(ref.name).
		SetHeader("Accept", metadataOnly).Body(body).Do(ctx).Error()
}

var credentialIDPath = "/metadata/annotations/" + core.EscapePointer(v1alpha1.AnnotationCredentialID)

func testCredentialID(id string) patchOp { return patchOp{"test", credentialIDPath, id} }

// secretState is the result of probing a Secret for a credential.
type secretState int

const (
	secretAbsent  secretState = iota // The Secret does not exist.
	secretDiffers                    // The Secret contains something else.
	secretMatches                    // The Secret contains the credential.
)

// probe checks whether the Secret contains the credential id, using a patch that only tests the annotation.
func (w *secretWriter) probe(ctx context.Context, ref secretRef, id string) (secretState, error) {
	return probeResult(w.patch(ctx, ref, testCredentialID(id)))
}

// probeResult interprets the result of a patch that starts with testCredentialID.
func probeResult(err error) (secretState, error) {
	switch {
	case err == nil:
		return secretMatches, nil
	case apierrors.IsNotFound(err):
		return secretAbsent, nil
	case apierrors.IsInvalid(err):
		return secretDiffers, nil
	}
	return 0, err
}

// replaceCredential writes c to the Secret if it contains the credential with the id before. Otherwise it
// changes nothing and returns secretAbsent or secretDiffers. An empty before overwrites any credential.
func (w *secretWriter) replaceCredential(ctx context.Context, ref secretRef, before string, c Credential) (secretState, error) {
	if before == "" {
		err := w.overwriteCredential(ctx, ref, c)
		if apierrors.IsNotFound(err) {
			return secretAbsent, nil
		}
		return secretMatches, err
	}
	return probeResult(w.patch(ctx, ref, testCredentialID(before),
		patchOp{"replace", credentialIDPath, c.ID},
		patchOp{"add", "/data/" + v1alpha1.EntryAccessKey, []byte(c.AccessKey)},
		patchOp{"add", "/data/" + v1alpha1.EntrySecretKey, []byte(c.SecretKey)}))
}

// overwriteCredential writes c to an existing Secret with unknown content.
func (w *secretWriter) overwriteCredential(ctx context.Context, ref secretRef, c Credential) error {
	body, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"annotations": map[string]string{v1alpha1.AnnotationCredentialID: c.ID}},
		"data":     credentialData(c),
	})
	if err != nil {
		return err
	}
	return w.rest.Patch(types.MergePatchType).Namespace(ref.namespace).Resource("secrets").Name(ref.name).
		SetHeader("Accept", metadataOnly).Body(body).Do(ctx).Error()
}

// replaceData replaces all of the Secret's data.
func (w *secretWriter) replaceData(ctx context.Context, ref secretRef, data map[string][]byte) error {
	return w.patch(ctx, ref, patchOp{"add", "/data", data})
}

func credentialData(c Credential) map[string][]byte {
	return map[string][]byte{v1alpha1.EntryAccessKey: []byte(c.AccessKey), v1alpha1.EntrySecretKey: []byte(c.SecretKey)}
}
