package record

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/core"
)

var LocalPlane = core.MustParseID("/planes/radius/local")

// NewPlaneStatus is the status with which a new installation stores its plane. The planes of earlier releases have none, so an
// upgrade turns nothing on.
const NewPlaneStatus = `{"recoveryWindow":"7d"}`

// DefaultWindow returns the window of the environments that set none, and of stacks without an environment.
func (s *Store) DefaultWindow(ctx context.Context) (time.Duration, error) {
	if s.o.Window != nil {
		return *s.o.Window, nil
	}
	plane, _, err := s.o.Store.Get(ctx, LocalPlane)
	var status struct{ RecoveryWindow string }
	if err != nil || json.Unmarshal(plane.Status, &status) != nil || status.RecoveryWindow == "" {
		return 0, err
	}
	return recoverywindow.Parse(status.RecoveryWindow)
}

// SettingsOf returns the settings of a stored environment, which may be zero.
func (s *Store) SettingsOf(ctx context.Context, environment core.Resource) (recoverywindow.Settings, error) {
	fallback, err := s.DefaultWindow(ctx)
	if err != nil {
		return recoverywindow.Settings{}, err
	}
	return recoverywindow.Read(environment.Properties, fallback)
}

// SettingsFor returns the settings that apply to the volumes of a record, which is nil if it is missing. Volumes that have outlived
// their environment or their record still expire.
func (s *Store) SettingsFor(ctx context.Context, r *Record) (recoverywindow.Settings, error) {
	if r == nil {
		return recoverywindow.Settings{Window: recoverywindow.Default}, nil
	}
	environment, same, err := s.Present(ctx, r.Environment)
	if err != nil || same || r.Environment.ID.IsZero() {
		settings, settingsErr := s.SettingsOf(ctx, environment)
		return settings, cmp.Or(err, settingsErr)
	}
	return recoverywindow.Settings{Window: cmp.Or(r.Window, recoverywindow.Default)}, nil
}
