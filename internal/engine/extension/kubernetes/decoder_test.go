package kubernetes

import (
	"fmt"
	"reflect"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
)

func TestObjectDecoderAnswersLikeTheDynamicClients(t *testing.T) {
	general := dynamic.ConfigFor(&rest.Config{}).NegotiatedSerializer.SupportedMediaTypes()[0].Serializer
	targets := []func() runtime.Object{
		func() runtime.Object { return nil },
		func() runtime.Object { return &unstructured.Unstructured{} },
		func() runtime.Object { return &unstructured.UnstructuredList{} },
		func() runtime.Object { return &metav1.Status{} },
	}
	for _, text := range []string{
		`{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a"},"spec":{"replicas":9007199254740993,"x":1.5}}`,
		`{"apiVersion":"example.com/v1","kind":"Cart","metadata":{"name":"a"},"items":[{"count":1}]}`,
		`{"apiVersion":"v1","kind":"Pod","metadata":{"resourceVersion":"7"}}`,
		`{"apiVersion":"v1","kind":"PodList","items":[{"metadata":{"name":"a"}}]}`,
		`{"apiVersion":"v1","kind":"PodList","metadata":{"continue":"x"},"items":[]}`,
		`{"apiVersion":"v1","kind":"PodList","items":[{"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"},"size":2}]}`,
		`{"apiVersion":"v1","kind":"PodList","items":[{"kind":"Secret","metadata":{"name":"a"}}]}`,
		`{"apiVersion":"v1","kind":"PodList","items":[null,1]}`,
		`{"apiVersion":"v1","kind":"PodList","items":null}`,
		`{"kind":"PodList","items":[]}`,
		`{"apiVersion":"v1","kind":"Status","metadata":{"name":"a"},"status":"Failure","code":410}`,
		`{"apiVersion":"a/b/c","kind":"Pod","metadata":{"name":"a"}}`,
		`{"kind":"Pod","metadata":{"name":"a"}}`,
		`{"apiVersion":"v1","metadata":{"name":"a"}}`,
		`null`, `[]`, `{"kind":`, ``,
	} {
		for _, target := range targets {
			want, wantKind, wantErr := general.Decode([]byte(text), nil, target())
			got, kind, err := objectDecoder{general, unmarshalObject}.Decode([]byte(text), nil, target())
			if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(kind, wantKind) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
				t.Errorf("%s into %T is %v, %v, %v; want %v, %v, %v", text, target(), got, kind, err, want, wantKind, wantErr)
			}
		}
	}
}

func TestTrimmingDecoderLeavesOutOnlyTheManagedFieldsOfObjects(t *testing.T) {
	const (
		managed = `,"managedFields":[{"manager":"helm","fieldsV1":{"f:spec":{}}}]`
		object  = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a","generation":2%s},
			"spec":{"replicas":9007199254740993,"template":{"metadata":{"managedFields":[{}]}}}}`
		list = `{"apiVersion":"apps/v1","kind":"DeploymentList","metadata":{"continue":"x"},"items":[` + object + `]}`
	)
	general := dynamic.ConfigFor(&rest.Config{}).NegotiatedSerializer.SupportedMediaTypes()[0].Serializer
	for format, target := range map[string]runtime.Object{object: &unstructured.Unstructured{}, list: &unstructured.UnstructuredList{}} {
		want, _, err := general.Decode(fmt.Appendf(nil, format, ""), nil, target.DeepCopyObject())
		if err != nil {
			t.Fatal(err)
		}
		got, _, err := objectDecoder{general, unmarshalTrimmed}.Decode(fmt.Appendf(nil, format, managed), nil, target)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestEventSerializerAnswersLikeTheDynamicClients(t *testing.T) {
	general := dynamic.ConfigFor(&rest.Config{}).NegotiatedSerializer.SupportedMediaTypes()[0].StreamSerializer.Serializer
	for _, text := range []string{
		`{"type":"ADDED","object":{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"}}}`,
		`{"type":"ERROR","object":{"apiVersion":"v1","kind":"Status","code":410}}`,
		`{"apiVersion":"v1","kind":"Status","code":500}`,
		`{"type":"ADDED"}`, `{"type":1}`, `null`, `[]`, `{"type":`, ``,
	} {
		want, wantKind, wantErr := general.Decode([]byte(text), nil, &metav1.WatchEvent{})
		got, kind, err := eventSerializer{general}.Decode([]byte(text), nil, &metav1.WatchEvent{})
		if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(kind, wantKind) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Errorf("%s is %v, %v, %v; want %v, %v, %v", text, got, kind, err, want, wantKind, wantErr)
		}
	}
}
