package shareddb

import (
	"crypto/tls"
	"encoding/pem"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/util/cert"
)

func TestVerifyCAChecksTheIssuerButNotTheName(t *testing.T) {
	listener := httptest.NewTLSServer(nil)
	defer listener.Close()
	own := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: listener.Certificate().Raw})
	other, _, err := cert.GenerateSelfSignedCertKey("other", nil, nil)
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		mode     string
		ca       []byte
		accepted bool
	}{{"verify-ca", own, true}, {"verify-ca", other, false}, {"verify-full", own, false}, {"require", own, false}} {
		config, err := server{Host: "unnamed.invalid", SSLMode: c.mode, CACertificate: string(c.ca)}.tlsConfig()
		if err != nil {
			t.Fatal(err)
		}
		conn, err := tls.Dial("tcp", listener.Listener.Addr().String(), config)
		if err == nil {
			conn.Close()
		}
		if (err == nil) != c.accepted {
			t.Errorf("%s: got %v, want success: %t", c.mode, err, c.accepted)
		}
	}
}
