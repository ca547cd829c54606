package tfstate

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// storedVersions is how many versions of a state the control plane's store has.
const storedVersions = 5

// record describes a workspace. It is always in the control plane's store.
type record struct {
	// Version counts the writes of the state.
	Version int `json:"version"`
	// Lineage and Serial are those of the latest state. Lineage is empty while no state is expected.
	Lineage string `json:"lineage,omitempty"`
	Serial  uint64 `json:"serial,omitempty"`
	// Foreign means that the state was edited, restored or reset since the last successful run.
	Foreign bool `json:"foreign,omitempty"`
	// Edited means that the state is foreign only because another program continued it, as `tofu state rm` does.
	Edited  bool                       `json:"edited,omitempty"`
	Scope   extension.Scope            `json:"scope"`
	Backend recipeconfig.BackendAccess `json:"backend"`
	// Authority is that of the stored configuration, or of the first run while there is none. Earlier releases did not store it.
	Authority *authority.Record `json:"authority,omitempty"`
	// Buffered means that Backend refused the latest state, which is therefore in the control plane's store.
	Buffered bool `json:"buffered,omitempty"`
	// Running means that a program has started, and that its last state is not known to be stored.
	Running bool `json:"running,omitempty"`
	// Pending has the addresses of the resources that an unfinished apply may have created, and that its module can import.
	Pending []string `json:"pending,omitempty"`
}

func (r record) isRemote() bool { return r.Backend.Type != "" && !r.Buffered }

// summary is the part of a state that this package reads.
type summary struct {
	Lineage   string     `json:"lineage"`
	Serial    uint64     `json:"serial"`
	Resources []struct{} `json:"resources"`
}

// summarize returns the zero value for data that is not a state.
func summarize(state []byte) (s summary) {
	if json.Unmarshal(state, &s) != nil || s.Lineage == "" {
		return summary{}
	}
	return s
}

func (s *Session) recordKey() string        { return "terraform/" + s.name }
func (s *Session) configurationKey() string { return s.recordKey() + "/configuration" }
func (s *Session) versionKey(version int) string {
	return fmt.Sprintf("%s/state/%d", s.recordKey(), version%storedVersions)
}

// withoutVersions returns the write that deletes all stored versions.
func (s *Session) withoutVersions() map[string][]byte {
	values := map[string][]byte{}
	for version := range storedVersions {
		values[s.versionKey(version)] = nil
	}
	return values
}

// read treats a value that cannot be decrypted as missing.
func (s *Session) read(ctx context.Context, key string) ([]byte, error) {
	data, err := s.run.State.Read(ctx, key)
	if core.IsCode(err, core.CodeInvalidContent) {
		return nil, nil
	}
	return data, err
}

func (s *Session) readVersion(ctx context.Context, version int) ([]byte, error) {
	data, err := s.read(ctx, s.versionKey(version))
	return decompress(data), err
}

// load reads the record and the state. It calls authorize before it uses anything that the record names.
func (s *Session) load(ctx context.Context, authorize func() error) error {
	data, err := s.read(ctx, s.recordKey())
	if err != nil {
		return err
	}
	location := "the control plane's store"
	unreadable := json.Unmarshal(data, &s.record) != nil
	if err := authorize(); err != nil {
		return err
	}
	if unreadable && s.token != "" {
		return s.missingError("is missing from " + location)
	}
	if s.record.Backend, err = s.Authority().RenewBackend(ctx, s.record.Backend); err != nil {
		return err
	}
	for _, secret := range s.record.Backend.Credentials {
		redact.Add(ctx, secret)
	}
	if s.record.isRemote() {
		location = describe(s.record.Backend.Backend, s.name)
		s.remote, s.state, err = s.manager.readRemote(ctx, s.record.Backend, s.name)
	} else if s.record.Lineage != "" {
		s.state, err = s.readVersion(ctx, s.record.Version)
	}
	s.summary = summarize(s.state)
	switch expected := s.record.Lineage; {
	case err != nil:
		return err
	case expected != "" && s.state == nil:
		return s.missingError("is missing from " + location)
	case s.state != nil && (s.summary.Lineage == "" || expected != "" && s.summary.Lineage != expected):
		return s.missingError("in " + location + " is damaged or was replaced by an unrelated state")
	case s.summary.Serial < s.record.Serial && !s.resetRequested:
		return s.missingError(fmt.Sprintf("in %s is older (serial %d) than the one of the last run (serial %d)",
			location, s.summary.Serial, s.record.Serial))
	case s.summary.Serial < s.record.Serial:
		s.run.Progress(step.Warn(fmt.Sprintf("the Terraform state was reset from serial %d to serial %d",
			s.record.Serial, s.summary.Serial)))
		s.record.Foreign, s.record.Edited = true, false
	case s.summary.Serial > s.record.Serial && !s.record.Foreign:
		s.record.Foreign, s.record.Edited = true, true
	}
	s.record.Lineage, s.record.Serial = s.summary.Lineage, s.summary.Serial
	if s.remote == nil || s.run.Record == nil {
		return nil
	}
	return s.checkUnlocked(ctx, location)
}

func (s *Session) checkUnlocked(ctx context.Context, location string) error {
	locked, err := s.remote.locked(ctx)
	if err != nil {
		return core.Errorf(core.CodeConflict, "cannot check whether the Terraform state in %s is locked: %v", location, err)
	}
	if locked {
		return core.Errorf(core.CodeConflict, "the Terraform state in %s is locked by a run outside Radial: "+
			"retry when that run has finished, or remove its lock with `tofu force-unlock`", location)
	}
	return nil
}

func (s *Session) loadConfiguration(ctx context.Context) (err error) {
	s.configuration, err = s.read(ctx, s.configurationKey())
	if err == nil && s.configuration == nil && (!s.isEmpty() || len(s.record.Pending) > 0) {
		return s.missingError("has lost the configuration with which it was applied")
	}
	return err
}

func (s *Session) missingError(problem string) error {
	return core.Errorf(CodeMissing, "the Terraform state of %s %s, so nothing was changed: restore it from a backup", s.run.Owner, problem)
}

// resetOnRequest handles the error of loading a workspace. If the user has accepted the loss of the state, the session
// continues from the newest stored version that is readable, or else from an empty state.
func (s *Session) resetOnRequest(ctx context.Context, cause error) error {
	if !core.IsCode(cause, CodeMissing) && !core.IsCode(cause, CodeBackend) || ctx.Err() != nil {
		return cause
	}
	// A workspace that is not in the inventory has no resources to lose.
	if s.token != "" && !s.resetRequested {
		return core.Errorf(core.CodeOf(cause), "%w. If the state is lost, run `radial resource reset-state %s --token %s` "+
			"and delete the module's resources outside Kubernetes by hand", cause, s.run.Owner, s.token).WithTarget(s.run.Owner.String())
	}
	lost := s.record
	s.record, s.remote, s.state, s.summary = record{Scope: lost.Scope, Authority: lost.Authority, Foreign: true}, nil, nil, summary{}
	err := s.loadConfiguration(ctx)
	for v := lost.Version - 1; err == nil && s.configuration != nil && v > max(0, lost.Version-storedVersions); v-- {
		if s.state, err = s.readVersion(ctx, v); s.state != nil {
			s.summary = summarize(s.state)
			s.record.Version, s.record.Lineage, s.record.Serial = v, s.summary.Lineage, s.summary.Serial
			s.run.Progress(step.Warn(fmt.Sprintf("the Terraform state was reset from version %d to version %d", lost.Version, v)))
			return nil
		}
	}
	s.run.Progress(step.Warn("the Terraform state was reset, so earlier resources outside Kubernetes are no longer managed"))
	return err
}

// commit stores a record with other values and any unsaved configuration.
func (s *Session) commit(ctx context.Context, next record, others map[string][]byte) error {
	values := map[string][]byte{}
	if s.unsaved {
		values[s.configurationKey()], next.Scope, next.Authority = s.configuration, s.run.Scope, s.authorityRecord()
	}
	if next.isRemote() {
		values[s.generatedKey()] = generatedIn(s.state)
	}
	maps.Copy(values, others)
	err := s.writeRecord(ctx, next, values)
	s.unsaved = s.unsaved && err != nil
	return err
}

// writeRecord stores a record together with values.
func (s *Session) writeRecord(ctx context.Context, next record, values map[string][]byte) (err error) {
	if values[s.recordKey()], err = json.Marshal(next); err != nil {
		return err
	}
	if err = outlastOutage(ctx, func() error { return s.run.State.Write(ctx, values) }); err == nil {
		s.record = next
	}
	return err
}

// outlastOutage repeats a write while the store is unavailable, until ctx is done.
func outlastOutage(ctx context.Context, write func() error) error {
	backoff := core.Backoff{Initial: 20 * time.Millisecond, Max: time.Second}
	return backoff.Retry(ctx, write, func(err error) bool { return core.IsCode(err, core.CodeUnavailable) })
}

// save stores a new version of the state.
func (s *Session) save(ctx context.Context, state []byte) error {
	sum, next := summarize(state), s.record
	switch {
	case len(state) > maxState:
		return core.Errorf(CodeBackend, "the Terraform state is larger than %d MiB and was not stored: split the module", maxState>>20)
	case sum.Lineage == "", next.Lineage != "" && (sum.Lineage != next.Lineage || sum.Serial < next.Serial):
		return core.Errorf(CodeBackend, "the run wrote a Terraform state that does not continue the stored one, which is unchanged")
	}
	// The state always goes to the control plane's store first. That checks the lease, and preserves the state if the
	// backend or the worker fails.
	next.Version, next.Lineage, next.Serial, next.Buffered = next.Version+1, sum.Lineage, sum.Serial, next.Backend.Type != ""
	values := map[string][]byte{s.versionKey(next.Version): compress(state)}
	if s.restored != nil {
		values[s.restoredKey()] = nil
	}
	if err := s.commit(ctx, next, values); err != nil {
		return err
	}
	if s.state, s.summary, s.restored = state, sum, nil; s.remote == nil {
		return nil
	}
	if err := s.upload(ctx, s.remote, next.Backend.Backend); err != nil {
		s.run.Progress(step.Warn(err.Error() + ". The control plane has stored it, and the next run uploads it"))
		return nil
	}
	next = s.record
	next.Buffered = false
	return s.commit(ctx, next, s.withoutVersions())
}

func (s *Session) upload(ctx context.Context, to remote, b recipeconfig.Backend) error {
	ctx, cancel := context.WithTimeout(ctx, uploadTimeout)
	defer cancel()
	if err := to.put(ctx, s.state); err != nil {
		return core.Errorf(CodeBackend, "cannot write the Terraform state to %s: %v", describe(b, s.name), err)
	}
	return nil
}

// moveToConfigured moves the state to the environment's backend if it is elsewhere, and stores the record.
func (s *Session) moveToConfigured(ctx context.Context) error {
	old, next := s.record.Backend, s.record
	if old.Backend == s.configured.Backend && !next.Buffered {
		return s.commit(ctx, next, nil)
	}
	next.Backend, next.Buffered, s.remote = s.configured, false, nil
	values := s.withoutVersions()
	if next.isRemote() {
		if err := s.copyToConfigured(ctx); err != nil {
			return err
		}
	} else if s.state != nil {
		values[s.versionKey(next.Version)] = compress(s.state)
	}
	if err := s.commit(ctx, next, values); err != nil {
		return err
	}
	// The old copy is not deleted, because different settings can address the same object.
	if old.Type != "" && old.Backend != next.Backend.Backend && s.state != nil {
		s.run.Progress(step.Note("moved the Terraform state; the copy in " + describe(old.Backend, s.name) + " is no longer used"))
	}
	return nil
}

// copyToConfigured writes the state to the environment's backend. It overwrites only an older version of the same state.
func (s *Session) copyToConfigured(ctx context.Context) error {
	to, found, err := s.manager.readRemote(ctx, s.configured, s.name)
	if s.remote = to; err != nil || bytes.Equal(found, s.state) {
		return err
	}
	location := describe(s.configured.Backend, s.name)
	if other := summarize(found); found != nil && (other.Lineage != s.summary.Lineage || other.Serial >= s.summary.Serial) {
		return core.Errorf(CodeBackend, "%s holds a different Terraform state, which is not overwritten: "+
			"move it away, or choose another keyPrefix or namespace for the backend", location)
	}
	if err := s.checkUnlocked(ctx, location); err != nil {
		return err
	}
	return s.upload(ctx, to, s.configured.Backend)
}

// remove deletes a workspace that has been destroyed. It first records that no state is expected any more.
func (s *Session) remove(ctx context.Context) error {
	values, b := s.withoutVersions(), s.record.Backend
	values[s.configurationKey()], values[s.generatedKey()], values[s.restoredKey()] = nil, nil, nil
	if err := s.commit(ctx, record{Backend: b, Authority: s.record.Authority, Buffered: b.Type != ""}, values); err != nil {
		return err
	}
	if b.Type != "" {
		from, found, err := s.manager.readRemote(ctx, b, s.name)
		if err == nil && found != nil {
			err = from.delete(ctx)
		}
		if err != nil {
			s.run.Progress(step.Warn(fmt.Sprintf("delete the unused Terraform state in %s by hand: %v", describe(b.Backend, s.name), err)))
		}
	}
	if err := s.run.Record(ctx, nil, []core.ID{s.ID()}); err != nil {
		return err
	}
	return s.run.State.Write(ctx, map[string][]byte{s.recordKey(): nil, s.lossesKey(): nil})
}
