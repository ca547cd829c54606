//go:build integration && slow

package oci

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/testenv/ocitest"
)

// GHCR has no referrers API, and answers its route with 303 and the address of a page of github.com.
func TestSignatureIsFoundByItsTagWhenTheReferrersRouteFails(t *testing.T) {
	address := ocitest.Registry(t, "")
	signature, key := readRecording(t, "v3-ecdsa")
	signature.attach(t, address+"/signed", publish(t, address+"/signed", emptyTemplate))
	publish(t, address+"/unsigned", emptyTemplate)
	page := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the redirect was followed") }))
	defer page.Close()
	for status, unsigned := range map[int]string{
		http.StatusSeeOther: "has no signature", http.StatusMethodNotAllowed: "405", http.StatusTooManyRequests: "429",
	} {
		front := frontOf(t, address, func(w http.ResponseWriter, r *http.Request) bool {
			referrers := strings.Contains(r.URL.Path, "/referrers/")
			if referrers {
				http.Redirect(w, r, page.URL+"/-/v2/packages", status)
			}
			return referrers
		})
		wantFetch(t, New(Options{}), front+"/signed", fixedAccess{Keys: []PublicKey{key}}, emptyTemplate)
		wantFetch(t, New(Options{}), front+"/unsigned", fixedAccess{Keys: []PublicKey{key}}, unsigned)
	}
}

// Quay creates a repository when a token for pushing is requested. Until then, a robot's token grants nothing.
func TestFirstPublishAsksForPushingBeforeItReadsTheTag(t *testing.T) {
	var created atomic.Bool
	front := frontOf(t, ocitest.Registry(t, ""), func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.URL.Path == "/v2/auth":
			if strings.Contains(r.URL.Query().Get("scope"), "push") {
				created.Store(true)
			}
			fmt.Fprintf(w, `{"token":"%t"}`, created.Load())
		case r.Header.Get("Authorization") == "Bearer true":
			return false
		default:
			w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+r.Host+`/v2/auth",service="quay",scope="repository:team/new:pull"`)
			w.WriteHeader(http.StatusUnauthorized)
		}
		return true
	})
	publish(t, front+"/team/new:1", emptyTemplate)
}
