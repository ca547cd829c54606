package deploymenttemplate

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/engine/bicep/isolated"
	"github.com/radial-project/radial/internal/testenv/sharetest"
)

type files = map[string]string

func fsOf(all files) fstest.MapFS {
	fsys := fstest.MapFS{}
	for name, content := range all {
		fsys[name] = &fstest.MapFile{Data: []byte(content)}
	}
	return fsys
}

func init() { isolated.Serve(biceptypes.WithSchemas) }

func TestBuildsGatherParametersOrSayWhatIsWrong(t *testing.T) {
	t.Setenv("CONTROLLER_TOKEN", "hunter2-of-the-controller")
	source := fsOf(files{
		"main.bicep": "param n int = 0\nparam on bool = false\nparam list array = []\nparam text string = ''\n" +
			"@secure()\nparam password string = ''\n@secure()\nparam login object = {}",
		"prod.bicepparam": "using 'main.bicep'\nparam n = 3\nparam on = true\nparam list = [1, 'a']\nparam text = 'file'",
		"prod.json":       `{"parameters": {"n": {"value": 4}}}`,
		"typo.json":       `{"parameters": {"m": {"value": 4}}}`,
		"env.bicepparam":  "using 'main.bicep'\nparam text = readEnvironmentVariable('CONTROLLER_TOKEN')",
		"app/main.bicep":  "module m '../broken.bicep' = {name: 'm'}",
		"broken.bicep":    "param a int\n\noutput o int = b",
		"escape.bicep":    "output o string = loadTextContent('../secret.txt')",
		"empty.bicep":     "// Nothing is left.\n",
		"long.bicep":      "output o array = [" + strings.Repeat("1,", 1_500_000) + "1]",
		"half.bicep":      "param n int = 0 //" + strings.Repeat("x", maxSourceBytes/2),
		"half.bicepparam": "using none //" + strings.Repeat("x", maxSourceBytes/2),
		"large.bicep":     "//" + strings.Repeat("x", maxSourceBytes),
	})
	secret := func(keys map[string]string) []secretValues {
		data := map[string][]byte{"password": []byte("hunter2"), "other": []byte("{hunter2"), "json": []byte(`{"user": "hunter2"}`)}
		return []secretValues{{ValuesSource: radapp.ValuesSource{SecretName: "db", Keys: keys}, data: data}}
	}
	type spec = radapp.DeploymentTemplateSpec
	for name, c := range map[string]struct {
		spec    spec
		secrets []secretValues
		want    string
	}{
		"parameters keep their types": {spec{Path: "prod.bicepparam"}, nil, `{"list":[1,"a"],"n":3,"on":true,"text":"file"} {}`},
		"the spec and the last file win": {spec{Path: "prod.bicepparam", ParametersPath: "prod.json", Parameters: files{"ON": "false"}}, nil,
			`{"list":[1,"a"],"n":4,"on":false,"text":"file"} {}`},
		"a Secret wins":          {spec{Parameters: files{"password": "a"}}, secret(nil), `{} {"password":"hunter2"}`},
		"a Secret has an object": {spec{}, secret(files{"login": "json"}), `{} {"login":{"user":"hunter2"}}`},
		"a Secret is no object":  {spec{}, secret(files{"login": "other"}), `ParametersUnavailable: the key "other" of Secret db is not a valid`},
		"a key is missing":       {spec{}, secret(files{"password": "none"}), `ParametersUnavailable: Secret db has no key "none"`},
		"it would be shown":      {spec{}, secret(files{"text": "password"}), "InvalidSpec: parameter text gets its value from Secret db"},
		"a wrong type":           {spec{Parameters: files{"n": "x"}}, nil, "InvalidSpec: spec.parameters.n is not a valid int"},
		"an unknown parameter":   {spec{Parameters: files{"m": "1"}}, nil, `InvalidSpec: the template has no parameter "m"`},
		"a file's unknown one":   {spec{ParametersPath: "typo.json"}, nil, `BuildFailed: typo.json sets "m"`},
		"an error in a module":   {spec{Path: "app/main.bicep"}, nil, "broken.bicep:3:16: error BCP057"},
		"a variable":             {spec{Path: "env.bicepparam"}, nil, "BuildFailed: env.bicepparam:2:"},
		"a file above the root":  {spec{Path: "escape.bicep"}, nil, "leads outside the source"},
		"a path above the root":  {spec{Path: "../main.bicep"}, nil, "leads outside the source"},
		"an absolute path":       {spec{ParametersPath: "/prod.json"}, nil, "leads outside the source"},
		"a missing file":         {spec{Path: "mian.bicep"}, nil, `the file mian.bicep does not exist; did you mean "main.bicep"?`},
		"a missing JSON file":    {spec{Path: "a.json"}, nil, "BuildFailed: cannot read a.json in the source: file does not exist"},
		"an emptied file":        {spec{Path: "empty.bicep"}, nil, "BuildFailed: empty.bicep declares nothing"},
		"too much memory":        {spec{Path: "long.bicep"}, nil, "BuildFailed: the build needs more than 192 MiB"},
		"too much together":      {spec{Path: "half.bicep", ParametersPath: "half.bicepparam"}, nil, "more than 4 MiB of Bicep"},
		"too much Bicep":         {spec{Path: "large.bicep"}, nil, "more than 4 MiB of Bicep"},
	} {
		b := &build{request: &request{}, spec: c.spec, path: pathOf(&radapp.DeploymentTemplate{Spec: c.spec}), secrets: c.secrets, files: source}
		err := newCompiler(nil, nil).run(t.Context(), b)
		public, _ := json.Marshal(b.Parameters)
		private, _ := json.Marshal(b.secret)
		got := fmt.Sprintf("%s %s", public, private)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) || err != nil && strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %s, want %s and no secret in an error", name, got, c.want)
		}
	}
}

func TestTheHashOfARequestDoesNotDependOnSecretValues(t *testing.T) {
	if a, b := (&request{secret: map[string]any{"p": "a"}}), (&request{secret: map[string]any{"p": "b"}}); a.hash() != b.hash() {
		t.Error("the hashes differ, so readers of the status could guess the value")
	}
}

func TestGreedyNamespaceLeavesBuilds(t *testing.T) {
	c := newCompiler(nil, nil)
	sharetest.Greedy(t, c.slots, func(ctx context.Context) { _ = c.run(ctx, &build{request: &request{}}) })
}
