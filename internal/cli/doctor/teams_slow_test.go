//go:build integration && slow

package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestFormerMembersWithARoleBindingAreReported(t *testing.T) {
	f := newFixture(t, clustertest.Start(t))
	f.kubectl("create namespace billing")
	f.Namespace = "billing"
	f.kubectl("create rolebinding radial-team-edit --clusterrole edit --user ann --group oidc:pay --serviceaccount ci:deploy")

	check := func(when, want string) {
		t.Helper()
		report, err := Run(t.Context(), f.Options)
		f.must(err)
		got := ""
		if i := slices.IndexFunc(report.Findings, func(found *Finding) bool { return found.Reason == "FormerMemberBound" }); i >= 0 {
			_, got, _ = strings.Cut(report.Findings[i].Cause, ": ")
		}
		if got != want {
			t.Errorf("%s: got the former members %q, want %q", when, got, want)
		}
	}
	check("with a team of 0.4.0", "")

	f.kubectl(`annotate rolebinding radial-team-edit radapp.io/team-members={"group:oidc:pay":["group:pay"]}`)
	group := core.GroupID("default-billing")
	id := group.Resource(arm.TeamType, "billing").String()
	f.plane.Put(group.String(), servertest.APIVersion, `{"location":"global"}`)
	for members, want := range map[string]string{
		`"user:ann","group:pay","serviceAccount:ci/deploy"`: "",
		`"user:bob","group:pay","serviceAccount:ci/deploy"`: "user:ann",
		`"user:ann"`: "group:oidc:pay, serviceAccount:ci/deploy",
	} {
		f.plane.Put(id, arm.TeamAPIVersion, fmt.Sprintf(`{"properties":{"environmentId":%q,"namespace":"billing","members":[%s]}}`,
			servertest.EnvironmentID("default"), members))
		check("with the members "+members, want)
	}

	f.plane.Delete(id, arm.TeamAPIVersion)
	check("without the team", "group:oidc:pay, serviceAccount:ci/deploy, user:ann")

	f.kubectl("delete rolebinding radial-team-edit")
	check("without the binding", "")
}
