package upgrade

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/doctest"
)

func TestNotesPage(t *testing.T) {
	var page strings.Builder
	for _, r := range releases() {
		fmt.Fprintf(&page, "## From %s (%s)\n\n", r.Name, r.Commit)
		shown := 0
		for _, topic := range topics {
			notes := notesOf([]release{r}, topic.name)
			if len(notes) == 0 {
				continue
			}
			fmt.Fprintf(&page, "### %s\n\n", topic.title)
			for _, n := range notes {
				mark := map[bool]string{true: "**Critical.** "}[n.Critical]
				fmt.Fprintf(&page, "- %s%s\n", mark, markdownLink().ReplaceAllString(n.Text, "[$1](../$2)"))
			}
			page.WriteString("\n")
			shown += len(notes)
		}
		if shown != len(r.Notes) {
			t.Errorf("%d notes of %s have a topic that topics.go does not list", len(r.Notes)-shown, r.Commit)
		}
	}
	doctest.Check(t, "docs/reference/upgrade-notes.md", "notes", strings.TrimSuffix(page.String(), "\n"))
}

func TestEveryReleaseHasNotes(t *testing.T) {
	folders, err := os.ReadDir("../../../cmd/radial-server/testdata/released")
	if err != nil || len(folders) == 0 {
		t.Fatalf("found no release: %v", err)
	}
	for _, folder := range folders {
		if CommitOf(folder.Name()) == "" {
			t.Errorf("notes.yaml lacks the release %s", folder.Name())
		}
	}
}

func TestOnlyTheTopicsInUseAreListed(t *testing.T) {
	const environment = `"type": "Applications.Core/environments", "properties": `
	for name, c := range map[string]struct {
		resource, from string
		with           []string
		want           string
	}{
		"an empty environment": {resource: environment + `{}`, from: "3303ff6", want: "all"},
		"a named topic":        {resource: environment + `{}`, from: "3303ff6", with: []string{"oidc"}, want: "all oidc"},
		"a chart in an environment": {
			resource: environment + `{"recipes": {"A.B/c": {"default": {"templateKind": "Helm"}}}}`, from: "0.3.0", want: "all helm",
		},
		"a module in a pack": {
			resource: `"type": "Radius.Core/recipePacks", "properties": {"recipes": {"A.B/c": {"recipeKind": "terraform"}}}`,
			from:     "v0.2.0", want: "all terraform",
		},
		"approval": {resource: environment + `{"approval": {"require": "all"}}`, from: "6c02c775", want: "all approval"},
		"a property of that name in another type": {
			resource: `"type": "A.B/c", "properties": {"approval": {}, "providers": {"azure": {}}}`, from: "3303ff6", want: "all",
		},
		"an adopted workload is no container": {
			resource: `"type": "Applications.Core/containers", "owner": {"kind": "Deployment"}`, from: "3303ff6", want: "all workloads",
		},
		"a stack from Git": {
			resource: `"type": "microsoft.resources/deploymentstacks", "owner": {"kind": "DeploymentTemplate"}`,
			from:     "3303ff6", want: "all workloads templates stacks git",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var r arm.Resource
			passed, err := since(c.from)
			if err != nil || json.Unmarshal([]byte(`{"name": "one", `+c.resource+`}`), &r) != nil {
				t.Fatalf("the case is malformed: %v", err)
			}
			report := selectNotes(passed, &installation{resources: []arm.Resource{r}}, c.with)
			var got []string
			for _, s := range report.Sections {
				got = append(got, s.Topic)
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got the topics %v, want %s", got, c.want)
			}
			missing := -report.Unused
			for _, r := range passed {
				missing += len(r.Notes)
			}
			for _, s := range slices.Concat(report.Sections, report.Unknown) {
				missing -= len(s.Notes)
			}
			if missing != 0 {
				t.Errorf("the report does not account for %d notes:\n%s", missing, report.Text())
			}
		})
	}
}

// An installation without a database is at risk too, because its next database would use the registered recipe.
func TestRolloutOfTheRecipesThatKeepPVCsIsCriticalFromEveryRelease(t *testing.T) {
	for _, from := range []string{"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"} {
		passed, err := since(from)
		if err != nil {
			t.Fatal(err)
		}

		text := strings.Join(strings.Fields(selectNotes(passed, &installation{}, nil).Text()), " ")
		if !strings.Contains(text, "! Roll out the new bundled recipes") {
			t.Errorf("the notes from %s do not call the rollout critical: %s", from, text)
		}
	}
}

func TestServerIsRecognizedByItsReleaseOrElseByItsRoutes(t *testing.T) {
	for _, c := range []struct{ release, routes, want string }{
		{"", "", "3303ff6"},
		{"", "permissions", "f0b430e3"},
		{"", "permissions plans", "6c02c775"},
		{"", "permissions plans recovery", "02c46e28"},
		{"0.4.0", "", "02c46e28"},
		{"0.5.0", "permissions plans recovery", "0cceae87"},
		{"0.6.0", "permissions plans recovery", "2bba977b"},
		{"0.7.0", "permissions plans recovery", "14ca3fad"},
		{"99.0.0", "permissions plans recovery", ""},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !slices.Contains(strings.Fields("version "+c.routes), path.Base(r.URL.Path)) {
				http.Error(w, `{"error": {"code": "NotFound", "message": "no such route"}}`, http.StatusNotFound)
				return
			}
			fmt.Fprintf(w, `{"version": "dev", "release": %q}`, c.release)
		}))
		defer server.Close()

		if got, err := findRelease(t.Context(), client.New(server.URL, client.Options{})); err != nil || got != c.want {
			t.Errorf("%+v: got %q and %v", c, got, err)
		}
	}
}

func TestNoNotesAreSelectedFromAPartialView(t *testing.T) {
	for status, want := range map[int]core.Code{403: core.CodeForbidden, 401: core.CodeUnauthorized} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			fmt.Fprintf(w, `{"error": {"code": %q, "message": "no"}}`, want)
		}))
		defer server.Close()
		res := resolve.New(client.New(server.URL, client.Options{}), os.Getenv, func(string) {})
		if _, err := Check(t.Context(), res, "6c02c775", nil); !core.IsCode(err, want) {
			t.Errorf("got %v after the status %d, want %s", err, status, want)
		}
	}
}
