package contexts

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/util/cert"

	"github.com/radial-project/radial/internal/platform/serving"
)

func TestSavedCAIsAnnouncedBeforeItStopsWorking(t *testing.T) {
	dir := t.TempDir()
	_, err := serving.OpenSelfSigned(t.Context(), serving.SelfSignedOptions{Store: serving.DirStore{Dir: dir}, Names: []string{"localhost"}})
	if err != nil {
		t.Fatal(err)
	}
	forOneYear, _, err := cert.GenerateSelfSignedCertKey("localhost", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := cert.WriteCert(filepath.Join(dir, "company.crt"), forOneYear); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		file string
		day  int
		want string
	}{
		{"ca.crt", 3604, ""},
		{"ca.crt", 3606, "get configmap radial-server-tls-ca"},
		{"ca.crt", 3621, "was good only until"},
		{"company.crt", 330, ""},
		{"company.crt", 340, "is good only until"},
		{"missing.crt", 0, ""},
	} {
		got := Context{CAFile: filepath.Join(dir, c.file)}.CAWarning(time.Now().AddDate(0, 0, c.day))
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s on day %d: got %q, want %q", c.file, c.day, got, c.want)
		}
	}
}
