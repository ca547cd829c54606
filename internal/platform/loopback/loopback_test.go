package loopback

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestGuardRefusesOtherHostsAndOrigins(t *testing.T) {
	for name, c := range map[string]struct {
		listen, host, origin string
		want                 int
	}{
		"a local client":            {"127.0.0.1:0", "localhost:9090", "", 200},
		"a rebound name":            {"127.0.0.1:0", "other.example:9090", "", 403},
		"a page of another site":    {"[::1]:9090", "[::1]:9090", "https://other.example", 403},
		"a listener on the network": {":9090", "radial.example:9090", "", 200},
	} {
		r, w := httptest.NewRequest("GET", "http://"+c.host+"/metrics", nil), httptest.NewRecorder()
		r.Header.Set("Origin", c.origin)
		Guard(c.listen, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})).ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%s: status %d, want %d", name, w.Code, c.want)
		}
	}
}
