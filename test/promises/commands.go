package promises

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/test/promises/oracle"
)

const (
	systemPath     = "/planes/radius/local/providers/System.Resources"
	operationsPath = systemPath + "/locations/global/operationStatuses"
)

// These are exit codes of the command line.
const (
	exitUnreachable = 3
	exitNotFound    = 4
	exitChanges     = 5
)

var (
	// planName finds the plan in a message that says that a change waits for approval.
	planName  = regexp.MustCompile(`approval of plan ([0-9a-f]+)`)
	plainWord = regexp.MustCompile(`^[\w./:=@,-]+$`)
)

// record adds a line to the transcript.
func (r *run) record(format string, args ...any) { fmt.Fprintf(&r.transcript, format+"\n", args...) }

// note adds a comment to the transcript.
func (r *run) note(format string, args ...any) {
	if text := strings.TrimSpace(fmt.Sprintf(format, args...)); text != "" {
		r.record("#   %s", strings.ReplaceAll(text, "\n", "\n#   "))
	}
}

func shellWords(words []string) string {
	quoted := slices.Clone(words)
	for i, word := range quoted {
		if !plainWord.MatchString(word) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// writeFiles writes files below the run's directory, and records those that change.
func (r *run) writeFiles(folder string, files map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(r.dir, folder, name)
		if old, err := os.ReadFile(path); err != nil || string(old) != files[name] {
			r.check(os.MkdirAll(filepath.Dir(path), 0o700))
			r.check(os.WriteFile(path, []byte(files[name]), 0o600))
			r.record("mkdir -p %s && cat >%[1]s%s <<'EOF'\n%sEOF", folder, name, files[name])
		}
	}
}

// printed is the result of a command.
type printed struct {
	code     int
	out, err string
	// interrupted is set if the command waited for an approval that nobody was going to give yet.
	interrupted bool
}

func (p printed) outcome() outcome {
	switch {
	case p.interrupted:
		return outcome{waiting, p.err}
	case p.code != 0:
		if _, cause, found := strings.Cut(p.err, "Error: "); found {
			return outcome{failed, cause}
		}
		return outcome{failed, p.err}
	}
	return outcome{state: succeeded}
}

// deletion returns the outcome of a command that deletes something that need not exist.
func (p printed) deletion() outcome {
	if p.code == exitNotFound {
		return outcome{state: succeeded}
	}
	return p.outcome()
}

// must returns the output of a command that only prepares a step.
func (r *run) must(p printed) string {
	if p.code != 0 {
		r.check(fmt.Errorf("a command has failed with the exit code %d: %s", p.code, p.err))
	}
	return p.out
}

// radial runs the command line as a user, and again after an answer that only asks for that.
func (r *run) radial(user string, args ...string) (p printed) {
	if user != "" {
		args = append(slices.Clone(args), "--context", user)
	}
	r.eventually("the command", func() string {
		p = r.radialOnce(args)
		repeatable := p.code != 0 && !r.once
		if p.code == exitUnreachable || (repeatable && outage.MatchString(p.outcome().message)) {
			return r.tolerate(p.err)
		}
		return when(repeatable && busy.MatchString(p.outcome().message), "it says "+p.err)
	})
	r.report(oracle.CheckSecrecy("the output of radial "+args[0]+" "+when(args[0] != "deploy", args[1]), p.out+p.err)...)
	return p
}

func (r *run) radialOnce(args []string) (p printed) {
	r.record("radial %s", shellWords(args))
	ctx, cancel := context.WithTimeout(r.t.Context(), r.options.Patience)
	defer cancel()
	var out strings.Builder
	cmd := exec.CommandContext(ctx, r.radialProgram, args...)
	cmd.Dir, cmd.Stdout = r.dir, &out
	cmd.Env = []string{"HOME=" + r.File("home"), "KUBECONFIG=" + r.Cluster.Kubeconfig, "GOGC=400"}
	stderr, err := cmd.StderrPipe()
	r.check(err)
	r.check(cmd.Start())
	for lines := bufio.NewReader(stderr); err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		p.err += line
		if plan := planName.FindStringSubmatch(line); plan != nil && strings.HasPrefix(line, "Waiting") && !r.decide(plan[1]) {
			p.interrupted = true
			_ = cmd.Process.Signal(os.Interrupt) // It may have ended.
		}
	}
	_ = cmd.Wait() // The exit code tells.
	p.code, p.out = cmd.ProcessState.ExitCode(), out.String()
	if r.note("%s", p.err); !slices.Contains(args, "json") && !slices.Contains(args, "--stdout") {
		r.note("%s", p.out)
	}
	if ctx.Err() != nil {
		r.end(oracle.Violation{Promise: oracle.WayOn, Text: "radial " + args[0] + " does not end"})
	}
	return p
}

// kubectl runs kubectl in a site's namespace.
func (r *run) kubectl(s *site, args ...string) { r.kubectlWith("", s, args...) }

func (r *run) kubectlWith(input string, s *site, args ...string) {
	args = append([]string{"kubectl", "-n", s.name}, args...)
	r.record("%s%s", shellWords(args), when(input != "", " <<'EOF'\n"+input+"EOF"))
	cmd := exec.CommandContext(r.t.Context(), r.kubectlProgram, args[1:]...)
	cmd.Env, cmd.Stdin = []string{"HOME=" + r.File("home"), "KUBECONFIG=" + r.host.Kubeconfig, "GOGC=400"}, strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		r.check(fmt.Errorf("%s: %w: %s", shellWords(args), err, out))
	}
}

// apply applies objects to a site's namespace.
func (r *run) apply(s *site, objects ...any) { r.applyAs("", s, objects...) }

// applyAs is [run.apply] with the rights of a user of Kubernetes, if one is named.
func (r *run) applyAs(user string, s *site, objects ...any) {
	args := []string{"apply", "--server-side", "--validate=false", "-f", "-"}
	if user != "" {
		args = append(args, "--as", user)
	}

	var input string
	for _, o := range objects {
		input += toJSON(o) + "\n"
	}
	if input != "" {
		r.kubectlWith(input, s, args...)
	}
}

// watch reads a Recipe, a DeploymentTemplate or a Deployment. It returns nil if there is none.
func (r *run) watch(s *site, collection, name string) *watched {
	group := "radapp.io/v1alpha3"
	if collection == "deployments" {
		group = "apps/v1"
	}
	url := fmt.Sprintf("%s/apis/%s/namespaces/%s/%s/%s", r.reader.Cluster, group, s.name, collection, name)
	status, text, err := r.exchange(r.reader.Client.Transport, http.MethodGet, url, "")
	if r.check(err); status == http.StatusNotFound {
		return nil
	}
	w := new(watched)
	r.check(json.Unmarshal([]byte(text), w))
	return w
}

func (r *run) exchange(transport http.RoundTripper, method, url, body string) (int, string, error) {
	ctx, cancel := context.WithTimeout(r.t.Context(), r.options.Patience)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if operation := response.Header.Get("Azure-AsyncOperation"); operation != "" && response.StatusCode < http.StatusMultipleChoices {
		return http.StatusAccepted, operation[strings.Index(operation, "/planes/"):], err
	}
	return response.StatusCode, string(text), err
}

// request calls Radial's API as a user, and again after an answer that only asks for that. If the request has started an operation,
// it returns 202 and the path of that.
func (r *run) request(user, method, path string, body any) (status int, text string) {
	if !strings.Contains(path, "api-version=") {
		path += map[bool]string{false: "?", true: "&"}[strings.Contains(path, "?")] + "api-version=" + apiVersion
	}
	var content string
	if body != nil {
		content = toJSON(body)
	}
	if method != http.MethodGet {
		r.record("api %s %s", user, shellWords(slices.DeleteFunc([]string{method, path, content}, func(s string) bool { return s == "" })))
	}
	r.eventually("the request", func() string {
		var err error
		if status, text, err = r.exchange(r.Transports[user], method, r.URL+path, content); err != nil {
			return r.tolerate(err.Error())
		}

		conflict := status == http.StatusConflict
		if status == http.StatusServiceUnavailable || (conflict && outage.MatchString(text)) {
			return r.tolerate(text)
		}
		return when(conflict && busy.MatchString(text), "it gets "+text)
	})
	r.report(oracle.CheckSecrecy("an answer of the API", text)...)
	return status, text
}

// read decodes what root gets at a path, and reports whether it exists.
func (r *run) read(path string, into any) bool {
	status, text := r.request(Root, http.MethodGet, path, nil)
	if status != http.StatusOK && status != http.StatusNotFound {
		r.check(fmt.Errorf("cannot read %s: %s", path, text))
	}
	r.check(json.Unmarshal([]byte(text), into))
	return status == http.StatusOK
}

type apiError struct{ Code, Message string }

// write sends a change to the API, and waits for its operation.
func (r *run) write(user, method, path string, body any) outcome {
	status, text := r.request(user, method, path, body)
	if r.hasty && status == http.StatusAccepted {
		return outcome{state: succeeded}
	}

	var answer struct {
		Status string
		Error  apiError
	}
	if status == http.StatusAccepted {
		r.eventually("the operation", func() string {
			r.read(text, &answer)
			return when(!slices.Contains([]string{"Succeeded", "Failed", "Canceled"}, answer.Status), "it is "+answer.Status)
		})
	} else if status >= http.StatusBadRequest {
		r.check(json.Unmarshal([]byte(text), &answer))
	}
	if answer.Error.Code == "" && (status != http.StatusAccepted || answer.Status == "Succeeded") {
		return outcome{state: succeeded}
	}
	message := answer.Error.Code + ": " + answer.Error.Message
	r.note("%s", message)
	plan := planName.FindStringSubmatch(message)
	switch {
	case answer.Error.Code != "ApprovalRequired" || plan == nil:
		return outcome{failed, message}
	case r.decide(plan[1]):
		return r.write(user, method, path, body)
	}
	return outcome{waiting, message}
}

// mustWrite is [run.write] as root, for a change that only prepares a step.
func (r *run) mustWrite(method, path string, body any) {
	if out := r.write(Root, method, path, body); out.state != succeeded {
		r.check(fmt.Errorf("%s %s has not succeeded: %s", method, path, out.message))
	}
}

type plan struct{ Name string }

// about returns the entries of a list that mention a site.
func about[T any](r *run, s *site, path string) (found []T) {
	for path != "" {
		var page struct {
			Value    []json.RawMessage
			NextLink string
		}
		r.read(path, &page)
		for _, raw := range page.Value {
			var entry T
			if strings.Contains(string(raw), s.name) {
				r.check(json.Unmarshal(raw, &entry))
				found = append(found, entry)
			}
		}
		path = page.NextLink[max(strings.Index(page.NextLink, "/planes/"), 0):]
	}
	return found
}

func (r *run) waitingPlans(s *site) []plan {
	return about[plan](r, s, systemPath+"/plans?state=WaitingForApproval")
}

// awaitsApproval reports whether a status names a plan that still waits, and that nobody is going to decide yet.
func (r *run) awaitsApproval(s *site, status string) bool {
	plans := r.waitingPlans(s)
	i := slices.IndexFunc(plans, func(p plan) bool { return strings.Contains(status, p.Name) })
	return i >= 0 && !r.decide(plans[i].Name)
}

// decide approves or rejects a plan if the step does that, and reports whether it does. The plan may have been superseded meanwhile.
func (r *run) decide(name string) bool {
	switch {
	case r.rejecting:
		r.radial(approver, "plan", "reject", name)
	case r.approving:
		r.approve(name)
	}
	return r.rejecting || r.approving
}
