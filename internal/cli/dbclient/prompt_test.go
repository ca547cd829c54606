package dbclient

import (
	"fmt"
	"strings"
	"testing"
)

func TestAClientGetsTheForwardedPortAndNoPasswordInAnArgument(t *testing.T) {
	for url, want := range map[string]string{
		"postgres://u:secret@db/shop":                     "PGHOST:127.0.0.1 PGHOSTADDR: PGPASSWORD:secret PGPORT:7 PGSERVICE: ",
		"postgres://u:secret@db/shop?sslmode=verify-full": "PGHOST:db PGHOSTADDR:127.0.0.1 ",
		"mysql://u:secret@db/shop":                        "--host=127.0.0.1 --port=7 --user=u --database=shop",
		"mysql://u:secret@db/shop?tls=true":               "--ssl-mode=VERIFY_CA --ssl-ca=roots",
		"mongodb://u:secret@a,b/shop?replicaSet=r":        "mongodb://u:secret@127.0.0.1:7/?appName=radial&authSource=shop&directConnection=true",
		"rediss://u:secret@db/2":                          "-h 127.0.0.1 -p 7 -n 2 --user u --tls --sni db --cacert roots",
	} {
		login, err := NewLogin("", map[string]string{"url": url})
		if err != nil {
			t.Fatal(err)
		}
		got := login.Invoke(InvocationOptions{LocalPort: 7, RootsFile: "roots"})
		if !strings.Contains(fmt.Sprint(got), want) || strings.Contains(fmt.Sprint(got.Arguments), "secret") {
			t.Errorf("%s: got %v, want %q and no password in an argument", url, got, want)
		}
	}
}
