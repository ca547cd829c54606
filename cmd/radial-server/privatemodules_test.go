//go:build integration && slow

package main

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// commitModule commits a module to the git repository in the folder name.
func (u registryUser) commitModule(name, source string) {
	u.writeFile(name+"/main.tf", source)
	for _, args := range []string{"init", "add .", "-c user.name=test -c user.email=test@example.com commit -m change"} {
		git := exec.CommandContext(u.t.Context(), "git", strings.Fields(args)...)
		git.Dir, git.Env = path.Join(u.dir, name), []string{"GIT_CONFIG_NOSYSTEM=1", "PATH=" + os.Getenv("PATH")}
		if out, err := git.CombinedOutput(); err != nil {
			u.t.Fatalf("git %s: %v: %s", args, err, out)
		}
	}
}

// serveGit serves the user's repositories to clients that log in, and returns the server's URL.
func (u registryUser) serveGit() string {
	git, err := exec.LookPath("git")
	if err != nil {
		u.t.Fatal(err)
	}
	backend := &cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + u.dir, "GIT_HTTP_EXPORT_ALL=1"}}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name, password, _ := r.BasicAuth(); name == ocitest.Username && password == ocitest.Password {
			backend.ServeHTTP(w, r)
			return
		}
		w.Header().Set("WWW-Authenticate", `Basic realm="git"`)
		w.WriteHeader(http.StatusUnauthorized)
	}))
	u.t.Cleanup(s.Close)
	return s.URL
}

// moduleRegistry is a Terraform registry that requires a token, and has one module that is stored at location.
func moduleRegistry(location string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.URL.Path == "/.well-known/terraform.json":
			fmt.Fprint(w, `{"modules.v1":"/modules/"}`)
		case r.Header.Get("Authorization") != "Bearer "+ocitest.Password:
			w.WriteHeader(http.StatusUnauthorized)
		case path.Base(r.URL.Path) == "versions":
			fmt.Fprint(w, `{"modules":[{"versions":[{"version":"1.0.0"}]}]}`)
		default:
			w.Header().Set("X-Terraform-Get", location)
			w.WriteHeader(http.StatusNoContent)
		}
	}
}

func TestPrivateModulesRunOnlyWithTheEnvironmentsLogins(t *testing.T) {
	t.Parallel()
	u := newRegistryUser(user{launch(t, t.TempDir(), tofutest.ServerFlags(t)...), http.DefaultClient})
	git := u.serveGit()
	u.commitModule("m", `output "text" { value = "private" }`)
	plain, secure := httptest.NewServer(moduleRegistry("git::"+git+"/m")), httptest.NewTLSServer(moduleRegistry("git::"+git+"/m"))
	defer plain.Close()
	defer secure.Close()
	host, secureHost := plain.Listener.Addr().String(), secure.Listener.Addr().String()
	u.radial("module's folder", "recipe publish --plain-http -f m/main.tf --target "+u.registry+"/m:1")
	u.radial("Published", "recipe publish --plain-http -f m --target "+u.registry+"/m:1")

	const register = "recipe register --pin --plain-http --template-kind terraform --resource-type " + extenders + " --template-path "
	sources := []struct{ name, path, login string }{
		{"oci", "oci://" + u.registry + "/m?tag=1", "--registry-secret " + u.registry},
		{"git", "git::" + git + "/m", "--git-secret " + git},
		{"registry", host + "/team/m/any --template-version 1.0.0", "--terraform-registry-secret " + host},
	}
	for _, s := range sources {
		u.radial("credentials", register+s.path+" "+s.name)
		u.radial("updated", "env update default "+s.login+"="+loginStore)
		u.radial("@sha256:", register+s.path+" "+s.name)
		u.provision(s.name, `"text":"private"`)
	}

	// OpenTofu itself fetches the modules that a module calls. It finds the registry's certificate in the package.
	u.writeFile("outer/ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	u.commitModule("outer", `module "m" { source = "`+secureHost+`/team/m/any" }
		output "text" { value = "outer ${module.m.text}" }`)
	u.expect(200, "", "PUT", group+environments+"outer"+ucp,
		`{"properties":{"compute":{"kind":"kubernetes","namespace":"default"},"recipeConfig":{"env":{"SSL_CERT_FILE":"module/ca.pem"}}}}`)
	u.radial("updated", "env update outer --git-secret "+git+"="+loginStore+" --terraform-registry-secret "+secureHost+"="+loginStore)
	u.radial("registered", register+"git::"+git+"/outer default -e outer")
	u.expect(201, "", "PUT", extender("outer"), `{"properties":{"environment":"`+group+environments+`outer"}}`)
	u.expect(200, "outer private", "GET", extender("outer"), "")

	// Without the login, the cached module is refused, but its resource can still be deleted.
	for _, s := range sources {
		u.radial("updated", "env update default "+s.login+"=")
		u.radial("credentials", "recipe show --digest "+s.name)
		u.expect(202, "", "DELETE", extender(s.name), "")
	}
	if u.kill(); strings.Contains(u.log.String(), ocitest.Password) {
		t.Error("the server's log contains the password")
	}
}

func TestChangedTerraformSettingsRunTheRecipeAgain(t *testing.T) {
	t.Parallel()
	u := user{launch(t, t.TempDir(), tofutest.ServerFlags(t)...), http.DefaultClient}
	module := tofutest.Module(t, `data "external" "env" { program = ["sh", "-c", "printf '{\"region\":\"%s\"}' $REGION"] }
		output "region" { value = data.external.env.result.region }`)
	const types = group + "/providers/Radius.Core/"
	u.expect(200, "", "PUT", group+ucp, `{}`)
	u.expect(200, "", "PUT", types+"terraformSettings/s"+previewVersion, `{"properties":{"env":{"REGION":"east"}}}`)
	u.expect(200, "", "PUT", types+"recipePacks/p"+previewVersion,
		fmt.Sprintf(`{"properties":{"recipes":{%q:{"kind":"terraform","source":%q}}}}`, extenders, module))
	u.expect(200, "", "PUT", types+"environments/e"+previewVersion, `{"properties":{"recipePacks":["p"],
		"providers":{"kubernetes":{"namespace":"default"}},"terraformSettings":"`+types+`terraformSettings/s"}}`)
	u.expect(201, "", "PUT", extender("x"), `{"properties":{"environment":"`+types+`environments/e"}}`)
	u.expect(200, `"region":"east"`, "GET", extender("x"), "")
	u.expect(200, "", "PUT", types+"terraformSettings/s"+previewVersion, `{"properties":{"env":{"REGION":"west"}}}`)
	wait.Until(t, "the new region", func() bool { return strings.Contains(u.must(200, "GET", extender("x"), "").raw, `"region":"west"`) })
}
