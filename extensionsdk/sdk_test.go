package extensionsdk

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/radial-project/radial/extensionsdk/rpc"
)

// echo is an extension whose resources mirror the request.
type echo struct{}

func (echo) resource(typ string, config map[string]any, configID string, identifiers map[string]any) Resource {
	return Resource{Type: typ, Identifiers: identifiers, Config: config, ConfigID: configID, Properties: map[string]any{"configId": configID}}
}

func (e echo) Preview(_ context.Context, s Specification) (Resource, error) {
	return e.resource(s.Type, s.Config, s.ConfigID, s.Properties), nil
}

func (e echo) CreateOrUpdate(_ context.Context, s Specification) (Answer, error) {
	switch s.Type {
	case "Plain":
		return Answer{}, errors.New("plain error")
	case "Nothing":
		return Answer{}, nil
	case "Slow":
		r := e.resource(s.Type, s.Config, s.ConfigID, s.Properties)
		r.Status, r.RetryAfterSeconds = "Running", Wait(7)
		return Answer{Resource: &r}, nil
	}
	return Answer{Operation: &Operation{Status: "Running", Handle: map[string]any{"n": 1}}}, nil
}

func (e echo) Get(_ context.Context, r Reference) (Resource, error) {
	if r.Type == "Missing" {
		return Resource{}, Errorf(CodeNotFound, "none").At("/identifiers")
	}
	if r.Type == "Failed" {
		return Resource{
			Status: Failed, Error: &Error{
				Code: "Why", Message: "because", Inner: map[string]any{"a": 1}, Details: []ErrorDetail{{Code: "D", Message: "d", Target: "/x"}},
			},
		}, nil
	}
	return e.resource(r.Type, r.Config, r.ConfigID, r.Identifiers), nil
}

func (e echo) Delete(_ context.Context, r Reference) (Answer, error) {
	if r.Type == "Missing" {
		return Answer{}, Errorf(CodeNotFound, "none")
	}
	return Answer{}, nil
}

func TestHTTPMapsResultsAndErrorsToResponses(t *testing.T) {
	s := httptest.NewServer(HTTP(echo{}, HTTPOptions{Token: func() (string, error) { return "right", nil }}))
	defer s.Close()
	for name, c := range map[string]struct {
		path, body, token string
		status            int
		wantBody          string
	}{
		"get": {"resource/get", `{"type":"A","identifiers":{"id":12345678901234567}}`, "right", 200,
			`"identifiers":{"id":12345678901234567}`},
		"no token":         {"resource/get", `{}`, "", 401, "Unauthorized"},
		"wrong token":      {"resource/get", `{}`, "wrong", 401, "Unauthorized"},
		"invalid JSON":     {"resource/get", `{"type":`, "right", 400, "InvalidRequest"},
		"two values":       {"resource/get", `{} {}`, "right", 400, "InvalidRequest"},
		"wrong field type": {"resource/get", `{"type":1}`, "right", 400, "InvalidRequest"},
		"too large":        {"resource/get", `{"type":"` + strings.Repeat("x", MaxRequest) + `"}`, "right", 413, "RequestTooLarge"},
		"missing":          {"resource/get", `{"type":"Missing"}`, "right", 404, `"target":"/identifiers"`},
		"delete missing":   {"resource/delete", `{"type":"Missing"}`, "right", 204, ""},
		"delete":           {"resource/delete", `{"type":"A"}`, "right", 204, ""},
		"operation":        {"resource/createOrUpdate", `{"type":"A"}`, "right", 202, `"operationHandle":{"n":1}`},
		"plain error":      {"resource/createOrUpdate", `{"type":"Plain"}`, "right", 500, "plain error"},
		"empty result":     {"resource/createOrUpdate", `{"type":"Nothing"}`, "right", 500, "neither a resource nor an operation"},
		"unknown route":    {"resource/list", `{}`, "right", 404, ""},
		"no Follower":      {"longRunningOperation/get", `{}`, "right", 404, ""},
		"required fields":  {"resource/preview", `{"type":"A"}`, "right", 200, `"identifiers":{},"properties":{`},
	} {
		r, err := http.NewRequestWithContext(t.Context(), "POST", s.URL+"/1.0.0/"+c.path, strings.NewReader(c.body))
		if err != nil {
			t.Fatal(err)
		}
		if c.token != "" {
			r.Header.Set("Authorization", "Bearer "+c.token)
		}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(name, err)
		}
		var body bytes.Buffer
		_, _ = body.ReadFrom(response.Body)
		response.Body.Close()
		if response.StatusCode != c.status || !strings.Contains(body.String(), c.wantBody) {
			t.Errorf("%s: got %d %s, want %d %s", name, response.StatusCode, body.String(), c.status, c.wantBody)
		}
	}
	r := httptest.NewRequest("POST", "/1/resource/createOrUpdate", strings.NewReader(`{"type":"Slow"}`))
	w := httptest.NewRecorder()
	if HTTP(echo{}, HTTPOptions{}).ServeHTTP(w, r); w.Code != 200 || w.Header().Get("Retry-After") != "7" {
		t.Errorf("resource in progress: got %d with Retry-After %q, want 200 with 7", w.Code, w.Header().Get("Retry-After"))
	}
}

func TestGRPCCarriesConfigIDAndErrors(t *testing.T) {
	dir, err := os.MkdirTemp("", "sdk")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, "s")
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- Run(ctx, echo{}, []string{"--socket", socket}, t.Output()) }()
	conn, err := grpc.NewClient("unix:"+socket, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	client := rpc.NewBicepExtensionClient(conn)
	if _, err := client.Ping(t.Context(), &rpc.Empty{}, grpc.WaitForReady(true)); err != nil {
		t.Fatal(err)
	}
	var header metadata.MD
	config := `{"url":"x"}`
	a, err := client.Get(metadata.AppendToOutgoingContext(t.Context(), ConfigIDHeader, "here"),
		&rpc.ResourceReference{Type: "A", Identifiers: `{"id":1}`, Config: &config}, grpc.Header(&header))
	if err != nil || a.GetResource().GetProperties() != `{"configId":"here"}` || a.GetErrorData() != nil ||
		len(header.Get(ConfigIDHeader)) != 1 {
		t.Errorf("got %v, header %v, error %v; want the config ID in the properties and the header", a, header, err)
	}
	for typ, want := range map[string]string{"Missing": CodeNotFound, "Failed": "Why", "Broken": CodeInvalid} {
		identifiers := "{}"
		if typ == "Broken" {
			identifiers = "[]"
		}
		a, err := client.Get(t.Context(), &rpc.ResourceReference{Type: typ, Identifiers: identifiers})
		if e := a.GetErrorData().GetError(); err != nil || a.GetResource() != nil || e.GetCode() != want {
			t.Errorf("%s: got %v, %v; want only error data with the matching code", typ, a, err)
		}
	}
	if a, err := client.Delete(t.Context(), &rpc.ResourceReference{Type: "Missing", Identifiers: "{}"}); err != nil ||
		a.GetErrorData() != nil {
		t.Errorf("deleting a missing resource: got %v, %v; want success", a, err)
	}
	if a, err := client.CreateOrUpdate(t.Context(), &rpc.ResourceSpecification{Type: "A", Properties: "{}"}); err != nil ||
		a.GetErrorData().GetError().GetCode() != "InternalError" {
		t.Errorf("operation without a Follower: got %v, %v; want InternalError", a, err)
	}
	stop()
	if err := <-done; err != nil {
		t.Errorf("Run = %v after cancellation, want nil", err)
	}
}

func TestRunValidatesFlagsAndStopsOnCancel(t *testing.T) {
	for _, args := range [][]string{{}, {"--socket", "a", "--http", "1"}, {"--http", "0", "--tls-cert", "x"}, {"--unknown"}} {
		if err := Run(t.Context(), echo{}, args, t.Output()); err == nil {
			t.Errorf("arguments %v were accepted, want an error", args)
		}
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	if err := Run(t.Context(), echo{}, []string{"--http", taken.Addr().String()}, t.Output()); err == nil {
		t.Error("Run succeeded on an address in use, want an error")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := Run(ctx, echo{}, []string{"--http", "0"}, t.Output()); err != nil {
		t.Errorf("Run = %v after cancellation, want nil", err)
	}
}
