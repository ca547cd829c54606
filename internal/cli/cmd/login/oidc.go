package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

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

	// A script that reads the code from the output has no terminal there.
	atDesktop := f.Term.Raw.Terminal && ui.HasDisplay() && f.Getenv("SSH_CONNECTION") == ""
	preferBrowser := atDesktop || f.Getenv("BROWSER") != "" || o.redirectURL != ""

	return file.SignIn(ctx, c, secret, func(client *oidcclient.Client) (arm.SignInTokens, error) {
		s := session{client: client, term: f.Term, redirects: redirects, open: ui.OpenBrowser}
		tokens, err := s.run(ctx, o.flow, preferBrowser)
		if err != nil {
			return tokens, fmt.Errorf("signing in with %s failed: %w%s", c.OIDC.Issuer, err, remedy(err, client))
		}
		return tokens, nil
	})
}

// session is a sign-in in progress.
type session struct {
	client    *oidcclient.Client
	term      *ui.Terminal
	redirects []string
	open      func(url string) error
}

// unusableError means that a flow could not begin, so that the user has not been asked for anything.
type unusableError struct{ error }

func (e unusableError) Unwrap() error { return e.error }

// run signs in with a flow. The automatic one uses the other flow if the issuer refuses the preferred one.
func (s session) run(ctx context.Context, flow string, preferBrowser bool) (arm.SignInTokens, error) {
	first, second := s.withDevice, s.withBrowser
	if flow == flowBrowser || (flow == flowAuto && preferBrowser) {
		first, second = second, first
	}

	tokens, err := first(ctx)
	if flow != flowAuto || !errors.As(err, new(unusableError)) {
		return tokens, err
	}
	fmt.Fprintf(s.term.Err, "Trying another flow, because %s.\n", err)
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

	fmt.Fprintf(s.term.Err, "Open %s\nand enter the code %s\n", cmp.Or(device.VerificationURIComplete, device.VerificationURI), device.UserCode)
	return s.client.AwaitDevice(ctx, device)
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
