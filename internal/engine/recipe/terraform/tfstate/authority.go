package tfstate

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Authority returns the authority of the run. In a deletion, it is that of the stored configuration.
func (s *Session) Authority() authority.Authority { return s.run.Execution.Authority }

// Guard returns the guard for the program.
func (s *Session) Guard() extension.Guard { return s.run.GuardWithOutputs() }

func (s *Session) authorityRecord() *authority.Record {
	r := s.Authority().Record()
	return &r
}

// inherit checks that an apply or a plan may continue the workspace whose record was just read.
func (s *Session) inherit(ctx context.Context) error {
	switch r := &s.record; {
	case r.Authority != nil && r.Lineage != "":
		return s.Authority().Inherit(ctx, *r.Authority)
	case r.Authority == nil && s.token == "": // The workspace is new.
		r.Authority = s.authorityRecord()
	}
	return nil
}

// reissue gives a deletion the authority of the workspace whose record was just read.
func (s *Session) reissue(ctx context.Context, d recipe.Deletion) (err error) {
	stored := s.record.Authority
	if stored == nil {
		configuration, err := s.read(ctx, s.configurationKey())
		if err != nil {
			return err
		}
		stored = assumedAuthority(configuration)
		if configuration == nil && d.Request != nil { // There is no code to run, and only the backend needs a guard.
			stored.Environment = d.Request.Environment.ID
		}
	}
	s.run.Execution.Authority, err = d.AuthorityOf(ctx, *stored)
	return err
}

// assumedAuthority returns what a configuration that an earlier release stored says about its origin.
func assumedAuthority(configuration []byte) *authority.Record {
	var c struct{ Environment, Recipe string } // Recipe has the form: recipe "NAME" (SOURCE)
	_ = json.Unmarshal(configuration, &c)      // The driver reports an unreadable configuration.
	r := &authority.Record{Assumed: true}
	r.Environment, _ = core.ParseID(c.Environment)
	text := strings.TrimPrefix(c.Recipe, "recipe ")
	if quoted, err := strconv.QuotedPrefix(text); err == nil {
		r.Recipe, _ = strconv.Unquote(quoted)
		r.Source = strings.TrimSuffix(strings.TrimPrefix(text[len(quoted):], " ("), ")")
	}
	return r
}
