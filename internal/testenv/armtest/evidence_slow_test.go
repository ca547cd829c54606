//go:build integration && slow

package armtest

import (
	"encoding/json"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// exchange is a request to Azure with its response, from a recording or from an example.
type exchange struct {
	method, url, sent string
	status            int
	header            http.Header
	body              string
}

// errorCode returns the code of an error response. Some services leave out the envelope.
func errorCode(body string) string {
	var o object
	_ = json.Unmarshal([]byte(body), &o)
	if code := textAt(o, "error.code"); code != "" {
		return code
	}
	return textAt(o, "code")
}

func (x exchange) path() path {
	u, err := url.Parse(x.url)
	if err != nil {
		return path{}
	}
	return parsePath(u.Path)
}

// eachFile reads the files whose slash-separated paths match a pattern, below the directory that a variable names.
func eachFile(t *testing.T, variable, pattern string, read func(name string, content []byte)) {
	t.Helper()
	root, match, found := os.Getenv(variable), regexp.MustCompile(pattern), false
	if root == "" {
		t.Skipf("set %s to run this test; see docs/development/comparisons.md", variable)
	}
	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !match.MatchString(filepath.ToSlash(name)) {
			return err
		}
		content, err := os.ReadFile(name)
		if found = true; err == nil {
			read(name, content)
		}
		return err
	})
	if err != nil || !found {
		t.Fatalf("%s has no readable file that matches %s: %v", variable, pattern, err)
	}
}

// operatorRecordings returns the sessions of Azure Service Operator's tests with the real service.
func operatorRecordings(t *testing.T) (sessions [][]exchange) {
	eachFile(t, "AZURE_OPERATOR_CHECKOUT", `/recordings/.*\.yaml$`, func(name string, content []byte) {
		var cassette struct {
			Interactions []struct {
				Request  struct{ Method, URL, Body string }
				Response struct {
					Code    int
					Headers http.Header
					Body    string
				}
			}
		}
		if err := yaml.Unmarshal(content, &cassette); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var session []exchange
		for _, i := range cassette.Interactions {
			sent, got := i.Request, i.Response
			session = append(session, exchange{sent.Method, sent.URL, sent.Body, got.Code, got.Headers, got.Body})
		}
		sessions = append(sessions, session)
	})
	return sessions
}

// sdkRecordings returns the sessions of the Java SDK's tests, reduced to locks and errors. Its other answers are those of
// API versions that are long out of use. The recordings have no request bodies, so the response stands in for one.
func sdkRecordings(t *testing.T) (sessions [][]exchange) {
	eachFile(t, "AZURE_JAVA_CHECKOUT", `/session-records/.*\.json$`, func(_ string, content []byte) {
		var file struct {
			NetworkCallRecords []struct {
				Method, URI string
				Response    map[string]string
			}
		}
		_ = json.Unmarshal(content, &file) // A few files are empty.
		var session []exchange
		for _, r := range file.NetworkCallRecords {
			status, _ := strconv.Atoi(r.Response["StatusCode"])
			x := exchange{r.Method, r.URI, r.Response["Body"], status, http.Header{}, r.Response["Body"]}
			if x.path().is(typeLock) || status >= http.StatusBadRequest {
				session = append(session, x)
			}
		}
		sessions = append(sessions, session)
	})
	return sessions
}

var pathParameter = regexp.MustCompile(`\{[^}]*\}`)

// examples returns one exchange for each response of each API example of the known types.
func examples(t *testing.T, known func(path) bool) (all []exchange) {
	eachFile(t, "AZURE_SPECS_CHECKOUT", `/resource-manager/.*/(stable|preview)/[^/]+/[^/]+\.json$`, func(name string, content []byte) {
		var description struct {
			Paths map[string]map[string]json.RawMessage
		}
		_ = json.Unmarshal(content, &description) // Not every file describes an API.
		for template, methods := range description.Paths {
			id := strings.ReplaceAll(template, "{scope}", "subscriptions/s/resourceGroups/g")
			if id = pathParameter.ReplaceAllString(id, "default"); !known(parsePath(id)) {
				continue
			}
			for method, raw := range methods {
				var operation struct {
					Examples map[string]struct {
						File string `json:"$ref"`
					} `json:"x-ms-examples"`
				}
				_ = json.Unmarshal(raw, &operation) // The parameters of a path are a list.
				for _, example := range operation.Examples {
					all = append(all, readExample(filepath.Join(filepath.Dir(name), example.File), strings.ToUpper(method), id)...)
				}
			}
		}
	})
	return all
}

func readExample(name, method, id string) (all []exchange) {
	var example struct {
		Parameters map[string]json.RawMessage
		Responses  map[string]struct{ Body json.RawMessage }
	}
	content, _ := os.ReadFile(name) // A few descriptions misspell the names of their examples.
	_ = json.Unmarshal(content, &example)
	sent := ""
	for _, parameter := range example.Parameters {
		if strings.HasPrefix(string(parameter), "{") {
			sent = string(parameter)
		}
	}
	for code, response := range example.Responses {
		if status, err := strconv.Atoi(code); err == nil {
			all = append(all, exchange{method, id, sent, status, http.Header{}, string(response.Body)})
		}
	}
	return all
}
