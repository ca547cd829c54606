package tfstate

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

const (
	recipeKind    = "terraform"
	workspaceType = "Terraform.State/workspaces"
)

var _ kubernetes.Inventory = (*Session)(nil)

// handle is the data in an inventory entry. The deployment engine can read it, and so can delete or take over an object.
type handle struct {
	deploy.Handle
	Workspace string `json:"workspace"`
	// Token is set in the entry of the workspace itself; see [recipe.TagResetState].
	Token string `json:"token,omitempty"`
	// Tracked means that the object was in the state when a run succeeded.
	Tracked bool `json:"tracked,omitempty"`
	// Provisional means that the object was created while the state had no resources.
	Provisional bool `json:"provisional,omitempty"`
}

// object is a Kubernetes object of a workspace.
type object struct {
	handle
	// visible means that the program knows the object, and gone that the object does not exist.
	visible, gone bool
}

func (h handle) output() core.Output {
	o := core.Output{ID: h.Ref.ID, State: core.OutputCreated, Managed: true}
	if h.Ref.UID == "" && h.Token == "" {
		o.State = core.OutputPlanned
	}
	o.Handle, _ = json.Marshal(h) // A handle consists of strings and valid JSON.
	return o
}

// ID returns the ID of the output that represents the workspace.
func (s *Session) ID() core.ID {
	return core.ID{Plane: core.Segment{Type: recipeKind, Name: "local"}}.Resource(workspaceType, s.name)
}

func (s *Session) workspaceOutput() core.Output {
	return handle{Handle: deploy.Handle{Kind: recipeKind, Ref: extension.Ref{ID: s.ID()}}, Workspace: s.name, Token: s.token}.output()
}

// recordWorkspace adds the workspace to the inventory, and replaces a token that has been used.
func (s *Session) recordWorkspace(ctx context.Context) error {
	if s.token != "" && !s.resetRequested {
		return nil
	}
	s.token = strings.ToLower(rand.Text()[:8])
	return s.run.Record(ctx, []core.Output{s.workspaceOutput()}, nil)
}

// classifyObjects makes the objects visible that the state contains. Not every resource type stores the UID.
func (s *Session) classifyObjects() {
	for _, o := range s.objects {
		o.visible = o.Scope.Cluster == s.run.Scope.Cluster &&
			(o.Tracked && !s.record.Foreign || o.Ref.UID != "" && bytes.Contains(s.state, []byte(o.Ref.UID)))
	}
}

// rollBackFirstRun deletes the objects of a first run that was killed before it wrote a state. No workload has used them,
// and they may depend on generated values that are lost, as a database depends on its initial password.
func (s *Session) rollBackFirstRun(ctx context.Context) error {
	if !s.isEmpty() || s.retain {
		return nil
	}
	var outputs []core.Output
	for key, o := range s.objects {
		if o.Provisional {
			s.run.Progress("deleting " + o.Ref.ID.String() + ", which an interrupted run created")
			outputs = append(outputs, o.output())
			delete(s.objects, key)
		}
	}
	return s.manager.deleteObjects(ctx, outputs, s.run)
}

// Add implements [kubernetes.Inventory].
func (s *Session) Add(ctx context.Context, ref extension.Ref) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.run.Record == nil {
		return core.Errorf(core.CodeForbidden, "a plan cannot create %s", ref.ID)
	}
	h := handle{Handle: deploy.Handle{Kind: recipeKind, Scope: s.run.Scope, Ref: ref}, Workspace: s.name}
	planned := s.objects[ref.ID.Key()]
	h.Provisional = s.isEmpty() && (ref.UID == "" || planned != nil && planned.Provisional)
	if err := outlastOutage(ctx, func() error { return s.run.Record(ctx, []core.Output{h.output()}, nil) }); err != nil {
		return err
	}
	s.objects[ref.ID.Key()] = &object{handle: h, visible: true}
	return nil
}

// Remove implements [kubernetes.Inventory].
func (s *Session) Remove(id core.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// A visible object without a UID may be in the middle of its creation.
	if o := s.objects[id.Key()]; o != nil && (o.Ref.UID != "" || !o.visible) {
		o.gone = true
	}
}

// Hidden implements [kubernetes.Inventory]. It also hides the objects of the resource's other recipes, so that an apply
// can take them over and a destroy leaves them alone.
func (s *Session) Hidden(id core.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.objects[id.Key()]
	return o == nil || !o.visible
}

// Retain implements [kubernetes.Inventory]. Jobs and Pods are exempt, because they can only be changed by replacement.
func (s *Session) Retain(id core.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.objects[id.Key()]
	if !s.retain || o == nil || o.Ref.Type == "batch/Job" || o.Ref.Type == "core/Pod" {
		return false
	}
	o.visible = false
	return true
}

// recordObjects stores what the run did to the objects. The outputs that it returns omit the hidden objects, which the
// engine then treats like any output that a recipe no longer has.
func (s *Session) recordObjects(ctx context.Context, succeeded bool) ([]core.Output, error) {
	outputs := []core.Output{s.workspaceOutput()}
	var put []core.Output
	var drop []core.ID
	for _, key := range slices.Sorted(maps.Keys(s.objects)) {
		o := s.objects[key]
		if o.gone {
			drop = append(drop, o.Ref.ID)
			delete(s.objects, key)
			continue
		}
		tracked, provisional := o.visible && (succeeded || o.Tracked), o.Provisional && s.isEmpty()
		if tracked != o.Tracked || provisional != o.Provisional {
			o.Tracked, o.Provisional = tracked, provisional
			put = append(put, o.output())
		}
		if o.visible {
			outputs = append(outputs, o.output())
		}
	}
	err := outlastOutage(ctx, func() error { return s.run.Record(ctx, put, drop) })
	if err != nil || !s.record.Foreign || !succeeded {
		return outputs, err
	}
	s.record.Foreign, s.record.Edited = false, false
	return outputs, s.commit(ctx, s.record, nil)
}
