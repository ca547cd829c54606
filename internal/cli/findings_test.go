package cli_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// readFindings returns the list that a request of the API gets.
func readFindings(t *testing.T, client *http.Client, url, token string) (list arm.FindingList) {
	t.Helper()
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url+arm.FindingsPath, nil) // The URL is valid.
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("the list of findings has the status %s", response.Status)
	}
	if err := json.NewDecoder(response.Body).Decode(&list); err != nil {
		t.Fatal(err)
	}
	return list
}

// The kinds that need a cluster are in TestEveryViewHasTheFindingsOfATeamAndNoneOfAnother.
func TestEveryCommandHasTheFindingsInAStatus(t *testing.T) {
	t.Parallel()
	plane := servertest.Start(t)
	s := &session{t: t, dir: t.TempDir(), url: plane.URL}
	s.run("resource create Applications.Core/applications shop -e default")

	statuses := map[string]string{
		"ChangeRefused": `{"refused": "its next run would drop a table"}`,
		"RecipeWarning": `{"recipe": {}, "recipeWarning": "its volume cannot shrink"}`,
		"NoVolume":      `{"recipe": {"volume": {"missing": true}}}`,
		"DataReturned":  `{"returned": {"message": "its data has returned"}}`,
		"DataAbandoned": `{"data": {"moves": [{"time": "2020-01-01T00:00:00Z", "summary": "moves to new, empty volumes"}]}}`,
	}
	for reason, status := range statuses {
		name := strings.ToLower(reason)
		s.createExtender(name, "-a shop")
		plantStatus(t, plane.Store(), core.GroupID("default").Resource(extenders, name), status)
	}

	var found []arm.Finding
	wait.For(t, "a finding of each kind", func() error {
		found = readFindings(t, plane.Client(), plane.URL, "").Value
		for reason := range statuses {
			if !slices.ContainsFunc(found, func(f arm.Finding) bool { return f.Reason == reason }) {
				return fmt.Errorf("%s is not among %+v", reason, found)
			}
		}
		return nil
	})

	said := func(line string) string {
		out, _ := s.command(line).CombinedOutput() // Only the text matters here.
		return string(out)
	}
	ofAll := map[string]string{"why": said("why app/shop"), "show": said("show shop"), "doctor": said("doctor --kubeconfig missing")}
	for _, f := range found {
		ofAll["why for the resource"] = said("why " + f.Subject.ID)
		for command, out := range ofAll {
			if strings.Count(out, f.Summary) != 1 || !strings.Contains(out, f.NextStep) {
				t.Errorf("radial %s does not say once %q, and then %q:\n%s", command, f.Summary, f.NextStep, out)
			}
		}
	}
}

func plantStatus(t *testing.T, s store.Store, id core.ID, status string) {
	t.Helper()
	r, _, err := s.Get(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	r.Status = json.RawMessage(status)
	if _, err := s.Accept(t.Context(), store.Write{Resource: r, Expect: r.ETag, Now: time.Now()}); err != nil {
		t.Fatal(err)
	}
}

func TestNoCommandTakesASilentSourceForHealthy(t *testing.T) {
	t.Parallel()
	plane := servertest.Start(t)
	s := &session{t: t, dir: t.TempDir(), url: plane.URL}
	s.createExtender("db", "")
	plane.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != arm.FindingsPath {
			return false
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"value": [], "unanswered": [{"source": "any", "message": "it is silent"}]}`)
		return true
	})

	for _, line := range []string{"why db", "show db", "doctor --kubeconfig missing", "recovery list", "recovery undelete db"} {
		if out, _ := s.command(line).CombinedOutput(); !strings.Contains(string(out), "it is silent") {
			t.Errorf("radial %s does not name the source:\n%s", line, out)
		}
	}
}
