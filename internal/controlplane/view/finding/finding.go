// Package finding serves the one list of what needs attention. Each feature supplies a [Source], and the command line and the dashboard
// show its findings without knowing their kinds.
//
// The list is for people. It may be incomplete, so nothing that holds a rollout or expires data decides from it.
package finding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
)

const (
	// StoreTimeout is the deadline of a source that reads only the store, and ClustersTimeout that of one which also asks clusters.
	StoreTimeout    = 10 * time.Second
	ClustersTimeout = 15 * time.Second
	// RequestTimeout limits one request of a source to a cluster, so that a silent cluster leaves time for the others.
	RequestTimeout = 5 * time.Second
)

// Source is a feature that reports findings.
type Source struct {
	Name    string
	Timeout time.Duration
	// List returns the findings that the caller of ctx may see. It may return some beside an error, and some that the query does not cover.
	List func(context.Context, Query) ([]arm.Finding, error)
}

// Query selects findings. The zero value selects all.
type Query struct {
	// Subjects are resources, stacks, applications and environments.
	Subjects []core.ID
	// Sources has the names of the sources to ask.
	Sources []string
	// Elsewhere, if set, reports whether a resource belongs to other namespaces than the one that the caller examines.
	Elsewhere func(core.ID) bool
}

// IsElsewhere reports whether a source may spare itself the examination of a resource, because that is in another namespace.
func (q Query) IsElsewhere(id core.ID) bool { return q.Elsewhere != nil && q.Elsewhere(id) }

// SelectsAll reports whether the query is about all subjects in all namespaces.
func (q Query) SelectsAll() bool { return len(q.Subjects) == 0 && q.Elsewhere == nil }

// Covers reports whether the query selects a subject. The whole installation concerns every query.
func (q Query) Covers(s arm.Subject) bool {
	return len(q.Subjects) == 0 || slices.ContainsFunc(q.Subjects, func(id core.ID) bool { return s.IsWithin(id.String()) })
}

// MayCover is [Query.Covers] for a resource whose application and environment have not been read.
func (q Query) MayCover(id core.ID) bool {
	return len(q.Subjects) == 0 || slices.ContainsFunc(q.Subjects, func(subject core.ID) bool {
		return subject.Equal(id) || core.IsApplication(subject.Type()) || core.IsEnvironment(subject.Type())
	})
}

// SubjectOf returns a stored resource as the subject of a finding.
func SubjectOf(r core.Resource) arm.Subject {
	return arm.Subject{
		ID: r.ID.String(), Application: r.Application.String(), Environment: r.Environment.String(),
		Owner: arm.Owner(r.Owner), Retained: resource.IsRetained(r), Namespace: r.Owner.Namespace,
	}
}

// ClusterErrors is the error of a source that has answered for all but some clusters. It has the cause for each of those.
type ClusterErrors map[string]error

// Error names the clusters.
func (e ClusterErrors) Error() string {
	return "cannot read the clusters " + strings.Join(slices.Sorted(maps.Keys(e)), ", ")
}

// OrNil returns nil if every cluster has answered.
func (e ClusterErrors) OrNil() error {
	if len(e) == 0 {
		return nil
	}
	return e
}

// Service asks the sources. It is safe for concurrent use.
type Service struct {
	Sources []Source
	// Canonical replaces the alias of a type in an id, because findings have the stored ids.
	Canonical func(core.ID) core.ID
	// Elsewhere returns [Query.Elsewhere] for a namespace.
	Elsewhere func(ctx context.Context, namespace string) (func(core.ID) bool, error)
	Log       *slog.Logger
}

// List asks the selected sources at the same time. One that fails or is late is named in the list, and delays no other beyond its deadline.
func (s *Service) List(ctx context.Context, asked Query) arm.FindingList {
	q := Query{Sources: asked.Sources, Elsewhere: asked.Elsewhere}
	for _, id := range asked.Subjects {
		q.Subjects = append(q.Subjects, s.Canonical(id))
	}

	answers := make([]arm.FindingList, len(s.Sources))
	var asking task.Group
	for i, source := range s.Sources {
		if len(q.Sources) == 0 || slices.Contains(q.Sources, source.Name) {
			asking.Go(func() { answers[i] = s.ask(ctx, source, q) })
		}
	}
	asking.Wait()

	list := arm.FindingList{Value: []arm.Finding{}}
	for _, answer := range answers {
		list.Value = append(list.Value, answer.Value...)
		list.Unanswered = append(list.Unanswered, answer.Unanswered...)
	}
	slices.SortStableFunc(list.Value, func(a, b arm.Finding) int {
		return cmp.Or(cmp.Compare(a.Subject.ID, b.Subject.ID), cmp.Compare(rankOf(a), rankOf(b)))
	})
	return list
}

func rankOf(f arm.Finding) int {
	return slices.Index([]string{arm.SeverityError, arm.SeverityWarning, arm.SeverityNote}, f.Severity)
}

// ask returns the part of a list that comes from one source.
func (s *Service) ask(ctx context.Context, source Source, q Query) (answer arm.FindingList) {
	limited, cancel := context.WithTimeout(ctx, source.Timeout)
	defer cancel()
	found, err := source.List(limited, q)

	for _, f := range found {
		if q.Covers(f.Subject) {
			f.Source = source.Name
			answer.Value = append(answer.Value, f)
		}
	}

	// An error may name what the caller must not see, so only the log gets its text.
	clusters, isPartial := errors.AsType[ClusterErrors](err)
	switch {
	case limited.Err() != nil: // A check of permissions that runs out of time hides its subject, and reports no error.
		answer.Unanswered = []arm.Unanswered{{Source: source.Name, Message: fmt.Sprintf("there was no answer within %s", source.Timeout)}}
	case isPartial:
		for _, name := range slices.Sorted(maps.Keys(clusters)) {
			s.Log.Debug("cannot read the findings of a cluster", "source", source.Name, "cluster", name, "error", clusters[name].Error())
			message := "cluster " + name + " does not answer, or does not let the server read it"
			answer.Unanswered = append(answer.Unanswered, arm.Unanswered{Source: source.Name, Cluster: name, Message: message})
		}
	case err != nil:
		s.Log.Warn("cannot list findings", "source", source.Name, "error", err.Error())
		answer.Unanswered = []arm.Unanswered{{Source: source.Name, Message: "the check has failed, and the server's log has the error"}}
	}
	return answer
}
