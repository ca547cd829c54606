package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/product"
)

func TestEveryProductIsTestedWithWhatItOffers(t *testing.T) {
	for _, p := range product.All {
		if p.Name == "" {
			continue
		}
		i := slices.IndexFunc(servers, func(s server) bool { return s.name == p.Name })
		if i < 0 {
			t.Errorf("servers lacks %s", p.Name)
			continue
		}
		_, err := os.Stat("../../recipes/" + p.Name + "/rotate.sh")
		if servers[i].rotates != (err == nil) {
			t.Errorf("rotates is %t for %s, but its script says otherwise", servers[i].rotates, p.Name)
		}
	}
}

func TestSettingsReplaceTheDefaultsOfTheirProduct(t *testing.T) {
	file := filepath.Join(t.TempDir(), "settings.yaml")
	selectWith := func(names, text string) ([]server, error) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return selectProducts(names, file)
	}

	const fromWindows = "\ufeffredis:\r\n  template: example.test/own:1\r\n  parameters: {backupSchedule: '@daily'}\r\n"
	got, err := selectWith("Redis, postgresql", fromWindows)
	if err != nil {
		t.Fatal(err)
	}
	if len(got) != 2 || got[0].Template != "builtin:postgresql" || got[0].Parameters["backupSchedule"] != "@yearly" ||
		got[1].Template != "example.test/own:1" || got[1].Parameters["backupSchedule"] != "@daily" {
		t.Errorf("got %+v", got)
	}

	for _, c := range []struct{ names, text, want string }{
		{"postgres", "", `no product "postgres"`},
		{"", "mongo: {}", `no product "mongo"`},
		{"", "redis: {image: own}", "must map products"},
	} {
		if _, err := selectWith(c.names, c.text); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
	if _, err := selectProducts("", "replicated.yaml"); err != nil {
		t.Error(err)
	}
}

func TestTheTableShowsHowFarEachProductCame(t *testing.T) {
	var out strings.Builder
	broken := &trial{
		server: server{name: "redis"}, results: []result{passed, passed, passed, notOffered, failed},
		digests: map[string][]string{"redis:7@sha256:0": {"sha256:1"}, "rclone:1": {"sha256:2"}},
	}
	interrupted := &trial{server: server{name: "neo4j"}, results: []result{passed}, digests: map[string][]string{"neo4j:5": {"sha256:3"}}}
	if err := printTable(&out, []*trial{broken, interrupted}); err != nil {
		t.Fatal(err)
	}

	const want = `PRODUCT  START  WRITE  BACKUP  VERIFY  RESTORE  ROTATE  RESTART  REPLICA  IMAGE
redis    ok     ok     ok      n/a     FAILED   -       -        -        rclone:1@sha256:2
                                                                          redis:7@sha256:1
neo4j    ok     -      -       -       -        -       -        -        neo4j:5@sha256:3
`
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
	if broken.passed() || interrupted.passed() {
		t.Error("a product has passed without all steps")
	}
}
