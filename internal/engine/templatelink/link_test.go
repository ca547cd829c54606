package templatelink_test

import (
	"context"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/engine/templatelink"
)

// fakeFetcher records the requested paths.
type fakeFetcher struct{ paths []string }

func (f *fakeFetcher) Fetch(_ context.Context, r oci.Reference) (oci.Content, error) {
	f.paths = append(f.paths, r.Path)
	return oci.Content{Data: []byte("{}")}, nil
}

// A link must not give access to the server's internal network, even through a redirect.
func TestLinksReachNamedHostsOnly(t *testing.T) {
	inner := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		t.Error("the disallowed server received a request")
	}))
	defer inner.Close()
	big := strings.Repeat("x", 8<<20+1)
	outer := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/redirect":
			http.Redirect(w, r, strings.Replace(inner.URL, "127.0.0.1", "localhost", 1), http.StatusFound)
		case "/down":
			http.Redirect(w, r, strings.Replace("http://"+r.Host, "127.0.0.1", "localhost", 1), http.StatusFound)
		case "/commented":
			_, _ = w.Write([]byte(`{/* none */ "resources": []}`))
		case "/big":
			_, _ = w.Write([]byte(big))
		default:
			_, _ = w.Write([]byte(`{"resources":[]}`))
		}
	}))
	defer outer.Close()
	registry := &fakeFetcher{}
	roots := x509.NewCertPool()
	roots.AddCert(outer.Certificate())
	get := templatelink.New(templatelink.Options{Hosts: []string{"127.0.0.1", "registry.example:5000"}, Fetcher: registry, Roots: roots})
	address := inner.Listener.Addr().String()
	disallowed := strings.Replace(address, "127.0.0.1", "localhost", 1)
	for uri, want := range map[string]string{
		outer.URL + "/t.json":               "",
		"oci://registry.example:5000/t:1":   "",
		"br:registry.example:5000/t:1":      "",
		"br:other.example/t:1":              "other.example",
		"oci://" + disallowed + "/t:1":      disallowed,
		"https://" + disallowed:             "--template-hosts",
		outer.URL + "/redirect":             "localhost",
		outer.URL + "/down":                 "scheme other than https",
		outer.URL + "/big":                  "more than",
		"http://" + address + "/t.json":     "https://",
		"file://" + t.TempDir() + "/t.json": "developer mode",
		"ftp://" + address + "/t":           "ftp",
		outer.URL + "/commented":            "",
		"t.json":                            "absolute",
	} {
		_, err := get(t.Context(), template.Link{URI: uri})
		if want == "" && err != nil || want != "" && (!core.IsCode(err, core.CodeInvalidLink) || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", uri, err, want)
		}
	}
	if len(registry.paths) != 2 {
		t.Errorf("fetched %q, want only the two allowed references", registry.paths)
	}
	if _, err := get(t.Context(), template.Link{ID: "/subscriptions/x/templateSpecs/y"}); !core.IsCode(err, core.CodeInvalidLink) {
		t.Errorf("template spec: got %v, want an invalid link error", err)
	}
}
