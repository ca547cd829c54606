// Package clustermock answers the reads of a Kubernetes client from a table, for tests of the lowest tier. It opens no connection.
package clustermock

import (
	"context"
	"io"
	"net/http"
	"strings"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
)

// Down is the answer of a path whose requests fail, and Forbidden that of one which may not be read.
const (
	Down      = "down"
	Forbidden = "forbidden"
)

// Answers has the JSON for each path. Any other path is not found.
type Answers map[string]string

// Namespace returns the answer for a namespace.
func Namespace(uid string) string {
	return `{"apiVersion": "v1", "kind": "Namespace", "metadata": {"uid": "` + uid + `"}}`
}

// RoundTrip implements [http.RoundTripper].
func (a Answers) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body := http.StatusOK, a[r.URL.Path]
	switch {
	case r.URL.Path == "/api/v1/namespaces/kube-system": // It identifies the cluster.
		body = Namespace("cluster")
	case body == Down:
		return nil, io.ErrClosedPipe
	case body == Forbidden:
		status = http.StatusForbidden
	case body == "":
		status = http.StatusNotFound
	}
	header := http.Header{"Content-Type": {"application/json"}}
	return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader(body))}, nil
}

// Config returns the configuration of a client that gets the answers.
func (a Answers) Config() *rest.Config {
	return &rest.Config{Host: "http://cluster.invalid", Transport: a}
}

// Resolver returns a resolver whose only cluster is the server's own, and gives the answers.
func (a Answers) Resolver() extension.Resolver {
	return scope.NewResolver(map[string]scope.Connect{core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New(core.LocalCluster, a.Config(), kubernetes.Options{})
	}})
}
