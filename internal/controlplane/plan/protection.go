package plan

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/recoverywindow"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
)

// weakenedBy names a protection of data that a write weakens, with what it protects, or returns "".
func (s *Service) weakenedBy(ctx context.Context, stored, next core.Resource) string {
	if stored.ID.IsZero() {
		return ""
	}
	if setting := s.weakenedSetting(ctx, stored, next); setting != "" {
		return setting + " of environment " + next.ID.Name()
	}
	if protection := s.o.Provider.LostProtection(ctx, stored, next); protection != "" {
		return protection + " of " + nameOf(next.ID)
	}
	return ""
}

// weakenedSetting names the setting of an environment that a write weakens, or returns "".
func (s *Service) weakenedSetting(ctx context.Context, stored, next core.Resource) string {
	switch {
	case levelOf(next) < levelOf(stored):
		return "approval"
	case levelOf(stored) == none: // This includes everything but environments.
		return ""
	case retains(stored) && !retains(next):
		return "deletion policy"
	case s.weakensWindow(ctx, stored, next):
		return "recovery window"
	}
	return ""
}

// retains reports whether an environment has the deletion policy Retain.
func retains(environment core.Resource) bool {
	var properties map[string]any
	_ = json.Unmarshal(environment.Properties, &properties) // Unreadable properties retain nothing.
	return core.StringAt(properties, "deletionPolicy") == radapp.DeletionPolicyRetain
}

// weakensWindow reports whether the write of an environment may shorten its recovery window, turn it off, or undelete fewer Recipes.
func (s *Service) weakensWindow(ctx context.Context, stored, next core.Resource) bool {
	fallback, unknown := s.o.DefaultWindow(ctx)
	before, _ := recoverywindow.Read(stored.Properties, fallback) // An invalid window counts as off.
	after, _ := recoverywindow.Read(next.Properties, fallback)

	incomparable := unknown != nil && before.Inherited != after.Inherited
	return incomparable || after.Window < before.Window || (before.AlwaysUndelete && !after.AlwaysUndelete)
}

// abandonsData reports whether a recipe stops using an object that may hold data, and that only a policy keeps from being deleted.
// Its workloads lose that data all the same.
func abandonsData(o arm.ObjectForecast) bool {
	if o.Action != string(change.Retain) || taskKind(o) != "" {
		return false
	}

	id, _ := core.ParseID(o.ID) // An object without an id is not in Kubernetes.
	if !strings.EqualFold(id.Plane.Type, "kubernetes") {
		return true
	}
	group, kind, _ := strings.Cut(id.Type(), "/")
	return dataloss.Of(strings.TrimSuffix(kind+"."+group, ".core"), nil).MayHoldData()
}
