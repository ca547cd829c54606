package login

import (
	"net/http"
	"testing"
)

func TestOnlyTheBrowserWithTheStateEndsASignIn(t *testing.T) {
	taken, address, err := listen([]string{"http://127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	listener, redirect, err := listen([]string{address, "http://127.0.0.1/callback"})
	if err != nil {
		t.Fatal(err)
	}

	go func() {
		for _, query := range []string{"", "?state=other&code=wrong", "?error=access_denied", "?state=own&code=right"} {
			if resp, err := http.Get(redirect + query); err == nil {
				_ = resp.Body.Close()
			}
		}
	}()
	if code, err := awaitCode(t.Context(), listener, "own"); code != "right" || err != nil {
		t.Errorf("got %q, %v; want the code that came with the state", code, err)
	}
}

func TestRedirectURLMustBeOfThisMachine(t *testing.T) {
	for flag, valid := range map[string]bool{
		"http://localhost:9000/cb": true, "http://[::1]": true, "http://0.0.0.0:8000": false, "https://localhost": false, "localhost:80": false,
	} {
		if _, err := redirectURLs(flag); (err == nil) != valid {
			t.Errorf("%s: got %v, want valid = %v", flag, err, valid)
		}
	}
}
