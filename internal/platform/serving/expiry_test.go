package serving

import (
	"crypto/x509"
	"testing"
	"time"
)

// A client that replaces its copy of the bundle only on the announced last day always trusts the server, and gets two weeks' notice.
func TestSavedBundleWorksUntilItsAnnouncedEnd(t *testing.T) {
	t.Parallel()
	now := startTime
	w, err := OpenSelfSigned(t.Context(),
		SelfSignedOptions{Store: &memoryStore{}, Names: []string{"localhost"}, Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}

	saved := w.Bundle()
	now = now.Add(caLifetime - 90*day)
	for end := now.AddDate(1, 0, 0); now.Before(end); now = now.Add(12 * time.Hour) {
		if err := w.Refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
		if fresh, _ := ExpiryOf(w.Bundle()); !now.Before(fresh.Renew) {
			t.Fatalf("at %s, a new copy is already due for renewal", now)
		}

		expiry, err := ExpiryOf(saved)
		if err != nil || expiry.End.Sub(expiry.Renew) < 14*day {
			t.Fatalf("got %+v (%v), want two weeks' notice", expiry, err)
		}
		if now.After(expiry.End) {
			saved = w.Bundle()
		}

		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(saved)
		if _, err := leaf(t, w).Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now}); err != nil {
			t.Fatalf("at %s, a copy that is good until %s fails: %v", now, expiry.End, err)
		}
	}
}
