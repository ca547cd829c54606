package deployment

import (
	"context"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/sqlite"
)

// newSubmission returns the submission of a stack with an empty template and a secure parameter, for a store that has only the plane.
func newSubmission(t *testing.T) *submission {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, dir, id := t.Context(), t.TempDir(), core.GroupID("g").Resource(stack.Type, "s")
	db, err := sqlite.Open(ctx, filepath.Join(dir, "db"), sqlite.Options{})
	check(err)
	t.Cleanup(func() { _ = db.Close() })
	_, err = db.Accept(ctx, store.Write{Resource: core.Resource{ID: core.ID{Plane: id.Plane}}})
	check(err)
	key, err := seal.LoadOrCreateKey(filepath.Join(dir, "key"))
	check(err)
	o := Options{Store: db, Feed: changefeed.New(), Provider: &resource.Provider{}, DeveloperMode: true}
	o.Provider.Store = db
	o.Sealer, err = seal.Open(ctx, db, key)
	check(err)
	o.Plans = plan.New(plan.Options{Store: db, Feed: o.Feed, Sealer: o.Sealer, Provider: o.Provider, Now: time.Now})
	s := &submission{h: handler{Service: New(o), busy: stackBusyError}}
	s.request, err = s.h.readStackRequest(ctx, httptest.NewRecorder(), id, []byte(`{"properties": {
		"parameters": {"password": {"value": "hunter2"}, "environment": {"value": "production"}},
		"template": {"contentVersion": "1.0.0.0", "resources": [],
			"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
			"parameters": {"password": {"type": "securestring"}, "environment": {"type": "string"}}}}}`))
	check(err)
	s.ID, s.Write.Resource.ID, s.Write.Operation = id, id, &core.Operation{ID: "operation"}
	return s
}

func TestStepsOfASubmission(t *testing.T) {
	owner := core.Owner{Cluster: "local", Namespace: "shop", Kind: "DeploymentTemplate", Name: "s", UID: "1"}
	hasGroup := func(s *submission) bool {
		_, _, err := s.h.o.Store.Get(context.Background(), s.ID.Scope())
		return err == nil
	}
	during := func(kind core.OperationKind) func(*submission) {
		return func(s *submission) { s.Live = &core.Operation{ID: "earlier", Kind: kind} }
	}
	tested := map[admission.Step]bool{}
	for name, c := range map[string]struct {
		step    admission.Step
		arrange func(*submission)
		refusal string
		holds   func(*submission) bool
	}{
		"Owner refuses a write without the stored owner": {step: admission.Owner, refusal: "change that object", arrange: func(s *submission) {
			s.Stored = core.Resource{ID: s.ID, Owner: owner}
		}},
		"Owner lets a recreated object take its stack": {
			step: admission.Owner, holds: func(s *submission) bool { return s.Write.Replaces == "1" && s.Write.Resource.Owner.UID == "2" },
			arrange: func(s *submission) {
				s.Stored, s.request.owner = core.Resource{ID: s.ID, Owner: owner}, owner
				s.request.owner.UID = "2"
			},
		},
		"Idle names the operation in the way": {step: admission.Idle, arrange: during(core.KindWrite), refusal: "operation earlier"},
		"Idle leaves a repair to the commit":  {step: admission.Idle, arrange: during(core.KindRepair)},
		"Group is created for an owner":       {step: admission.Group, arrange: func(s *submission) { s.request.owner = owner }, holds: hasGroup},
		"Group is not created for others":     {step: admission.Group, holds: func(s *submission) bool { return !hasGroup(s) }},
		"Move accepts a new stack":            {step: admission.Move},
		"Move refuses another environment": {step: admission.Move, refusal: "--move", arrange: func(s *submission) {
			s.Stored = core.Resource{
				ID: s.ID, Properties: []byte(`{"parameters": {"environment": {"type": "string", "value": "staging"}}}`),
				Status: []byte(`{"resources": [{"id": "one"}]}`),
			}
		}},
		"Approval binds nothing where no environment demands it": {
			step: admission.Approval, holds: func(s *submission) bool { return s.Write.Operation.Plan == "" && s.Clearance != nil },
		},
		"Approval refuses a plan that does not exist": {step: admission.Approval, refusal: "radial plan list", arrange: func(s *submission) {
			_, _ = s.h.o.Store.Accept(context.Background(), store.Write{Resource: core.Resource{ID: s.ID.Scope()}}) // The step needs it.
			s.source.HTTP, _ = armhttp.Parse(httptest.NewRequest("PUT", s.ID.String()+"?api-version=2024-03-01&plan=0123456789ab", nil))
		}},
		"Inputs are sealed": {step: admission.Inputs, holds: func(s *submission) bool {
			r := s.Write.Resource
			return r.Secrets[store.InputsSecret] != nil && !strings.Contains(string(r.Properties)+string(r.Secrets[store.InputsSecret]), "hunter2")
		}},
	} {
		tested[c.step] = true
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSubmission(t)
			if c.arrange != nil {
				c.arrange(s)
			}
			err := submissionSteps.Run(t.Context(), nil, s, c.step, c.step)
			if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Fatalf("got %v, want the refusal %q", err, c.refusal)
			}
			if c.holds != nil && !c.holds(s) {
				t.Errorf("got the write %+v", s.Write)
			}
		})
	}
	for step, run := range submissionSteps {
		if run != nil && !tested[admission.Step(step)] {
			t.Errorf("step %d has no case", step)
		}
	}
}
