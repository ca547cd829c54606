package kubernetes

import (
	"net/http"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
)

// newDynamicClient returns a dynamic client that reads with an [objectDecoder].
func newDynamicClient(config *rest.Config, client *http.Client) (dynamic.Interface, error) {
	config = dynamic.ConfigFor(config)
	config.GroupVersion = nil
	config.NegotiatedSerializer = objectSerializer{config.NegotiatedSerializer}

	raw, err := rest.UnversionedRESTClientForConfigAndClient(config, client)
	if err != nil {
		return nil, err
	}
	return dynamic.New(raw), nil
}

// objectSerializer is the dynamic client's serializer with an [objectDecoder].
type objectSerializer struct{ runtime.NegotiatedSerializer }

func (s objectSerializer) DecoderToVersion(decoder runtime.Decoder, version runtime.GroupVersioner) runtime.Decoder {
	return objectDecoder{s.NegotiatedSerializer.DecoderToVersion(decoder, version)}
}

// objectDecoder parses an ordinary object once, where the general decoder parses it three times. It leaves lists, statuses and
// whatever is malformed to that decoder.
type objectDecoder struct{ general runtime.Decoder }

func (d objectDecoder) Decode(
	raw []byte, defaults *schema.GroupVersionKind, into runtime.Object,
) (runtime.Object, *schema.GroupVersionKind, error) {
	target, isUnstructured := into.(*unstructured.Unstructured)
	if into != nil && !isUnstructured {
		return d.general.Decode(raw, defaults, into)
	}

	o, err := decode(raw)
	if err != nil || !isOrdinary(o) {
		return d.general.Decode(raw, defaults, into)
	}

	if isUnstructured {
		target.Object = o.Object
		o = target
	}
	return o, new(o.GroupVersionKind()), nil
}

func isOrdinary(o *unstructured.Unstructured) bool {
	kind := o.GroupVersionKind()
	return kind.Version != "" && kind.Kind != "" && kind.Kind != "Status" && o.GetName() != ""
}
