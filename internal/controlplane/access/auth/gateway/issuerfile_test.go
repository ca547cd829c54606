package gateway

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
)

func TestIssuerFilePreservesStringsAndRejectsSecondDocument(t *testing.T) {
	read := func(text string) ([]auth.IssuerOptions, error) {
		f := Flags{IssuerFile: filepath.Join(t.TempDir(), "issuers.yaml")}
		if err := os.WriteFile(f.IssuerFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return f.issuers()
	}
	const one = "- issuer: https://login.example\n  audience: 0042\n---\n"
	if got, err := read(one); err != nil || len(got) != 1 || got[0].Audience != "0042" {
		t.Errorf("got %+v, %v, want one issuer with audience 0042", got, err)
	}
	if _, err := read(one + one); err == nil || !strings.Contains(err.Error(), "more than one document") {
		t.Errorf("got %v, want an error about the second document", err)
	}
}
