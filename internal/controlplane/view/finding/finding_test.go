package finding

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
)

var (
	shop  = core.GroupID("g").Resource("Radius.Core/applications", "shop")
	db    = core.GroupID("g").Resource("Radius.Data/redisCaches", "db")
	other = core.GroupID("g").Resource("Radius.Data/redisCaches", "other")
)

func serviceWith(sources ...Source) *Service {
	return &Service{Sources: sources, Canonical: func(id core.ID) core.ID { return id }, Log: slog.New(slog.DiscardHandler)}
}

func answering(name string, err error, findings ...arm.Finding) Source {
	return Source{Name: name, Timeout: time.Second, List: func(context.Context, Query) ([]arm.Finding, error) { return findings, err }}
}

func TestAQuerySelectsSubjectsAndSources(t *testing.T) {
	s := serviceWith(
		answering("a", nil, arm.Finding{Reason: "OfOther", Subject: arm.Subject{ID: other.String()}}, arm.Finding{Reason: "OfAll"}),
		answering("b", nil, arm.Finding{Reason: "OfDB", Subject: arm.Subject{ID: db.String(), Application: shop.String()}}),
	)
	for name, c := range map[string]struct {
		q    Query
		want string
	}{
		"everything":     {Query{}, "a/OfAll b/OfDB a/OfOther"},
		"a resource":     {Query{Subjects: []core.ID{other}}, "a/OfAll a/OfOther"},
		"an application": {Query{Subjects: []core.ID{shop}}, "a/OfAll b/OfDB"},
		"a source":       {Query{Sources: []string{"b"}}, "b/OfDB"},
	} {
		var got []string
		for _, f := range s.List(t.Context(), c.q).Value {
			got = append(got, f.Source+"/"+f.Reason)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestASourceThatDoesNotAnswerIsNamedAndHoldsNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		secret := errors.New("another team's secret")
		// This source takes its own deadline for an empty answer.
		late := Source{Name: "late", Timeout: time.Minute, List: func(ctx context.Context, _ Query) ([]arm.Finding, error) {
			<-ctx.Done()
			return nil, nil
		}}
		s := serviceWith(late, answering("failing", secret), answering("partial", ClusterErrors{"east": secret}, arm.Finding{Reason: "InWest"}),
			answering("sound", ClusterErrors{}.OrNil(), arm.Finding{Reason: "Found"}))

		list := s.List(t.Context(), Query{})
		var silent []string
		for _, u := range list.Unanswered {
			silent = append(silent, u.Source+"/"+u.Cluster)
		}
		if want := []string{"late/", "failing/", "partial/east"}; !slices.Equal(silent, want) || len(list.Value) != 2 {
			t.Errorf("got %+v, want two findings, and no answer of %v", list, want)
		}
		if strings.Contains(fmt.Sprint(list), secret.Error()) {
			t.Errorf("the list quotes an error: %+v", list)
		}
	})
}

func TestAQueryThatCouldOnlyLookHealthyIsRefused(t *testing.T) {
	if err := serviceWith(answering("drift", nil)).checkSources([]string{"drfit"}); !core.IsCode(err, core.CodeBadRequest) {
		t.Errorf("a misspelled source: got %v, want BadRequest", err)
	}
	for _, ids := range [][]string{{"db"}, {db.Scope().String()}, slices.Repeat([]string{db.String()}, arm.MaxFindingSubjects+1)} {
		if _, err := parseSubjects(ids); !core.IsCode(err, core.CodeBadRequest) {
			t.Errorf("%.100v: got %v, want BadRequest", ids, err)
		}
	}
}

func TestADamagedStatusIsAFindingThatQuotesNothing(t *testing.T) {
	all := byResource{}
	all.add(core.Resource{ID: db, Status: []byte(`{"data": {"moves": "hunter2"}}`)})
	got := all[db.Key()].findings
	if len(got) != 1 || got[0].Reason != resource.ReasonStatusUnreadable || strings.Contains(fmt.Sprint(got), "hunter2") {
		t.Errorf("got %+v, want only that it is unreadable", got)
	}
}
