package armhttp

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func parse(t *testing.T, target string, header ...string) *Request {
	t.Helper()
	r := httptest.NewRequest("GET", target, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Add(header[i], header[i+1])
	}
	req, err := Parse(r)
	if err != nil {
		t.Fatalf("Parse(%s): %v", target, err)
	}
	return req
}

func TestParseSplitsPathsAndRejectsInvalidSegments(t *testing.T) {
	for _, c := range []struct {
		reason, target string
		base           string
		segments       []string
		version        string
	}{
		{"without prefix", "/planes/Radius/local?api-version=v1", "", []string{"planes", "Radius", "local"}, "v1"},
		{"prefix is case-insensitive", "/APIS/api.UCP.dev/v1alpha3/planes?API-Version=v2", "/APIS/api.UCP.dev/v1alpha3",
			[]string{"planes"}, "v2"},
		{"prefix must end at a segment boundary", "/apis/api.ucp.dev/v1alpha33/planes", "",
			[]string{"apis", "api.ucp.dev", "v1alpha33", "planes"}, ""},
		{"segments are unescaped", "/planes/a%25b/c%2Bd/", "", []string{"planes", "a%b", "c+d"}, ""},
	} {
		got := parse(t, c.target)
		if got.Base != c.base || got.APIVersion != c.version {
			t.Errorf("%s: unexpected base %q or version %q", c.reason, got.Base, got.APIVersion)
		}
		if diff := cmp.Diff(c.segments, got.Segments); diff != "" {
			t.Errorf("%s: segments (-want +got):\n%s", c.reason, diff)
		}
	}
	for reason, path := range map[string]string{
		"a slash in a name":      "/planes/a%2Fb",
		"a NUL":                  "/planes/a%00b",
		"a line break":           "/planes/a%0Ab",
		"invalid UTF-8":          "/planes/a%FFb",
		"an empty segment":       "/planes//local",
		"parent directory":       "/planes/%2e%2e/x",
		"homoglyph in an action": "/planes/radius/local/providers/A.B/c/d/listSecret%C5%BF",
		"homoglyph in a name":    "/planes/%E2%84%AA",
		"a very long name":       "/planes/" + strings.Repeat("x", 261),
	} {
		_, err := Parse(&http.Request{URL: mustURL(t, path)})
		if !core.IsCode(err, core.CodeBadRequest) {
			t.Errorf("%s: got %v, want BadRequest", reason, err)
		}
	}
}

// The authorizer and the handler both read the query. They must see the same value when a parameter is repeated
// in different cases.
func TestQueryIsStableAcrossCaseVariants(t *testing.T) {
	r := parse(t, "/planes/radius/local?CASCADE=false&Cascade=true&cascadE=false")
	first := r.Query("cascade")
	for range 200 {
		if again := r.Query("cascade"); again != first {
			t.Fatalf("cascade was %q and then %q, want a stable value", first, again)
		}
	}
}

func mustURL(t *testing.T, path string) *url.URL {
	t.Helper()
	u, err := url.Parse("http://x" + path)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func TestFindReturnsFirstMatchingRoute(t *testing.T) {
	var rs Routes[Handler]
	handlers := func(name string) map[string]Handler {
		return map[string]Handler{"GET": func(w http.ResponseWriter, r *Request) error {
			return WriteJSON(w, 200, map[string]any{"route": name, "vars": r.Vars})
		}}
	}
	rs.Handle("planes/{plane}/providers/System.Resources", handlers("special"))
	rs.Handle("planes/{plane}/providers/{rest...}", handlers("general"))
	for target, want := range map[string]string{
		"/PLANES/local/providers/system.resources":  `{"route":"special","vars":{"plane":"local"}}`,
		"/planes/local/providers/system.resource":   `{"route":"general","vars":{"plane":"local","rest":"system.resource"}}`,
		"/planes/local/providers/Other/things/name": `{"route":"general","vars":{"plane":"local","rest":"Other/things/name"}}`,
	} {
		r := parse(t, target)
		h, _, err := rs.Find(r)
		if err != nil {
			t.Errorf("Find(%s): %v", target, err)
			continue
		}
		w := httptest.NewRecorder()
		if err := h(w, r); err != nil || strings.TrimSpace(w.Body.String()) != want {
			t.Errorf("%s: got %v, %s; want %s", target, err, w.Body, want)
		}
	}
	for _, target := range []string{"/planes/local/providers", "/planes", "/other"} {
		if _, _, err := rs.Find(parse(t, target)); !core.IsCode(err, core.CodeNotFound) {
			t.Errorf("%s: got %v, want NotFound", target, err)
		}
	}
}

func TestWaitParsesAndCapsPreferHeader(t *testing.T) {
	for header, want := range map[string]time.Duration{
		"": 0, "wait=5": 5 * time.Second, "respond-async, Wait=10": 10 * time.Second, `wait="3"`: 3 * time.Second,
		"wait=0": 0, "wait=-4": 0, "wait=soon": 0, "wait": 0, "wait=100000000000": maxWait, "wait=86400": maxWait, "waiting=5": 0,
	} {
		if got := parse(t, "/x", "Prefer", header).Wait(); got != want {
			t.Errorf("Prefer: %s: Wait() = %s, want %s", header, got, want)
		}
	}
}

func TestPreconditionsCompareETags(t *testing.T) {
	id := core.GroupID("g")
	for _, c := range []struct {
		header, value, etag string
		ok                  bool
	}{
		{"If-Match", `"a"`, "a", true}, {"If-Match", `a`, "a", true}, {"If-Match", `W/"a"`, "a", true},
		{"If-Match", `"a"`, "b", false}, {"If-Match", `"a"`, "", false}, {"If-Match", "*", "a", true}, {"If-Match", "*", "", false},
		{"If-None-Match", "*", "", true}, {"If-None-Match", "*", "a", false}, {"If-None-Match", `"a"`, "a", false},
		{"If-None-Match", `"a"`, "b", true},
		{"If-Match", `""`, "a", false}, {"If-Match", `""`, "", false}, {"If-Match", "", "a", false}, {"If-Match", `W/""`, "a", false},
		{"If-Match", `"old", W/"a"`, "a", true}, {"If-Match", `"b", "c"`, "a", false}, {"If-Match", `"a,b"`, "a", false},
		{"If-Match", `"*"`, "a", false}, {"If-None-Match", `"b", "a"`, "a", false}, {"If-None-Match", `""`, "", true},
		{"X-Other", "*", "a", true},
	} {
		err := parse(t, "/x", c.header, c.value).Preconditions().Check(id, c.etag)
		if (err == nil) != c.ok || !c.ok && !core.IsCode(err, core.CodePrecondition) {
			t.Errorf("%s: %s against ETag %q: unexpected result %v", c.header, c.value, c.etag, err)
		}
	}
}

func TestReadPutRejectsInvalidBodies(t *testing.T) {
	for _, c := range []struct {
		reason, media, body string
		code                core.Code
	}{
		{"JSON", "application/json; charset=utf-8", `{"properties":{}}`, ""},
		{"media type defaults to JSON", "", `{}`, ""},
		{"unsupported charset", "application/json; charset=latin1", `{}`, core.CodeMediaType},
		{"a form", "application/x-www-form-urlencoded", `a=b`, core.CodeMediaType},
		{"too large", "application/json", `{"location":"` + strings.Repeat("x", maxBodyBytes) + `"}`, core.CodeTooLarge},
		{"nothing", "application/json", ``, core.CodeInvalidContent},
		{"half", "application/json", `{"properties":{`, core.CodeInvalidContent},
		{"two", "application/json", `{}{}`, core.CodeInvalidContent},
		{"a list", "application/json", `[]`, core.CodeInvalidContent},
		{"properties of the wrong type", "application/json", `{"properties":"needle"}`, core.CodeInvalidContent},
		{"tags of the wrong type", "application/json", `{"tags":{"a":7}}`, core.CodeInvalidContent},
	} {
		r := httptest.NewRequest("PUT", "/x", strings.NewReader(c.body))
		if c.media != "" {
			r.Header.Set("Content-Type", c.media)
		}
		req, err := Parse(r)
		if err != nil {
			t.Fatal(err)
		}
		put, err := ReadPut(httptest.NewRecorder(), req)
		if core.CodeOf(err) != c.code {
			t.Errorf("%s: got %v, want code %q", c.reason, err, c.code)
		}
		if err == nil && put.Properties == nil {
			t.Errorf("%s: properties are nil, want a map", c.reason)
		}
		if err != nil && strings.Contains(err.Error(), "needle") {
			t.Errorf("%s: the error quotes the body: %v", c.reason, err)
		}
	}
}

func TestNumbersKeepTheirDigits(t *testing.T) {
	r := httptest.NewRequest("PUT", "/x", strings.NewReader(`{"properties":{"n":9007199254740993,"f":1.10}}`))
	req, err := Parse(r)
	if err != nil {
		t.Fatal(err)
	}
	put, err := ReadPut(httptest.NewRecorder(), req)
	if err != nil {
		t.Fatal(err)
	}
	if raw, _ := json.Marshal(put.Properties); string(raw) != `{"f":1.10,"n":9007199254740993}` {
		t.Errorf("properties = %s, want the digits unchanged", raw)
	}
}

func TestNextLinkRoundTrips(t *testing.T) {
	r := parse(t, Prefix+"/planes/radius/local/providers/N.S/a%25b?top=2&api-version=v1")
	link := r.NextLink("key/of the%last\x00row")
	next := parse(t, link)
	page, err := next.Page()
	if err != nil || page.Limit != 2 || page.After != "key/of the%last\x00row" || next.APIVersion != "v1" || next.Base != Prefix {
		t.Errorf("%s parsed as %+v, %v; want the original size, position, version and prefix", link, page, err)
	}
	if diff := cmp.Diff(r.Segments, next.Segments); diff != "" {
		t.Errorf("segments (-want +got):\n%s", diff)
	}
	again := parse(t, next.NextLink("second"))
	if page, err := again.Page(); err != nil || page.After != "second" {
		t.Errorf("second link parsed as %+v, %v; want position second", page, err)
	}
	if r.NextLink("") != "" {
		t.Error("the last page has a link")
	}
	if _, err := parse(t, "/x?skipToken=***").Page(); !core.IsCode(err, core.CodeBadRequest) {
		t.Errorf("forged token: got %v, want BadRequest", err)
	}
}

func TestWriteErrorUsesARMEnvelope(t *testing.T) {
	w := httptest.NewRecorder()
	e := core.Errorf(core.CodeNameConflict, "taken").WithTarget("/planes/radius/local").WithDetails(*core.Errorf(core.CodeBadRequest, "inner"))
	e.Info = []core.ErrorInfo{{Type: "owner", Info: core.Owner{Cluster: "local", UID: "u"}}}
	WriteError(w, e)
	want := `{"error":{"code":"NameConflict","message":"taken","target":"/planes/radius/local",` +
		`"details":[{"code":"BadRequest","message":"inner"}],` +
		`"additionalInfo":[{"type":"owner","info":{"cluster":"local","namespace":"","kind":"","name":"","uid":"u"}}]}}`
	if w.Code != 409 || strings.TrimSpace(w.Body.String()) != want {
		t.Errorf("got %d %s, want 409 and the full envelope", w.Code, w.Body)
	}
	raw, _ := json.Marshal(e.Wire())
	if `{"error":`+string(raw)+`}` != want {
		t.Errorf("wire error = %s, want the same as in the envelope", raw)
	}
	w = httptest.NewRecorder()
	if WriteError(w, core.Errorf(core.CodeUnavailable, "away")); w.Code != 503 || w.Header().Get("Retry-After") != "1" {
		t.Errorf("got %d %v, want 503 with Retry-After", w.Code, w.Header())
	}
}

func TestWriteEachStreamsItemsAndAbortsOnLateError(t *testing.T) {
	write := func(values ...any) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		err := WriteEach(w, 200, "items", func(yield func(any) error) error {
			for _, v := range values {
				if err := yield(v); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			WriteError(w, err)
		}
		return w
	}
	for want, values := range map[string][]any{
		"{\"items\":[]}\n": nil, "{\"items\":[1]}\n": {1}, "{\"items\":[1,\"a\",{}]}\n": {1, "a", struct{}{}},
	} {
		if w := write(values...); w.Code != 200 || w.Body.String() != want ||
			!strings.HasPrefix(w.Header().Get("Content-Type"), "application/json") {
			t.Errorf("got %d %q, want %q", w.Code, w.Body, want)
		}
	}
	if w := write(1, func() {}); w.Code != 500 || !strings.Contains(w.Body.String(), "error") {
		t.Errorf("error before the first byte: got %d %q, want 500", w.Code, w.Body)
	}
	defer func() {
		if r, _ := recover().(error); !errors.Is(r, http.ErrAbortHandler) {
			t.Errorf("error after the first byte: recovered %v, want ErrAbortHandler", r)
		}
	}()
	w := write(strings.Repeat("x", flushBytes), func() {})
	t.Errorf("error after the first byte: got status %d, want an aborted response", w.Code)
}

func FuzzParse(f *testing.F) {
	for _, s := range []string{"/planes/radius/local", "/apis/api.ucp.dev/v1alpha3/planes/a%2Fb", "/%", "//", "/planes/x/../y"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, path string) {
		fuzztest.LimitAllocations(t, len(path), func() {
			u, err := url.ParseRequestURI("/" + strings.TrimPrefix(path, "/"))
			if err != nil {
				return
			}
			r, err := Parse(&http.Request{URL: u, Host: "h"})
			if err != nil {
				if !core.IsCode(err, core.CodeBadRequest) {
					t.Fatalf("%q: got %v, want BadRequest", path, err)
				}
				return
			}
			for _, s := range r.Segments {
				if strings.ContainsAny(s, "/\\\x00\n") {
					t.Fatalf("%q: invalid segment %q was accepted", path, s)
				}
			}
			if id, err := r.ID(); err == nil {
				again, err := core.ParseID(id.String())
				if err != nil || !again.Equal(id) {
					t.Fatalf("%q: ID %s does not round-trip: got %s, %v", path, id, again, err)
				}
			}
		})
	})
}
