package azure_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/authoritytest"
	"github.com/radial-project/radial/internal/testenv/cloudauthtest"
)

const (
	accountType = "Microsoft.Storage/storageAccounts"
	password    = "c0rrect-Horse-battery"
)

var (
	environment = core.GroupID("default").Resource("Applications.Core/environments", "prod")
	groupID     = armtest.GroupID(armtest.Group)
	accountID   = armtest.ResourceID(accountType, "shop")
	containerID = accountID + "/blobServices/default/containers/orders"
)

// These are parts of Bicep files.
const (
	account = `resource account 'Microsoft.Storage/storageAccounts@2023-05-01' = {
  name: 'shop'
  location: resourceGroup().location
  kind: 'StorageV2'
  sku: { name: 'Standard_LRS' }
}
`
	existingAccount = "resource account 'Microsoft.Storage/storageAccounts@2023-05-01' existing = { name: 'shop' }\n"
	container       = `resource blobs 'Microsoft.Storage/storageAccounts/blobServices@2023-05-01' = {
  parent: account
  name: 'default'
  properties: { isVersioningEnabled: true }
}
resource orders 'Microsoft.Storage/storageAccounts/blobServices/containers@2023-05-01' = {
  parent: blobs
  name: 'orders'
  properties: { publicAccess: 'None' }
}
`
	server = `@secure()
param password string
resource server 'Microsoft.Sql/servers@2021-11-01' = {
  name: 'shop'
  location: resourceGroup().location
  properties: { administratorLogin: 'admin', administratorLoginPassword: password }
}
`
)

// world is a fake Azure and the engine, with one stack whose record and journal are in memory.
type world struct {
	*armtest.Server
	t      *testing.T
	clouds *cloudauthtest.Source
	engine *deploy.Engine
	// modules and parameters are added to each template.
	modules    map[string]string
	parameters map[string]any

	mu      sync.Mutex
	ctx     context.Context
	record  stack.Record
	journal map[string]core.Output
	runs    int
	// onSave runs before each write of the journal.
	onSave func()
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	w := &world{Server: armtest.Start(t), t: t, ctx: t.Context(), journal: map[string]core.Output{}, onSave: func() {}}
	w.record.ID = core.GroupID("default").Resource(stack.Type, "shop")
	w.clouds = cloudauthtest.Fixed(cloudauth.Azure{
		Credential: w.Credential(), Cloud: w.Cloud(), Transport: orderly{w.Client()},
		TenantID: armtest.Tenant, ClientID: armtest.Application,
	})
	w.engine = deploy.New(authoritytest.InClouds(w.clouds), deploy.EngineOptions{Resolver: scope.NewResolver(nil)})
	return w
}

// orderly lets Azure handle a request before its killed run ends, and then loses the response. In a test the next run begins within a
// millisecond, and would otherwise overtake that request.
type orderly struct{ *http.Client }

func (o orderly) Do(r *http.Request) (*http.Response, error) {
	ctx := r.Context()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	response, err := o.Client.Do(r.WithContext(context.WithoutCancel(ctx)))
	if err == nil && ctx.Err() != nil {
		response.Body.Close()
		return nil, ctx.Err()
	}
	return response, err
}

func (w *world) Context() context.Context { return w.ctx }
func (w *world) Record() stack.Record     { return w.record }
func (w *world) Close() error             { return nil }

func (w *world) Journal() []core.Output {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Collect(maps.Values(w.journal))
}

// SaveOutputs stores nothing once the run's context has ended, as if its process had been killed.
func (w *world) SaveOutputs(_ context.Context, put []core.Output, drop []core.ID) error {
	w.onSave()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return core.Errorf(core.CodeFenced, "the process was killed")
	}
	for _, o := range put {
		w.journal[o.ID.Key()] = o
	}
	for _, id := range drop {
		delete(w.journal, id.Key())
	}
	return nil
}

func (w *world) Save(_ context.Context, r stack.Record) error {
	if w.ctx.Err() == nil {
		w.record = r
	}
	return w.ctx.Err()
}

func (w *world) Remove(context.Context) error {
	w.record, w.journal = stack.Record{ID: w.record.ID}, map[string]core.Output{}
	return nil
}

func compile(t *testing.T, source string, modules map[string]string) []byte {
	t.Helper()
	files := map[string]string{"main.bicep": source}
	maps.Copy(files, modules)
	result := bicep.Compile(&bicep.MemoryHost{Files: files}, "main.bicep")
	if !json.Valid(result.Template) {
		t.Fatalf("cannot compile: %v", result.Diagnostics)
	}
	return result.Template
}

func (w *world) request(source string) deploy.Request {
	w.t.Helper()
	w.runs++
	return deploy.Request{
		Name: "shop", Template: compile(w.t, source, w.modules), Parameters: w.parameters, Scope: core.GroupID("default"),
		Started: time.Now(), Azure: deploy.Azure{Scope: groupID},
		Settings: applier.Settings{Run: fmt.Sprint("run-", w.runs), Seed: []byte("seed"), Environment: environment, HashKey: []byte("key")},
	}
}

func (w *world) manager() *stack.Manager {
	return stack.New(stack.Options{Engine: w.engine, Sleep: func(context.Context, time.Duration) error { return nil }})
}

func failure(o stack.Outcome, err error) error {
	if err == nil && o.Failure != nil {
		return o.Failure
	}
	return err
}

func (w *world) tryApply(source string) error {
	w.t.Helper()
	w.ForgetCalls()
	return failure(w.manager().Update(w.ctx, w, stack.Update{Request: w.request(source), Unmanage: stack.Delete}))
}

func (w *world) apply(source string) {
	w.t.Helper()
	if err := w.tryApply(source); err != nil {
		w.t.Fatalf("cannot apply the stack: %v", err)
	}
}

// tryDelete deletes the stack with a request that names no environment.
func (w *world) tryDelete(action stack.Action) error {
	q := w.request("")
	q.Azure = deploy.Azure{}
	q.Environment, q.HashKey = core.ID{}, nil
	return failure(w.manager().Remove(w.ctx, w, stack.Removal{Request: q, Unmanage: action}))
}

func (w *world) delete() {
	w.t.Helper()
	if err := w.tryDelete(stack.Delete); err != nil {
		w.t.Fatalf("cannot delete the stack: %v", err)
	}
}

// preview returns a line for each change, with the paths of its properties.
func (w *world) preview(source string) string {
	w.t.Helper()
	w.ForgetCalls()
	changes, err := w.manager().Preview(w.ctx, w.record, w.Journal(), stack.Update{Request: w.request(source), Unmanage: stack.Delete})
	if text, _ := json.Marshal(changes); err != nil || len(w.Writes()) > 0 || strings.Contains(string(text), password) {
		w.t.Fatalf("the preview has the error %v, the writes %v and the changes %s", err, w.Writes(), text)
	}
	var lines []string
	for i, c := range stack.WireChanges(changes) {
		_, name := azureid.Name(c.ID)
		line := c.ChangeType + " " + name
		for _, p := range changes[i].Delta {
			line += " " + p.Path
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "; ")
}

// writes returns the method and the name of each write since the last run began.
func (w *world) writes() string {
	var lines []string
	for _, c := range w.Writes() {
		_, name := azureid.Name(c.Path)
		lines = append(lines, c.Method+" "+name)
	}
	return strings.Join(lines, "; ")
}

func (w *world) output(name string) any {
	for _, o := range w.record.Outputs {
		if o.Name == name {
			return o.Value
		}
	}
	return nil
}

func (w *world) want(what string, got, want any) {
	w.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func (w *world) wantError(err error, parts ...string) {
	w.t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			w.t.Errorf("got the error %v, want one with %q", err, part)
		}
	}
}

func (w *world) exists(id string) bool { return w.Resource(id) != nil }
