// Package fakegoogle is an HTTP fake of the parts of Google Cloud that the provider uses: five JSON APIs, the
// metadata server, and Cloud Storage's S3 API with Signature Version 4. It is stateful and supports multiple
// customers, propagation delays, policy etags and conditions, fault injection and an injected clock.
//
// It follows Google's documentation, or Google's actual behaviour where the two differ: older policy versions
// lose conditions, a 409 for a bucket does not identify its owner, and a key can be deleted only some time
// after its deactivation.
package fakegoogle

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Options configures a Fake.
type Options struct {
	// Now returns the current time. It defaults to time.Now.
	Now func() time.Time
	// Account is the installation's project, and ClusterProject is the cluster's project.
	Account, ClusterProject string
	// Provider is the service account for which the metadata server issues tokens.
	Provider string
	// These delays simulate eventual consistency:
	//   - AccountDelay is the time until a new service account is visible.
	//   - KeyDelay is the time until a new key works.
	//   - EndDelay is the time until a deactivated key stops working.
	//   - DeleteDelay is the time until a deactivated key can be deleted.
	//   - GrantDelay is the time until a bucket policy takes effect.
	AccountDelay, KeyDelay, EndDelay, DeleteDelay, GrantDelay time.Duration
	// KeyLimit is the maximum number of keys per service account. It defaults to 10.
	KeyLimit int
	// Roles maps the existing custom roles to their permissions.
	Roles map[string][]string
}

// Call records an API call that the fake received.
type Call struct {
	// Op is the permission that the call requires, such as storage.buckets.create.
	Op     string
	Method string
	Path   string
	Body   string
	// Code is the response status, or 0 if the response was dropped.
	Code int
}

// Fault is a failure to inject into matching calls.
type Fault struct {
	// Op selects calls by permission, and On by a substring of the path or body. An empty value matches all
	// calls.
	Op, On string
	// Code, Reason and Message describe an error to return instead of executing the call.
	Code            int
	Reason, Message string
	// Lost drops the connection after executing the call. Dropped drops it without executing the call.
	Lost, Dropped bool
	// Until blocks the call until the channel is closed or the caller cancels.
	Until <-chan struct{}
	// Times is the number of calls to affect. Zero means no limit.
	Times int
}

// Fake is an in-memory Google Cloud that is served over HTTP.
type Fake struct {
	o  Options
	mu sync.Mutex

	projects map[string]*project
	accounts map[string]*account
	buckets  map[string]*bucket
	keys     map[string]*key
	secrets  map[string][]byte
	// damaged holds the IDs of the secrets whose values are corrupted in responses.
	damaged     map[string]bool
	kms         map[string]*policy
	tokens      map[string]string
	denied      map[string]bool
	disabled    map[string]bool
	faults      []*Fault
	calls       []Call
	etags       int
	blindWrites int
	// hook is set by Hook.
	hook func(c Call, after bool) bool
}

type project struct {
	id     string
	number uint64
	// admins have every permission in the project.
	admins []string
	policy *policy
}

// New returns a Fake with two projects: the account, and another customer's project named somebody-elses.
func New(o Options) *Fake {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Account == "" {
		o.Account = "acme-test"
	}
	if o.ClusterProject == "" {
		o.ClusterProject = "acme-cluster"
	}
	if o.Provider == "" {
		o.Provider = "radial-provider@" + o.Account + ".iam.gserviceaccount.com"
	}
	if o.KeyLimit == 0 {
		o.KeyLimit = 10
	}
	if o.Roles == nil {
		prefix := "projects/" + o.Account + "/roles/"
		o.Roles = map[string][]string{
			prefix + "radialSecretCreator": {"secretmanager.secrets.create"},
			prefix + "radialSecretKeeper": {"secretmanager.secrets.get", "secretmanager.secrets.delete", "secretmanager.versions.add",
				"secretmanager.versions.access", "secretmanager.versions.list", "secretmanager.versions.get", "secretmanager.versions.destroy"},
		}
	}
	f := &Fake{o: o, projects: map[string]*project{}, accounts: map[string]*account{}, buckets: map[string]*bucket{}, keys: map[string]*key{},
		secrets: map[string][]byte{}, damaged: map[string]bool{}, kms: map[string]*policy{}, tokens: map[string]string{},
		denied: map[string]bool{}, disabled: map[string]bool{}}
	f.AddProject(o.Account, 111111111111, o.Provider)
	f.AddProject("somebody-elses", 999999999999, "them@somebody-elses.iam.gserviceaccount.com")
	return f
}

// AddProject adds a project in which admins have every permission.
func (f *Fake) AddProject(id string, number uint64, admins ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.projects[id] = &project{
		id: id, number: number, admins: admins, policy: f.newPolicy(binding{Role: "roles/owner", Members: []string{"user:owner@" + id}}),
	}
}

// AddKey adds a Cloud KMS key.
func (f *Fake) AddKey(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.kms[name] = f.newPolicy()
}

// SetSecret sets the value of a secret in the account. A nil value deletes the secret.
func (f *Fake) SetSecret(id string, value []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.secrets[id] = value; value == nil {
		delete(f.secrets, id)
	}
}

// Damage corrupts a secret's value in responses, so that it does not match its checksum.
func (f *Fake) Damage(id string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.damaged[id] = true
}

// Deny revokes or restores one of the provider's permissions.
func (f *Fake) Deny(permission string, denied bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.denied[permission] = denied
}

// Disable disables or enables an API: storage, iam, secretmanager, cloudkms, resourcemanager, or metadata for
// tokens.
func (f *Fake) Disable(api string, off bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.disabled[api] = off
}

// Play injects faults into future calls. Each call gets the first matching fault.
func (f *Fake) Play(faults ...Fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, x := range faults {
		f.faults = append(f.faults, &x)
	}
}

// Heal removes all injected faults.
func (f *Fake) Heal() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.faults = nil
}

// Hook sets a function that runs before and after each API call. If it returns true, the connection is dropped.
func (f *Fake) Hook(hook func(c Call, after bool) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hook = hook
}

// Calls returns the recorded API calls whose permission starts with one of ops, or all calls if ops is empty.
func (f *Fake) Calls(ops ...string) []Call {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.calls), func(c Call) bool {
		return len(ops) > 0 && !slices.ContainsFunc(ops, func(op string) bool { return strings.HasPrefix(c.Op, op) })
	})
}

// Forget clears the recorded calls.
func (f *Fake) Forget() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls = nil
}

// BlindWrites returns the number of policy writes without an etag.
func (f *Fake) BlindWrites() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.blindWrites
}

// apiError is an error response of a JSON API.
type apiError struct {
	code            int
	reason, message string
}

func apiErrorf(code int, reason, format string, args ...any) *apiError {
	return &apiError{code, reason, fmt.Sprintf(format, args...)}
}

// operation is a routed API call. op is the required permission, and do executes the call and returns the
// response body.
type operation struct {
	api, op string
	project string
	// public skips the permission check.
	public bool
	do     func() (any, *apiError)
}

// ServeHTTP implements http.Handler.
func (f *Fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	raw, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	if rest, ok := strings.CutPrefix(r.URL.Path, "/computeMetadata/v1/"); ok {
		f.metadata(w, r, rest)
		return
	}
	op, ok := f.route(r, raw)
	if !ok {
		f.s3(w, r, raw)
		return
	}
	c := Call{Op: op.op, Method: r.Method, Path: r.URL.Path, Body: string(raw)}
	injected, hook, at := f.recordCall(c)
	finish := func(code int) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.calls[at].Code = code
	}
	if injected != nil && injected.Until != nil {
		select {
		case <-injected.Until:
		case <-r.Context().Done():
			panic(http.ErrAbortHandler)
		}
	}
	if injected != nil && injected.Dropped || hook != nil && hook(c, false) {
		panic(http.ErrAbortHandler)
	}
	rec := httptest.NewRecorder()
	switch {
	case injected != nil && injected.Code != 0:
		write(rec, op.api, nil, apiErrorf(injected.Code, injected.Reason, "%s", injected.Message))
	default:
		response, aerr := f.execute(r, op)
		write(rec, op.api, response, aerr)
	}
	if injected != nil && injected.Lost || hook != nil && hook(c, true) {
		panic(http.ErrAbortHandler)
	}
	finish(rec.Code)
	maps.Copy(w.Header(), rec.Header())
	w.WriteHeader(rec.Code)
	_, _ = w.Write(rec.Body.Bytes())
}

func (f *Fake) recordCall(c Call) (*Fault, func(Call, bool) bool, int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls = append(f.calls, c)
	for i, x := range f.faults {
		if x.Op != "" && x.Op != c.Op || !strings.Contains(c.Path+"\n"+c.Body, x.On) {
			continue
		}
		if x.Times--; x.Times == 0 {
			f.faults = slices.Delete(slices.Clone(f.faults), i, i+1)
		} else if x.Times < 0 {
			x.Times = 0
		}
		return x, f.hook, len(f.calls) - 1
	}
	return nil, f.hook, len(f.calls) - 1
}

// execute authenticates and authorizes the caller, then runs the operation.
func (f *Fake) execute(r *http.Request, op operation) (any, *apiError) {
	f.mu.Lock()
	defer f.mu.Unlock()
	token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	caller := f.tokens[token]
	if caller == "" {
		return nil, apiErrorf(http.StatusUnauthorized, "authError", "Invalid Credentials")
	}
	if f.disabled[op.api] {
		return nil, apiErrorf(http.StatusForbidden, "SERVICE_DISABLED", "the API is not enabled")
	}
	p := f.projects[op.project]
	if !op.public && (p == nil || !slices.Contains(p.admins, caller) || f.denied[op.op]) {
		// Like Google, return 403 even if the project does not exist.
		return nil, apiErrorf(http.StatusForbidden, "forbidden", "%s does not have %s access, or it may not exist.", caller, op.op)
	}
	return op.do()
}

func write(w http.ResponseWriter, api string, response any, err *apiError) {
	w.Header().Set("Content-Type", "application/json; charset=UTF-8")
	if err != nil {
		w.WriteHeader(err.code)
		e := map[string]any{"code": err.code, "message": err.message}
		if api == "storage" {
			e["errors"] = []any{map[string]any{"domain": "global", "reason": err.reason, "message": err.message}}
		} else {
			e["status"] = status(err.code)
			e["details"] = []any{
				map[string]any{"@type": "type.googleapis.com/google.rpc.ErrorInfo", "reason": err.reason, "domain": "googleapis.com"},
			}
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"error": e})
		return
	}
	if response == nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	_ = json.NewEncoder(w).Encode(response)
}

func status(code int) string {
	return map[int]string{400: "INVALID_ARGUMENT", 401: "UNAUTHENTICATED", 403: "PERMISSION_DENIED", 404: "NOT_FOUND", 409: "ABORTED",
		412: "FAILED_PRECONDITION", 429: "RESOURCE_EXHAUSTED", 503: "UNAVAILABLE"}[code]
}

// metadata serves the metadata API of a cluster with Workload Identity.
func (f *Fake) metadata(w http.ResponseWriter, r *http.Request, path string) {
	if r.Header.Get("Metadata-Flavor") != "Google" {
		http.Error(w, "Missing Metadata-Flavor:Google header.", http.StatusForbidden)
		return
	}
	w.Header().Set("Metadata-Flavor", "Google")
	f.mu.Lock()
	defer f.mu.Unlock()
	switch path {
	case "project/project-id":
		_, _ = io.WriteString(w, f.o.ClusterProject)
	case "instance/service-accounts/default/email":
		_, _ = io.WriteString(w, f.o.Provider)
	case "instance/service-accounts/default/token":
		if f.disabled["metadata"] {
			http.Error(w, "cannot impersonate", http.StatusForbidden)
			return
		}
		t := "ya29." + rand.Text()
		f.tokens[t] = f.o.Provider
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]any{"access_token": t, "expires_in": 3600, "token_type": "Bearer"})
	default:
		http.NotFound(w, r)
	}
}

// Tokens returns the number of valid tokens that the metadata server has issued.
func (f *Fake) Tokens() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.tokens)
}

// EndTokens revokes all tokens.
func (f *Fake) EndTokens() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.tokens)
}

func (f *Fake) etag() string {
	f.etags++
	return "e" + strconv.Itoa(f.etags)
}
