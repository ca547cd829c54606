package kubernetes

import (
	"bytes"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"net/http"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/text/document"
)

// newRESTClient returns a client for unstructured objects of any kind, which reads with an [objectDecoder].
func newRESTClient(config *rest.Config, client *http.Client, unmarshal unmarshaler) (rest.Interface, error) {
	config = dynamic.ConfigFor(config)
	config.GroupVersion = &schema.GroupVersion{}
	config.APIPath = "/"
	for _, format := range config.NegotiatedSerializer.SupportedMediaTypes() { // ConfigFor has created them for this client.
		if format.MediaType == runtime.ContentTypeJSON {
			format.StreamSerializer.Serializer = eventSerializer{format.StreamSerializer.Serializer}
		}
	}
	config.NegotiatedSerializer = objectSerializer{config.NegotiatedSerializer, unmarshal}
	return rest.RESTClientForConfigAndClient(config, client)
}

// unmarshaler parses the JSON of an object or a list.
type unmarshaler func(raw []byte) (map[string]any, error)

// unmarshalObject reads an object as Kubernetes' own decoder does, in less time.
func unmarshalObject(raw []byte) (map[string]any, error) {
	var object map[string]any
	if err := document.UnmarshalKubernetes(raw, &object); err != nil {
		return nil, err
	}
	return object, nil
}

// eventSerializer reads the events of a watch without first searching each for a kind, which it never has.
type eventSerializer struct{ runtime.Serializer }

func (s eventSerializer) Decode(
	raw []byte, defaults *schema.GroupVersionKind, into runtime.Object,
) (runtime.Object, *schema.GroupVersionKind, error) {
	if event, ok := into.(*metav1.WatchEvent); ok && readEvent(raw, event) {
		return event, new(metav1.Unversioned.WithKind(metav1.WatchEventKind)), nil
	}
	return s.Serializer.Decode(raw, defaults, into)
}

// readEvent sets an event, unless the text is anything but a type with an object.
func readEvent(raw []byte, into *metav1.WatchEvent) bool {
	var event struct {
		Type   string          `json:"type"`
		Object json.RawMessage `json:"object"`
	}
	if jsonv2.Unmarshal(raw, &event, jsonv2.RejectUnknownMembers(true)) != nil {
		return false
	}
	if event.Type == "" || !bytes.HasPrefix(event.Object, []byte("{")) {
		return false
	}
	*into = metav1.WatchEvent{Type: event.Type, Object: runtime.RawExtension{Raw: event.Object}}
	return true
}

// objectSerializer is the dynamic client's serializer with an [objectDecoder].
type objectSerializer struct {
	runtime.NegotiatedSerializer
	unmarshal unmarshaler
}

func (s objectSerializer) DecoderToVersion(decoder runtime.Decoder, version runtime.GroupVersioner) runtime.Decoder {
	return objectDecoder{s.NegotiatedSerializer.DecoderToVersion(decoder, version), s.unmarshal}
}

// objectDecoder parses an ordinary object or list once, where the general decoder parses it at least three times. It leaves statuses and
// whatever is malformed to that decoder.
type objectDecoder struct {
	general   runtime.Decoder
	unmarshal unmarshaler
}

func (d objectDecoder) Decode(
	raw []byte, defaults *schema.GroupVersionKind, into runtime.Object,
) (runtime.Object, *schema.GroupVersionKind, error) {
	switch target := into.(type) {
	case nil:
		if o := d.readObject(raw); o != nil {
			return o, new(o.GroupVersionKind()), nil
		}
	case *unstructured.Unstructured:
		if o := d.readObject(raw); o != nil {
			*target = *o
			return target, new(o.GroupVersionKind()), nil
		}
	case *unstructured.UnstructuredList:
		if list := d.readList(raw); list != nil {
			*target = *list
			return target, new(list.GroupVersionKind()), nil
		}
	}
	return d.general.Decode(raw, defaults, into)
}

// readObject returns nil unless the text is an ordinary object.
func (d objectDecoder) readObject(raw []byte) *unstructured.Unstructured {
	content, err := d.unmarshal(raw)
	if err != nil {
		return nil
	}
	if o := (&unstructured.Unstructured{Object: content}); isOrdinary(o) && !o.IsList() {
		return o
	}
	return nil
}

// readList returns nil unless the text is a list of ordinary objects. An item without a kind gets that of the list's items.
func (d objectDecoder) readList(raw []byte) *unstructured.UnstructuredList {
	content, err := d.unmarshal(raw)
	if err != nil {
		return nil
	}
	items, hasItems := content["items"].([]any)
	delete(content, "items")
	list := &unstructured.UnstructuredList{Object: content, Items: make([]unstructured.Unstructured, len(items))}
	kind, isList := strings.CutSuffix(list.GetKind(), "List")
	if !hasItems || !isList || list.GroupVersionKind().Version == "" {
		return nil
	}

	for i := range items {
		o := &list.Items[i]
		o.Object, _ = items[i].(map[string]any) // Any other value has no name.
		if o.GetKind() == "" && o.GetAPIVersion() == "" {
			o.SetKind(kind)
			o.SetAPIVersion(list.GetAPIVersion())
		}
		if !isOrdinary(o) {
			return nil
		}
	}
	return list
}

func isOrdinary(o *unstructured.Unstructured) bool {
	kind := o.GroupVersionKind()
	return kind.Version != "" && kind.Kind != "" && kind.Kind != "Status" && o.GetName() != ""
}
