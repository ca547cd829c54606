package extensionsdk_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"sync"

	"github.com/radial-project/radial/extensionsdk"
)

// notes is an extension that keeps its resources in memory, by the property "name".
type notes struct{ stored sync.Map }

func (n *notes) Preview(_ context.Context, s extensionsdk.Specification) (extensionsdk.Resource, error) {
	name, ok := s.Properties["name"].(string)
	if !ok {
		return extensionsdk.Resource{}, extensionsdk.Errorf("InvalidRequest", "a note needs a name")
	}
	return extensionsdk.Resource{Type: s.Type, Identifiers: map[string]any{"name": name}, Properties: s.Properties}, nil
}

func (n *notes) CreateOrUpdate(ctx context.Context, s extensionsdk.Specification) (extensionsdk.Answer, error) {
	r, err := n.Preview(ctx, s)
	if err != nil {
		return extensionsdk.Answer{}, err
	}
	n.stored.Store(fmt.Sprint(r.Identifiers["name"]), r)
	return extensionsdk.Answer{Resource: &r}, nil
}

func (n *notes) Get(_ context.Context, ref extensionsdk.Reference) (extensionsdk.Resource, error) {
	if r, ok := n.stored.Load(fmt.Sprint(ref.Identifiers["name"])); ok {
		return r.(extensionsdk.Resource), nil
	}
	return extensionsdk.Resource{}, extensionsdk.Errorf(extensionsdk.CodeNotFound, "there is no such note")
}

func (n *notes) Delete(_ context.Context, ref extensionsdk.Reference) (extensionsdk.Answer, error) {
	n.stored.Delete(fmt.Sprint(ref.Identifiers["name"]))
	return extensionsdk.Answer{}, nil
}

// This example serves an extension over HTTP, and sends it what Radial sends for a resource of a template.
func ExampleHTTP() {
	handler := extensionsdk.HTTP(&notes{}, extensionsdk.HTTPOptions{})

	body := `{"type": "Note", "properties": {"name": "a"}}`
	request := httptest.NewRequest("POST", "/1.0.0/resource/createOrUpdate", strings.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	response := httptest.NewRecorder()
	handler.ServeHTTP(response, request)
	fmt.Println(response.Code, response.Body)
	// Output: 200 {"type":"Note","identifiers":{"name":"a"},"properties":{"name":"a"}}
}
