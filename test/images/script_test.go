//go:build integration && slow

package images

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// succeed ends a script with a result that differs in every run.
const succeed = `
printf '{"imageReference":"r.test/app:%s"}' "${HOME##*-}" >"$RADIUS_EXEC_OUTPUT"`

var withLogin = object{"registry": "r.test/team", "registrySecretName": "login"}

// scriptRecipe returns the registration of a template with a script and an imageBuild output in JSON.
func scriptRecipe(t *testing.T, script, fields string, parameters object) object {
	template, err := json.Marshal(object{
		"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#", "contentVersion": "1.0.0.0",
		"parameters": object{
			"script": object{"type": "string", "defaultValue": succeed}, "registry": object{"type": "string", "defaultValue": ""},
		},
		"variables": object{"$fxv#0": script, "radiusContainerImagesBuildScript": "[variables('$fxv#0')]"},
		"resources": []any{},
		"outputs":   object{"imageBuild": object{"type": "object", "value": json.RawMessage(cmp.Or(fields, "{}"))}},
	})
	must(t, err)
	path := writeFile(t, t.TempDir(), "template.json", string(template))
	return object{"templateKind": "bicep", "templatePath": "file://" + path, "parameters": parameters}
}

// overriding returns the properties of a resource whose developer asks for another registry.
func overriding() object {
	return object{
		"build":  object{"source": "app"},
		"recipe": object{"parameters": object{"Registry": "127.0.0.1:1", "registrySecretName": "other"}},
	}
}

func TestScriptGetsFlagsAndCredentialsAndNothingOfTheServer(t *testing.T) {
	t.Parallel()
	cluster := clustertest.Start(t)
	s := startServer(t, cluster, []string{"CLOUD_KEY=secret"})
	script := fmt.Sprintf(`printf '<%%s>' "$@"; echo; cat "$DOCKER_CONFIG/config.json"; echo
		echo variables $(env | cut -d= -f1 | grep -Evx 'PWD|SHLVL|_' | sort).
		for file in %[1]s/radial.db %[1]s/radial.db.key %s /proc/%d/environ; do cat $file >/dev/null && exit 1; done`,
		s.dir, cluster.Kubeconfig, s.pid)
	fields := `{"text": "a $(b)", "empty": "", "on": true, "off": false, "list": ["x", "y"], "map": {"b": "2", "a": "1"}, "REGISTRY": "x"}`
	i := s.register(t, imageType, "", scriptRecipe(t, script+succeed, fields, withLogin))
	first, err := i.put(overriding())
	must(t, err)
	for _, want := range []string{
		"<--empty><><--list><x><--list><y><--map><a><1><--map><b><2><--on><--registry><r.test/team><--text><a $(b)>",
		`{"auths":{"r.test":{"auth":"[secret]"}}}`,
		"variables BUILDKIT_HOST BUILDKIT_NO_CLIENT_TOKEN DOCKER_CONFIG HOME PATH RADIUS_EXEC_OUTPUT TMPDIR.",
		"imageBuild.REGISTRY is ignored",
	} {
		if log := i.log(); !strings.Contains(log, want) {
			t.Errorf("the log lacks %s:\n%s", want, log)
		}
	}
	if second, err := i.put(overriding()); err != nil || second == first {
		t.Errorf("an unchanged resource was not built again: %q, then %q, %v", first, second, err)
	}
}

func TestFailedBuildsSayWhatToDo(t *testing.T) {
	t.Parallel()
	s := startServer(t, clustertest.Start(t), nil)
	for name, c := range map[string]struct {
		script, fields, want string
		parameters           object
	}{
		"script from a parameter": {script: "[parameters('script')]", want: "constant string"},
		"failure":                 {script: "seq 9000 >&2; echo " + password + " refused >&2; exit 3", want: "[secret] refused"},
		"a gigabyte of output":    {script: "head -c 1000000000 /dev/zero" + succeed, want: "too much output"},
		"no result":               {script: "true", want: "wrote no result"},
		"link as the result":      {script: "ln -s /etc/passwd $RADIUS_EXEC_OUTPUT", want: "invalid result"},
		"pipe as the result":      {script: "mkfifo $RADIUS_EXEC_OUTPUT", want: "invalid result"},
		"unknown key":             {script: `echo '{"imageReference":"a","b":"c"}' >$RADIUS_EXEC_OUTPUT`, want: "invalid result"},
		"empty reference":         {script: `echo '{"imageReference":""}' >$RADIUS_EXEC_OUTPUT`, want: "invalid result"},
		"number":                  {fields: `{"a": [1]}`, want: `invalid field "a"`},
		"null":                    {fields: `{"a": null}`, want: `invalid field "a"`},
		"value in a name":         {fields: `{"registry=x": true}`, want: "cannot be a flag"},
		"long arguments":          {fields: `{"a": "` + strings.Repeat("x", 70_000) + `"}`, want: "the limit is 65536"},
		"no registered registry":  {parameters: object{}, want: "register the recipe with"},
		"missing Secret":          {parameters: object{"registry": "r.test", "registrySecretName": "gone"}, want: "missing or incomplete"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.parameters == nil {
				c.parameters = withLogin
			}
			_, err := s.register(t, imageType, "", scriptRecipe(t, cmp.Or(c.script, succeed), c.fields, c.parameters)).put(overriding())
			wantError(t, err, c.want)
		})
	}
	t.Run("other types run no script", func(t *testing.T) {
		_, err := s.register(t, "Radius.Compute/persistentVolumes", "", scriptRecipe(t, "exit 1", "", object{})).put(object{"sizeInGib": 1})
		must(t, err)
	})
}

func TestHangingScriptEndsAtTheRecipeDeadline(t *testing.T) {
	t.Parallel()
	s := startServer(t, clustertest.Start(t), nil, "--recipe-deadline=500ms")
	_, err := s.register(t, imageType, "", scriptRecipe(t, "trap '' INT TERM; sleep 3600", "", withLogin)).put(overriding())
	wantError(t, err, "500ms")
}

func TestTargetKubeconfigAppliesUnlessTheEnvironmentNamesACluster(t *testing.T) {
	t.Parallel()
	cluster, target := clustertest.Start(t), filepath.Join(t.TempDir(), "target")
	s := startServer(t, cluster, []string{"RADIUS_TARGET_KUBECONFIG=" + target})
	build := func(cluster string) error {
		_, err := s.register(t, imageType, cluster, scriptRecipe(t, succeed, "", withLogin)).put(overriding())
		return err
	}
	wantError(t, build(""), target)
	must(t, build("local"))
	clustertest.WriteKubeconfig(t, target, cluster.Config)
	must(t, build(""))
}
