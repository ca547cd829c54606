package doctor

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestUnusableClusterIsOneFindingWithoutCredentials(t *testing.T) {
	serve := func(body string) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) }))
		t.Cleanup(s.Close)
		return s.URL
	}
	for url, want := range map[string]string{
		clustertest.RejectingURL(t): "ClusterUnreachable", serve("<html>"): "ClusterUnreachable",
		serve(`{"gitVersion": "v1.31.4-eks-1"}`): "KubernetesTooOld",
	} {
		report := fixture{T: t, Options: Options{
			Cluster: func() (*rest.Config, error) {
				return &rest.Config{Host: strings.Replace(url, "://", "://ann:hunter2@", 1)}, nil
			},
			Server: func() (*client.Client, error) { return nil, nil },
		}}.expect(want)
		if raw, _ := json.Marshal(report); strings.Contains(string(raw), "hunter2") {
			t.Errorf("the report contains the password: %s", raw)
		}
	}
}

func TestFoldPutsRootCausesFirst(t *testing.T) {
	needsA, needsB := []dependency{"a"}, []dependency{"b"}
	for name, test := range map[string]struct {
		findings []*Finding
		want     string
	}{
		"a cycle loses no finding": {[]*Finding{
			{Severity: Error, Reason: "A", breaks: "a", needs: needsB}, {Severity: Error, Reason: "B", breaks: "b", needs: needsA},
		}, "[B[A]]"},
		"a warning that causes an error is an error": {[]*Finding{
			{Severity: Warning, Reason: "A"}, {Severity: Warning, Reason: "B", breaks: "b"}, {Severity: Error, Reason: "C", needs: needsB},
		}, "[A B[C]]"},
		"recent work is shown only under a cause": {[]*Finding{
			{Severity: Error, Reason: "A", breaks: "a"}, {Reason: "B", needs: needsA, recent: true}, {Reason: "C", recent: true},
		}, "[A[B]]"},
		"recent work hides no error": {[]*Finding{
			{Reason: "A", breaks: "a", recent: true}, {Severity: Error, Reason: "B", needs: needsA},
		}, "[B]"},
	} {
		if roots := fold(test.findings); fmt.Sprint(outline(roots)) != test.want || roots[0].Severity != Error {
			t.Errorf("%s: got %v, want %s with an error first", name, outline(roots), test.want)
		}
	}
}
