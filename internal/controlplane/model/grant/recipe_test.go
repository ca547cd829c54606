package grant

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
)

func TestScopeOutsideAzureIsCreatedOrAllowedExactly(t *testing.T) {
	const (
		own     = "arn:aws:s3:::own"
		foreign = "arn:aws:s3:::foreign"
		manual  = "arn:aws:s3:::manual"
		google  = "//storage.googleapis.com/projects/_/buckets/own"
		plain   = `{"source":"` + source + `"}`
	)
	for name, c := range map[string]struct{ allowed, connection, stated, want string }{
		"nothing by default":           {"other", plain, own, "--allow-role 'read'`"},
		"the stated role":              {"read", plain, own, "granted recipe https://issuer.example.com/; read=" + own + "."},
		"a bucket of Google":           {"read", plain, google, "; read=" + google + "."},
		"the Owner's spelling":         {"write", asks(source, "WRITE"), own, "/; write=" + own + "."},
		"a role that is not allowed":   {"read", asks(source, "write"), own, "does not allow"},
		"an input or a data source":    {"read", plain, manual, "--allow-role 'read=" + manual + "'"},
		"a name below the created one": {"read", plain, own + "/x", "does not allow"},
		"a name in another case":       {"read", plain, "arn:aws:s3:::OWN", "does not allow"},
		"allowed exactly":              {"read=" + manual, plain, manual, "; read=" + manual + "."},
		"below an allowed one":         {"read=" + manual, plain, manual + "/x", "does not allow"},
		"an ARN":                       {"read", asks(manual, "read"), "", "does not allow"},
		"an allowed ARN":               {"read=" + manual, asks(manual, "read"), "", "granted recipe"},
		"another team's by its ARN":    {"read=" + foreign, asks(foreign, "read"), "", "belongs to another"},
		"another team's by an input":   {"read", plain, foreign, "belongs to another"},
	} {
		var s recipe.GrantSource
		if c.stated != "" {
			s = recipe.GrantSource{Created: []string{own, google}, Shared: true, SameEnvironment: true}
			s.Stated = []arm.Grant{{Kind: identity.GrantRecipe, Role: "read", Scope: c.stated}}
		}
		run := runOf(t, allowing(c.allowed), "", c.connection, s)
		run.Request.CloudResources = func() (map[string][]string, error) { return map[string][]string{"/other": {foreign}}, nil }

		desired, err := Granter{}.NewDesired(t.Context(), run)
		if got := outcome(t, desired, err); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestScopeHasNoWildcardOrVariable(t *testing.T) {
	for _, scope := range []string{
		"*", "arn:aws:s3:::", "arn:aws:s3:::*", "arn:aws:s3:::a/*", "arn:aws:s3:::a?c", "arn:aws:sqs:*:123456789012:q",
		"arn:aws:s3:::${aws:username}x", `arn:aws:s3:::a","b`, "arn:aws:s3:::a\n",
	} {
		if identity.IsRecipeScope(scope) || Check(runOf(t, "", "", asks(scope, "read"), recipe.GrantSource{}).Request.Properties) == nil {
			t.Errorf("%q is accepted", scope)
		}
	}
}

func TestLedgerBoundsWhatExists(t *testing.T) {
	roles := func(letters string) (list []recipe.ScopedRole) {
		for _, letter := range letters {
			list = append(list, recipe.ScopedRole{Role: string(letter)})
		}
		return list
	}
	web, job := core.GroupID("g").Resource("A.B/c", "web"), core.GroupID("g").Resource("A.B/c", "job")
	granted := Ledger{}.WithHolder(web, roles("ab")).Started(roles("ab")).Succeeded()
	failedToAdd := granted.WithHolder(job, roles("x")).Started(roles("x"))
	failedToRemove := granted.Releasing(web, roles("b")).Started(nil)

	for name, c := range map[string]struct {
		ledger                     Ledger
		requested, granted, excess string
	}{
		"another holder keeps a role":          {granted.WithHolder(job, roles("a")).Releasing(web, roles("ab")), "ab", "ab", "b"},
		"a failed addition":                    {failedToAdd, "abx", "ab", ""},
		"a failed addition is given up":        {failedToAdd.Releasing(job, roles("x")), "abx", "ab", "x"},
		"a withdrawal after a failed addition": {failedToAdd.Releasing(web, roles("b")).Started(nil), "a", "a", "b"},
		"a failed withdrawal":                  {failedToRemove, "a", "a", "b"},
		"a return after a failed withdrawal":   {failedToRemove.WithHolder(job, roles("b")), "a", "a", ""},
		"a withdrawal":                         {failedToRemove.Succeeded(), "a", "a", ""},
	} {
		got := fmt.Sprint(c.ledger.Requested, c.ledger.Granted, c.ledger.Excess())
		if want := fmt.Sprint(roles(c.requested), roles(c.granted), roles(c.excess)); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestRefusalNamesABucketWithWhichASecretEnds(t *testing.T) {
	const name = "acme-123456789012-0123456789abcdef0123"
	ctx, _ := redact.With(t.Context())
	redact.Add(ctx, "https://s3.eu-west-1.amazonaws.com/"+name)
	bucket := stating("arn:aws:s3:::" + name)
	bucket.Created = []string{"arn:aws:s3:::" + name}

	_, err := Granter{}.NewDesired(ctx, runOf(t, allowing(), "", asks(source), bucket))
	if got := redact.Text(ctx, fmt.Sprint(err)); !strings.Contains(got, name) {
		t.Errorf("got %q, want a refusal with the name of the bucket", got)
	}
}
