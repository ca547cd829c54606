package client_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// servePages returns a client for a server that answers each path with its page, and the number of requests.
func servePages(t *testing.T, pages map[string]string) (*client.Client, *atomic.Int32) {
	requests := new(atomic.Int32)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		page, cut := strings.CutSuffix(pages[r.URL.Path], "ABORT")
		_, _ = io.WriteString(w, page)
		if cut {
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
	}))
	t.Cleanup(s.Close)
	return client.New(s.URL, client.Options{}), requests
}

func TestListDecodesEveryPageWithOneRequest(t *testing.T) {
	t.Parallel()
	want := arm.Resource{
		ID: "/a", Name: "<ü>", Type: "A/b", Location: "global", Tags: map[string]string{"a": "b"},
		SystemData: json.RawMessage(`{"createdBy":"a"}`),
		Properties: map[string]any{"n": json.Number("1.50"), "list": []any{nil, true}, "nextLink": "/wrong"},
		Owner:      &arm.Owner{Cluster: "local", UID: "u"},
	}
	item, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	c, requests := servePages(t, map[string]string{
		"/1": fmt.Sprintf(`{"value":[%s],"nextLink":"/2?a=1\u0026b=2"}`, item),
		"/2": fmt.Sprintf(`{"nextLink":"/3","value":[%s]}`, item),
		"/3": `{"value":[],"nextLink":"/4"}`,
		"/4": fmt.Sprintf(`{"value":[{"ofANewerServer":1,%s]}`, item[1:]),
	})
	got, err := c.List(t.Context(), "/1", "")
	if err != nil || !reflect.DeepEqual(got, []arm.Resource{want, want, want}) || requests.Load() != 4 {
		t.Errorf("got %+v, %v after %d requests; want three times %+v after 4", got, err, requests.Load(), want)
	}
}

func TestListThatIsCutOffIsAnError(t *testing.T) {
	t.Parallel()
	for second, want := range map[string]core.Code{
		`{"value":[{"id":"/b"}]}ABORT`: core.CodeUnavailable,
		`{"value":[{"id":"/b"}`:        core.CodeInternal, // A proxy has ended the response properly.
	} {
		c, _ := servePages(t, map[string]string{"/1": `{"value":[{"id":"/a"}],"nextLink":"/2"}`, "/2": second})
		if got, err := c.List(t.Context(), "/1", ""); got != nil || !core.IsCode(err, want) {
			t.Errorf("%s: got %v, %v; want no resources and %s", second, got, err, want)
		}
	}
}

func TestSampleStopsAtAThousandResources(t *testing.T) {
	t.Parallel()
	c, requests := servePages(t, map[string]string{"/1": `{"value":[` + strings.Repeat(`{},`, 599) + `{}],"nextLink":"/1"}`})
	if got, err := c.Sample(t.Context(), "/1", ""); err != nil || len(got) != 1000 || requests.Load() != 2 {
		t.Errorf("got %d resources, %v after %d requests; want 1000 after 2", len(got), err, requests.Load())
	}
}
