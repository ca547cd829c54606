package scripted

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
)

// Backend is a local or remote account.
type Backend interface {
	Do(ctx context.Context, c Call) (Answer, error)
}

// callResponse is the HTTP response to a call: a result or an error.
type callResponse struct {
	Answer Answer
	Phase  v1alpha1.Phase `json:",omitempty"`
	Moved  bool           `json:",omitempty"`
	Fault  string         `json:",omitempty"`
}

// ServeHTTP serves the account: POST /call, GET /records.
func (a *Account) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	reply := func(v any) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v)
	}
	switch r.Method + " " + r.URL.Path {
	case "GET /records":
		reply(a.Records())
	case "POST /call":
		var c Call
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<20)).Decode(&c); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		answer, err := a.Do(r.Context(), c)
		out := callResponse{Answer: answer}
		switch {
		case errors.Is(err, ErrLost):
			panic(http.ErrAbortHandler)
		case errors.Is(err, provider.ErrMoved):
			out.Moved = true
		case err != nil:
			out.Fault, out.Phase = err.Error(), provider.PhaseOf(err)
		}
		reply(out)
	default:
		http.NotFound(w, r)
	}
}

// Remote is an account that another process serves on loopback.
type Remote struct {
	url    string
	client *http.Client
}

// NewRemote returns a client for the account at base. It rejects addresses other than loopback, so that a
// scripted provider never contacts a real cloud.
func NewRemote(base string) (*Remote, error) {
	u, err := url.Parse(base)
	if err != nil || u.Scheme != "http" {
		return nil, fmt.Errorf("account %q is not an http URL", base)
	}
	if ip := net.ParseIP(u.Hostname()); ip == nil || !ip.IsLoopback() {
		return nil, fmt.Errorf("account %q is not a loopback address; a scripted provider connects only to loopback", base)
	}
	return &Remote{url: base + "/call", client: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}, nil
}

// Do executes a call.
func (r *Remote) Do(ctx context.Context, c Call) (Answer, error) {
	body, err := json.Marshal(c)
	if err != nil {
		return Answer{}, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, r.url, bytes.NewReader(body))
	if err != nil {
		return Answer{}, err
	}
	res, err := r.client.Do(req)
	if err != nil {
		return Answer{}, err
	}
	defer res.Body.Close()
	var w callResponse
	if err := json.NewDecoder(res.Body).Decode(&w); err != nil {
		return Answer{}, err
	}
	if err := (Script{Moved: w.Moved, Phase: w.Phase, Text: w.Fault}).err(); err != nil {
		return Answer{}, err
	}
	return w.Answer, nil
}
