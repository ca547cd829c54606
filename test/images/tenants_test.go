//go:build integration && slow

package images

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
)

func TestBuildsGetNoFilesOrLoginsOfOthers(t *testing.T) {
	t.Parallel()
	htpasswd := writeFile(t, t.TempDir(), "htpasswd", "builder:"+passwordHash)
	private, public := ocitest.Registry(t, fmt.Sprintf("auth: {htpasswd: {realm: r, path: %s}}\n", htpasswd)), ocitest.Registry(t, "")
	s, contexts := startBuilder(t, clustertest.Start(t))
	shop := s.register(t, imageType, "", bundledRecipe(t, "bicep", object{"registry": private, "registrySecretName": "login"}))
	team := s.register(t, imageType, "", bundledRecipe(t, "bicep", object{"registry": public}))
	build := func(source string) object { return object{"source": source, "platforms": []string{"linux/amd64"}} }
	writeFile(t, contexts, "app/hello", "one")
	base := shop.push(object{"tag": "base", "build": build("app")})

	_, err := s.register(t, imageType, "", bundledRecipe(t, "bicep", object{"registry": private})).put(object{"build": build("app")})
	wantError(t, err, "401 Unauthorized")
	writeFile(t, contexts, "derived/Dockerfile", "FROM "+base)
	shop.push(object{"build": build("derived")})
	_, err = team.put(object{"build": build("derived")})
	wantError(t, err, "401 Unauthorized")

	// The sandbox may read this file, so only the build keeps it out of the image.
	writeFile(t, contexts, "linked/Dockerfile", "FROM scratch\nCOPY up/app/hello /")
	must(t, os.Symlink(contexts, contexts+"/linked/up"))
	_, err = team.put(object{"build": build("linked")})
	wantError(t, err, "not found")

	repository := "git::" + serveRepository(t, "company/project/_git/shop")
	_, err = team.put(object{"build": build(repository + "//up?ref=release")})
	wantError(t, err, "the repository has no directory up")
}

func TestAzureDevOpsRepositoryIsBuiltUnderItsOwnName(t *testing.T) {
	t.Parallel()
	s, _ := startBuilder(t, clustertest.Start(t))
	i := s.register(t, imageType, "", bundledRecipe(t, "bicep", object{"registry": ocitest.Registry(t, "")}))
	properties := object{"build": object{"source": "git::" + serveRepository(t, "company/project/_git/shop") + "//app?ref=release"}}
	first, _, _ := strings.Cut(i.push(properties), "@")
	if second := i.push(properties); !strings.HasPrefix(second, first+"@") {
		t.Errorf("the same source gave %s and then %s, want one tag", first, second)
	}
}

// BuildKit may have a proxy or a certificate that the script lacks, so it must make every request.
func TestBuildKitFetchesTheTokensOfRegistriesItself(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var clients []string
	registry := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: ocitest.Registry(t, "")})
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/token":
			mu.Lock()
			defer mu.Unlock()
			clients = append(clients, r.UserAgent())
			fmt.Fprint(w, `{"token": "granted"}`)
		case r.Header.Get("Authorization") != "Bearer granted":
			w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+r.Host+`/token",service="test"`)
			w.WriteHeader(http.StatusUnauthorized)
		default:
			registry.ServeHTTP(w, r)
		}
	}))
	defer front.Close()
	s, contexts := startBuilder(t, clustertest.Start(t))
	writeFile(t, contexts, "app/hello", "one")
	i := s.register(t, imageType, "", bundledRecipe(t, "bicep", object{"registry": front.Listener.Addr().String()}))
	_, err := i.put(object{"build": object{"source": "app"}})
	must(t, err)
	mu.Lock()
	defer mu.Unlock()
	if all := strings.Join(clients, " "); len(clients) == 0 || strings.Count(all, "buildkit/") != len(clients) {
		t.Errorf("tokens were requested by %q, want only the daemon", clients)
	}
}

func TestBuildGetsNoPrivateImageOfAnotherTenantFromTheCache(t *testing.T) {
	for name, flags := range map[string][]string{"by default": nil, "unless the cache is shared": {"--share-build-cache"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			htpasswd := writeFile(t, t.TempDir(), "htpasswd", "builder:"+passwordHash)
			private := ocitest.Registry(t, fmt.Sprintf("auth: {htpasswd: {realm: r, path: %s}}\n", htpasswd))
			s, contexts := startBuilder(t, clustertest.Start(t), flags...)
			shop := s.register(t, imageType, "", bundledRecipe(t, "bicep", object{"registry": private, "registrySecretName": "login"}))
			team := s.register(t, imageType, "", bundledRecipe(t, "bicep", object{"registry": ocitest.Registry(t, "")}))
			build := func(source string) object {
				return object{"build": object{"source": source, "platforms": []string{"linux/amd64"}}}
			}
			writeFile(t, contexts, "app/hello", "private")
			base := shop.push(build("app"))
			writeFile(t, contexts, "digest/Dockerfile", "FROM "+base+"\nCOPY Dockerfile /")
			writeFile(t, contexts, "layers/Dockerfile", "FROM "+strings.Replace(base, private, withoutLayers(t, private), 1)+"\nCOPY Dockerfile /")
			for _, source := range []string{"digest", "layers"} {
				shop.push(build("digest"))
				if shop.push(build("digest")); !strings.Contains(shop.log(), "CACHED") {
					t.Errorf("a tenant's second build has no cache: %s", shop.log())
				}
				if _, err := team.put(build(source)); (err == nil) != (flags != nil) {
					t.Errorf("the other tenant's build from the %s got %v", source, err)
				}
			}
			team.push(build("app"))
		})
	}
}

// withoutLayers returns the address of a registry that has the manifests and configurations of a private one, but none of its layers.
func withoutLayers(t *testing.T, private string) string {
	front := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: private})
			r.Out.SetBasicAuth("builder", password)
		},
		ModifyResponse: func(r *http.Response) error {
			body, err := io.ReadAll(r.Body)
			if len(body) > 0 && body[0] != '{' {
				r.StatusCode, r.Header, body = http.StatusNotFound, http.Header{}, nil
			}
			r.Body = io.NopCloser(bytes.NewReader(body))
			return err
		},
	})
	t.Cleanup(front.Close)
	return front.Listener.Addr().String()
}
