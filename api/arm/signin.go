package arm

// SignInOptions lists the OIDC issuers with which the dashboard can sign in.
type SignInOptions struct {
	Issuers []string `json:"issuers"`
}

// SignInStart begins an authorization code flow. The dashboard remembers State and Verifier, and goes to URL.
type SignInStart struct {
	URL      string `json:"url"`
	State    string `json:"state"`
	Verifier string `json:"verifier"`
}

// SignInGrant is what the dashboard exchanges for tokens: a refresh token, or a code with its verifier and redirect URI.
type SignInGrant struct {
	Issuer       string `json:"issuer"`
	Code         string `json:"code,omitempty"`
	Verifier     string `json:"verifier,omitempty"`
	RedirectURI  string `json:"redirectUri,omitempty"`
	RefreshToken string `json:"refreshToken,omitempty"`
}

// SignInTokens are the tokens of a signed-in user.
type SignInTokens struct {
	IDToken      string `json:"idToken"`
	RefreshToken string `json:"refreshToken,omitempty"`
}
