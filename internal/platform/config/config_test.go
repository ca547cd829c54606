package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"
)

type issuer struct {
	URL       string   `json:"url"`
	Audiences []string `json:"audiences"`
}

type values struct {
	Listen  string
	API     bool
	Max     int
	Lease   time.Duration
	Names   []string
	Issuers []issuer
	file    string
}

func settings() (*values, *Settings) {
	v := &values{}
	f := pflag.NewFlagSet("test", pflag.ContinueOnError)
	f.StringVar(&v.Listen, "listen", "127.0.0.1:8080", "")
	f.BoolVar(&v.API, "api", true, "")
	f.IntVar(&v.Max, "max-operation-concurrency", 32, "")
	f.DurationVar(&v.Lease, "lease", time.Second, "")
	f.StringSliceVar(&v.Names, "names", nil, "")
	f.Var(JSON[[]issuer]{&v.Issuers}, "oidc-issuers", "")
	f.StringVar(&v.file, "config", "", "")
	s := New(f, "TEST_").NotInFile("config").WithKeys(map[string]string{
		"max-operation-concurrency": "workerServer.maxOperationConcurrency", "lease": "workerServer.lease",
	}).Ignore(func(name string) bool { return name == "TEST_OTHER" })
	return v, s
}

func load(t *testing.T, file string, environment, args []string) (values, error) {
	t.Helper()
	v, s := settings()
	if file != "" {
		path := filepath.Join(t.TempDir(), "config.yaml")
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, "--config", path)
	}
	if err := s.flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	err := s.Load(environment, "config")
	out := *v
	out.file = ""
	return out, err
}

func TestLoadPrefersFlagsThenEnvironmentThenFile(t *testing.T) {
	t.Parallel()
	const file = `
listen: 0.0.0.0:1
api: false
names: [a, b]
workerServer:
  maxOperationConcurrency: 7
  lease: 3s
oidcIssuers:
- url: https://issuer.example
  audiences: [radial]
`
	fromFile := values{
		Listen: "0.0.0.0:1", Max: 7, Lease: 3 * time.Second, Names: []string{"a", "b"},
		Issuers: []issuer{{"https://issuer.example", []string{"radial"}}},
	}
	for name, c := range map[string]struct {
		file              string
		environment, args []string
		want              func(*values)
	}{
		"the file sets everything": {file, nil, nil, func(*values) {}},
		"the environment wins over the file": {file, []string{"TEST_LISTEN=env:1", "TEST_MAX_OPERATION_CONCURRENCY=9"},
			nil, func(v *values) { v.Listen, v.Max = "env:1", 9 }},
		"the command line wins over both": {file, []string{"TEST_LISTEN=env:1"}, []string{"--listen", "arg:1"},
			func(v *values) { v.Listen = "arg:1" }},
		"ignored variables have no effect":   {file, []string{"TEST_OTHER=1", "PATH=/bin"}, nil, func(*values) {}},
		"a list variable is comma-separated": {file, []string{"TEST_NAMES=x,y"}, nil, func(v *values) { v.Names = []string{"x", "y"} }},
		"a trailing blank line is ignored":   {file + "\n", nil, nil, func(*values) {}},
	} {
		want := fromFile
		c.want(&want)
		got, err := load(t, c.file, c.environment, c.args)
		if err != nil {
			t.Errorf("%s: unexpected error: %v", name, err)
		}
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(values{}, issuer{})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestLoadRejectsUnknownAndInvalidSettings(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		file        string
		environment []string
		want        []string
	}{
		"unknown key": {"listne: x", nil, []string{`config.yaml:1: listne is an unknown setting: did you mean listen?`}},
		"unknown key in a section": {"workerServer:\n  maxOperationsConcurrency: 1", nil, []string{
			`config.yaml:2: workerServer.maxOperationsConcurrency is an unknown setting: did you mean workerServer.maxOperationConcurrency?`,
		}},
		"outside its section": {"maxOperationConcurrency: 1", nil, []string{`did you mean workerServer.maxOperationConcurrency?`}},
		"unknown section": {"nothingLikeIt:\n  a: 1", nil,
			[]string{`nothingLikeIt is an unknown setting: the known settings are api, listen, `}},
		"bad number": {"workerServer: {maxOperationConcurrency: many}", nil,
			[]string{`workerServer.maxOperationConcurrency: "many" is not a valid int`}},
		"bad duration":          {"workerServer: {lease: soon}", nil, []string{`workerServer.lease: "soon" is not a valid duration`}},
		"bad boolean":           {"api: maybe", nil, []string{`api: "maybe" is not a valid bool`}},
		"a list for one value":  {"listen: [a]", nil, []string{`listen must be a single value`}},
		"a value for a section": {"workerServer: 3", nil, []string{`workerServer must be a mapping of settings`}},
		"unknown nested field":  {"oidcIssuers: [{uri: x}]", nil, []string{`oidcIssuers:`, `"uri"`}},
		"twice":                 {"listen: a\nlisten: b", nil, []string{`listen`}},
		"two documents":         {"listen: a\n---\nlisten: b", nil, []string{`more than one document`}},
		"a key in two cases":    {"oidcIssuers: [{url: a, URL: b}]", nil, []string{`the key is repeated`}},
		"invalid YAML":          {"listen: [", nil, []string{`is not YAML`}},
		"the file names a file": {"config: other.yaml", nil, []string{`config is an unknown setting`}},
		"unknown variable": {"", []string{"TEST_LISTNE=x"},
			[]string{`environment variable TEST_LISTNE is an unknown setting: did you mean TEST_LISTEN?`}},
		"bad variable": {"", []string{"TEST_LEASE=soon"},
			[]string{`environment variable TEST_LEASE: "soon" is not a valid duration`}},
		"all problems at once": {"listne: x\napi: maybe", []string{"TEST_LISTNE=x"},
			[]string{`listne is an unknown setting`, `"maybe" is not a valid bool`, `TEST_LISTNE`}},
	} {
		_, err := load(t, c.file, c.environment, nil)
		if err == nil {
			t.Errorf("%s: Load succeeded, want an error", name)
			continue
		}
		for _, want := range c.want {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %q, want it to contain %q", name, err, want)
			}
		}
	}
}

func TestJSONFileIsReadAsJSON(t *testing.T) {
	t.Parallel()
	const written, text = `"\ud83d\ude00\/` + "\u0085\x7f\"", "\U0001F600/\u0085\x7f"
	got, err := load(t, `{"listen"
		: `+written+`, "api": false, /* comment */ "names": ["null", ""], "oidcIssuers": [{"url": `+written+`}],
		"workerServer": {"maxOperationConcurrency": 7, "lease": null}}`, nil, nil)
	want := values{Listen: text, Max: 7, Lease: time.Second, Names: []string{"null", ""}, Issuers: []issuer{{URL: text}}}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(values{})); err != nil || diff != "" {
		t.Errorf("got error %v, want none; values (-want +got):\n%s", err, diff)
	}
	for file, want := range map[string]string{`{"listen":"\ud83d"}`: "half of a surrogate pair", "{\n\n\"lisen\":1}": ":3: lisen"} {
		if _, err := load(t, file, nil, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", file, err, want)
		}
	}
}
