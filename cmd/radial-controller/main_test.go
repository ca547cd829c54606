package main

import (
	"os"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/engine/bicep/isolated"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// runMain is the environment variable that makes the test binary run main, so that tests can observe the
// output, signal handling and exit code of a real process.
const runMain = "RADIAL_TEST_RUN_MAIN"

func TestMain(m *testing.M) {
	isolated.Serve(biceptypes.WithSchemas) // The process of a compilation has no environment.
	if os.Getenv(runMain) != "" {
		main()
		return
	}
	clustertest.Main(m)
}

func TestParseValidatesFlagsAndEnvironment(t *testing.T) {
	env := func(vars map[string]string) func(string) (string, bool) {
		return func(k string) (string, bool) { v, ok := vars[k]; return v, ok }
	}
	c, err := parse([]string{"--server", "http://127.0.0.1:1"},
		env(map[string]string{"RADIAL_SERVER": "http://other", "RADIAL_CLUSTER": "east", "RADIAL_LEADER_ELECT": "true"}))
	if err != nil || c.server != "http://127.0.0.1:1" || c.cluster != "east" || !c.LeaderElect {
		t.Errorf("parse = %+v, %v; want the server from the flag and the rest from the environment", c, err)
	}
	for name, tc := range map[string]struct {
		args    []string
		vars    map[string]string
		wantErr string
	}{
		"NoServer":   {nil, nil, "--server is required"},
		"BadServer":  {[]string{"--server", "radial.example.com"}, nil, "http or https"},
		"PlainToken": {[]string{"--server", "http://x", "--server-token-file", "token"}, nil, "plain HTTP"},
		"Cluster":    {[]string{"--server", "http://x", "--cluster", "East_1"}, nil, "invalid --cluster"},
		"Level":      {[]string{"--server", "http://x", "--log-level", "loud"}, nil, "debug, info, warn, error"},
		"Format":     {[]string{"--server", "http://x"}, map[string]string{"RADIAL_LOG_FORMAT": "xml"}, "neither json nor text"},
		"Variable":   {[]string{"--server", "http://x"}, map[string]string{"RADIAL_LEADER_ELECT": "perhaps"}, "RADIAL_LEADER_ELECT"},
		"Argument":   {[]string{"http://x"}, nil, "only flags are accepted"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := parse(tc.args, env(tc.vars)); err == nil || !strings.Contains(err.Error(), tc.wantErr) {
				t.Errorf("parse(%v) = %v, want an error containing %q", tc.args, err, tc.wantErr)
			}
		})
	}
}
