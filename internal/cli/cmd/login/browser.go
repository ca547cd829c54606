package login

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/platform/oidcclient"
)

// browserTimeout ends a sign-in that the user has abandoned, or whose error only the browser shows.
const browserTimeout = 10 * time.Minute

// redirectURLs returns the addresses on which the command tries to listen, given the value of --oidc-redirect-url. The first defaults
// have fixed ports, because some issuers compare the port too.
func redirectURLs(flag string) ([]string, error) {
	if flag == "" {
		return []string{"http://localhost:8000", "http://localhost:18000", "http://localhost"}, nil
	}
	u, err := url.Parse(flag)
	if err != nil || u.Scheme != "http" || !slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, u.Hostname()) {
		return nil, exit.Usagef("invalid --oidc-redirect-url %q: use an address of this machine, such as http://localhost:8000", flag)
	}
	return []string{flag}, nil
}

// listen listens on the first free one of the results of [redirectURLs], and returns it. An address without a port gets any free one.
func listen(redirects []string) (l net.Listener, redirect string, err error) {
	for _, candidate := range redirects {
		u, _ := url.Parse(candidate)
		host := u.Hostname()
		if host == "localhost" {
			host = "127.0.0.1"
		}
		if l, err = net.Listen("tcp", net.JoinHostPort(host, u.Port())); err == nil {
			u.Host = net.JoinHostPort(u.Hostname(), strconv.Itoa(l.Addr().(*net.TCPAddr).Port))
			return l, u.String(), nil
		}
	}
	return nil, "", fmt.Errorf("the browser cannot return to this command (%w)", err)
}

// withBrowser runs the authorization code flow with PKCE.
func (s session) withBrowser(ctx context.Context) (arm.SignInTokens, error) {
	listener, redirect, err := listen(s.redirects)
	if err != nil {
		return arm.SignInTokens{}, unusableError{err}
	}
	defer listener.Close()

	if err := s.client.CheckCode(ctx, redirect); err != nil {
		return arm.SignInTokens{}, unusableError{fmt.Errorf("the client may not use the browser with the redirect URI %s (%w)", redirect, err)}
	}
	start, err := s.client.StartCode(redirect)
	if err != nil {
		return arm.SignInTokens{}, err
	}

	fmt.Fprintf(s.out, "Sign in with your browser. If it does not open, go to\n%s\n", start.URL)
	if s.client.HasDeviceFlow() {
		fmt.Fprintln(s.out, "To enter a code on another machine instead, add --oidc-flow device.")
	}
	_ = ui.OpenBrowser(start.URL) // The user has the address.

	code, err := awaitCode(ctx, listener, start.State)
	if err != nil {
		return arm.SignInTokens{}, err
	}
	return s.client.Exchange(ctx, arm.SignInGrant{Code: code, Verifier: start.Verifier, RedirectURI: redirect})
}

// awaitCode waits until the browser returns from the flow with this state. Any page can send other requests, so they end nothing.
func awaitCode(ctx context.Context, listener net.Listener, state string) (string, error) {
	returned := make(chan url.Values, 1)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("state") != state {
			http.Error(w, "This is not the sign-in that radial login waits for.", http.StatusBadRequest)
			return
		}

		// The response is complete before the server is closed.
		const page = "You can close this page and return to the terminal.\n"
		w.Header().Set("Content-Length", strconv.Itoa(len(page)))
		_, _ = io.WriteString(w, page)
		_ = http.NewResponseController(w).Flush()
		select {
		case returned <- r.URL.Query():
		default:
		}
	})}
	go func() { _ = server.Serve(listener) }()
	defer server.Close()

	select {
	case query := <-returned:
		return query.Get("code"), oidcclient.RefusalIn(query)
	case <-time.After(browserTimeout):
		return "", errors.New("the browser has not returned; try again, or use --oidc-flow device")
	case <-ctx.Done():
		return "", ctx.Err()
	}
}
