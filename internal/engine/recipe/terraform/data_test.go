package terraform

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func lossesOf(address, action, more string, generation int) []recipe.Loss {
	stored := []recipe.DataObject{{Address: modulePrefix + "aws_s3_bucket.b", Identity: "b"}, {Address: modulePrefix + "local_file.f"}}
	plan := fmt.Appendf(nil, `{"resource_changes": [{"mode": "managed", "address": %q, "change": {"actions": ["%s"]}%s}]}`,
		modulePrefix+address, strings.ReplaceAll(action, ",", `","`), more)
	return readDataChanges(plan, recipe.DataRule{KindsWithoutData: []string{"Acme_Route"}}, stored, generation).losses
}

func TestWhatAPlanLoses(t *testing.T) {
	for _, c := range []struct{ address, action, more, want string }{
		{"aws_s3_bucket.b", "delete", "", "[destroy aws_s3_bucket.b]"},
		{"aws_s3_bucket.b", "create,delete", "", "[replace aws_s3_bucket.b]"},
		{"aws_s3_bucket.b", "create", "", "has vanished"},
		{"aws_s3_bucket.c", "create", `, "previous_address": "` + modulePrefix + `aws_s3_bucket.b"`, "has vanished"},
		{"acme_ledger.l", "delete", "", "[destroy acme_ledger.l]"},
		{"aws_s3_bucket.c", "create", "", "[]"},
		{"aws_s3_bucket.b", "update", "", "[]"},
		{"aws_s3_bucket.b", "forget", "", "[]"},
		{"aws_s3_bucket.b", "delete,create", `, "action_reason": "replace_because_tainted"`, "[]"},
		{"aws_security_group_rule.r", "delete", "", "[]"},
		{"acme_route.r", "delete", "", "[]"},
		{"local_file.f", "create", "", "[]"},
	} {
		if got := fmt.Sprint(lossesOf(c.address, c.action, c.more, 0)); !strings.Contains(got, c.want) {
			t.Errorf("%s of %s: got %s, want %s", c.action, c.address, got, c.want)
		}
	}
}

func TestAConsentCoversOnlyTheLossThatItWasGivenFor(t *testing.T) {
	rule := recipe.DataRule{NeedsConsent: true, ConsentStep: func(token string) string { return token }}
	named := lossesOf("aws_s3_bucket.b", "delete,create", "", 0)
	rule.Consents = []string{rule.MissingConsent(named)}
	if _, err := rule.Check(named); err != nil {
		t.Fatal(err)
	}

	for name, losses := range map[string][]recipe.Loss{
		"its replacement": lossesOf("aws_s3_bucket.b", "delete,create", "", 1),
		"another action":  lossesOf("aws_s3_bucket.b", "delete", "", 0),
		"one more object": append(lossesOf("acme_ledger.l", "delete", "", 0), named...),
	} {
		if _, err := rule.Check(losses); !core.IsCode(err, core.CodeDataLossRefused) {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
}
