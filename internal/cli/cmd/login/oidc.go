package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/oauth2"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/platform/oidcclient"
	"github.com/radial-project/radial/internal/text/document"
)

// These are the values of --oidc-flow.
const (
	flowAuto    = "auto"
	flowBrowser = "browser"
	flowDevice  = "device"
)

var flows = []string{flowAuto, flowBrowser, flowDevice}

// signInOptions are the flags of a sign-in that are not saved in its context.
type signInOptions struct {
	flow, redirectURL  string
	secret, secretFile string
}

func (o *signInOptions) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&o.flow, "oidc-flow", flowAuto, "how to sign in: browser (on this machine), device (with a code, on any machine) or auto")
	flags.StringVar(&o.redirectURL, "oidc-redirect-url", "",
		"loopback URL to which the browser returns (default: http://localhost:8000, or port 18000 if that is taken)")
	flags.StringVar(&o.secret, "oidc-client-secret", "", "secret of the OIDC client, if it has one; other local users can see arguments")
	flags.StringVar(&o.secretFile, "oidc-client-secret-file", "", "file with the secret of the OIDC client")
	cmd.MarkFlagsMutuallyExclusive("oidc-client-secret", "oidc-client-secret-file")
	_ = cmd.RegisterFlagCompletionFunc("oidc-flow", cobra.FixedCompletions(flows, cobra.ShellCompDirectiveNoFileComp))
}

func (o signInOptions) readSecret() (string, error) {
	if o.secretFile == "" {
		return o.secret, nil
	}
	raw, err := os.ReadFile(o.secretFile)
	if err == nil {
		raw, err = document.Text(raw)
	}
	if err != nil {
		return "", fmt.Errorf("cannot read --oidc-client-secret-file: %w", err)
	}
	return strings.TrimSpace(string(raw)), nil
}

// signIn obtains the user's tokens from the issuer of a context, and saves them.
func (o signInOptions) signIn(ctx context.Context, f *cmdutil.Factory, file *contexts.File, c contexts.Context) error {
	if !slices.Contains(flows, o.flow) {
		return exit.Usagef("invalid --oidc-flow %q: use auto, browser or device", o.flow)
	}
	redirects, err := redirectURLs(o.redirectURL)
	if err != nil {
		return err
	}
	secret, err := o.readSecret()
	if err != nil {
		return err
	}

	return file.SignIn(ctx, c, secret, func(client *oidcclient.Client) (arm.SignInTokens, error) {
		s := session{client: *client, out: f.Term.Err, redirects: redirects}
		tokens, err := o.run(ctx, f, s)
		if err != nil {
			return tokens, fmt.Errorf("signing in with %s failed: %w%s", c.OIDC.Issuer, err, remedy(err, client))
		}
		return tokens, nil
	})
}

// session is a sign-in in progress. Each flow works on its own copy.
type session struct {
	client    oidcclient.Client
	out       io.Writer
	redirects []string
}

// unusableError means that a flow could not begin, so that the user has not been asked for anything.
type unusableError struct{ error }

func (e unusableError) Unwrap() error { return e.error }

// run signs in with the flow that the flags and the surroundings select.
func (o signInOptions) run(ctx context.Context, f *cmdutil.Factory, s session) (arm.SignInTokens, error) {
	namesBrowser := f.Getenv("BROWSER") != ""
	atDesktop := ui.HasDisplay() && f.Getenv("SSH_CONNECTION") == ""

	first, second := s.withDevice, s.withBrowser
	switch {
	case o.flow == flowDevice:
		return s.withDevice(ctx)
	case o.flow == flowBrowser, o.redirectURL != "":
		return s.withBrowser(ctx)
	case f.Term.Raw.Terminal && (namesBrowser || atDesktop):
		first, second = second, first
	case namesBrowser:
		return s.withBoth(ctx)
	}

	tokens, err := first(ctx)
	if !errors.As(err, new(unusableError)) {
		return tokens, err
	}
	fmt.Fprintf(s.out, "Trying another flow, because %s.\n", err)
	return second(ctx)
}

// withDevice runs the device authorization flow.
func (s session) withDevice(ctx context.Context) (arm.SignInTokens, error) {
	device, err := s.client.StartDevice(ctx)
	if code := oidcclient.CodeOf(err); code != "" && code != oidcclient.InvalidClient && code != oidcclient.InvalidScope {
		err = unusableError{fmt.Errorf("the client may not use the device flow (%w)", err)}
	}
	if err != nil {
		return arm.SignInTokens{}, err
	}
	return s.awaitDevice(ctx, device)
}

func (s session) awaitDevice(ctx context.Context, device *oauth2.DeviceAuthResponse) (arm.SignInTokens, error) {
	fmt.Fprintf(s.out, "Open %s\nand enter the code %s\n", cmp.Or(device.VerificationURIComplete, device.VerificationURI), device.UserCode)
	return s.client.AwaitDevice(ctx, device)
}

// withBoth opens the browser and also prints a code, and returns the result of the flow that ends first. It is for a script, which may
// have set BROWSER, or may only have inherited it and wait for the code.
func (s session) withBoth(ctx context.Context) (arm.SignInTokens, error) {
	browser := s
	device, err := s.client.StartDevice(ctx)
	if err != nil {
		return browser.withBrowser(ctx)
	}

	type result struct {
		tokens arm.SignInTokens
		err    error
	}
	fromBrowser := make(chan result, 1)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	browser.out = io.Discard
	go func() {
		if tokens, err := browser.withBrowser(ctx); !errors.As(err, new(unusableError)) {
			fromBrowser <- result{tokens, err}
			cancel()
		}
	}()

	tokens, err := s.awaitDevice(ctx, device)
	select {
	case r := <-fromBrowser:
		return r.tokens, r.err
	default:
		return tokens, err
	}
}

// remedy returns the next step after a failed sign-in as a suffix of its error, if one is known.
func remedy(err error, client *oidcclient.Client) string {
	switch code := oidcclient.CodeOf(err); {
	case code == oidcclient.InvalidScope, errors.Is(err, oidcclient.ErrNoIDToken):
		return fmt.Sprintf(" (the scopes were %s; change them with --oidc-scopes)", strings.Join(client.Scopes(), ","))
	case code == "", code == "access_denied", code == "expired_token":
		return ""
	}
	return "; check --oidc-client-id, give the client's secret with --oidc-client-secret-file if it has one, " +
		"and choose a flow that it allows with --oidc-flow"
}
