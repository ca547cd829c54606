//go:build integration

package cli_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// The environments east and west each have a namespace and a default group of their name. Both families of types have redisCaches.
const (
	cacheType = "Applications.Datastores/redisCaches"
	appType   = "Applications.Core/applications"
	stackType = "Microsoft.Resources/deploymentStacks"
	envType   = "Applications.Core/environments"

	namesTemplate = `extension radius
param environment string
param name string = 'shop'
param cache string = 'db'
resource app 'Applications.Core/applications@2023-10-01-preview' = { name: name, properties: { environment: environment } }
resource db 'Applications.Datastores/redisCaches@2023-10-01-preview' = {
  name: cache
  properties: { environment: environment, application: app.id, resourceProvisioning: 'manual', host: 'h', port: 1 }
}
`
)

var environmentNames = regexp.MustCompile(`east|west`)

func idIn(group, resourceType, name string) string {
	return core.GroupID(group).Resource(resourceType, name).String()
}

// spellings returns the ways to name a subject, beginning with its bare name and ending with its id in a group.
func spellings(subject cli.Subject, name, group string) []string {
	switch subject {
	case cli.AResource:
		return []string{
			name, "redisCaches/" + name, "rediscaches " + name, cacheType + "/" + name, cacheType + " " + name,
			"resource/" + cacheType + "/" + name, idIn(group, cacheType, name),
		}
	case cli.AnApplication:
		return []string{name, "app/" + name, appType + "/" + name, idIn(group, appType, name)}
	case cli.AStack:
		return []string{name, "stack/" + name, idIn(group, stackType, name)}
	}
	return []string{name, "env/" + name, envType + "/" + name, idIn("default", envType, name)}
}

// walker runs a command in this process. Its proxy stops the first request that could change something in an environment, so that
// all commands can share one server.
type walker struct {
	t        *testing.T
	use      cli.Use
	dir, url string
	// extra are the arguments that every run gets.
	extra []string

	mu sync.Mutex
	// stopped is the request that was stopped, and last is the latest one that names an environment.
	stopped, last string
}

func newWalker(t *testing.T, s *session, use cli.Use) *walker {
	w := &walker{t: t, use: use, dir: t.TempDir()}
	w.use.Line = strings.ReplaceAll(use.Line, "FILE", filepath.Join(s.dir, "app.json"))
	server, err := url.Parse(s.url)
	if err != nil {
		t.Fatal(err)
	}
	forward := httputil.NewSingleHostReverseProxy(server)
	proxy := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.URL.Path == arm.DeletedPath { // Only a cluster has volumes.
			_ = json.NewEncoder(out).Encode(deletedResources())
		} else if r.URL.Path == arm.AbandonedPath {
			_ = json.NewEncoder(out).Encode(abandonedData())
		} else if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/credentials/") { // Only its grant has an environment.
			fmt.Fprint(out, "{}")
		} else if w.stops(r) {
			http.Error(out, `{"error":{"code":"BadRequest","message":"stopped"}}`, http.StatusBadRequest)
		} else {
			forward.ServeHTTP(out, r)
		}
	}))
	t.Cleanup(proxy.Close)
	w.url = proxy.URL
	if c := use.Command(); c.Flag("kubeconfig") != nil && c.Flag("local") == nil {
		w.extra = []string{"--kubeconfig", filepath.Join(s.dir, "kubeconfig")}
	}
	for _, current := range []string{"east", "west"} {
		if code, _, stderr := w.radial(current, "env", "switch", current); code != 0 {
			t.Fatal(stderr)
		}
	}
	return w
}

func deletedResources() (list arm.DeletedList) {
	for entry, name := range map[string]string{"east-1": "db", "west-1": "db", "west-2": "solodb"} {
		environment, _, _ := strings.Cut(entry, "-")
		list.Value = append(list.Value, arm.DeletedResource{
			Name: entry, ResourceID: idIn(environment, cacheType, name), Environment: idIn("default", envType, environment),
			Owner: &arm.Owner{Kind: "Recipe", Namespace: environment, Name: name},
		})
	}
	return list
}

func abandonedData() (list arm.AbandonmentList) {
	for _, e := range deletedResources().Value {
		list.Value = append(list.Value, arm.Abandonment{Name: e.Name, ResourceID: e.ResourceID, Environment: e.Environment})
	}
	return list
}

// stops records a request, and reports whether the server must not get it.
func (w *walker) stops(r *http.Request) bool {
	body, _ := io.ReadAll(r.Body) // The server reports an incomplete one.
	r.Body = io.NopCloser(bytes.NewReader(body))
	text := r.URL.String() + " " + string(body)
	if !environmentNames.MatchString(text) {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last = text; r.Method != http.MethodGet {
		w.stopped = cmp.Or(w.stopped, text)
	}
	return r.Method != http.MethodGet
}

// radial runs a command line with a current environment, or with none.
func (w *walker) radial(current string, args ...string) (code int, stdout, stderr string) {
	env := map[string]string{"RADIAL_SERVER": w.url, "RADIAL_CONTEXTS": filepath.Join(w.dir, current+"contexts"), "RADIAL_DIR": w.dir}
	out, errs := newTranscript(w.t), newTranscript(w.t)
	ctx, cancel := context.WithTimeout(w.t.Context(), wait.Timeout)
	defer cancel()
	code = cli.Run(ctx, append([]string{"radial"}, args...), func(name string) string { return env[name] },
		cli.IOStreams{In: strings.NewReader(""), Out: out, Err: errs})
	return code, out.String(), errs.String()
}

// want runs the use, and checks in which environments it acts. None means that it must stop with a usage error, find nothing or
// list nothing.
func (w *walker) want(environments, current, name, flags string) {
	w.t.Helper()
	w.mu.Lock()
	w.stopped, w.last = "", ""
	w.mu.Unlock()
	before, program, _ := strings.Cut(strings.ReplaceAll(w.use.Line, "NAME", name), " -- ")
	args := slices.Concat(strings.Fields(before+" "+flags), w.extra)
	if program != "" {
		args = append(args, "--", program)
	}
	code, stdout, stderr := w.radial(current, args...)
	_, failure, _ := strings.Cut(stderr, "Error: ")
	w.mu.Lock()
	defer w.mu.Unlock()
	evidence := []string{w.stopped, stdout, failure, w.last}
	refused := code == exit.Usage || code == exit.NotFound && !strings.Contains(w.last, arm.ObjectsPath)
	if refused || strings.Contains(stdout, "nothing to delete") || code == exit.OK && len(stdout) <= len("[]\n") {
		evidence = evidence[:1]
	}
	var got []string
	if i := slices.IndexFunc(evidence, environmentNames.MatchString); i >= 0 {
		got = slices.Compact(slices.Sorted(slices.Values(environmentNames.FindAllString(evidence[i], -1))))
	}
	if strings.Join(got, " ") != environments {
		w.t.Errorf("radial %s (current environment %q) acted in %q, want %q; exit code %d\n%.300s\n%.600s",
			strings.Join(args, " "), current, got, environments, code, stdout, stderr)
	}
}

// selects reports whether the use has a flag, or for "c" follows the current environment.
func (w *walker) selects(letter string) bool {
	long := map[string]string{"e": "environment", "a": "application", "g": "group", "n": "namespace"}[letter]
	return (w.use.Only == "" || strings.Contains(w.use.Only, letter)) && (letter == "c" || w.use.Command().Flag(long) != nil)
}

// decisive returns the flags of the use that select an environment by themselves.
func (w *walker) decisive(environment string) (all []string) {
	for _, flag := range []string{
		"-e " + environment, "-e " + idIn("default", envType, environment), "-g " + environment, "-a " + idIn(environment, appType, "shop"),
	} {
		if w.selects(flag[1:2]) {
			all = append(all, flag)
		}
	}
	return all
}

func (w *walker) walkWithoutName() {
	for _, flag := range w.decisive("east") {
		w.want("east", "west", "", flag)
	}
	if w.selects("a") {
		w.want("west", "west", "", "-a shop")
	}
	if w.use.Subject == cli.AList && w.selects("n") {
		w.want("east", "west", "", "-n east")
	}
	if w.use.Subject == cli.NoName && w.selects("c") {
		w.want("east", "east", "", "")
		w.want("west", "west", "", "")
	}
}

func (w *walker) walkName() {
	name, solo := "shop", "solo"
	if w.use.Subject == cli.AResource {
		name, solo = "db", "solodb"
	}
	all := spellings(w.use.Subject, name, "east")
	names, id := all[:len(all)-1], all[len(all)-1]
	if solo = spellings(w.use.Subject, solo, "west")[1]; w.use.NeedsType {
		names = names[1:]
	}
	for _, spelling := range names {
		w.want("west", "west", spelling, "")
		w.want("east", "west", spelling, "-e east")
	}
	w.want("east", "east", names[0], "")
	w.want("east", "west", id, "")
	for _, flag := range w.decisive("east") {
		w.want("east", "west", names[0], flag)
		w.want("east", "west", id, flag)
	}
	if w.selects("n") {
		// Stacks of several groups may deploy to one namespace, so it only narrows a command that changes a stack.
		current := ""
		if w.use.Subject == cli.AStack && !w.use.ReadOnly {
			current = "east"
		}
		w.want("east", current, names[0], "-n east")
		w.want("", "", id, "-n west")
	}
	if w.selects("a") {
		w.want("west", "west", names[0], "-a shop")
	}
	if w.use.Command().Flag("file") != nil { // It creates what it does not find.
		return
	}
	w.want("", "", names[0], "")
	for _, flag := range w.decisive("west") {
		w.want("", "east", id, flag)
	}
	if w.use.Subject == cli.AnApplication && w.use.Command().Name() == "wait" { // It would wait for solo to appear.
		return
	}
	if w.use.ReadOnly {
		w.want("west", "east", solo, "")
	} else {
		w.want("", "east", solo, "")
	}
	w.want("", "west", solo, "-e east")
}

func TestEveryCommandActsWhereItIsMeantTo(t *testing.T) {
	s := newSession(t)
	s.write("app.bicep", namesTemplate)
	s.write("app.json", s.run("bicep build app.bicep --stdout"))
	s.write("empty.json", `{"resources": []}`)
	clustertest.WriteKubeconfig(t, filepath.Join(s.dir, "kubeconfig"), &rest.Config{Host: clustertest.RejectingURL(t)})
	for _, name := range []string{"east", "west"} {
		for _, line := range []string{
			"group create %s", "env create %s --default-group %[1]s", "stack apply shop -f app.json -e %s",
			"stack what-if shop -f app.json -e %s -p cache=other --save-plan",
			"recipe register default --resource-type extenders -e %s --template-path file://" + s.dir + "/empty.json",
		} {
			s.run(fmt.Sprintf(line, name))
		}
	}
	s.run("stack apply solo -f app.json -e west -p name=solo -p cache=solodb")
	for _, use := range cli.Uses {
		t.Run(use.Command().CommandPath()+" with "+string(use.Subject), func(t *testing.T) {
			t.Parallel()
			switch w := newWalker(t, s, use); use.Subject {
			case cli.NoName, cli.AList:
				w.walkWithoutName()
			case cli.AnEnvironment:
				for _, spelling := range spellings(use.Subject, "east", "") {
					w.want("east", "west", spelling, "")
				}
				w.want("", "west", "east", "-g west")
			default:
				w.walkName()
			}
		})
	}
}
