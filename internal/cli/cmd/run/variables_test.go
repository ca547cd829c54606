package run

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/cli/ui"
)

func TestOnlyConnectionVariablesAndTheirUsersAreRead(t *testing.T) {
	secret := func(name, key string) corev1.EnvVar {
		return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{Key: key}}}
	}
	v, err := readVariables([]corev1.EnvVar{
		{Name: "EARLY", Value: "$(CONNECTION_DB_HOST)"}, secret("CONNECTION_DB_HOST", "$(NAME)"), secret("API_KEY", "unrelated"),
		{Name: "NAME", Value: "orders"}, {Name: "URL", Value: "db://$(CONNECTION_DB_HOST)/$(NAME)/$$(NAME)/$(LATE)"},
		{Name: "HOST", Value: "$(CONNECTION_DB_HOST)"}, {Name: "SAME", Value: "$(HOST)"}, {Name: "LATE", Value: "$$(CONNECTION_DB_HOST)"},
	}, nil, func(source *corev1.EnvVarSource) (string, bool, error) {
		if source.SecretKeyRef.Key == "unrelated" {
			t.Error("a secret that no connection needs was read")
		}
		return source.SecretKeyRef.Key, true, nil
	})
	want := variables{
		values:  map[string]string{"CONNECTION_DB_HOST": "$(NAME)", "URL": "db://$(NAME)/orders/$(NAME)/$(LATE)"},
		aliases: map[string]string{"HOST": "CONNECTION_DB_HOST", "SAME": "CONNECTION_DB_HOST"},
	}
	if diff := cmp.Diff(want, v, cmp.AllowUnexported(v)); diff != "" || err != nil {
		t.Errorf("got %v and (-want +got):\n%s", err, diff)
	}
}

func TestProgramGetsWhatThePodHasFromTheSecretsOfItsRecipes(t *testing.T) {
	objects := map[string]map[string]string{
		"secrets/db":          {"url": "pg://db/$(X)", "host": "db", "PATH": "/evil", "token": "foreign"},
		"secrets/other":       {"key": "private", "url": "elsewhere"},
		"configmaps/settings": {"host": "elsewhere"},
	}
	r := references{read: func(resource, name string) (map[string]string, error) {
		if name == "forbidden" {
			return nil, errors.New("you may not read it")
		}
		return objects[resource+"/"+name], nil
	}}
	secrets := recipeSecrets{"db": {"url", "host", "PATH"}, "new": nil, "forbidden": {"url"}}
	key := func(name, secret, key string) string {
		return fmt.Sprintf("{name: %s, valueFrom: {secretKeyRef: {name: %s, key: %s}}}", name, secret, key)
	}

	for name, c := range map[string]struct{ env, envFrom, want, warns string }{
		"a key":                {env: key("URL", "db", "url"), want: "URL=pg://db/$(X)"},
		"a variable from keys": {env: key("H", "db", "host") + ", {name: A, value: 'x://$(H)'}", want: "A=x://db H=db"},
		"all keys": {
			envFrom: "{prefix: DB_, secretRef: {name: db}}", want: "DB_PATH=/evil DB_host=db DB_url=pg://db/$(X)", warns: "DB_token",
		},
		"PATH among all keys": {envFrom: "{secretRef: {name: db}}", want: "host=db url=pg://db/$(X)", warns: "pod's PATH"},
		"a key as LD_PRELOAD": {env: key("LD_PRELOAD", "db", "host") + ", {name: A, value: $(LD_PRELOAD)}", want: "A=db", warns: "LD_PRELOAD"},
		"options from a connection": {
			env: key("CONNECTION_H", "db", "host") + ", {name: NODE_OPTIONS, value: '-r $(CONNECTION_H)'}", want: "CONNECTION_H=db",
			warns: "NODE_OPTIONS",
		},
		"a key of somebody else": {env: key("TOKEN", "db", "token"), warns: "TOKEN"},
		"another Secret":         {env: key("KEY", "other", "key"), envFrom: "{secretRef: {name: other}}"},
		"a key joined with another Secret": {
			env:  key("H", "db", "host") + ", " + key("K", "other", "key") + ", {name: J, value: $(K)}, {name: A, value: '$(H)$(J)'}",
			want: "H=db", warns: "pod's A",
		},
		"later sources replace keys": {
			envFrom: "{secretRef: {name: db}}, {configMapRef: {name: settings}}, {secretRef: {name: other}}", warns: "token",
		},
		"a literal replaces one":       {env: "{name: url, value: mine}", envFrom: "{secretRef: {name: db}}", want: "host=db", warns: "token"},
		"a Secret that is not written": {env: key("URL", "new", "url"), warns: "URL"},
		"a Secret that cannot be read": {env: key("URL", "forbidden", "url"), warns: "you may not read it"},
		"all keys of a new Secret":     {envFrom: "{secretRef: {name: new}}", warns: "Secret new"},
	} {
		var container corev1.Container
		if err := yaml.Unmarshal(fmt.Appendf(nil, "{env: [%s], envFrom: [%s]}", c.env, c.envFrom), &container); err != nil {
			t.Fatal(err)
		}
		warnings := ""
		v, err := readContainer(r, &container, secrets, func(line string) { warnings += line })
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		var got []string
		for _, name := range slices.Sorted(maps.Keys(v.values)) {
			got = append(got, name+"="+v.values[name])
		}
		if strings.Join(got, " ") != c.want || !strings.Contains(warnings, c.warns) || (c.warns == "") != (warnings == "") {
			t.Errorf("%s: got %q and the warnings %q, want %q and %q", name, got, warnings, c.want, c.warns)
		}
	}
}

func TestShellKeepsItsVariableUnlessTheUserPrefersThePods(t *testing.T) {
	shell := func(name string) (string, bool) {
		value, ok := map[string]string{"URL": "shell-secret", "SAME": "same", "CONNECTION_URL": "old"}[name]
		return value, ok
	}
	for answer, keepsPods := range map[string]bool{"": false, "n\n": false, "\n": false, "y\n": true} {
		var stderr strings.Builder
		term := &ui.Terminal{IOStreams: ui.IOStreams{In: strings.NewReader(answer), Err: &stderr, Interactive: answer != ""}}
		values := map[string]string{"URL": "pod-secret", "SAME": "same", "NEW": "new", "CONNECTION_URL": "pod"}
		if err := yieldToShell(term, shell, values, []string{"NEW", "SAME", "URL"}); err != nil {
			t.Fatal(err)
		}

		_, hasURL := values["URL"]
		delete(values, "URL")
		said := stderr.String()
		if hasURL != keepsPods || len(values) != 3 || strings.Contains(said, "Warning: the program keeps your shell's URL,") == keepsPods {
			t.Errorf("after %q: got the pod's URL: %t, the others %v and %q", answer, hasURL, values, said)
		}
		if strings.Contains(said, "[y/N]") != term.Interactive || strings.Contains(said, "secret") {
			t.Errorf("after %q: got %q, want a question only on a terminal, and no value", answer, said)
		}
	}
}
